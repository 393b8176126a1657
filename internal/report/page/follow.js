// Interaction with the timeline: following one message, the tables below it, and navigation.
const follow = { message: null };

function followMessage(m) {
  follow.message = m;
  const box = $("following");
  box.hidden = m === null;
  if (m === null) return look(axis.from, axis.to);
  const drops = dropsOf(m), times = [m.sent, ...m.got, ...drops].filter(Boolean).map((e) => e.t);
  const from = Math.min(...times), to = Math.max(...times), margin = Math.max((to - from) * 0.15, 500);
  const seen = new Set([...m.got.map((e) => e.n), ...drops.map((e) => e.to)]);
  const missing = m.receivers.filter((r) => !seen.has(r));
  show(box, el("p", null, el("strong", null, "Following "), el("code", null, m.id), ` of ${m.from}: ${m.text} `,
    el("button", { type: "button", id: "unfollow", click: () => followMessage(null) }, "Show all messages")),
  el("p", { class: "quiet" }, `Delivered to ${m.got.length}` + (m.receivers.length ? ` of ${m.receivers.length}` : "") +
    (drops.length ? `, dropped ${drops.length === 1 ? "once" : drops.length + " times"}` : "") + (missing.length ? `. Unknown: ${cut(missing.join(", "), 300)}` : "")));
  look(from - margin, to + margin);
}

const middle = (sorted) => sorted[Math.max(Math.ceil(sorted.length / 2) - 1, 0)];

function tellMessages() {
  if (!$("message-details").open) return;
  const found = [];
  for (const m of log.messages) {
    const events = [m.sent, ...m.got, ...dropsOf(m)].filter(Boolean);
    if (!events.some((e) => inView(e.t, e.t)) || follow.message && m !== follow.message) continue;
    const late = m.sent ? m.got.map((e) => e.t - m.sent.t).sort((a, b) => a - b) : [];
    found.push([events[0].t, m, late]);
  }
  found.sort((a, b) => a[0] - b[0]);
  show($("message-table"), table([["Sent", true], ["From"], ["Text"], ["Delivered", true], ["Dropped", true], ["p50", true], ["Max", true], [""]],
    found.map(([t, m, late]) => [instant(t), m.from, cut(m.text, 100), m.got.length + (m.receivers.length ? "/" + m.receivers.length : ""),
      dropsOf(m).length, took(middle(late)), took(late[late.length - 1]),
      el("button", { type: "button", class: "go", "aria-label": "Follow " + m.id, click: () => followMessage(m) }, "follow")]), 200));
}

function tellFaults() {
  if (!$("fault-details").open) return;
  const found = rows.faults.map((s) => [s.from, s.name, s.fault.text, instant(s.to)]);
  for (const l of run.lives) if (l.end) found.push([l.to, l.peer, endingOf(l.end).words, ""]);
  found.sort((a, b) => a[0] - b[0]);
  show($("fault-table"), table([["From", true], ["Peer"], ["What"], ["To", true]], found.map(([t, ...rest]) => [instant(t), ...rest]), 1000));
}

function steer() {
  const box = $("diagram");
  const keys = {
    "+": () => zoom(1.6), "=": () => zoom(1.6), "-": () => zoom(1 / 1.6), ArrowLeft: () => pan(-0.2), ArrowRight: () => pan(0.2),
    0: lookAtAll, Home: () => pan(-1e9), End: () => pan(1e9), Escape: () => followMessage(null),
  };
  box.addEventListener("keydown", (e) => {
    if (!keys[e.key] || e.ctrlKey || e.metaKey || e.altKey) return;
    e.preventDefault();
    keys[e.key]();
  });
  box.addEventListener("wheel", (e) => {
    if (!e.ctrlKey && !e.metaKey && !e.shiftKey) return;
    e.preventDefault();
    const at = timeAt(e.clientX - box.getBoundingClientRect().left);
    if (e.shiftKey) pan((e.deltaX || e.deltaY) / 1000);
    else zoom(Math.exp(-e.deltaY / 300), at);
  }, { passive: false });
  let drag = { on: false };
  box.addEventListener("pointerdown", (e) => { drag = { on: e.button === 0, x: e.clientX, left: axis.left, moved: false }; });
  window.addEventListener("pointermove", (e) => {
    if (!drag.on || !e.buttons || Math.abs(e.clientX - drag.x) < 4 && !drag.moved) return;
    drag.moved = true;
    lookAt(drag.left - ((e.clientX - drag.x) / room()) * axis.width, axis.width);
  });
  window.addEventListener("pointerup", () => { drag.on = false; });
  box.addEventListener("click", (e) => {
    const at = e.clientX - box.getBoundingClientRect().left;
    if (!drag.moved && at >= geo.label) goTo(timeAt(at));
  });
  $("zoom-in").addEventListener("click", () => zoom(2));
  $("zoom-out").addEventListener("click", () => zoom(0.5));
  $("pan-left").addEventListener("click", () => pan(-0.5));
  $("pan-right").addEventListener("click", () => pan(0.5));
  $("zoom-all").addEventListener("click", lookAtAll);
  for (const id of ["zoom-failure", "to-failure"]) $(id)?.addEventListener("click", showFailure);
  $("message-details").addEventListener("toggle", tellMessages);
  $("fault-details").addEventListener("toggle", tellFaults);
}

// steerFolds sets up the two checkboxes that switch between the overview and the full timeline.
function steerFolds() {
  const change = () => {
    rows.grouped = $("group").checked;
    axis.fold = $("fold").checked;
    rows.apart.clear();
    rows.known = -1;
    const { from, to, whole } = axis;
    prepareRows();
    if (whole) lookAtAll();
    else look(from, to);
  };
  $("group").checked = log.lanes.length > MANY;
  $("fold").checked = !run.going;
  $("fold").disabled = run.going; // the last idle period may still end
  for (const id of ["group", "fold"]) $(id).addEventListener("change", change);
  change();
}
