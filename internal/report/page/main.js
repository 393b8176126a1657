// What is drawn, and when.
const redraw = later(drawDiagram);
const redrawAll = later(() => { drawDiagram(); drawBeliefs(); drawCurve(); drawLatency(); });
const redrawPanels = later(() => { drawLogs(); placeLatency(); });
const tellTables = later(() => { tellMessages(); tellFaults(); if ($("event-window").checked) drawList(); });

axis.draws.push(redraw, tellTables);
const inLegend = ({ shapes, words }) => [shapes.map(([tag, attrs]) => [tag, { ...attrs, transform: "translate(10 7)" }]), words];
legend($("diagram-legend"), [
  [[["circle", { cx: 4, cy: 7, r: 3, class: "origin" }], ["line", { x1: 4, x2: 16, y1: 7, y2: 7, class: "arrow" }], ["circle", { cx: 17, cy: 7, r: 3, class: "ring" }]], "message, sent and delivered"],
  [[["line", { x1: 1, x2: 14, y1: 7, y2: 7, class: "drop" }], ["path", { d: "M14 4L20 10M14 10L20 4", class: "cross" }]], "message dropped"],
  [[["rect", { x: 1, y: 1, width: 19, height: 12, class: "band" }]], "partition (lighter: another fault)"],
  [[["polygon", { points: "5,11 15,11 10,2", class: "mark-join" }]], "joins"],
  [[["polygon", { points: "5,3 15,3 10,12", class: "mark-leave" }]], "leaves"],
  [[["polygon", { points: "6,11 14,11 10,4", class: "mark-suspected" }]], "suspects a member"],
  [[["polygon", { points: "6,4 14,4 10,11", class: "mark-lost" }]], "reports a member as lost"],
  [[["polygon", { points: "6,11 14,11 10,4", class: "mark-recovered" }]], "sees a member recover"],
  ...Object.values(endings).map(inLegend),
]);
steerLogs();
steerLatency();
steer();
steerFolds();
steerMoment();
steerBeliefs();
steerCurve();
steerSteps();
steerList();
firstMoment();
offerKinds();
drawCurve();
drawList();
followRun((atEnd) => {
  if (axis.whole) lookAtAll();
  if (atEnd) showMoment(span());
  offerKinds();
  if (list.from === 0) drawList();
  redrawAll();
  tellTables();
});
// A change of the width or of the colours draws everything again.
let width = document.body.clientWidth;
new ResizeObserver(() => {
  if (document.body.clientWidth === width) return;
  width = document.body.clientWidth;
  redrawAll();
}).observe(document.body);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redrawAll);
document.documentElement.dataset.ready = "yes";
