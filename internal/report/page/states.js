// The states that rules have read: the answers of each peer over time, and their changes.

// A subject is {name, members, restless, watches, of, changes, first}. "of" has the readings of each peer, and
// "first" is the time of the earliest.
const subjects = { list: [], picked: null, left: 0 };

const subjectNamed = (name) => subjects.list.find((s) => s.name === name);

// takeStates adds readings. On a live page, a field may only later turn out to be restless
// (a clock or a counter).
function takeStates(news) {
  for (const { name, members, restless, readings, watches = [] } of news || []) {
    let s = subjectNamed(name);
    if (!s) subjects.list.push(s = { name, members, watches, of: new Map() });
    s.restless = new Set(restless || []);
    for (const r of readings || []) {
      if (!s.of.has(r.peer)) s.of.set(r.peer, []);
      const own = s.of.get(r.peer), before = own.at(-1);
      own.push({ changes: [], ...r, fresh: Boolean(r.fields && !before?.fields && !before?.gap) });
      lane(r.peer);
      log.end = Math.max(log.end, r.t);
    }
    const all = [...s.of.values()].flat();
    for (const r of all) r.changes = r.changes.filter((c) => !s.restless.has(c.path));
    s.changes = all.filter((r) => !r.gap && (r.fresh || !r.fields || r.changes.length > 0)).sort((a, b) => a.t - b.t);
    s.first = Math.min(...[...s.of.values()].map((own) => own[0].t));
    log.own ||= !members;
  }
}
takeStates(run.states);

// indexAt returns the index of the last item that is not later than t, or -1. Times are whole microseconds.
function indexAt(items, t) {
  let low = 0, high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (items[middle].t <= Math.round(t)) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

// within reports whether a path such as "peers[2].role" lies in a field. The empty name is the whole value.
const within = (path, field) => !path || !field || path === field || path.startsWith(field + ".") || path.startsWith(field + "[");

// originOf returns the reading that gave a field the value that it has in own[i], or null if that was left out.
function originOf(own, i, field) {
  for (; i >= 0 && !own[i].gap; i--) if (own[i].fresh || own[i].changes.some((c) => within(c.path, field))) return own[i];
  return null;
}

// unreadSince returns when the last rule stopped reading a subject, if none was reading it at a time. Otherwise, or
// if that is unknown, it returns undefined.
function unreadSince(s, t) {
  const until = s.watches.reduce((latest, w) => (w.from <= t ? Math.max(latest, w.to) : latest), -1);
  return until >= 0 && until + 1000 < t && !(s.changes[indexAt(s.changes, t)]?.t > until + 1000) ? until : undefined;
}

// downAt returns the peers that were killed or had crashed at a time, each with the life that had ended.
function downAt(t) {
  const latest = new Map(run.lives.filter((l) => l.from <= t).map((l) => [l.peer, l]));
  return new Map([...latest].filter(([, l]) => l.end && l.to <= t && endingOf(l.end) !== endings.ended));
}

const tellChange = (c) => `${c.path} ${c.text}`.trim();
const tellValue = (r) => r.fields.map((field) => field.join(" ").trim()).join(", ");
const tellReading = (r) => (!r.fields ? r.lack || "no answer" : r.changes.length > 0 ? r.changes.map(tellChange).join(", ") : tellValue(r));

// drawChanges marks the changes of the chosen subject below the lanes. They get names only if no events of the
// program are in view, which usually tell the same.
function drawChanges(g, named) {
  const s = subjects.picked, seen = (s?.changes || []).filter((r) => r.fields && inView(r.t, r.t));
  const marks = gather(seen, (r) => `${rows.at.get(r.peer)} ${Math.round(x(r.t) / 4)}`), height = Math.min(geo.h / 4, 9);
  if (marks.length > MOST / 5) return [`The changes of ${s.name} are too many to draw: zoom in to see them.`];
  for (const { item: r, n } of marks.sort((a, b) => Math.abs(a.item.t - moment.t) - Math.abs(b.item.t - moment.t))) {
    const click = (e) => { e.stopPropagation(); goTo(r.t); };
    g.append(titled(svg("rect", { x: x(r.t) - 1.5, y: y(r.peer) + 1, width: 3, height, class: "changed", click }),
      `${seconds(r.t)} ${r.peer}${more(n)}: ${s.name}: ${cut(tellReading(r), 300)}`));
    if (named) label(g, x(r.t) - 2, y(r.peer) - 10, cut(tellReading(r), 44), "of-change");
  }
  return [];
}
