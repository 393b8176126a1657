// The picture of a graph. Each component has a square and a colour of its own.
const GRAPH_NAMES = 40; // up to this many peers have their names in the picture, and links their direction
const componentColour = (number) => (number <= 1 ? 0 : 1 + ((number - 2) % 5));

const tellGraph = (g) => [counted(g.running, "peer"), counted(g.components, "component"), counted(g.dead, "dead link")].join(", ");

// placeGraph draws the squares of the components into frame, and returns the [x, y, size, square] of each peer.
function placeGraph(g, frame, width, height) {
  const places = [], margin = 6;
  packSquares(g.layout.map((c) => c.nodes.length), width - 2 * margin, height - 2 * margin).forEach(({ x, y, side }, i) => {
    const c = g.layout[i], gap = Math.min(side / 12, 3), kind = "component-" + componentColour(c.number), labelled = side >= 56;
    const [left, top, inner] = [margin + x + gap, margin + y + gap, side - 2 * gap], head = labelled ? 12 : 0;
    frame.append(svg("rect", { x: left, y: top, width: inner, height: inner, rx: Math.min(inner / 5, 8), class: "component " + kind }));
    if (labelled) frame.append(svg("text", { x: left + 6, y: top + 14, class: "named " + kind }, counted(c.running, "peer")));
    const radius = (inner - head) / 2 - Math.min(inner / 5, g.peers.length <= GRAPH_NAMES ? 26 : 10);
    const size = Math.min(Math.max(inner / 8 / Math.sqrt(c.nodes.length), 0.8), 6);
    c.places.forEach(([dx, dy], n) => { places[c.nodes[n]] = [left + inner / 2 + dx * radius, top + (inner + head) / 2 + dy * radius, size, i]; });
  });
  return places;
}

function strokeLink(pen, [x1, y1], [x2, y2], arrow) {
  pen.beginPath();
  pen.moveTo(x1, y1);
  pen.lineTo(x2, y2);
  if (arrow) {
    const angle = Math.atan2(y1 - y2, x1 - x2), at = (distance, turn) => [x2 + distance * Math.cos(angle + turn), y2 + distance * Math.sin(angle + turn)];
    pen.moveTo(...at(17, 0.22));
    pen.lineTo(...at(9, 0));
    pen.lineTo(...at(17, -0.22));
  }
  pen.stroke();
}

// paintLinks paints dead links last. The more links there are, the fainter each is.
function paintLinks(g, pen, places, colours) {
  const few = g.peers.length <= GRAPH_NAMES;
  const linksTo = (running) => g.neighbours.flatMap((others, from) => others.filter((to) => (g.component[to] > 0) === running).map((to) => [from, to]));
  const lists = g.neighbours.map((others) => new Set(others)), live = linksTo(true), dead = linksTo(false);
  const counts = Map.groupBy(live, ([from]) => g.component[from]);
  pen.lineWidth = few ? 1.3 : 0.8;
  for (const [from, to] of live) {
    const mutual = lists[to].has(from);
    if (mutual && from > to) continue;
    pen.strokeStyle = colours[componentColour(g.component[from])];
    pen.globalAlpha = Math.min(Math.max(10 / Math.sqrt(counts.get(g.component[from]).length), 0.03), 0.7);
    strokeLink(pen, places[from], places[to], few && !mutual);
  }
  [pen.strokeStyle, pen.lineWidth] = [colour("lost"), dead.length > 100 ? 0.9 : 1.4];
  pen.setLineDash(dead.length > 3000 ? [] : [4, 3]); // dashes are slow
  for (const [from, to] of dead) {
    const across = places[from][3] !== places[to][3]; // such a link must not hide the components
    pen.globalAlpha = Math.min((across ? 3 : 10) / Math.sqrt(dead.length), 1);
    strokeLink(pen, places[from], places[to], false);
  }
  pen.setLineDash([]);
  pen.globalAlpha = 1;
}

// paintPeers paints the rarer kind of peers on top.
function paintPeers(g, pen, places, colours) {
  const down = g.peers.length - g.running, red = colour("lost"), ground = colour("bg");
  const cross = ([x, y, size], node) => {
    if (g.component[node] > 0) return;
    const arm = Math.max(size, down > 100 ? 1.2 : 3.5);
    [pen.strokeStyle, pen.lineWidth] = [red, arm / 2];
    pen.stroke(new Path2D(`M${x - arm} ${y - arm}l${2 * arm} ${2 * arm}m0 ${-2 * arm}l${-2 * arm} ${2 * arm}`));
  };
  const dot = ([x, y, size], node) => {
    if (g.component[node] === 0) return;
    [pen.fillStyle, pen.strokeStyle, pen.lineWidth] = [colours[componentColour(g.component[node])], ground, 1];
    pen.beginPath();
    pen.arc(x, y, size, 0, 2 * Math.PI);
    pen.fill();
    if (size > 2) pen.stroke();
  };
  for (const paint of down > g.running ? [cross, dot] : [dot, cross]) places.forEach(paint);
}

// pointAtPeers names the peer under the mouse, and marks the links to its neighbours.
function pointAtPeers(g, frame, places) {
  const tip = svg("title"), marks = svg("path", { class: "pointed" });
  frame.prepend(tip);
  frame.append(marks);
  frame.addEventListener("mouseleave", () => marks.removeAttribute("d"));
  frame.addEventListener("mousemove", (e) => {
    const box = frame.getBoundingClientRect(), distance = ([x, y]) => Math.hypot(box.left + x - e.clientX, box.top + y - e.clientY);
    const node = places.reduce((best, place, i) => (distance(place) < (best < 0 ? 10 : distance(places[best])) ? i : best), -1);
    const others = g.neighbours[node] ?? [], names = cut(others.map((other) => g.peers[other]).join(", "), 300);
    marks.setAttribute("d", others.map((other) => `M${places[node].slice(0, 2)}L${places[other].slice(0, 2)}`).join(""));
    tip.textContent = node < 0 ? "" : g.peers[node] + (g.component[node] > 0 ? ` lists ${names || "no peer"}` : " is down");
  });
}

function plotGraph(box, g, name) {
  const width = Math.max(box.clientWidth, 200), height = Math.min(width, 400), [picture, pen] = canvas(width, height);
  const frame = svg("svg", { width, height, role: "img", "aria-label": `Graph ${name}: ${tellGraph(g)}` });
  g.layout ??= componentsOf(g);
  const places = placeGraph(g, frame, width, height);
  const colours = [0, 1, 2, 3, 4, 5].map((i) => colour("component-" + i));
  paintLinks(g, pen, places, colours);
  paintPeers(g, pen, places, colours);
  if (places.length <= GRAPH_NAMES) {
    frame.append(...places.map(([x, y], node) => svg("text", { x, y: y + 18, "text-anchor": "middle", class: "label" }, cut(g.peers[node], 12))));
  }
  pointAtPeers(g, frame, places);
  show(box, picture, frame);
}

function graphLegend(node, g) {
  const drawn = g.neighbours.reduce((sum, others) => sum + others.length, 0), all = g.links + g.dead;
  const entries = [
    [true, ["circle", { cx: 11, cy: 7, r: 4, class: "component-0" }], "peer"],
    [true, ["path", { d: "M1 7h20", class: "link" }], drawn < all ? `a sample of ${number(drawn)} of ${number(all)} links` : "link"],
    [g.peers.length <= GRAPH_NAMES, ["path", { d: "M1 7h19m-7 -4l7 4l-7 4", class: "link" }], "listed by one side only"],
    [g.dead > 0, ["path", { d: "M7 3l8 8m0 -8l-8 8", class: "cross" }], "peer that is down"],
    [g.dead > 0, ["path", { d: "M1 7h20", class: "drop" }], "dead link"],
  ];
  legend(node, entries.filter(([wanted]) => wanted).map(([, shape, words]) => [[shape], words]));
}

function componentTable(g) {
  const groups = [...Map.groupBy(g.peers, (_, node) => g.component[node] || Infinity)].sort(([a], [b]) => a - b);
  return table([["Component"], ["Peers", true], ["Names"]],
    groups.map(([n, names]) => [n === Infinity ? "down" : String(n), number(names.length), cut(names.join(", "), 300)]), 1000);
}

// graphFigure shows the last graph of a name, and offers the others.
function graphFigure({ name, graphs, allGraphs }) {
  for (const g of graphs) {
    [g.peers, g.component, g.neighbours] = [g.peers || [], g.component || [], (g.neighbours || []).map((others) => others || [])];
  }
  const box = el("div", { class: "picture" }), keys = el("ul", { class: "legend" }), below = el("div", { class: "below" });
  const told = graphs.map((g) => `at ${seconds(g.at)}: ${tellGraph(g)}`);
  const choice = el("select", { "aria-label": `Moment of ${name}` }, ...told.map((text) => el("option", null, text)));
  const plot = () => plotGraph(box, graphs[choice.selectedIndex], name);
  const describe = () => {
    const g = graphs[choice.selectedIndex];
    graphLegend(keys, g);
    show(below, foldedTable("Components, as a table", () => componentTable(g)), el("a", { href: g.file, download: g.file }, g.file));
  };
  choice.selectedIndex = graphs.length - 1;
  choice.addEventListener("change", () => { plot(); describe(); });
  describe();
  measurePlots.push(plot);
  const noRoom = `The page has room for ${graphs.length} of ${number(allGraphs)} graphs. Each has a DOT file.`;
  return el("figure", { class: "large" }, captionOf(name, allGraphs > 1 ? choice : told[0]), box, keys, below,
    graphs.length < allGraphs ? el("p", { class: "quiet" }, noRoom) : null);
}
