// Decodes the data of the run that is embedded in the page. event_encoder.go describes the format.
const run = JSON.parse($("data").textContent);
const livesOf = (lives) => (lives || []).map((l) => ({ peer: l.peer, from: l.from_ns / 1e3, to: l.to_ns / 1e3, end: l.end || "" }));
const faultsOf = (faults) => (faults || []).map((f) => ({ ...f, sides: (f.sides || []).map((side) => side || []), except: f.except || [], at: f.at || [] }));
run.lives = livesOf(run.lives);
run.operations = run.operations || [];
run.truths = run.truths || [];
run.faults = faultsOf(run.faults);
run.steps = (run.steps || []).map(stepOf);
run.sections = (run.sections || []).map((s) => ({ title: s.title, from: s.start_ns / 1e3 }));

// A run in progress has no sections yet, so derive them from its steps.
if (run.sections.length === 0) {
  let title = "";
  for (const s of run.steps) if (s.section && s.section !== title) run.sections.push({ title: title = s.section, from: s.from });
}

function stepOf(s) {
  const text = s.round ? `${s.text} (${s.round})` : s.text;
  return { line: s.line, text, section: s.section || "", status: s.status, from: s.start_ns / 1e3, took: s.duration_ns / 1e3, err: s.error || "" };
}

const log = {
  words: [], messages: [], links: [], events: [], left: 0,
  rows: [], unsent: new Map(), // the message of each row of the blocks; and by ID, those that arrived before they were sent
  customs: [], traces: [], // the events of the application, and those about connections
  members: false, // whether any peer has reported a member
  own: run.truths.length > 0 || run.operations.some((o) => o.workload), // whether the program has something of its own to show
  newest: new Map(), lanes: [], laneOf: new Map(), end: run.us,
};

// Kinds of events about a member, with its new state; and kinds of events about a message.
const memberKinds = new Map([["joined", "alive"], ["recovered", "alive"], ["suspected", "suspect"], ["left", "left"], ["lost", "lost"], ["updated", ""]]);
const messageKinds = new Set(["sent", "message", "dropped"]);

// lane returns the index of a name's lane. Names that are not peers, such as the coordinator, come after the peers.
function lane(name) {
  let i = log.laneOf.get(name);
  if (i === undefined) {
    i = log.lanes.length;
    log.lanes.push(name);
    log.laneOf.set(name, i);
  }
  return i;
}
run.peers.forEach(lane);

function takeBlock(b) {
  for (const w of b.w || []) log.words.push(w);
  const word = (i) => log.words[i] ?? "";
  for (const m of b.m || []) takeMessage(word(m[0]) + m[1], m, word);
  for (const l of b.l || []) log.links.push({ text: word(l.text), kind: word(l.kind), from: word(l.from), to: word(l.to) });
  let late = false, before = log.events.at(-1)?.t ?? -Infinity;
  const n = (b.t || []).length, begins = new Set(b.f || []);
  for (let i = 0; i < n; i++) {
    const e = { t: b.t[i], k: word(b.k[i]), n: word(b.n[i]), seq: b.s[i], fresh: begins.has(i), a: b.a[i], b: b.b[i] };
    const own = log.newest.get(e.n);
    // The events of one peer stay in order, whatever its clock says.
    if (own && e.t < own.t) e.t = own.t;
    log.newest.set(e.n, e);
    late = late || e.t < before;
    before = e.t;
    lane(e.n);
    if (e.t > log.end) log.end = e.t;
    log.events.push(e);
    if (messageKinds.has(e.k)) file(e);
    else if (memberKinds.has(e.k)) log.members = true;
    else if (e.k === "net_trace") log.traces.push(e);
    else if (e.k.includes("/")) log.customs.push(e);
  }
  if (late) log.events.sort((x, y) => x.t - y.t);
  log.left = b.left;
  log.own ||= log.customs.length > 0;
}

function takeMessage(id, row, word) {
  const app = word(row[4]), receivers = row.slice(7).map(word);
  let m = log.unsent.get(app + id);
  if (m) log.unsent.delete(app + id);
  else {
    log.messages.push(m = { index: log.messages.length, id, from: word(row[2]), app, sent: null, got: [], dropped: [], lost: [] });
    if (id && receivers.length === 0) log.unsent.set(app + id, m);
  }
  log.rows.push(Object.assign(m, { text: word(row[3]), size: row[6], receivers }));
  if (word(row[5])) log.own = true;
}

// file attaches a send, delivery or drop event to its message.
function file(e) {
  const m = log.rows[e.a];
  if (!m) return;
  if (e.k === "sent") m.sent = e;
  else if (e.k === "message") { if (!m.got.some((g) => g.n === e.n)) m.got.push(e); }
  else m.dropped.push(Object.assign(e, { to: log.links[e.b].to, why: log.links[e.b].text }));
}

// dropsOf returns the drops of a message whose receivers never got it. The others only lost a confirmation.
const dropsOf = (m) => (m.dropped.length === 0 ? m.lost : m.dropped.filter((e) => !m.got.some((g) => g.n === e.to)).concat(m.lost));

// tell returns a description of an event.
function tell(e) {
  if (memberKinds.has(e.k)) return log.words[e.a] ?? "";
  if (messageKinds.has(e.k)) {
    const m = log.rows[e.a] || { from: "", text: "", id: "" };
    const to = e.to || (e.k === "sent" ? m.receivers.join(" ") : "");
    return `from ${m.from}${to ? " to " + cut(to, 60) : ""}: ${m.text} (${m.id})${e.why ? ", " + e.why : ""}`;
  }
  if (e.k === "fault") return (e.b ? "set: " : "lifted: ") + log.words[e.a];
  if (e.k === "net_trace") return log.links[e.a].text + (e.b > 1 ? ` (${number(e.b)} times)` : "");
  return log.words[e.a] ?? "";
}

for (const b of run.blocks || []) takeBlock(b);
