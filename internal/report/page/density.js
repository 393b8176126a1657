// Density strips replace marks and messages when there are too many to draw. Each kind has a strip in
// a lane, which is darker where more happens.
const strips = [
  { kind: "join", colour: "good", words: "joins" }, { kind: "leave", colour: "left", words: "leaves" },
  { kind: "suspected", colour: "suspect", words: "suspicions" }, { kind: "lost", colour: "lost", words: "losses" },
  { kind: "recovered", colour: "good", words: "recoveries" },
  { kind: "message", colour: "message", words: "deliveries" }, { kind: "dropped", colour: "lost", words: "drops" },
  { kind: "custom", colour: "event", words: "events" },
  { kind: "ok", colour: "quiet", words: "operations" }, { kind: "failed", colour: "bad", words: "operations that failed or did not complete" },
];

// crowdOf decides what to draw as strips: the messages if they alone exceed the limit, and the marks
// if they do not fit in the rest.
function crowdOf(got, dropped, marks, customs, bars) {
  const count = (got.length + dropped.length) * 3, out = { messages: count > MOST, marks: [], crowded: [] };
  let room = MOST - (out.messages ? 0 : count);
  const own = (kind) => kind === "join" || kind === "leave";
  for (const some of [marks.filter((m) => own(m.item[1])), marks.filter((m) => !own(m.item[1]))]) {
    if (some.length > room) out.crowded.push(...some);
    else { out.marks.push(...some); room -= some.length; }
  }
  const events = new Map(strips.map((s) => [s.kind, []]));
  for (const { item: [e, kind], n } of out.crowded) events.get(kind).push([e, n]);
  if (out.messages) {
    for (const { item: [, e], n } of got) events.get("message").push([e, n]);
    for (const { item: [, e], n } of dropped) events.get("dropped").push([e, n]);
  }
  out.customs = customs.length > MOST / 4 ? [] : customs;
  out.bars = bars.length > MOST / 4 ? [] : bars;
  if (out.customs !== customs) events.set("custom", customs.map(({ item, n }) => [item, n]));
  if (out.bars !== bars) for (const o of bars) events.get(o.outcome === "ok" ? "ok" : "failed").push([{ t: o.from, n: o.peer }, 1]);
  out.strips = strips.filter((s) => events.get(s.kind).length > 0).map((s) => ({ ...s, events: events.get(s.kind) }));
  return out;
}

function drawDensity(pen, strips) {
  const bin = 3, bins = Math.ceil(geo.width / bin), all = Math.min(geo.h * 0.9, log.own ? 6 + 4 * strips.length : 99), h = all / strips.length;
  strips.forEach((s, i) => {
    const counts = rows.list.map(() => new Uint32Array(bins));
    let most = 1;
    for (const [e, n] of s.events) {
      if (!inView(e.t, e.t)) continue;
      const b = Math.min(Math.max(Math.floor(x(e.t) / bin), 0), bins - 1), row = counts[rows.at.get(e.n)];
      most = Math.max(most, row[b] += n);
    }
    pen.fillStyle = colour(s.colour);
    counts.forEach((row, l) => row.forEach((n, b) => {
      if (n === 0) return;
      pen.globalAlpha = 0.3 + 0.7 * Math.log(1 + n) / Math.log(1 + most);
      pen.fillRect(b * bin, yOf(l) - all / 2 + i * h, bin - 0.3, h);
    }));
  });
  pen.globalAlpha = 1;
}

// tellCrowd describes what the strips replace.
function tellCrowd(crowd, got, dropped) {
  if (crowd.strips.length === 0) return [];
  const words = [], sum = (items) => items.reduce((sum, { n }) => sum + n, 0);
  if (crowd.messages) words.push(`${number(sum(got) + sum(dropped))} deliveries and drops are too many to draw each: zoom in, or follow a message from the table below, to see arrows.`);
  if (crowd.crowded.length > 0) words.push(`${number(sum(crowd.crowded))} joins, leaves, suspicions and losses are too many to draw each: zoom in to see triangles.`);
  const names = crowd.strips.map((s) => s.words);
  words.push(names.length === 1 ? `Each lane has a strip instead, darker where there are more ${names[0]}.`
    : `Each lane has strips instead, darker where more happens. From top to bottom: ${names.join(", ")}.`);
  return words;
}
