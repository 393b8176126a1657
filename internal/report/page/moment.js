// The "moment" is the selected time. The timeline, the steps and the membership views all follow it.
const moment = { t: 0, step: null, timer: 0 }; // step is the selected step, or else a step that ran then

const stepAt = (t) => run.steps.findLast((s) => s.status !== "skipped" && s.from <= t && t <= endOf(s)) || null;

// momentCaption names the step of a moment. It has no check mark, because an invariant can fail during a step that passes.
function momentCaption(step, failed) {
  if (!step) return failed ? "✗ failure" : "no step ran";
  const prefix = step.status === "failed" ? "✗ " : failed ? "✗ failure during " : "";
  return `${prefix}line ${step.line}: ${step.text}`;
}

function showMoment(t, step) {
  moment.t = Math.min(Math.max(t, 0), span());
  moment.step = step || stepAt(moment.t);
  const slider = $("time"), s = moment.step;
  slider.value = String(Math.round((moment.t / span()) * Number(slider.max)));
  slider.setAttribute("aria-valuetext", seconds(moment.t));
  $("moment-time").textContent = seconds(moment.t);
  const failed = s?.status === "failed" || moment.t === run.failure?.at;
  $("moment-step").className = failed ? "failed" : "quiet";
  $("moment-step").textContent = momentCaption(s, failed);
  redrawPanels();
  markStep();
  drawBeliefs();
  redraw();
}

// reveal moves the timeline to the moment if it is out of view.
function reveal() {
  if (!inView(moment.t, moment.t)) lookAt(placeOf(moment.t) - axis.width / 2, axis.width);
}

// goTo shows a moment that the user chose, and puts it into the URL. The URL is updated when the slider
// stops, because browsers limit how often it can change.
function goTo(t, step) {
  showMoment(t, step);
  reveal();
  const at = step ? "step=" + (run.steps.indexOf(step) + 1) : "at=" + (moment.t / 1e6).toFixed(6);
  clearTimeout(moment.timer);
  moment.timer = setTimeout(() => history.replaceState(null, "", "#" + at), 200);
}

// showStep shows the moment in which a step ended.
const showStep = (s) => goTo(endOf(s), s);

// nextStep moves to the step before or after the current one.
function nextStep(by) {
  const before = run.steps.findLastIndex((s) => s.from <= moment.t);
  const at = moment.step ? run.steps.indexOf(moment.step) + by : by > 0 ? before + 1 : before;
  const s = run.steps[Math.min(Math.max(at, 0), run.steps.length - 1)];
  if (s) showStep(s);
}

// momentOfURL shows the moment in the URL, and reports whether there is one.
function momentOfURL() {
  if (location.hash === "#failure" && run.failure) {
    showFailure();
    return true;
  }
  const [, kind, value] = /^#(step|at)=([\d.]+)$/.exec(location.hash) || [];
  const step = kind === "step" ? run.steps[Number(value) - 1] : null;
  if (step) showMoment(endOf(step), step);
  else if (kind === "at") showMoment(Number(value) * 1e6 || 0);
  else return false;
  reveal();
  return true;
}

// showFailure zooms to the first failure. It shows less time around it if there are many messages.
// If a state never came true, it shows the last change instead, together with the faults next to that.
// For a lost value, it shows the time from its write to its loss.
function showFailure() {
  const { lost, changed, step, operations, messages } = run.failure, at = lost ?? changed ?? run.failure.at;
  const starts = changed === null && !lost ? [] : run.faults.map((f) => f.from).filter((t) => t <= run.failure.at);
  const from = Math.min(changed ?? run.failure.from, starts.findLast((t) => t <= at) ?? at, ...(messages ? log.messages.filter((m) => m.sent && proves.message(m)).map((m) => m.sent.t) : []));
  const to = starts.find((t) => t > at) ?? at;
  const crowded = (margin) => log.messages.filter((m) => m.sent && m.sent.t >= from - margin && m.sent.t <= at).length > 200;
  let margin = operations ? Math.max((at - from) / 2, 3e5) : 3e6;
  while (margin > Math.max((at - from) / 8, 2e4) && crowded(margin)) margin /= 2;
  look(from - margin, Math.min(to + Math.max(margin * (operations ? 1 : 0.3), starts.length > 0 ? (to - from) / 5 : 0), span() + margin));
  pickSubject(subjectNamed(run.failure.subject));
  showMoment(at, run.steps[step]);
}

// firstMoment shows the first failure, or else the end of the last step: after that, the peers leave. A run that
// goes on is shown where it is.
function firstMoment() {
  if (momentOfURL()) return;
  if (run.failure && !run.going) return showFailure();
  const shown = run.going ? null : run.steps.at(-1);
  if (shown) showMoment(endOf(shown), shown);
  else showMoment(span());
}

function steerMoment() {
  const slider = $("time");
  slider.addEventListener("input", () => goTo((Number(slider.value) / Number(slider.max)) * span()));
  $("step-back").addEventListener("click", () => nextStep(-1));
  $("step-next").addEventListener("click", () => nextStep(1));
  window.addEventListener("hashchange", momentOfURL);
  document.addEventListener("click", (e) => {
    const button = e.target.closest("button[data-us]");
    if (!button) return;
    goTo(Number(button.dataset.us));
    if (button.classList.contains("proof")) $("timeline").scrollIntoView();
  });
}
