// Computes the positions of the peers in a graph. The layout is deterministic.

// hopsFrom returns the number of hops from one node to each node, or -1. adjacent lists the neighbours of each node.
function hopsFrom(start, adjacent) {
  const hops = new Int32Array(adjacent.length).fill(-1), queue = [start];
  hops[start] = 0;
  for (const node of queue) {
    for (const next of adjacent[node]) {
      if (hops[next] >= 0) continue;
      hops[next] = hops[node] + 1;
      queue.push(next);
    }
  }
  return hops;
}

// springsOf returns [node, other node, hops between them]. Up to about 300 nodes, all pairs have a spring. In
// larger graphs, a node has springs only to its neighbours and to a few nodes that are the same for all.
function springsOf(adjacent) {
  const n = adjacent.length, anchors = Math.min(n, Math.max(16, Math.floor(1e5 / n)));
  const springs = anchors === n ? [] : adjacent.flatMap((others, node) => others.map((other) => [node, other, 1]));
  for (let i = 0; i < anchors; i++) {
    const anchor = Math.floor((i * n) / anchors);
    hopsFrom(anchor, adjacent).forEach((hops, node) => { if (hops > 0) springs.push([node, anchor, hops]); });
  }
  return springs;
}

// passesFor returns how often each spring is relaxed. With thousands of nodes, nobody sees the last corrections.
const passesFor = (springs) => (springs < 1e4 ? 200 : springs < 1.5e5 ? 40 : 12);

// layOut returns an [x, y] between -1 and 1 for each node, so that distances resemble hops. It relaxes one spring at a
// time, by less in each pass: stress minimization by stochastic gradient descent.
function layOut(adjacent) {
  let seed = 1;
  const random = () => (seed = (seed * 48271) % 2147483647) / 2147483647;
  const xs = Float64Array.from(adjacent, random), ys = Float64Array.from(adjacent, random), springs = springsOf(adjacent);
  for (let i = springs.length - 1; i > 0; i--) {
    const j = Math.floor(random() * (i + 1));
    [springs[i], springs[j]] = [springs[j], springs[i]];
  }
  const flat = new Int32Array(springs.length * 3); // several times faster to read
  springs.forEach((spring, i) => flat.set(spring, 3 * i));
  const longest = springs.reduce((most, [, , hops]) => Math.max(most, hops), 1), passes = passesFor(springs.length);
  for (let pass = 0; pass < passes; pass++) {
    const force = longest ** 2 * (0.02 / longest ** 2) ** (pass / (passes - 1));
    for (let i = 0; i < flat.length; i += 3) {
      const node = flat[i], other = flat[i + 1], hops = flat[i + 2], dx = xs[node] - xs[other], dy = ys[node] - ys[other];
      const pull = Math.min(force / (hops * hops), 0.9) * (1 - hops / (Math.sqrt(dx * dx + dy * dy) || 1));
      xs[node] -= pull * dx;
      ys[node] -= pull * dy;
    }
  }
  const ranges = [xs, ys].map((all) => [all.reduce((a, b) => Math.min(a, b)), all.reduce((a, b) => Math.max(a, b))]);
  const [midX, midY] = ranges.map(([from, to]) => (from + to) / 2), radius = Math.max(...ranges.map(([from, to]) => to - from)) / 2 || 1;
  return adjacent.map((_, i) => [(xs[i] - midX) / radius, (ys[i] - midY) / radius]);
}

// componentsOf returns {number, running, nodes, places} for each component of a graph, the largest first. A peer that
// is down lies in the largest component that lists it.
function componentsOf({ component, neighbours }) {
  const home = component.map((number) => number || Infinity), adjacent = component.map(() => new Set());
  neighbours.forEach((others, node) => {
    for (const other of others.filter((o) => component[o] === 0)) home[other] = Math.min(home[other], home[node]);
  });
  neighbours.forEach((others, node) => {
    for (const other of others.filter((o) => o !== node && home[o] === home[node])) {
      adjacent[node].add(other);
      adjacent[other].add(node);
    }
  });
  return [...Map.groupBy(component.keys(), (node) => (home[node] < Infinity ? home[node] : 1))].sort(([a], [b]) => a - b).map(([number, nodes]) => {
    const local = new Map(nodes.map((node, i) => [node, i]));
    const places = layOut(nodes.map((node) => [...adjacent[node]].map((other) => local.get(other))));
    return { number, nodes, places, running: nodes.filter((node) => component[node] > 0).length };
  });
}

// packSquares returns {x, y, side} of a square for each of the sizes, in columns. They are as large as the room allows.
function packSquares(sizes, width, height) {
  const sides = sizes.map((size) => Math.sqrt(size) + Math.sqrt(sizes[0]) / 12 + 0.5);
  for (let scale = height / sides.reduce((a, b) => Math.max(a, b), 1); ; scale *= 0.97) {
    let x = 0, y = 0, right = 0, bottom = 0;
    const squares = sides.map((unscaled) => {
      const side = unscaled * scale;
      if (y > 0 && y + side > height) [x, y] = [right, 0];
      const square = { x, y, side };
      y += side;
      [right, bottom] = [Math.max(right, x + side), Math.max(bottom, y)];
      return square;
    });
    if (right <= width) return squares.map((s) => ({ x: s.x + (width - right) / 2, y: s.y + (height - bottom) / 2, side: s.side }));
  }
}
