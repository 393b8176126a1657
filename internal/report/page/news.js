// Dissemination curves: the fraction of peers that know a piece of news, measured and predicted.
const NEWS_KINDS = ["lost", "left", "joined", "message"];
const news = { pieces: [], partial: false, picked: 0, asking: false, stale: false };

function takeNews({ pieces, counts, partial }) {
  const before = news.pieces[news.picked];
  Object.assign(news, { pieces, partial });
  show($("spread-what"), ...NEWS_KINDS.filter((kind) => counts[kind]).map((kind) => {
    const options = pieces.flatMap((p, i) => (p.kind !== kind ? [] :
      el("option", { value: i }, `${p.title} at ${seconds(p.start / 1e3)} (${p.curve.arrived} of ${p.curve.of})`)));
    const name = kind === "message" ? "messages" : kind;
    return el("optgroup", { label: counts[kind] > options.length ? `${name}: the first ${options.length} of ${number(counts[kind])}` : name }, ...options);
  }));
  const same = pieces.findIndex((p) => p.title === before?.title && p.kind === before.kind);
  news.picked = same >= 0 ? same : firstShown();
  $("spread-what").value = String(news.picked);
}

// firstShown returns the news to draw first: a failure if there is any, and preferably news that everybody learned.
function firstShown() {
  const all = (p) => p.curve.arrived === p.curve.of, any = () => true;
  for (const kind of ["lost", "joined", "left", "message"]) {
    for (const fits of [all, any]) {
      const i = news.pieces.findIndex((p) => p.kind === kind && fits(p));
      if (i >= 0) return i;
    }
  }
  return 0;
}

// askForNews gets the curves of a run in progress. It pauses afterwards, so as not to slow the run.
async function askForNews() {
  news.stale = news.asking;
  if (news.asking) return;
  news.asking = true;
  const start = performance.now(), list = await fetch("news").then((answer) => answer.json()).catch(() => null);
  if (list) takeNews(list); // otherwise the page says that the connection is lost
  drawNews();
  setTimeout(() => {
    news.asking = false;
    if (news.stale) askForNews();
  }, 500 + 20 * (performance.now() - start));
}

function tellNews({ kind, first, start, cause, curve, expected }) {
  if (curve.arrived === 0) return "No peer ever knew.";
  let says = `Counted from the first peer that knew (${first}, at ${seconds(start / 1e3)})`;
  if (cause !== null) says += `, ${took((start - cause) / 1e3)} after ${kind === "lost" ? "the process ended" : "it was sent"}`;
  if (curve.arrived < curve.of) says += `. ${curve.of - curve.arrived} of ${curve.of} never knew`;
  if (curve.arrived < curve.of && news.partial) says += ", or the record lacks their events";
  if (kind !== "message" && !expected) says += ". There is no expected curve, because the gossip settings of the run are unknown";
  return says + ".";
}

function drawNews() {
  const p = news.pieces[news.picked];
  offer("spread", Boolean(p) && (gossip.shown || !log.members));
  if ($("spread").hidden) return;
  const { curve, measured, expected } = p, line = (kind) => [["line", { x1: 1, x2: 20, y1: 7, y2: 7, class: kind }]];
  plotCurve($("curve"), curve, { label: `Share of peers that know: ${p.title}`, height: 260, expected: expected?.rounds });
  legend($("curve-legend"), !expected ? [] : [[line("measured"), "measured"],
    [line("expected"), `expected from push gossip to ${expected.fanout} peers every ${amount("ns", expected.interval)} (Demers et al. 1987)`]]);
  $("curve-says").textContent = tellNews(p);
  const columns = [["Share of peers"], ["measured", true], ["expected", true]].slice(0, expected ? 3 : 2);
  show($("curve-table"), table(columns, ["half", "95%", "all"].map((name, i) =>
    [name, ...[measured, expected?.until].filter(Boolean).map((times) => amount("ns", times[i]))])));
  listNews();
}

function listNews() {
  if (!$("curve-details").open) return;
  const { curve, start } = news.pieces[news.picked];
  show($("curve-peers"), curveTable(curve, "Knew at", (ns) => instant((start + ns) / 1e3)));
}

function steerNews() {
  $("spread-what").addEventListener("change", (e) => { news.picked = Number(e.target.value); drawNews(); });
  $("curve-details").addEventListener("toggle", () => { if (news.pieces.length > 0) listNews(); });
  if (run.blocks?.[0]?.news) takeNews(run.blocks[0].news);
}
