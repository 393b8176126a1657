// A chart for each workload: how long its operations took, by the time at which they began.
const FAULT_ROWS = 4, FAULT_ROW = 16; // rows for the names of faults above a chart, and their height
const latency = { charts: [] }; // {line, all, passed, box, place}; place moves the cursor to the moment

const latencyOf = (o) => o.to - o.from;
const hasEnded = (o) => o.to !== null;
const answerOf = (o) => (o.err ? "failed: " + o.err : hasEnded(o) ? o.result ?? "ok" : "no answer");

// latencyFrame returns the scales of a chart. Latency is logarithmic. Operations without an end have a row above it.
function latencyFrame({ all, box }) {
  let from = Infinity, to = 0, least = Infinity, most = 1;
  for (const o of all) {
    from = Math.min(from, o.from);
    to = Math.max(to, o.to ?? o.from);
    if (hasEnded(o)) [least, most] = [Math.min(least, Math.max(latencyOf(o), 1)), Math.max(most, latencyOf(o))];
  }
  to = Math.max(to, from + 1000);
  const width = Math.max(box.clientWidth, 260), left = 74, right = width - 22;
  const x = (t) => left + ((Math.min(Math.max(t, from), to) - from) / (to - from)) * (right - left);
  const faults = run.faults.map((f) => ({ to: span(), ...f })).filter((f) => f.to >= from && f.from <= to), ends = [];
  for (const f of faults) { // each name goes into the first row that has room for it
    f.name = cut(f.text, 48);
    f.x = Math.max(Math.min(x(f.from) + 3, width - f.name.length * 6.5), 0);
    const free = ends.findIndex((end) => end <= Math.min(f.x, x(f.from)));
    f.row = free < 0 ? ends.length : free;
    if (f.row < FAULT_ROWS) ends[f.row] = f.x + f.name.length * 6.5;
  }
  const open = all.some((o) => !hasEnded(o)), head = 6 + ends.length * FAULT_ROW, top = head + (open ? 34 : 12), bottom = top + 190;
  const low = Math.floor(Math.log10(Math.min(least, most))), high = Math.max(Math.ceil(Math.log10(most)), low + 1);
  const y = (us) => bottom - ((Math.log10(Math.max(us, 1)) - low) / (high - low)) * (bottom - top);
  const yOf = (o) => (hasEnded(o) ? y(latencyOf(o)) : head + 12);
  return { from, to, width, height: bottom + 28, left, right, head, bottom, low, high, open, faults, x, y, yOf };
}

function latencyGrid(g, f) {
  const label = (y, text) => svg("text", { x: f.left - 8, y: y + 4, "text-anchor": "end", class: "tick" }, text);
  for (const s of f.faults) {
    const x = f.x(s.from), y = s.row < FAULT_ROWS ? 4 + s.row * FAULT_ROW : f.head;
    g.append(titled(svg("rect", { x, y, width: Math.max(f.x(s.to) - x, 2), height: f.bottom - y, class: "latency-fault" }),
      `${s.text}: ${seconds(s.from)} to ${seconds(s.to)}`));
    if (s.row < FAULT_ROWS) g.append(svg("text", { x: s.x, y: y + 12 }, s.name));
  }
  for (let power = f.low; power <= f.high; power++) {
    const y = f.y(10 ** power);
    g.append(svg("line", { x1: f.left, x2: f.right, y1: y, y2: y, class: "latency-grid" }), label(y, took(10 ** power).replace(/\.0+/, "")));
  }
  if (f.open) g.append(label(f.head + 12, "no answer"));
  for (const [t, text] of ticks(f.from, f.to, f.right - f.left)) {
    g.append(svg("text", { x: f.x(t), y: f.height - 9, "text-anchor": "middle", class: "tick" }, text));
  }
}

// latencyDots draws each pixel once, so that any number of operations is quick. Failures lie on top.
function latencyDots({ all, passed }, f) {
  const [picture, pen] = canvas(f.width, f.height);
  const each = (operations, draw) => {
    const drawn = new Set();
    for (const o of operations) {
      const x = Math.round(f.x(o.from)), y = Math.round(f.yOf(o)), pixel = y * f.width + x;
      if (!drawn.has(pixel)) draw(x, y);
      drawn.add(pixel);
    }
  };
  const size = passed.length > 2000 ? 2 : 4;
  [pen.fillStyle, pen.strokeStyle, pen.lineWidth, pen.globalAlpha] = [colour("message"), colour("lost"), 1.5, 0.6];
  each(passed, (x, y) => pen.fillRect(x - size / 2, y - size / 2, size, size));
  pen.globalAlpha = 1;
  each(all.filter((o) => o.outcome !== "ok"), (x, y) => pen.stroke(new Path2D(`M${x - 3} ${y - 3}l6 6m0 -6l-6 6`)));
  return picture;
}

// nearestOperation returns the operation within a few pixels of a point, if there is one.
function nearestOperation(all, f, x, y) {
  let best, least = 6;
  for (const o of all) {
    const dx = Math.abs(f.x(o.from) - x), distance = dx < least ? Math.hypot(dx, f.yOf(o) - y) : dx;
    if (distance < least) [best, least] = [o, distance];
  }
  return best;
}

function plotLatency(chart) {
  const f = latencyFrame(chart), tip = svg("title"), cursor = svg("line", { y1: 0, y2: f.bottom, class: "cursor" });
  const g = svg("svg", { width: f.width, height: f.height, role: "img", "aria-label": "Latency over time" }, tip);
  const pointed = (e) => {
    const box = g.getBoundingClientRect(), x = e.clientX - box.left;
    return [nearestOperation(chart.all, f, x, e.clientY - box.top), f.from + ((x - f.left) / (f.right - f.left)) * (f.to - f.from)];
  };
  g.addEventListener("click", (e) => { const [o, t] = pointed(e); goTo(o ? o.from : t); });
  g.addEventListener("mousemove", (e) => {
    const [o] = pointed(e);
    tip.textContent = o ? `${seconds(o.from)} ${o.peer}: ${o.line} → ${answerOf(o)}` : "";
  });
  latencyGrid(g, f);
  g.append(cursor);
  chart.place = () => fill(cursor, { x1: f.x(moment.t), x2: f.x(moment.t), visibility: moment.t < f.from || moment.t > f.to ? "hidden" : "visible" }, []);
  chart.place();
  show(chart.box, latencyDots(chart, f), g);
  const entries = [
    [chart.passed.length, ["rect", { x: 9, y: 5, width: 4, height: 4, class: "latency-dot" }], "operation, at its start"],
    [chart.all.length - chart.passed.length, ["path", { d: "M8 4l6 6m0 -6l-6 6", class: "latency-failed" }], "failed, or no answer"],
    [f.faults.length, ["rect", { x: 1, y: 1, width: 19, height: 12, class: "latency-fault" }], "fault"],
  ];
  legend(chart.legend, entries.filter(([count]) => count > 0).map(([, shape, words]) => [[shape], words]));
}

const drawLatency = () => latency.charts.forEach(plotLatency);
const placeLatency = () => latency.charts.forEach((chart) => chart.place());

// addWorkload adds the parts of the page for the operations of the workload in a line of the suite.
function addWorkload(all, line) {
  const passed = all.filter((o) => o.outcome === "ok").sort((a, b) => latencyOf(a) - latencyOf(b));
  const failed = all.filter((o) => o.outcome !== "ok");
  const chart = { all, passed, box: el("div", { class: "picture" }), legend: el("ul", { class: "legend" }) };
  const { operations, passed: figures } = run.latencies[line];
  const shares = [["successful ones: p50", figures.p50], ["p99", figures.p99], ["max", figures.max]].filter(() => figures.count > 0);
  const says = [counted(operations, "operation"), `${number(operations - figures.count)} failed or got no answer`,
    ...shares.map(([name, ns]) => `${name} ${took(ns / 1e3)}`)];
  if (all.length < operations) says.push(`the chart and the table have a sample of ${number(all.length)}`);
  const listed = [...failed.slice(0, 50), ...passed.slice(-20).reverse()]
    .map((o) => [instant(o.from), hasEnded(o) ? took(latencyOf(o)) : "–", o.peer, o.line, answerOf(o)]);
  $("latency").append(
    el("h3", null, el("code", null, run.steps.find((s) => s.line === line)?.text ?? `line ${line}`)),
    el("p", { class: "latency-says quiet" }, says.join(" · ")), chart.box, chart.legend,
    el("details", null, el("summary", null, "The first failures and the slowest operations, as a table"),
      table([["Began", true], ["Took", true], ["Peer"], ["Operation"], ["Result"]], listed)));
  latency.charts.push(chart);
}

function steerLatency() {
  const workloads = Map.groupBy((run.operations || []).filter((o) => o.workload), (o) => o.workload);
  $("latency").hidden = $("latency-link").hidden = workloads.size === 0;
  workloads.forEach(addWorkload);
  drawLatency();
}
