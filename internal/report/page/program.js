// What the program did, in the timeline: its events, operations and connections, and the evidence of the failure.

// proves tells whether a message or an event is evidence of the first failure.
const proves = (() => {
  const ids = new Set(run.failure?.messages || []), events = Map.groupBy(run.failure?.events || [], (e) => e.seq);
  const event = (e) => Boolean(e && events.get(e.seq)?.some((p) => p.n === e.n && Math.abs(p.t - e.t) < 1e5));
  const message = (m) => ids.has(m.id) || events.size > 0 && (event(m.sent) || m.got.some(event));
  return { event, message, messages: ids.size > 0 };
})();

// customsOf returns the application's events in view. Events of one kind at the same place count as one.
const customsOf = () => gather(log.customs.filter((e) => inView(e.t, e.t)),
  (e) => `${rows.at.get(e.n)} ${e.b} ${Math.round(x(e.t) / 4)} ${proves.event(e)}`);

// drawCustoms writes the kinds and values of events, as far as they have room: first of the evidence, then of the
// events nearest to the moment.
function drawCustoms(g, customs) {
  const order = ({ item }) => (proves.event(item) ? -1 : Math.abs(item.t - moment.t));
  for (const [rank, { item: e, n }] of customs.toSorted((a, b) => order(a) - order(b)).entries()) {
    const kind = log.words[e.b], evidence = proves.event(e), size = geo.h < 15 ? 0.6 : 1;
    g.append(titled(svg("polygon", { points: "0,-6 6,0 0,6 -6,0", transform: `translate(${x(e.t)} ${y(e.n)}) scale(${size})`, class: evidence ? "custom evidence" : "custom" }),
      `${seconds(e.t)} ${e.n}${more(n)}: ${kind} ${tell(e)}`));
    const write = (base) => label(g, x(e.t) - 5, base, cut(kind, 24), evidence ? "of-evidence" : "of-event", cut(" " + tell(e), 32));
    if (!write(y(e.n) - 10) && geo.h > 40 && rank < 8) write(y(e.n) + 21); // more would look like those of the next lane
  }
}

const tellOperation = (o) => o.line + (o.times ? ` (${number(o.times)} times)` : "") + (o.err ? " ✗ " + o.err : o.to === null ? " did not complete" : o.result ? " → " + o.result : "");
// An operation without an end is drawn until its process ends.
const barEnd = (o) => o.to ?? run.lives.find((l) => l.peer === o.peer && l.end && l.to >= o.from)?.to ?? span();
// The commands that cause faults have no bars, because the faults have bands.
const barsOf = () => run.operations
  .filter((o) => rows.at.has(o.peer) && o.from <= axis.to && barEnd(o) >= axis.from && !o.line.startsWith("fault "));

// drawBars draws operations below their lanes, and evidence on them. Bars that overlap get different levels, as far
// as there is room.
function drawBars(g, bars) {
  const offset = Math.min(geo.h * 0.25, 11), height = geo.h < 28 ? 2.5 : 4, levels = Math.max(Math.floor((geo.h / 2 - offset) / 6), 1);
  const evidence = (run.failure?.operations || []).filter((o) => rows.at.has(o.peer) && inView(o.from, barEnd(o)));
  const key = (o) => `${o.peer} ${o.from} ${o.line}`, proven = new Set(evidence.map(key));
  const ends = rows.list.map(() => new Array(levels + 1).fill(0)); // level 0 is the lane
  const usual = svg("g", { class: evidence.length > 0 ? "light" : null });
  g.append(usual);
  const all = [...evidence, ...bars.filter((o) => !proven.has(key(o)))].sort((a, b) => a.from - b.from), named = [];
  for (const o of all) {
    const from = leftX(o.from), width = Math.max(rightX(barEnd(o)) - from, 3), end = ends[rows.at.get(o.peer)], marked = proven.has(key(o));
    const free = end.findIndex((at, i) => at <= from && (marked || i > 0));
    const level = free >= 0 ? free : end.indexOf(Math.min(...end.slice(1)), 1);
    end[level] = from + width + 1;
    const top = y(o.peer) + (level === 0 ? -height / 2 : offset + (level - 1) * 6);
    (marked ? g : usual).append(titled(svg("rect", { x: from, y: top, width, height, class: `op ${o.outcome}${marked ? " evidence" : ""}` }),
      `${o.peer}: ${tellOperation(o)}\n${seconds(o.from)}` + (o.to === null ? "" : `, took ${took(o.to - o.from)}`)));
    if (marked || evidence.length === 0 && all.length <= 30) named.push([o, from, level === 0 ? top - 6 : top + 15, marked ? "of-evidence" : "soft"]);
  }
  // The last operation is usually the wrong one, so it gets its name first.
  for (const [o, at, base, kind] of named.reverse()) {
    const text = cut(tellOperation(o), 48);
    if (geo.h > 40 && !label(g, at, base, text, kind) && kind === "of-evidence") label(g, at, base + 23, text, kind);
  }
}

// drawTraces draws the outcomes of the connections and packets of programs that use their own sockets.
// It returns a description of them.
function drawTraces(g) {
  const ends = (e) => [log.links[e.a].from, log.links[e.a].to];
  const seen = follow.message ? [] : log.traces.filter((e) => inView(e.t, e.t) && ends(e).every((name) => rows.at.has(name)));
  const key = (e) => `${ends(e).map((name) => rows.at.get(name))} ${log.links[e.a].kind} ${Math.round(x(e.t) / 8)}`;
  const traces = gather(seen, key), every = Math.ceil(traces.length / 300);
  const layer = svg("g", { class: traces.length > 150 || log.messages.length > 0 ? "faint" : "light" });
  g.append(layer);
  for (const { item: e, n } of traces.filter((_, i) => i % every === 0)) {
    const [from, to] = ends(e), words = `${seconds(e.t)} ${tell(e)}${more(n)}`;
    if (log.links[e.a].kind !== "opened") drawCross(layer, { t: e.t, n: from }, e.t, to, words);
    else layer.append(titled(svg("line", { x1: x(e.t), x2: x(e.t), y1: y(from), y2: y(to), class: "connection", "marker-end": "url(#head)" }), words));
  }
  return every > 1 ? [`Only one in ${every} connections and dropped packets is drawn: zoom in to see all.`] : [];
}
