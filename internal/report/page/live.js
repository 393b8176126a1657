// Updates a live page from server-sent events. After a lost connection, the browser resumes from the
// last message that it received.
function followRun(changed) {
  if (!run.next) return;
  const state = (words) => { $("state").textContent = words; };
  const source = new EventSource("events?after=" + encodeURIComponent(run.next));
  source.addEventListener("open", () => state(run.going ? "live" : ""));
  source.addEventListener("error", () => state("connection lost, trying again…"));
  source.addEventListener("block", (e) => {
    const atEnd = moment.t >= span() * 0.999;
    takeBlock(JSON.parse(e.data));
    changed(atEnd);
  });
  source.addEventListener("steps", (e) => {
    for (const s of JSON.parse(e.data)) addStep(stepOf(s));
    filterSteps();
    changed(false);
  });
  source.addEventListener("lives", (e) => {
    const all = [...run.lives, ...livesOf(JSON.parse(e.data))];
    run.lives = [...new Map(all.map((l) => [`${l.from} ${l.peer}`, l])).values()]; // a newer state keeps the place of the older
    moves.known = rows.known = -1;
    changed(false);
  });
  source.addEventListener("faults", (e) => {
    const { from, faults } = JSON.parse(e.data);
    run.faults = run.faults.slice(0, from).concat(faultsOf(faults));
    rows.known = -1;
    changed(false);
  });
  source.addEventListener("states", (e) => {
    const atEnd = moment.t >= span() * 0.999, news = JSON.parse(e.data);
    takeStates(news.subjects);
    subjects.left = news.left;
    changed(atEnd);
  });
  source.addEventListener("now", (e) => {
    const words = JSON.parse(e.data);
    $("now").textContent = words;
    $("now").hidden = !words;
  });
  const again = () => { source.close(); location.reload(); };
  source.addEventListener("resync", again);
  source.addEventListener("done", again);
}
