// Pieces of news, and when each peer learned them.
const QUIET = 30e6; // a report this long after the last one begins another piece of news

// newsOf returns the news of the run: members that joined, were lost or left, as reported by each peer, and messages.
// Each is {title, group, cause, knew: [[time, peer]], of: how many could know}.
function newsOf() {
  const open = new Map(), out = [];
  for (const e of log.events) {
    const state = memberKinds.get(e.k);
    if (e.k !== "joined" && e.k !== "lost" && e.k !== "left" || !state) continue;
    const about = log.words[e.a], key = e.k + "\u0000" + about;
    let piece = open.get(key);
    const again = piece && (piece.told.has(e.n) || e.t - piece.knew[piece.knew.length - 1][0] > QUIET);
    if (!piece || again) {
      piece = { title: `${about} ${e.k}`, group: e.k, about, knew: [], told: new Set(), cause: causeOf(e.k, about, e.t), of: 0 };
      open.set(key, piece);
      out.push(piece);
    }
    piece.told.add(e.n);
    piece.knew.push([e.t, e.n]);
  }
  const lives = new Map();
  for (const l of run.lives) lives.set(l.peer, [...lives.get(l.peer) || [], l]);
  for (const p of out) count(p, lives);
  return out.filter((p) => p.knew.length > 0 && p.of > 1).concat(newsOfMessages());
}

// causeOf returns when the process of a lost peer ended, or null.
function causeOf(kind, about, before) {
  if (kind !== "lost") return null;
  const ends = run.lives.filter((l) => l.end && l.peer === about && l.to <= before).map((l) => l.to);
  return ends.length ? Math.max(...ends) : null;
}

// count leaves out the peers that could not know: the subject of bad news, and peers that did not run when it came up.
function count(p, lives) {
  const start = p.knew[0][0];
  const runs = (name) => !lives.has(name) || lives.get(name).some((l) => l.from <= start && (!l.end || l.to >= start));
  const could = new Set(run.peers.filter((name) => runs(name) && (p.group === "joined" || name !== p.about)));
  p.knew = p.knew.filter(([, name]) => could.has(name));
  p.of = could.size;
  p.gossip = true;
}

function newsOfMessages() {
  const all = log.messages.filter((m) => m.sent && m.receivers.length !== 1 && m.got.length + m.dropped.length >= 2);
  news.messages = all.length;
  return all.slice(0, OFFERED).map((m) => ({
    title: `${m.from}: ${cut(m.text, 60)}`, group: "messages", cause: m.sent.t, of: Math.max(m.receivers.length, m.got.length), gossip: false,
    knew: m.got.map((e) => [e.t, e.n]).sort((a, b) => a[0] - b[0]),
  }));
}

// expected returns the share of peers that know after each round of push gossip, beginning with one peer. A peer that does not know
// misses each peer that knows with probability 1 - fanout/(n-1). This is p' = p (1 - 1/n)^(n(1-p)) of Demers et al. 1987, section 1.3,
// for any fanout.
function expected(n, fanout, most) {
  const out = [1 / n];
  let ignorant = 1 - 1 / n;
  while (ignorant > 0.001 && out.length < most) {
    ignorant *= Math.pow(Math.max(0, 1 - fanout / (n - 1)), n * (1 - ignorant));
    out.push(1 - ignorant);
  }
  return out;
}

// percentile returns how long it took until that share of all peers knew, or Infinity if fewer ever knew.
function percentile(p, share) {
  const i = Math.max(Math.ceil(share * p.of) - 1, 0);
  return i < p.knew.length ? p.knew[i][0] - p.knew[0][0] : Infinity;
}
