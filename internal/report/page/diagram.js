// The timeline is a space-time diagram: arrows for messages, crosses for drops, triangles for what happens to members.

// marksOf returns [event, kind] of what happens to members in view: peers that join or leave, and peers that
// suspect others, lose them, or see them recover.
function marksOf() {
  const out = [];
  for (const e of log.events) {
    if (e.t > axis.to) break;
    if (e.t < axis.from || !memberKinds.has(e.k) || e.k === "updated") continue;
    const about = log.words[e.a];
    if (e.k === "joined" || e.k === "left") { if (about === e.n) out.push([e, e.k === "joined" ? "join" : "leave"]); }
    else out.push([e, e.k]);
  }
  const kinds = Object.keys(triangles);
  return gather(out, ([e, kind]) => ((rows.at.get(e.n) * 8 + kinds.indexOf(kind)) * 1e5 + (about(kind) ? e.a : 0)) * 1e4 + Math.round(x(e.t) / 3));
}
const about = (kind) => kind !== "join" && kind !== "leave";

// arrowsOf returns [message, event] of the deliveries and drops in view, or those of the followed message.
function arrowsOf() {
  const got = [], dropped = [];
  for (const m of follow.message ? [follow.message] : log.messages) {
    for (const e of m.got) if (inView(m.sent ? m.sent.t : e.t, e.t)) got.push([m, e]);
    for (const e of dropsOf(m)) if (inView(m.sent ? m.sent.t : e.t, e.t)) dropped.push([m, e]);
  }
  const key = (row) => ([m, e]) => m.index * 1e5 + (row(e) ?? 99999);
  return { got: gather(got, key((e) => rows.at.get(e.n))), dropped: gather(dropped, key((e) => rows.at.get(e.to))) };
}

const triangles = { join: "-5,4 5,4 0,-5", leave: "-5,-4 5,-4 0,5", suspected: "-4,3.5 4,3.5 0,-4", lost: "-4,-3.5 4,-3.5 0,4", recovered: "-4,3.5 4,3.5 0,-4" };

function drawMark(g, { item: [e, kind], n }) {
  const small = geo.h < 15 || log.own ? 0.65 : 1;
  g.append(titled(svg("polygon", { points: triangles[kind], transform: `translate(${x(e.t)} ${y(e.n)}) scale(${small})`, class: "mark-" + kind + (proves.event(e) ? " evidence" : log.own ? " faint" : "") }),
    `${seconds(e.t)} ${e.n}${more(n)}: ${e.k} ${about(kind) ? log.words[e.a] : ""}`));
}

// Peers that ended normally have a bar at the end of their lane, killed peers a cross, and crashed peers a cross in a disc.
const endings = {
  ended: { shapes: [["path", { d: "M0 -6V6", class: "mark-ended" }]], words: "ended normally" },
  killed: { shapes: [["path", { d: "M-5 -5L5 5M-5 5L5 -5", class: "mark-killed" }]], words: "killed by the suite" },
  crashed: { shapes: [["circle", { r: 7, class: "mark-crashed" }], ["path", { d: "M-3 -3L3 3M-3 3L3 -3", class: "mark-crashed-cross" }]], words: "crashed" },
};
const endingOf = (end) => (["stop", "quit", "end", "done"].includes(end) ? endings.ended : end === "kill" ? endings.killed : endings.crashed);

function drawEnds(g) {
  const ends = run.lives.filter((l) => l.end && inView(l.to, l.to) && rows.at.has(l.peer));
  for (const { item: l, n } of gather(ends, (l) => `${rows.at.get(l.peer)} ${l.end} ${Math.round(x(l.to) / 3)}`)) {
    const { shapes, words } = endingOf(l.end), small = geo.h < 15 ? 0.6 : 1;
    g.append(titled(svg("g", { transform: `translate(${x(l.to)} ${y(l.peer)}) scale(${small})` }, ...shapes.map(([tag, attrs]) => svg(tag, attrs))),
      `${seconds(l.to)} ${l.peer}${more(n)}: ${words} (${l.end})`));
  }
}

// pick returns a listener that follows a message.
const pick = (m) => (e) => { e.stopPropagation(); followMessage(m); };

function drawOrigin(g, m) {
  g.append(titled(svg("circle", { cx: x(m.sent.t), cy: y(m.sent.n), r: geo.h < 15 || log.own ? 2.2 : 3.6, class: "origin", click: pick(m) }),
    `${seconds(m.sent.t)} ${m.sent.n} sent ${m.id}: ${cut(m.text, 80)}`));
}

function drawArrow(g, { item: [m, e], n }) {
  const sent = m.sent;
  const words = `${m.from} to ${e.n}${more(n)}: ${m.text}\nid ${m.id}` + (m.size ? ", " + counted(m.size, "byte") : "") +
    (e.b ? `, hop ${e.b}` : "") + (sent ? `, ${took(e.t - sent.t)} after it was sent` : "");
  if (sent && rows.at.get(sent.n) !== rows.at.get(e.n)) {
    const line = { x1: x(sent.t), y1: y(sent.n), x2: x(e.t), y2: y(e.n) };
    g.append(titled(svg("line", { ...line, class: "hit", click: pick(m) }), words));
    g.append(svg("line", { ...line, class: follow.message ? "arrow picked" : "arrow", "marker-end": geo.h > 15 ? "url(#head)" : null }));
  }
  g.append(titled(svg("circle", { cx: x(e.t), cy: y(e.n), r: geo.h < 15 || log.own ? 2 : 3.2, class: "ring", click: pick(m) }), words));
}

function drawDrop(g, { item: [m, e], n }) {
  const words = `dropped: ${m.from}${e.to ? " to " + e.to : ""}${more(n)}: ${m.text}\nid ${m.id}, ${seconds(e.t)}\n${e.why}`;
  drawCross(g, m.sent || e, e.t, e.to, words, pick(m));
}

// drawCross draws an arrow from an event. It ends in a cross before the lane that it did not reach.
function drawCross(g, from, t, to, words, click) {
  const aim = y(rows.at.has(to) ? to : from.n), r = geo.h < 15 ? 2.5 : 4;
  const x1 = x(from.t), y1 = y(from.n), x2 = x(t), y2 = aim - Math.sign(aim - y1) * Math.min(geo.h * 0.3, 13);
  g.append(titled(svg("line", { x1, y1, x2, y2, class: "hit", click }), words));
  g.append(svg("line", { x1, y1, x2, y2, class: "drop" }));
  g.append(titled(svg("path", { d: `M${-r} ${-r}L${r} ${r}M${-r} ${r}L${r} ${-r}`, transform: `translate(${x2} ${y2})`, class: "cross" }), words));
}

// drawMessages draws the evidence of the failure on top, even if the other messages are too many to draw.
function drawMessages(plot, got, dropped, crowded) {
  const usual = svg("g", { class: follow.message ? null : proves.messages ? "faint" : log.own ? "light" : null }), evidence = svg("g", { class: "evidence" });
  let room = MOST / 10;
  const layer = (m) => (proves.message(m) && room-- > 0 ? evidence : crowded ? null : usual);
  const draw = (m, how, what) => { const g = layer(m); if (g) how(g, what); };
  for (const a of got) draw(a.item[0], drawArrow, a);
  for (const d of dropped) draw(d.item[0], drawDrop, d);
  const sent = (follow.message ? [follow.message] : log.messages).filter((m) => m.sent && inView(m.sent.t, m.sent.t));
  for (const m of sent.slice(0, MOST / 3)) draw(m, drawOrigin, m);
  plot.append(usual, evidence);
  for (const { item: [m, e] } of [...got, ...dropped]) {
    // Texts are only for the evidence, or for a few arrows.
    const to = e.to ?? e.n;
    if (!m.sent || !rows.at.has(to) || !(got.length + dropped.length <= 12 || proves.message(m))) continue;
    label(plot, (x(m.sent.t) + x(e.t)) / 2 + 5, y(m.sent.n) + Math.sign(y(to) - y(m.sent.n)) * geo.h / 2 + 4, cut(m.text, 44), "of-message");
  }
}

function drawMoment(g) {
  const s = moment.step;
  if (s && !log.own && inView(s.from, endOf(s))) {
    const from = x(s.from);
    g.prepend(svg("rect", { x: from, y: geo.top, width: Math.max(x(endOf(s)) - from, 1), height: geo.height - geo.top - 20, class: "step-time" }));
  }
  if (run.failure && !run.going && inView(run.failure.at, run.failure.at)) {
    const at = x(run.failure.at);
    g.append(svg("line", { x1: at, x2: at, y1: geo.top - 12, y2: geo.height - 18, class: "failure" }),
      svg("text", { x: at - 4, y: geo.top - 3, "text-anchor": "end", class: "halo of-failure" }, "✗ failure"));
  }
  const changed = run.failure?.lost ?? run.failure?.changed ?? NaN;
  const words = run.failure?.lost ? "possible loss" : "last change";
  if (inView(changed, changed) && x(run.failure.at) - x(changed) > 60) {
    g.append(svg("line", { x1: x(changed), x2: x(changed), y1: geo.top - 12, y2: geo.height - 18, class: "failure" }),
      svg("text", { x: x(changed) - 4, y: geo.top - 3, "text-anchor": "end", class: "halo of-failure" }, words));
  }
  if (!inView(moment.t, moment.t)) return;
  const at = x(moment.t);
  g.append(titled(svg("line", { x1: at, x2: at, y1: 14, y2: geo.height - 18, class: "cursor" }), `the moment shown: ${seconds(moment.t)}`));
}

const definitions = () => svg("defs", null,
  svg("marker", { id: "head", viewBox: "0 0 8 8", refX: 11, refY: 4, markerWidth: 8, markerHeight: 8, markerUnits: "userSpaceOnUse", orient: "auto" }, svg("path", { d: "M0 0L8 4L0 8z", class: "origin" })),
  svg("pattern", { id: "hatch", width: 7, height: 7, patternUnits: "userSpaceOnUse", patternTransform: "rotate(45)" },
    svg("rect", { width: 7, height: 7, class: "hatch-ground" }), svg("line", { x1: 0, x2: 0, y1: 0, y2: 7, class: "hatch" })),
  svg("pattern", { id: "ice", width: 6, height: 6, patternUnits: "userSpaceOnUse", patternTransform: "rotate(45)" },
    svg("line", { x1: 1, x2: 1, y1: 0, y2: 6, class: "ice" })),
  svg("clipPath", { id: "plot" }, svg("rect", { x: geo.label - 6, y: 0, width: geo.width - geo.label + 6, height: geo.height })));

function drawDiagram() {
  const box = $("diagram");
  if (log.lanes.length === 0) return show(box, el("p", { class: "empty" }, "No peer is known yet."));
  prepareRows();
  measure(Math.max(box.clientWidth, 280));
  const g = svg("svg", { width: geo.width, height: geo.height, role: "img", "aria-label": "Timeline of the run" }, definitions());
  const plot = svg("g", { "clip-path": "url(#plot)" });
  drawTicks(g);
  drawLanes(g);
  labels.reset();
  drawFaults(plot);
  drawDownTimes(plot);
  drawFolds(plot);
  drawSteps(g);
  drawSections(g);
  const { got, dropped } = arrowsOf(), parts = [];
  const crowd = crowdOf(got, dropped, follow.message || log.own && !gossip.shown ? [] : marksOf(), customsOf(), barsOf());
  if (crowd.strips.length > 0) {
    const [c, pen] = canvas(geo.width, geo.height);
    drawDensity(pen, crowd.strips);
    parts.push(c);
  }
  const rules = drawTruths(plot);
  for (const m of crowd.marks) drawMark(plot, m);
  drawBars(plot, crowd.bars);
  drawCustoms(plot, crowd.customs);
  const hidden = [...drawChanges(plot, crowd.customs.length === 0), ...drawTraces(plot)];
  drawMessages(plot, got, dropped, crowd.messages);
  drawMoment(plot);
  plot.append(...plot.querySelectorAll(".custom, .op.evidence, text")); // on top of the arrows and lines
  drawEnds(plot);
  g.append(plot);
  show(box, ...parts, g);
  drawLegend(plot, rules);
  sayWhatIsDrawn([...tellRows(), ...tellCrowd(crowd, got, dropped), ...hidden]);
  sayWhatIsLeftOut();
}

function sayWhatIsDrawn(words) {
  $("window").textContent = `${seconds(Math.max(axis.from, 0))} to ${seconds(Math.min(axis.to, span()))}`;
  $("folded").hidden = words.length === 0;
  $("folded").textContent = words.join(" ");
  offer("message-details", log.messages.length > 0);
  offer("fault-details", rows.faults.length > 0 || run.lives.some((l) => l.end));
  offer("gossip", log.members);
}

function sayWhatIsLeftOut() {
  const words = [], noRoom = [...log.left > 0 ? [counted(log.left, "event")] : [], ...run.noRoom || []];
  if (subjects.left > 0) noRoom.push(counted(subjects.left, "reading"));
  if (run.leftOut) words.push(`The record of this run left out ${run.leftOut.join(", ")}.`);
  if (noRoom.length > 0) words.push(`This page has no room for ${noRoom.join(", ")}; events.jsonl and run.json have all.`);
  if (noRoom.length > 0 && !run.going) words.push(`It prefers what is near the ${run.failure ? "failure" : "end"}.`);
  $("left-out").hidden = words.length === 0;
  $("left-out").textContent = words.join(" ");
}
