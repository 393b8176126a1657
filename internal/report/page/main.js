// The entry point of the page. It decides when each part is drawn.
const redraw = later(drawDiagram);
const drawAll = () => { drawDiagram(); drawState(); drawBeliefs(); drawNews(); drawLatency(); drawMeasures(); };
const redrawAll = later(drawAll);
const redrawPanels = later(() => { drawState(); drawLogs(); placeLatency(); });
const tellTables = later(() => { tellMessages(); tellFaults(); if ($("event-window").checked) drawList(); });

axis.draws.push(redraw, tellTables);
steerGossip();
steerState();
steerLogs();
steerLatency();
steer();
steerFolds();
steerMoment();
steerBeliefs();
steerNews();
steerMeasures();
steerSteps();
steerList();
firstMoment();
offerKinds();
drawNews();
drawList();
followRun((atEnd) => {
  if (axis.whole) lookAtAll();
  if (atEnd) showMoment(span());
  offerGossip();
  offerSubjects();
  offerKinds();
  askForNews();
  if (list.from === 0) drawList();
  redrawAll();
  tellTables();
});
// Redraw everything when the width or the colour scheme changes.
let width = document.body.clientWidth;
new ResizeObserver(() => {
  if (document.body.clientWidth === width) return;
  width = document.body.clientWidth;
  redrawAll();
}).observe(document.body);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redrawAll);
document.documentElement.dataset.ready = "yes";
