// The rows of the timeline. Each peer has one; when there are many, peers that behaved alike share one.
const MANY = 12;
const NAMED = 10; // if more peers have failed, none of them comes first
const rows = { grouped: log.lanes.length > MANY, apart: new Set(), list: [], at: new Map(), faults: [], known: -1 };

// behaviours returns a text for each peer. Peers that behaved alike have the same text: they started, ended,
// joined and left in the same steps, under the same faults and rules. With losses, they also lost the same members.
function behaviours(losses) {
  const seen = new Map(log.lanes.map((name) => [name, new Set()]));
  const starts = run.steps.map((s) => s.from).sort((a, b) => a - b);
  const step = (t) => {
    let low = 0, high = starts.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (starts[middle] <= t) low = middle + 1; else high = middle;
    }
    return low;
  };
  for (const l of run.lives) seen.get(l.peer)?.add(`${step(l.from)} ${l.end || "runs"} ${l.end ? step(l.to) : ""}`);
  for (const s of rows.faults) seen.get(s.name)?.add(`${s.fault.text} ${sideOf(s.fault, s.name)}`);
  for (const t of run.truths) seen.get(t.peer)?.add("rule " + t.line);
  for (const e of log.events) {
    if (e.k !== "joined" && e.k !== "left" && e.k !== "lost") continue;
    const own = log.words[e.a] === e.n;
    if (own || losses && e.k === "lost") seen.get(e.n).add(own ? `${e.k} ${step(e.t)}` : "lost " + e.a);
  }
  return new Map([...seen].map(([name, all]) => [name, [...all].sort().join("\n")]));
}

// arrange puts the peers into rows. The peers of the first failure come first, then those with rare behaviour.
function arrange() {
  const involved = run.failure?.peers || [], few = involved.length <= NAMED && involved.length < log.lanes.length;
  const named = new Set(few ? involved : []), peers = new Set(run.peers);
  let groups = new Map();
  for (const losses of [true, false]) {
    const like = rows.grouped ? behaviours(losses) : new Map();
    groups = new Map();
    for (const name of log.lanes) {
      const alone = !rows.grouped || rows.apart.has(name) || named.has(name) || !peers.has(name);
      const key = alone ? "\u0000" + name : like.get(name);
      if (!groups.has(key)) groups.set(key, { names: [], named: named.has(name) });
      groups.get(key).names.push(name);
    }
    if (groups.size <= MANY) break;
  }
  rows.list = [...groups.values()];
  if (rows.grouped) rows.list.sort((a, b) => b.named - a.named || a.names.length - b.names.length);
  rows.at = new Map(rows.list.flatMap((row, i) => row.names.map((name) => [name, i])));
}

// prepareRows finds the faults of each peer, the rows and the folds again after events or names were added.
function prepareRows() {
  if (rows.known === log.events.length && rows.at.size === log.lanes.length) return;
  rows.known = log.events.length;
  rows.faults = run.faults.flatMap((fault) => fault.at.filter((s) => sideOf(fault, s.name) >= 0).map((s) => ({ to: span(), ...s, fault })));
  if (!run.going) findLost(rows.faults);
  arrange();
  const times = axis.fold && log.left === 0 ? busyTimes() : []; // a time whose events were left out only looks quiet
  axis.folds = times.length ? foldsOf(times) : [];
}

// busyTimes returns the times that no fold may cover. Traffic during the wait for a lost value does not count.
function busyTimes() {
  const times = [], traffic = log.traces.map((e) => e.t);
  for (const e of log.events) {
    if (memberKinds.get(e.k) || e.k === "fault") times.push(e.t);
    else if (messageKinds.has(e.k)) traffic.push(e.t);
  }
  for (const o of run.operations) traffic.push(o.from, o.to ?? o.from);
  for (const s of run.steps) times.push(s.from, endOf(s));
  for (const e of log.customs) times.push(e.t);
  for (const s of subjects.list) for (const r of s.changes) times.push(r.t);
  for (const t of run.truths) times.push(t.from, t.to ?? t.from);
  for (const l of run.lives) times.push(l.from, l.to);
  if (!run.failure?.lost) return times.concat(traffic);
  const waitsFrom = lastNewRequest(run.failure.line);
  return times.concat(run.failure.lost, traffic.filter((t) => t <= waitsFrom || t >= run.failure.at));
}

// lastNewRequest returns the time after which a workload only repeats requests, as it does with its final reads.
function lastNewRequest(line) {
  const firsts = gather(run.operations.filter((o) => o.workload === line), (o) => `${o.peer} ${o.line}`);
  return firsts.reduce((latest, { item }) => Math.max(latest, item.to ?? item.from), 0);
}

// tellRows describes how the timeline is condensed.
function tellRows() {
  const words = [], shared = rows.list.filter((row) => row.names.length > 1);
  const named = rows.list.filter((row) => row.named).length;
  if (rows.grouped && named > 0) words.push("The peers of the failure come first.");
  if (shared.length > 0) {
    const peers = shared.reduce((sum, row) => sum + row.names.length, 0);
    words.push(`${number(peers)} of ${counted(run.peers.length, "peer")} share ${counted(shared.length, "row")}, because they behaved alike. Click on a name to open its row.`);
  }
  if (axis.folds.length > 0) {
    const quiet = axis.folds.reduce((sum, f) => sum + f.to - f.from, 0);
    words.push(`Quiet time is folded where the picture is hatched: ${took(quiet)} in ${counted(axis.folds.length, "place")}.`);
  }
  return words;
}

// gather groups items that would overlap. It returns the first item of each key, and their count.
function gather(items, key) {
  const seen = new Map();
  for (const item of items) {
    const k = key(item), known = seen.get(k);
    if (known) known.n++;
    else seen.set(k, { item, n: 1 });
  }
  return [...seen.values()];
}
const more = (n) => (n > 1 ? ` and ${number(n - 1)} more` : "");
