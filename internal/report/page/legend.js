// The legend of the timeline. Each entry is [selector, shapes, words], and is shown if the picture has such an element.
const swatch = (kind, height = 12) => [["rect", { x: 1, y: 7 - height / 2, width: 19, height, class: kind }]];
const stroke = (kind) => ["line", { x1: 1, x2: 16, y1: 7, y2: 7, class: kind }];
const centred = (shapes) => shapes.map(([tag, attrs]) => [tag, { ...attrs, transform: "translate(10 7)" }]);
const triangle = (kind, words) => [".mark-" + kind, centred([["polygon", { points: triangles[kind], class: "mark-" + kind }]]), words];

const entries = [
  [".op.evidence, polygon.evidence, .evidence > *", swatch("op ok evidence", 4), "evidence of the failure"],
  [".arrow, .ring", [stroke("arrow"), ["circle", { cx: 17, cy: 7, r: 3, class: "ring" }]], "message, sent and delivered"],
  [".drop", [stroke("drop"), ["path", { d: "M14 4L20 10M14 10L20 4", class: "cross" }]], "dropped or refused"],
  [".connection", [stroke("connection")], "connection opened"],
  [".custom", centred([["polygon", { points: "0,-6 6,0 0,6 -6,0", class: "custom" }]]), "event of the program"],
  [".changed", [["rect", { x: 9, y: 2, width: 3, height: 10, class: "changed" }]], "change of the state"],
  [".op.ok", swatch("op ok", 4), "operation"],
  [".op.failed", swatch("op failed", 4), "operation that failed"],
  [".op.unknown", swatch("op unknown", 4), "operation with unknown effect"],
  [".band.cut", [["rect", { x: 1, y: 0, width: 19, height: 7, class: "band" }], ["rect", { x: 1, y: 7, width: 19, height: 7, class: "band side-1" }]],
    "partition, a colour for each side"],
  [".band.frozen", swatch("band frozen"), "frozen"],
  [".band.other", swatch("band other"), "fault"],
  [".reset", [["rect", { x: 9, y: 1, width: 3, height: 12, class: "reset" }]], "reset, corruption, new address, or router forgets"],
  [".dead", swatch("dead"), "down"],
  ...Object.entries(endings).map(([kind, { shapes, words }]) => [".mark-" + kind, centred(shapes), words]),
  triangle("join", "joins"), triangle("leave", "leaves"), triangle("suspected", "suspects a member"),
  triangle("lost", "reports a member as lost"), triangle("recovered", "sees a member recover"),
];

function drawLegend(plot, rules) {
  legend($("diagram-legend"), [...rules, ...entries.filter(([selector]) => plot.querySelector(selector)).map(([, ...entry]) => entry)]);
}
