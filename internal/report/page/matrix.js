// The matrix of membership views, and the strip above it that shows when views disagreed.
const TABLE = 40; // peers that fit into a table; more are drawn on a canvas

function cellTitle(v, o, s) {
  if (!v.inside[o]) return `${log.lanes[o]} is not in the group`;
  return `${log.lanes[o]} believes that ${log.lanes[s]} is ${states[v.cells[o * v.n + s]]}`;
}

function matrixTable(v) {
  const many = v.n > 8;
  const head = el("tr", null, el("td"), ...log.lanes.map((name, s) =>
    el("th", { scope: "col", title: name + (v.differs(s) ? ": beliefs differ" : ""), class: v.differs(s) ? "differs" : null }, cut(name, 18))));
  const rows = log.lanes.map((name, o) => el("tr", { class: v.inside[o] ? null : "out" },
    el("th", { scope: "row", title: v.inside[o] ? name : name + ": not in the group" }, cut(name, 24)),
    ...log.lanes.map((_, s) => {
      const state = v.cells[o * v.n + s];
      return el("td", { class: "b-" + states[state], title: cellTitle(v, o, s) }, letters[state]);
    })));
  return el("table", { class: many ? "beliefs many" : "beliefs" }, el("thead", null, head), el("tbody", null, ...rows));
}

function matrixCanvas(v, width) {
  const label = 64, cell = Math.max(6, Math.min(14, Math.floor((width - label) / v.n))), size = cell * v.n;
  const [c, pen] = canvas(label + size + 1, label + size + 1);
  const font = Math.min(10, cell + 1);
  pen.font = `${font}px "DejaVu Sans", sans-serif`;
  pen.textBaseline = "middle";
  const every = Math.ceil(9 / cell);
  log.lanes.forEach((name, i) => {
    if (i % every) return;
    pen.fillStyle = colour("fg");
    pen.textAlign = "right";
    pen.fillText(cut(name, 11), label - 4, label + i * cell + cell / 2, label - 6);
    pen.save();
    pen.translate(label + i * cell + cell / 2, label - 4);
    pen.rotate(-Math.PI / 2);
    pen.textAlign = "left";
    pen.fillStyle = v.differs(i) ? colour("bad") : colour("fg");
    pen.fillText(cut(name, 11), 0, 0, label - 6);
    pen.restore();
  });
  const fills = states.map(colour), inks = states.map((s) => colour("on-" + s));
  pen.textAlign = "center";
  pen.font = `bold ${cell - 3}px "DejaVu Sans", sans-serif`;
  for (let o = 0; o < v.n; o++) {
    pen.globalAlpha = v.inside[o] ? 1 : 0.35;
    for (let s = 0; s < v.n; s++) {
      const state = v.cells[o * v.n + s], left = label + s * cell, top = label + o * cell;
      pen.fillStyle = fills[state];
      pen.fillRect(left, top, cell - 0.7, cell - 0.7);
      // Letters for alive would hide the others.
      if (cell >= 9 && state > 1) {
        pen.fillStyle = inks[state];
        pen.fillText(letters[state], left + cell / 2 - 0.3, top + cell / 2);
      }
    }
  }
  c.setAttribute("role", "img");
  c.setAttribute("aria-label", "Belief matrix; the table below has the same data");
  c.addEventListener("mousemove", (e) => {
    const s = Math.floor((e.offsetX - label) / cell), o = Math.floor((e.offsetY - label) / cell);
    c.title = s >= 0 && o >= 0 && s < v.n && o < v.n ? cellTitle(v, o, s) : "";
  });
  return c;
}

function tellBeliefs(v) {
  if (!$("belief-details").open) return;
  const found = log.lanes.map((name, s) => {
    const by = states.map(() => []);
    for (let o = 0; o < v.n; o++) if (v.inside[o]) by[v.cells[o * v.n + s]].push(log.lanes[o]);
    const minority = by.map((names, i) => [names, i]).filter(([names]) => names.length > 0).sort((a, b) => a[0].length - b[0].length).slice(0, -1);
    return [name, ...[1, 2, 3, 4, 0].map((i) => by[i].length), cut(minority.map(([names, i]) => `${states[i]}: ${names.join(" ")}`).join("; "), 200)];
  });
  show($("belief-table"), table([["Peer"], ["alive", true], ["suspect", true], ["lost", true], ["left", true], ["unknown", true], ["Minority"]], found));
}

// outlineOf returns the outline of the strip as an SVG path. Each pixel shows its highest value, and then continues at
// its last value. So a short disagreement stays visible, and its end does too.
function outlineOf(splits, at, heightOf) {
  const pixels = [];
  let value = 0;
  for (const [t, n] of splits) {
    const px = Math.round(at(t)), last = pixels[pixels.length - 1];
    if (last && last.px === px) last.top = Math.max(last.top, n);
    else pixels.push({ px, top: Math.max(value, n) });
    pixels[pixels.length - 1].then = value = n;
  }
  return `M4 ${heightOf(0)}` + pixels.map((p) => `H${p.px}V${heightOf(p.top)}H${p.px + 1}V${heightOf(p.then)}`).join("");
}

function drawStrip() {
  const box = $("belief-strip"), width = Math.max(box.clientWidth, 200), h = 34;
  const most = Math.max(0, ...moves.splits.map((s) => s[1]));
  const at = (t) => 4 + (t / span()) * (width - 9);
  const heightOf = (n) => (n ? (h - 4 - (n / most) * (h - 18)).toFixed(1) : h);
  const words = most ? `views disagree about up to ${counted(most, "peer")}` : "views never disagree";
  const g = svg("svg", { width, height: h, role: "img", "aria-label": words },
    titled(svg("path", { d: `${outlineOf(moves.splits, at, heightOf)}H${width - 4}V${h}z`, class: "split" }), "the number of peers about which views disagree"),
    svg("text", { x: 6, y: 11, class: "soft" }, words),
    svg("line", { x1: at(moment.t), x2: at(moment.t), y1: 0, y2: h, class: "cursor" }));
  g.addEventListener("click", (e) => goTo(((e.clientX - g.getBoundingClientRect().left - 4) / (width - 9)) * span()));
  show(box, g);
}

function drawBeliefs() {
  offer("beliefs", log.members && gossip.shown && !run.noMembership);
  if ($("beliefs").hidden) return;
  const v = viewsAt(moment.t);
  drawStrip();
  const differ = log.lanes.filter((_, s) => v.differs(s)), inside = run.peers.filter((name) => v.inside[log.laneOf.get(name)]).length;
  $("belief-says").textContent = `At ${seconds(moment.t)}, ${inside} of ${counted(run.peers.length, "peer")} ${inside === 1 ? "is" : "are"} in the group. ` +
    (inside === 0 ? "" : differ.length === 0 ? "All views agree." : `Views differ about ${differ.length}: ${cut(differ.join(", "), 160)}.`);
  show($("matrix"), v.n <= TABLE ? matrixTable(v) : matrixCanvas(v, $("matrix").clientWidth));
  tellBeliefs(v);
}

function steerBeliefs() {
  const after = (list) => list.find((m) => m[0] > moment.t + 0.5);
  const move = (m) => { if (m) goTo(m[0]); };
  $("belief-next").addEventListener("click", () => move(after(moves.list)));
  $("belief-prev").addEventListener("click", () => move(moves.list.findLast((m) => m[0] < moment.t - 0.5)));
  $("belief-split").addEventListener("click", () => {
    const begins = moves.splits.filter((s, i) => s[1] > 0 && (i === 0 || moves.splits[i - 1][1] === 0));
    move(after(begins) || begins[0]);
  });
  $("belief-details").addEventListener("toggle", () => tellBeliefs(viewsAt(moment.t)));
  legend($("belief-legend"), [1, 2, 3, 4, 0].map((i) => [[["rect", { x: 2, y: 1, width: 16, height: 12, class: "fill-" + states[i] }]], `${letters[i]} ${states[i]}`]));
}
