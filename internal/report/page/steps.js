// The table of steps: its filter, the selected step, and the rows of a run in progress.
const symbols = { passed: "✓", failed: "✗", skipped: "–", running: "▸" };
const stepRows = () => [...$("step-table").tBodies[0].querySelectorAll("tr.step")]; // in the order of run.steps

function filterSteps() {
  const text = $("step-text").value.toLowerCase(), status = $("step-status").value;
  let shown = 0, all = 0, section = null, any = false;
  for (const row of $("step-table").tBodies[0].rows) {
    if (row.classList.contains("section")) {
      if (section) section.hidden = !any;
      section = row;
      any = false;
      continue;
    }
    if (!row.classList.contains("step")) continue;
    all++;
    const fits = (!status || row.dataset.status === status) && (!text || row.textContent.toLowerCase().includes(text));
    row.hidden = !fits;
    if (fits) { shown++; any = true; }
  }
  if (section) section.hidden = !any;
  $("step-count").textContent = (shown === all ? "" : number(shown) + " of ") + counted(all, "step");
}

// markStep marks the row of the current step, and scrolls the table to it, but not the page.
function markStep() {
  const at = run.steps.indexOf(moment.step);
  stepRows().forEach((row, i) => {
    if (i !== at) return row.removeAttribute("aria-current");
    row.setAttribute("aria-current", "true");
    const box = row.closest(".scroll"), top = row.offsetTop - box.scrollTop;
    if (top < 40 || top + row.offsetHeight > box.clientHeight) box.scrollTop = row.offsetTop - box.clientHeight / 3;
  });
}

const stepButton = (status) => el("button", { type: "button", class: "step-button" }, `${symbols[status] || ""} ${status}`);

// addStep adds a step of a run in progress, or replaces the running step that it ends.
function addStep(s) {
  const body = $("step-table").tBodies[0], last = run.steps[run.steps.length - 1];
  const at = run.steps.findIndex((o) => o.status === "running" && o.line === s.line && o.from === s.from && o.text === s.text);
  for (const row of body.querySelectorAll(".empty")) row.remove();
  const row = el("tr", { class: "step", "data-status": s.status },
    el("td", { class: s.status }, stepButton(s.status)), el("td", { class: "num" }, seconds(s.from)),
    el("td", { class: "num" }, s.status === "running" ? "" : took(s.took)), el("td", { class: "num" }, String(s.line)),
    el("td", null, el("code", null, s.text), s.err ? el("p", { class: "error" }, s.err) : null));
  if (at >= 0) {
    stepRows()[at].replaceWith(row);
    if (moment.step === run.steps[at]) moment.step = s;
    run.steps[at] = s;
  } else {
    if (s.section && s.section !== (last ? last.section : "")) {
      body.append(el("tr", { class: "section" }, el("th", { scope: "rowgroup", colspan: 5 }, s.section)));
      run.sections.push({ title: s.section, from: s.from });
    }
    body.append(row);
    run.steps.push(s);
  }
  const count = (status) => run.steps.filter((r) => r.status === status).length;
  $("counts").textContent = counted(run.steps.length, "step") +
    ["failed", "skipped", "running"].filter(count).map((status) => `, ${count(status)} ${status}`).join("");
}

// steerSteps lets the mouse select a step by its row, and the keyboard by its button or with the arrow keys.
function steerSteps() {
  $("step-text").addEventListener("input", filterSteps);
  $("step-status").addEventListener("change", filterSteps);
  $("step-tools").addEventListener("submit", (e) => e.preventDefault());
  const body = $("step-table").tBodies[0];
  body.addEventListener("click", (e) => {
    const at = stepRows().indexOf(e.target.closest("tr.step"));
    if (at >= 0 && !e.target.closest("details") && getSelection().isCollapsed) showStep(run.steps[at]);
  });
  body.addEventListener("keydown", (e) => {
    const by = { ArrowUp: -1, ArrowDown: 1 }[e.key];
    if (!by || !e.target.classList.contains("step-button")) return;
    e.preventDefault();
    const shown = stepRows().filter((row) => !row.hidden);
    const button = shown[shown.indexOf(e.target.closest("tr")) + by]?.querySelector(".step-button");
    button?.focus();
    button?.click();
  });
  filterSteps();
}
