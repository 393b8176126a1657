// The geometry of the timeline, and what lies below the messages: steps, lanes and folds.
const MOST = 5000; // the limit of SVG elements; browsers are slow with more
const geo = { label: 80, top: 0, h: 30, width: 800, height: 100, steps: [] };

// labelOf names a row after its first peer.
const labelOf = (row) => row.names[0] + (row.names.length > 1 ? ` + ${number(row.names.length - 1)} alike` : "");

// measure fits the rows to their number and the labels to their names.
function measure(width) {
  const n = rows.list.length;
  geo.width = width;
  geo.h = log.own && n <= 10 ? (n <= 5 ? 72 : 56) : n <= 8 ? 36 : n <= 16 ? 28 : n <= 40 ? 20 : 12;
  const longest = Math.max(...rows.list.map((row) => labelOf(row).length), 5);
  geo.label = Math.min(Math.max(longest * (geo.h < 15 ? 5.6 : 6.8) + 14, 50), Math.max(width * 0.25, 60), 180);
  geo.steps = stack(run.steps);
  geo.top = 34 + Math.max(geo.steps.length, 1) * 14;
  geo.height = geo.top + n * geo.h + 22;
}
const room = () => geo.width - geo.label - 8;
const x = (t) => geo.label + ((placeOf(t) - axis.left) / axis.width) * room();
const timeAt = (px) => timeOf(axis.left + ((px - geo.label) / room()) * axis.width);
const yOf = (i) => geo.top + i * geo.h + geo.h / 2;
const leftX = (t) => Math.max(x(t), geo.label);
const rightX = (t) => Math.min(x(t), geo.width - 8);
const y = (name) => yOf(rows.at.get(name));

// endOf returns when a step ended. For a running step, that is the current end of the run.
const endOf = (s) => (s.status === "running" && run.going ? span() : s.from + s.took);

// stack puts steps that overlap into different rows, of which there are at most four.
function stack(steps) {
  const out = [];
  for (const s of steps) {
    if (s.status === "skipped") continue;
    let row = out.find((r) => r.end <= s.from + 1);
    if (!row) {
      if (out.length < 4) out.push(row = { end: 0, steps: [] });
      else row = out[3];
    }
    row.end = Math.max(row.end, endOf(s));
    row.steps.push(s);
  }
  return out;
}

// drawSteps draws failed steps last, so that no other step hides them.
function drawSteps(g) {
  g.append(svg("text", { x: geo.label - 6, y: 27, "text-anchor": "end", class: "soft" }, "steps"));
  let left = 1000;
  for (const failed of [false, true]) {
    geo.steps.forEach((row, i) => {
      let last = -1;
      for (const s of row.steps) {
        if ((s.status === "failed") !== failed || !inView(s.from, endOf(s))) continue;
        const from = Math.max(x(s.from), geo.label), to = Math.min(x(endOf(s)), geo.width - 4);
        if (to < last + 1 || !failed && left-- <= 0) continue; // another step with the same status covers it
        last = Math.max(to, from + 2);
        const atFailure = s.from <= run.failure?.at && run.failure.at < endOf(s); // then it is not green
        g.append(titled(svg("rect", {
          x: from, y: 18 + i * 14, width: Math.max(to - from - 0.5, 2), height: 11, rx: 1.5,
          class: `step-${s.status}` + (s === moment.step ? " chosen" : "") + (atFailure ? " at-failure" : ""),
          click: (e) => { e.stopPropagation(); showStep(s); },
        }), `${s.status}: ${s.line} ${s.text}\n${seconds(s.from)}, took ${took(s.took)}`));
      }
    });
  }
}

function drawSections(g) {
  run.sections.forEach((s, i) => {
    if (!inView(s.from, s.from)) return;
    const at = x(s.from), next = run.sections[i + 1], letters = ((next ? x(next.from) : geo.width) - at - 8) / 6.4;
    g.append(titled(svg("line", { x1: at, x2: at, y1: 2, y2: geo.height - 20, class: "section-line" }), s.title));
    if (letters >= 3) g.append(titled(svg("text", { x: at + 3, y: 12, class: "soft" }, cut(s.title, Math.floor(letters))), s.title));
  });
}

function drawTicks(g) {
  let from = axis.from, free = 0;
  for (const f of [...axis.folds, { from: Infinity, to: Infinity }]) {
    const to = Math.min(f.from, axis.to);
    for (const [t, words] of from < to ? ticks(from, to, x(to) - x(from)) : []) {
      const at = x(t);
      if (at < geo.label) continue;
      g.append(svg("line", { x1: at, x2: at, y1: geo.top, y2: geo.height - 18, class: "grid" }));
      if (at < free || at > geo.width - 50) continue;
      g.append(svg("text", { x: at + 2, y: geo.height - 5, class: "tick" }, words));
      free = at + 12 + words.length * 6.5;
    }
    from = Math.max(from, f.to);
  }
}

function drawFolds(g) {
  for (const f of axis.folds) {
    if (!inView(f.from, f.to)) continue;
    const from = Math.max(x(f.from), geo.label), to = Math.min(x(f.to), geo.width - 8), words = took(f.to - f.from);
    g.append(titled(svg("rect", { x: from, y: geo.top, width: Math.max(to - from, 1), height: geo.height - geo.top - 20, class: "fold" }),
      `${words} of quiet time, folded: ${seconds(f.from)} to ${seconds(f.to)}`));
    if (to - from > words.length * 6.5) {
      g.append(svg("text", { x: (from + to) / 2, y: geo.top + 10, "text-anchor": "middle", class: "tick halo" }, words));
    }
  }
}

// livesShown returns the times in which a peer with these lives ran.
function livesShown(lives = []) {
  return lives.length ? lives.map((l) => [l.from, l.end ? l.to : span()]) : [[0, span()]];
}

function drawLanes(g) {
  const small = geo.h < 15, letters = Math.floor((geo.label - 10) / (small ? 5.4 : 6.6));
  const lives = Map.groupBy(run.lives, (l) => l.peer);
  rows.list.forEach((row, i) => {
    const at = yOf(i), shared = row.names.length > 1;
    const open = () => { for (const name of row.names) rows.apart.add(name); arrange(); redraw(); };
    const classes = [small && "small", row.named && "named", shared && "shared"].filter(Boolean).join(" ");
    g.append(titled(svg("text", { x: geo.label - 6, y: at + 4, "text-anchor": "end", class: classes || null, click: shared ? open : null },
      cut(labelOf(row), letters)), cut(row.names.join(" "), 1000)));
    g.append(svg("line", { x1: geo.label, x2: geo.width - 8, y1: at, y2: at, class: "down" }));
    const ran = row.names.flatMap((name) => livesShown(lives.get(name))).filter(([from, to]) => inView(from, to))
      .map(([from, to]) => [Math.max(x(from), geo.label), Math.min(x(to), geo.width - 8)]);
    for (const { item: [from, to] } of gather(ran, ([a, b]) => `${Math.round(a)} ${Math.round(b)}`)) {
      g.append(svg("line", { x1: from, x2: to, y1: at, y2: at, class: "lane" }));
    }
  });
}
