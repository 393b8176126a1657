// The bands of the timeline: faults, the times in which peers were down, and those in which rules were true.

// labels tracks the space that texts occupy in the timeline, so that they do not overlap.
const labels = { taken: [], reset() { this.taken = []; } };

// label draws a text if the space is free, and reports whether it did. rest follows in a lighter font.
function label(g, at, base, text, kind, rest = "") {
  const width = text.length * (["of-fault", "of-message", "of-change"].includes(kind) ? 6.2 : 7) + rest.length * 6.2;
  const from = Math.max(Math.min(at, geo.width - 8 - width), geo.label), to = from + width;
  if (geo.h < 28 || labels.taken.some((l) => Math.abs(l.base - base) < 11 && l.from < to + 4 && from < l.to + 4)) return false;
  labels.taken.push({ from, to, base });
  g.append(svg("text", { x: from, y: base, class: "label " + kind }, text, rest.trim() ? svg("tspan", null, rest) : null));
  return true;
}

// drawBand fills the lane of a peer between two times, and names the band if the name fits.
function drawBand(g, name, from, to, kind, words, title) {
  const left = leftX(from), width = Math.max(rightX(to) - left, 1.5), top = y(name) - geo.h / 2 + 1;
  g.append(titled(svg("rect", { x: left, y: top, width, height: geo.h - 2, class: kind }), `${title}\n${seconds(from)} to ${seconds(to)}`));
  // A band that begins under another one has its name further right.
  for (let at = left + 4; at < left + width - 30; at += 40) {
    if (label(g, at, top + 11, cut(words, Math.floor((left + width - at) / 6)), "of-fault")) break;
  }
}

// faultAt describes how a fault affects a peer, and returns that with the CSS class of its band.
function faultAt(fault, name) {
  if (fault.kind === "freeze") return ["band frozen", "frozen"];
  if (!blocks(fault)) return ["band other", fault.text];
  const names = (test) => run.peers.filter((other) => other !== name && test(other));
  const side = sideOf(fault, name), deaf = fault.oneWay && side === 1;
  const others = names((other) => (deaf ? crosses(fault, other, name) : crosses(fault, name, other)));
  const list = others.length > 5 ? counted(others.length, "peer") : others.join(", ");
  const words = deaf ? "does not hear " : fault.kind === "unreachable" ? "no route to " : fault.oneWay ? "cannot reach " : "cut off from ";
  return [`band cut side-${side % 3}`, others.length > 0 ? words + list : fault.text];
}

function drawFaults(g) {
  const seen = rows.faults.filter((s) => inView(s.from, s.to));
  for (const { item: s, n } of gather(seen, (s) => `${rows.at.get(s.name)} ${Math.round(leftX(s.from))} ${Math.round(rightX(s.to))} ${s.fault.text}`)) {
    if (s.fault.kind === "router") drawReset(g, s, s.fault.text.split(" ").at(-1));
    else if (["reset", "move", "corrupt"].includes(s.fault.kind)) drawReset(g, s, s.fault.kind);
    else drawBand(g, s.name, s.from, s.to, ...faultAt(s.fault, s.name), `${s.name}${more(n)}: ${s.fault.text}`);
  }
}

// drawReset marks an instantaneous fault: a NAT flush, an address change, a connection reset, or
// corrupted data.
function drawReset(g, { name, from, fault }, word) {
  const top = y(name) - geo.h / 2 + 1;
  g.append(titled(svg("rect", { x: x(from) - 1.5, y: top, width: 3, height: geo.h - 2, class: "reset" }), `${seconds(from)} ${fault.text}`));
  label(g, x(from) + 4, top + 11, word, "of-fault");
}

// drawDownTimes draws the times between a kill or a crash and the next start, in rows of one peer.
function drawDownTimes(g) {
  for (const [name, lives] of Map.groupBy(run.lives, (l) => l.peer)) {
    if (rows.list[rows.at.get(name)]?.names.length !== 1) continue;
    lives.forEach((l, i) => {
      const to = lives[i + 1]?.from ?? span(), words = l.end === "kill" ? "killed" : "crashed";
      if (l.end && endingOf(l.end) !== endings.ended && inView(l.to, to)) drawBand(g, name, l.to, to, "dead", words, `${name}: down, ${words}`);
    });
  }
}

// rulesShown has the intervals in which conditions were true, for up to four conditions. The condition
// of the first failure comes first.
const rulesShown = [...Map.groupBy(run.truths, (t) => t.text).values()]
  .sort((a, b) => b.some((t) => t.line === run.failure?.line) - a.some((t) => t.line === run.failure?.line)).slice(0, 4);

// drawTruths draws a band along a lane wherever a condition was true. It returns the entries for the legend.
function drawTruths(g) {
  const all = Math.min(geo.h * 0.5, 16), height = all / rulesShown.length;
  return rulesShown.flatMap((truths, i) => {
    const seen = truths.filter((t) => rows.at.has(t.peer) && inView(t.from, t.to)), { text, line } = truths[0];
    for (const [row, spans] of Map.groupBy(seen, (t) => rows.at.get(t.peer))) {
      const top = yOf(row) - all / 2 + i * height, width = (t) => Math.max(rightX(t.to) - leftX(t.from), 3);
      const d = spans.map((t) => `M${leftX(t.from).toFixed(1)} ${top}h${width(t).toFixed(1)}v${height}h${-width(t).toFixed(1)}z`).join("");
      const times = spans.slice(0, 10).map((t) => `${t.peer}: ${seconds(t.from)} to ${seconds(t.to)}`);
      g.append(titled(svg("path", { d, class: `truth rule-${i}` }), [`line ${line}: ${text}`, ...times].join("\n")));
      for (const t of spans) if (height > 12 && width(t) > text.length * 7 + 16) label(g, leftX(t.from) + 10, yOf(row) + 4, text, "of-rule");
    }
    return seen.length > 0 ? [[[["rect", { x: 1, y: 3, width: 19, height: 8, class: `rule-${i}` }]], `true: ${text}`]] : [];
  });
}
