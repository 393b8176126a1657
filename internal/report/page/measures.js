// The pictures of measures. A spread or a graph has a large one, with those of its parts beside it.
const measurePlots = []; // functions that draw one picture each
const drawMeasures = () => measurePlots.forEach((plot) => plot());

const captionOf = (name, meaning) => el("figcaption", null, el("b", null, name), " ", el("span", { class: "quiet" }, meaning));

function measureFigure(m) {
  const box = el("div", { class: "picture" });
  const spread = () => plotCurve(box, m.curve, { label: `Share of deliveries over time: ${m.name}`, height: box.clientWidth < 500 ? 260 : 392 });
  measurePlots.push(m.histogram ? () => plotHistogram(box, m) : spread);
  return el("figure", { class: m.histogram ? null : "large" },
    captionOf(m.name, m.histogram || m.role ? m.meaning : "share of the peers that have a key, by the time since its start"), box,
    foldedTable("Values, as a table", () => curveTable(m.curve, "Value", (v) => amount(m.unit, v))));
}

function figuresOf(group) {
  const figures = (group.measures || []).filter((m) => m.role !== "success rate" && m.curve.of > (m.histogram ? 1 : 0)).map(measureFigure);
  return group.graphs ? [graphFigure(group), ...figures] : figures;
}

// steerMeasures adds the spreads first, then the graphs, and then all others.
function steerMeasures() {
  const place = (group) => (group.graphs ? 1 : group.measures.some((m) => !m.histogram) ? 0 : 2);
  const groups = (run.measures || []).toSorted((a, b) => place(a) - place(b));
  $("measures")?.append(el("div", { class: "figures" }, ...groups.flatMap(figuresOf)));
  drawMeasures();
}
