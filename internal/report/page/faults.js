// Works out which peers each fault affects, and which messages it dropped.

// sideOf returns the side of a fault that a peer is on, or -1 when the fault does not touch the peer. A fault
// without sides is for every peer that has it.
function sideOf({ sides }, name) {
  if (sides.length === 0) return 0;
  const own = sides.findIndex((side) => side.includes(name));
  return own >= 0 ? own : sides.findIndex((side) => side.includes("*")); // "*" is everybody else
}

// blocks reports whether a fault blocks all traffic.
function blocks({ kind }) {
  return kind === "partition" || kind === "unreachable";
}

// crosses reports whether a network fault affects the path from one peer to another.
function crosses(fault, from, to) {
  if (fault.except.some((pair) => pair.includes(from) && pair.includes(to))) return false;
  const a = sideOf(fault, from), b = sideOf(fault, to);
  if (fault.sides.length < 2) return a >= 0 || b >= 0;
  return fault.oneWay ? a === 0 && b === 1 : a >= 0 && b >= 0 && a !== b;
}

// findLost finds the messages that were sent during a fault and never arrived. They must be inferred,
// because no event reports a lost packet.
function findLost(spans) {
  const by = Map.groupBy(spans.filter((s) => blocks(s.fault) || s.fault.kind === "loss"), (s) => s.name);
  const lives = Map.groupBy(run.lives, (l) => l.peer);
  const cause = ({ n, t }, to) => {
    const hit = (s) => s.from <= t && t <= s.to && crosses(s.fault, n, to);
    const found = by.get(n)?.find(hit) || by.get(to)?.find(hit), life = lives.get(to)?.findLast((l) => l.from <= t);
    return found ? found.fault.text : life?.end && life.to <= t && endingOf(life.end) !== endings.ended ? to + " was down" : "";
  };
  for (const m of log.messages) {
    if (!m.sent || m.got.length >= m.receivers.length) continue;
    const known = new Set([...m.got.map((e) => e.n), ...m.dropped.map((e) => e.to)]);
    m.lost = m.receivers.filter((to) => !known.has(to))
      .map((to) => ({ t: m.sent.t, n: m.sent.n, to, why: cause(m.sent, to) })).filter((e) => e.why);
  }
}
