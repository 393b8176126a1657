// Charts of numbers: the curve of a fraction over time, and the histogram. Durations are nanoseconds.
const rounded = (n) => (Math.abs(n) >= 1000 ? number(Math.round(n)) : String(Number(n.toPrecision(4))));

// amount formats a value with its unit. null stands for something that never arrived.
function amount(unit, v) {
  if (v === null) return "never";
  if (unit === "share") return rounded(v < 1 - 1e-9 ? Math.min(100 * v, 99.99) : 100 * v) + "%";
  if (unit !== "ns") return rounded(v) + (unit === "1/s" ? "/s" : unit === "B/s" ? " B/s" : "");
  const [size, name] = [[1e9, "s"], [1e6, "ms"], [1e3, "µs"]].find(([least]) => Math.abs(v) >= least) || [1, v ? "ns" : ""];
  return rounded(v / size) + name;
}

// multiples returns the multiples of step between two numbers.
function multiples(step, from, to) {
  const first = Math.ceil(from / step - 1e-9);
  return Array.from({ length: Math.floor(to / step + 1e-9) - first + 1 }, (_, i) => (first + i) * step);
}

// plotFrame returns an empty chart that fills a box, with the values from 0 to most upwards, and from `from` to `to`
// to the right. It keeps `spare` pixels free on the right.
function plotFrame(box, { label, height, from, to, most, spare = 0 }) {
  const width = Math.max(box.clientWidth, 200), left = 54, right = width - 22 - spare, top = 14, bottom = height - 26;
  const g = svg("svg", { width, height, role: "img", "aria-label": label });
  const x = (v) => left + ((v - from) / (to - from)) * (right - left), y = (v) => bottom - (v / most) * (bottom - top);
  const row = (v, text) => g.append(svg("line", { x1: left, x2: right + spare, y1: y(v), y2: y(v), class: "grid" }),
    svg("text", { x: left - 6, y: y(v) + 4, "text-anchor": "end", class: "tick" }, text));
  const column = (at, text) => g.append(svg("line", { x1: at, x2: at, y1: bottom, y2: bottom + 4, class: "grid" }),
    svg("text", { x: at, y: height - 8, "text-anchor": "middle", class: "tick" }, text));
  const stepFor = (pixels) => roundStep((to - from) / Math.max((right - left) / pixels, 2));
  show(box, g);
  return { g, x, y, row, column, stepFor, left, right, bottom };
}

// timeAxis labels a chart from 0 to `to`, and returns the place of each time. If half of the curve would fall into
// the first hundredth of the axis, the axis is logarithmic.
function timeAxis(f, to, curve) {
  const median = curve.points.find((p) => 2 * p.n >= curve.arrived)?.v ?? 0;
  if (median <= 0 || median > to / 100) {
    for (const t of multiples(f.stepFor(60), 0, to)) f.column(f.x(t), amount("ns", t));
    return (t) => f.x(Math.max(t, 0));
  }
  const first = Math.floor(Math.log10(Math.max(curve.points[0].v, median / 100))), last = Math.log10(to);
  const x = (t) => f.x((to * (Math.log10(Math.max(t, 10 ** first)) - first)) / (last - first));
  for (const power of multiples(1, first, last)) f.column(x(10 ** power), amount("ns", 10 ** power));
  return x;
}

// plotCurve draws the fraction that has arrived over time. It ends below 100% if some never arrived.
// expected is a list of [time, fraction].
function plotCurve(box, curve, { label, height, expected = [] }) {
  const to = Math.max(curve.points.at(-1)?.v ?? 0, expected.at(-1)?.[0] ?? 0) * 1.08 || 1e6;
  const f = plotFrame(box, { label, height, from: 0, to, most: 1 }), end = f.y(curve.arrived / (curve.of || 1));
  for (const share of [0, 0.25, 0.5, 0.75, 1]) f.row(share, amount("share", share));
  const x = timeAxis(f, to, curve), steps = curve.points.map((p) => `H${x(p.v).toFixed(1)}V${f.y(p.n / curve.of).toFixed(1)}`);
  const d = `M${f.left} ${f.bottom}${steps.join("")}H${f.right}`, missed = curve.of - curve.arrived;
  if (missed > 0) f.g.append(svg("rect", { x: f.left, y: f.y(1), width: f.right - f.left, height: end - f.y(1), class: "unreached" }));
  f.g.append(svg("path", { d: d + `V${f.bottom}Z`, class: "reached" }), svg("path", { d, class: "measured" }));
  if (expected.length > 0) f.g.append(svg("polyline", { points: expected.map(([t, share]) => [x(t), f.y(share)]).join(" "), class: "expected" }));
  f.g.append(svg("text", { x: f.right - 6, y: f.bottom - end > 60 ? f.bottom - 10 : end - 8, "text-anchor": "end", class: "named curve-end" },
    curve.end + " reached", missed > 0 ? svg("tspan", { class: "missed" }, ` (${number(missed)} of ${number(curve.of)} missed)`) : null));
  const tip = svg("title");
  f.g.prepend(tip);
  f.g.addEventListener("mousemove", (e) => {
    const at = e.clientX - f.g.getBoundingClientRect().left, p = curve.points.findLast((q) => x(q.v) <= at);
    tip.textContent = p ? `${amount("share", p.n / curve.of)} after ${amount("ns", p.v)}` : "";
  });
}

// plotHistogram draws the bars of a measure. Values that never arrived have a bar of their own.
function plotHistogram(box, { name, unit, curve, histogram: { counts, first, width, exact } }) {
  const missed = curve.of - curve.arrived, bins = counts || [], margin = Math.max((8 - bins.length) / 2, 0.3), shift = exact ? 0.5 : 0;
  const most = Math.max(missed, ...bins), end = first + bins.length;
  const f = plotFrame(box, {
    label: `Distribution of ${name}`, height: 150, most, spare: missed > 0 ? 44 : 0,
    from: (first - shift - margin) * width, to: (end - shift + margin) * width,
  });
  const bar = (x, room, count, what, kind) => {
    const height = Math.max(f.bottom - f.y(count), 1.5), gap = Math.min(room / 8, 3);
    f.g.append(titled(svg("rect", { x: x + gap / 2, y: f.bottom - height, width: room - gap, height, class: kind }), `${what}: ${counted(count, "value")}`));
  };
  for (const count of multiples(Math.max(roundStep(most / 4), 1), 0, most)) f.row(count, count < 1e5 ? number(count) : count / 1e3 + "k");
  const last = Math.min((exact ? end - 1 : end) * width, unit === "share" ? 1 : Infinity);
  const room = Math.max(12 + 7 * amount(unit, last).length, exact ? 0 : 56); // for a label
  const step = bins.length > 1 ? Math.max(f.stepFor(room), width) : width;
  const ticks = multiples(step, first * width, last);
  for (const v of ticks.length > 1 ? ticks : new Set([first * width, last])) f.column(f.x(v), amount(unit, v));
  bins.forEach((count, i) => {
    const from = (first + i) * width, x = f.x(from - shift * width), single = exact || from >= last;
    if (count > 0) bar(x, f.x(from + width) - f.x(from), count, amount(unit, from) + (single ? "" : ` to below ${amount(unit, from + width)}`), "bar");
  });
  if (missed === 0) return;
  f.column(f.right + 34, "never");
  bar(f.right + 24, 20, missed, "never", "bar missed");
}

// foldedTable returns a closed part of the page. It calls make when it is opened.
function foldedTable(title, make) {
  const summary = el("summary", null, title);
  const details = el("details", { toggle: () => show(details, summary, details.open ? make() : null) }, summary);
  return details;
}

// curveTable lists the points of a curve. title and format are for the column of their values.
function curveTable(curve, title, format) {
  const keyed = curve.points.some((p) => p.k);
  const cells = (peer, key, ...rest) => (keyed ? [peer, key, ...rest] : [peer, ...rest]);
  const listed = curve.points.map((p) => cells(p.p, p.k ?? "", format(p.v), amount("share", p.n / curve.of)));
  if (curve.arrived < curve.of) listed.push(cells(`${number(curve.of - curve.arrived)} more`, "", "never", "100%"));
  const note = `These are ${number(curve.points.length)} of ${number(curve.arrived)} values, from the smallest to the largest.`;
  return el("div", null, curve.points.length < curve.arrived ? el("p", { class: "quiet" }, note) : null,
    table(cells(["Peer"], ["Key"], [title, true], ["Share", true]), listed));
}
