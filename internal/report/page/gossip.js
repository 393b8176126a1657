// The page hides peerlab's own gossip by default, unless the failure is about members,
// or the run has nothing else to show.
const gossip = {
  chosen: null, // by the user
  get shown() { return this.chosen ?? (run.failure ? run.failure.members : !log.own); },
};

// An application's lines name its own component, too.
const isGossipLine = (text) => text.includes(" component=membership ") && text.split(" component=").length === 2;
const isGossipEvent = (e) => memberKinds.has(e.k) || e.k === "roster";

function offerGossip() {
  offer("own-gossip", log.members && (!gossip.shown || gossip.chosen !== null));
  $("event-gossip").hidden = !log.members;
  for (const box of document.querySelectorAll("input.gossip")) box.checked = gossip.shown;
}

// steerGossip sets up the checkboxes that show gossip. Several parts of the page have one.
function steerGossip() {
  for (const box of document.querySelectorAll("input.gossip")) {
    box.addEventListener("change", () => {
      const top = box.getBoundingClientRect().top;
      gossip.chosen = box.checked;
      offerGossip();
      offerSubjects();
      searchLogs();
      drawList();
      drawAll();
      scrollBy(0, box.getBoundingClientRect().top - top); // parts above it have changed their height
    });
  }
  offerGossip();
}
