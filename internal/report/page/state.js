// The panel with the state of each peer at the moment, and the list of the changes around it.
const STATE_PEERS = 24; // shown at first
const ACROSS = 6; // with more fields than this, each field gets a row and each peer a column
const CHANGES_BEFORE = 12, CHANGES_AFTER = 3;
const statePanel = { peers: STATE_PEERS, before: CHANGES_BEFORE };

const unreadYet = (s) => Math.round(moment.t) < s.first;

// readLater reports whether the moment lies between the last change and the rule that has failed on it. The answers
// of an earlier rule are then out of date.
const readLater = (s) => s.name === run.failure?.subject && Math.round(moment.t) >= (run.failure.changed ?? Infinity) &&
  moment.t < run.failure.at && unreadSince(s, moment.t) !== undefined;

// answerTime returns the time whose answers the table shows.
const answerTime = (s) => (readLater(s) ? run.failure.at : moment.t);

// answerAt returns {peer, own, i, fields} if a peer has an answer at the moment, and else {peer, why, since}.
// Before a subject was read, it takes the first answer: an expect often begins long after the last change.
function answerAt(s, peer, down) {
  const own = s.of.get(peer), i = unreadYet(s) ? 0 : indexAt(own, answerTime(s)), r = own[i], ended = down.get(peer);
  if (ended) return { peer, why: ended.end === "kill" ? "down, killed" : "down, crashed", since: ended.to, dead: true };
  if (!r || unreadYet(s) && !r.fields) return { peer, why: "not read yet" };
  if (r.gap) return { peer, why: "left out: the page has no room for this reading" };
  if (!r.fields) return { peer, why: r.lack || "no answer", since: r.t };
  return { peer, own, i, fields: new Map(r.fields) };
}

// stateCell shows the value of a field, since when it holds, and what it was before. newest is the time of the
// latest change.
function stateCell(s, { own, i, fields }, field, down, newest) {
  const mark = (token) => (down.has(token.slice(1, -1)) ? el("mark", { title: "this peer is down" }, token) : null);
  const value = fields.has(field) ? el("code", { class: "json" }, ...pretty(fields.get(field), mark)) : el("span", { class: "quiet" }, "–");
  if (s.restless.has(field)) return el("td", { class: "restless" }, value);
  const origin = originOf(own, i, field), changes = (origin?.changes || []).filter((c) => within(c.path, field));
  const before = changes.map((c) => el("span", null, ", ", c.path === field ? null : el("code", null, c.path + " "),
    c.was ? "was " : null, el("code", null, c.was || c.text)));
  const kind = origin?.t === newest && changes.length > 0 ? "newest" : null;
  const since = origin === own[0] ? "first read at " : origin?.late ? "read at " : "since ";
  return el("td", { class: kind }, value, origin ? el("div", { class: "since" }, since, instant(origin.t), ...before) : null);
}

// stateTable has a row for each peer, or a column if the answers have many fields.
function stateTable(s, answers, down) {
  const fields = [...new Set(answers.flatMap((a) => [...a.fields?.keys() || []]))].slice(0, 60);
  if (fields.length === 0) fields.push("");
  const newest = s.changes[indexAt(s.changes, answerTime(s))]?.t, across = fields.length <= ACROSS;
  const fieldHead = (field, scope) => el("th", { scope }, field || s.name,
    s.restless.has(field) ? el("span", { class: "quiet" }, " changes all the time") : null);
  const peerHead = (a, scope) => el("th", { scope, class: a.dead ? "dead-peer" : null }, a.peer);
  const cell = (a, field, n) => {
    if (a.fields) return stateCell(s, a, field, down, newest);
    const since = a.since === undefined ? null : el("span", { class: "since" }, " since ", instant(a.since));
    return n > 0 ? null : el("td", { class: "lack", [across ? "colspan" : "rowspan"]: fields.length }, a.why, since);
  };
  const heads = across ? fields.map((f) => fieldHead(f, "col")) : answers.map((a) => peerHead(a, "col"));
  const body = across ? answers.map((a) => el("tr", null, peerHead(a, "row"), ...fields.map((f, n) => cell(a, f, n))))
    : fields.map((f, n) => el("tr", null, fieldHead(f, "row"), ...answers.map((a) => cell(a, f, n))));
  return el("table", null, el("thead", null, el("tr", null, el("th", { scope: "col" }, across ? "Peer" : "Field"), ...heads)), el("tbody", null, ...body));
}

// storyOf lists the changes of a subject, the faults and the failure, in the order of time. While no rule
// was reading, the events of the program take the place of changes.
function storyOf(s) {
  const failure = run.failure ? [{ t: run.failure.at, text: "✗ failure", kind: "error" }] : [];
  const faults = run.faults.flatMap((f) => {
    const start = { t: f.from, text: f.text, kind: "fault" }, length = f.to - f.from;
    if (length >= 1e6) return [start, { t: f.to, text: "end of " + f.text, kind: "fault over" }];
    return [length > 0 ? { ...start, text: `${f.text}, for ${took(length)}` } : start];
  });
  const lives = Map.groupBy(run.lives, (l) => l.peer);
  const killed = (r) => { // a fault says so already
    const life = r.fields ? null : lives.get(r.peer)?.findLast((l) => l.from <= r.t);
    return life?.end === "kill" && life.to <= r.t + 2e5;
  };
  const events = log.customs.filter((e) => e.t < s.first || unreadSince(s, e.t) !== undefined).slice(-1000)
    .map((e) => ({ t: e.t, peer: e.n, changes: [{ path: log.words[e.b], text: tell(e) }] }));
  // Within one microsecond, a fault follows the answer that the suite waited for, and a missing answer follows the fault.
  const answers = s.changes.filter((r) => r.fields), lacks = s.changes.filter((r) => !r.fields && !killed(r));
  return [...answers, ...faults, ...events, ...lacks, ...failure].sort((a, b) => a.t - b.t);
}

function storyRow(item, newest) {
  const line = (c) => el("div", null, c.path ? el("b", null, c.path + " ") : null, el("code", null, c.text));
  let cells = [el("td", { colspan: 2 }, item.text)];
  if (item.peer !== undefined) {
    const what = item.changes.length > 0 ? item.changes.map(line) : [el(item.fields ? "code" : "i", null, cut(tellReading(item), 200))];
    if (item.late) what.push(el("div", { class: "quiet" }, "or earlier, while no rule was reading"));
    cells = [el("td", null, item.peer), el("td", null, ...what, item.more ? el("i", null, `and ${number(item.more)} more`) : null)];
  }
  const classes = [item.kind, item.t > Math.round(moment.t) && "later", item.peer !== undefined && item.t === newest && "newest"];
  return el("tr", { class: classes.filter(Boolean).join(" ") || null }, el("td", { class: "num" }, instant(item.t)), ...cells);
}

function drawStory(s) {
  const story = storyOf(s), at = indexAt(story, moment.t) + 1, from = Math.max(at - statePanel.before, 0);
  const newest = s.changes[indexAt(s.changes, moment.t)]?.t, row = (item) => storyRow(item, newest);
  const click = () => { statePanel.before += 100; drawState(); };
  show($("state-story"), from > 0 ? el("button", { type: "button", class: "go", click }, counted(from, "earlier line")) : null,
    el("table", null, el("tbody", null, ...story.slice(from, at).map(row),
      el("tr", { class: "now" }, el("td", { class: "num" }, seconds(moment.t)), el("td", { colspan: 2 }, "the moment shown")),
      ...story.slice(at, at + CHANGES_AFTER).map(row))));
}

// nextChange returns the nearest change before (-1) or after (1) the moment.
const nextChange = (by, { changes } = subjects.picked) => changes[by > 0 ? indexAt(changes, moment.t) + 1 : indexAt(changes, moment.t - 1)];

// peersShown returns the peers of a subject. Of many, it prefers those of the failure and those that changed last.
function peersShown(s) {
  const all = log.lanes.filter((name) => s.of.has(name)), involved = run.failure?.peers || [];
  const recent = s.changes.slice(0, indexAt(s.changes, moment.t) + 1).map((r) => r.peer).reverse();
  const wanted = [...new Set([...involved.length <= NAMED ? involved : [], ...recent, ...all])].filter((name) => s.of.has(name));
  const shown = new Set(wanted.slice(0, statePanel.peers));
  return all.filter((name) => shown.has(name));
}

function tellUnread(s) {
  if (unreadYet(s)) return `No rule had read this yet. These are the first answers, from ${seconds(s.first)} on.`;
  const since = unreadSince(s, moment.t);
  if (readLater(s)) return `No rule has read this since ${seconds(since)}. These are the answers at the failure.`;
  return since === undefined ? "" : `No rule has read this since ${seconds(since)}, so the answers may have changed.`;
}

function drawState() {
  const s = subjects.picked;
  offer("states", Boolean(s));
  if (!s) return;
  const down = downAt(moment.t), peers = peersShown(s), hidden = s.of.size - peers.length;
  const click = () => { statePanel.peers += 100; drawState(); };
  show($("state-table"), stateTable(s, peers.map((peer) => answerAt(s, peer, down)), down),
    hidden > 0 ? el("button", { type: "button", class: "go", click }, counted(hidden, "more peer")) : null);
  drawStory(s);
  $("state-at").textContent = "at " + seconds(moment.t);
  $("state-unread").textContent = tellUnread(s);
  $("state-unread").hidden = !$("state-unread").textContent;
  $("state-back").disabled = !nextChange(-1);
  $("state-next").disabled = !nextChange(1);
}

function pickSubject(s) {
  if (!s) return;
  subjects.picked = s;
  $("state-subject").value = String(subjects.list.indexOf(s));
  drawState();
  redraw();
}

// offerSubjects adds new subjects to the choice. The panel begins with that of the failure, or of the application.
function offerSubjects() {
  const choice = $("state-subject"), { list } = subjects;
  for (let i = choice.length; i < list.length; i++) choice.append(el("option", { value: i }, cut(list[i].name, 80)));
  if (!subjects.picked) pickSubject(subjectNamed(run.failure?.subject) || list.find((s) => gossip.shown || !s.members));
}

function steerState() {
  $("state-subject").addEventListener("change", (e) => pickSubject(subjects.list[Number(e.target.value)]));
  $("state-back").addEventListener("click", () => goTo(nextChange(-1).t));
  $("state-next").addEventListener("click", () => goTo(nextChange(1).t));
  for (const button of document.querySelectorAll("button.answers")) {
    const s = subjectNamed(button.querySelector("code").textContent);
    button.hidden = !s;
    button.addEventListener("click", () => { pickSubject(s); $("states").scrollIntoView(); });
  }
  offerSubjects();
}
