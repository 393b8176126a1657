// The log lines of all peers, side by side, around the selected time.
const LINES_SHOWN = 25; // in each column, before and after the moment
const failedPeers = new Set(run.failure?.peers);
const logs = {
  // The peers of the first failure come first.
  peers: (run.blocks || []).flatMap((b) => b.logs || []).map((l) => ({ ...l, t: l.t || [] })).sort((a, b) => logRank(a) - logRank(b)),
  columns: [], // {of, found}: a peer's log, and the indexes of its lines that match the filters
  pattern: null, drawn: NaN,
};

function logRank(l) {
  const n = run.peers.length;
  return Math.min(log.laneOf.get(l.peer) ?? n, n) - (failedPeers.has(l.peer) ? n : 0);
}

// linesUntil returns how many lines of a column are not later than t. Lines have whole microseconds.
function linesUntil({ of, found }, t) {
  let low = 0, high = found.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (of.t[found[middle]] <= Math.round(t)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function searchLogs() {
  const text = $("log-text").value, peer = $("log-peer").value;
  const pattern = logs.pattern = text ? new RegExp("(" + text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&") + ")", "i") : null;
  const matches = (of, i) => (gossip.shown || !isGossipLine(of.text[i])) && (!pattern || pattern.test(of.text[i]) || pattern.test(of.level[i]));
  logs.columns = logs.peers.filter((of, i) => !peer || Number(peer) === i)
    .map((of) => ({ of, found: [...of.t.keys()].filter((i) => matches(of, i)) }))
    .filter((c) => c.found.length > 0);
  const lines = logs.columns.reduce((sum, c) => sum + c.found.length, 0);
  $("log-count").textContent = `${counted(lines, "line")} of ${counted(logs.columns.length, "peer")}`;
  logs.drawn = NaN;
  drawLogs();
}

function logLine(of, i) {
  const marked = (s) => (logs.pattern ? s.split(logs.pattern).map((part, n) => (n % 2 ? el("mark", null, part) : part)) : [s]);
  const level = of.level[i] ? el("b", { "data-level": of.level[i].toLowerCase() }, ...marked(of.level[i]), " ") : null;
  return el("div", { class: "log-line" }, instant(of.t[i]), el("span", null, level, ...marked(of.text[i])));
}

// logHalf lists the lines on one side of the moment, beginning with the nearest. The style reverses the earlier ones.
function logHalf({ of, found }, at, side) {
  const earlier = side === "earlier", all = earlier ? at : found.length - at, leftOut = earlier ? of.before : of.after;
  const box = el("div", { class: "log-" + side });
  const extend = (from, to) => {
    for (let n = from; n < Math.min(to, all); n++) box.append(logLine(of, found[earlier ? at - 1 - n : at + n]));
    const click = (e) => { e.target.remove(); extend(to, to + 8 * LINES_SHOWN); };
    if (to < all) box.append(el("button", { type: "button", class: "log-more", click }, counted(all - to, side + " line")));
    else if (leftOut) box.append(el("p", { class: "quiet" }, `${counted(leftOut, side + " line")} left out`));
    else if (all === 0) box.append(el("p", { class: "quiet" }, `no ${side} ${logs.pattern ? "match" : "line"}`));
  };
  extend(0, LINES_SHOWN);
  return box;
}

// nextLine returns the time of the nearest matching line before (-1) or after (1) the moment. It is infinite if there is none.
function nextLine(by) {
  const times = logs.columns.map((c) => c.of.t[c.found[by > 0 ? linesUntil(c, moment.t) : linesUntil(c, moment.t - 1) - 1]] ?? by * Infinity);
  return by > 0 ? Math.min(...times) : Math.max(...times);
}

function drawLogs() {
  if (logs.peers.length === 0 || logs.drawn === moment.t) return;
  logs.drawn = moment.t;
  const columns = logs.columns.map((c) => {
    const at = linesUntil(c, moment.t);
    return el("div", { class: "log-column" },
      el("h3", null, c.of.peer, " ", el("span", { class: "quiet" }, counted(c.found.length, "line"))),
      logHalf(c, at, "earlier"), el("div", { class: "log-moment" }, seconds(moment.t)), logHalf(c, at, "later"));
  });
  show($("log-columns"), ...(columns.length ? columns : [el("p", { class: "empty" }, logs.pattern ? "No line matches." : "The application has logged nothing.")]));
  $("log-back").disabled = !Number.isFinite(nextLine(-1));
  $("log-next").disabled = !Number.isFinite(nextLine(1));
}

function steerLogs() {
  if (logs.peers.length === 0) return;
  $("logs").hidden = $("logs-link").hidden = false;
  const leftOut = logs.peers.reduce((sum, l) => sum + l.before + l.after, 0);
  $("log-left").hidden = leftOut === 0;
  $("log-left").textContent = `The page has no room for ${counted(leftOut, "more line")}, and cannot search them: see events.jsonl.`;
  const own = logs.peers.reduce((sum, l) => sum + (l.text || []).filter(isGossipLine).length, 0);
  $("log-gossip").hidden = own === 0;
  $("log-gossip").lastChild.textContent = `${counted(own, "line")} of peerlab’s own gossip`;
  logs.peers.forEach((l, i) => {
    log.end = Math.max(log.end, l.t.at(-1) ?? 0);
    $("log-peer").append(el("option", { value: i }, cut(l.peer, 40)));
  });
  for (const id of ["log-text", "log-peer"]) $(id).addEventListener("input", later(searchLogs));
  $("log-tools").addEventListener("submit", (e) => e.preventDefault());
  $("log-back").addEventListener("click", () => goTo(nextLine(-1)));
  $("log-next").addEventListener("click", () => goTo(nextLine(1)));
  searchLogs();
}
