// Takes an action from its options to its plan, and after a confirmation to its progress and result.

import { call } from "./api.js";
import { h, render } from "./dom.js";
import { sentence } from "./format.js";
import { badge, stateOf, STATES } from "./states.js";
import { redraw, resource, update } from "./store.js";
import { button, command, detail, notice } from "./widgets.js";

const LEVELS = { blocker: "blocked", warning: "warning", info: "notice" };
const OUTCOMES = { running: ["connecting", "Running"], succeeded: ["ok", "Done"], failed: ["down", "Failed"] };

const dialog = document.getElementById("action");
// `stage` is the function that draws the action's current stage.
let current = null;
let drawnStage = null;

dialog.addEventListener("close", () => {
  if (dialog.open) return;
  current = drawnStage = null;
  redraw();
});

export function openAction(action) {
  current = { ...action, stage: options };
  dialog.showModal();
  if (!action.fields.length) review(current);
  redraw();
}

export function closeAction() {
  current = null;
  dialog.close();
}

export function drawAction() {
  render(dialog, current?.stage(current));
  // The focus never lands on the confirmation, so a repeated Enter cannot confirm a plan that nobody has read.
  if (current && current.stage !== drawnStage) dialog.querySelector("h2").focus();
  drawnStage = current?.stage;
}

async function review(action) {
  update(action, { stage: waiting, problem: null, message: "Checking…" });
  try {
    update(action, { stage: confirmation, plan: await post("plan", action) });
  } catch (error) {
    update(action, { stage: options, problem: error.message });
  }
}

async function run(action) {
  update(action, { stage: waiting, message: "Starting…" });
  try {
    update(action, { stage: progress, id: (await post("run", action)).id });
  } catch (error) {
    const doubt = error.status < 500 ? "" : " The action may have started anyway.";
    update(action, { stage: options, problem: error.message + doubt });
  }
}

const post = (step, { request }) => call(`actions/${step}`, {}, { body: request, timeoutMs: 120000 });
const part = (title, ...content) => h("section", {}, h("h3", {}, title), content);
const steps = (title, texts) => texts.length > 0 && part(title, h("ol", {}, texts.map((text) => h("li", {}, text))));

function frame(title, content, buttons, submit) {
  function onsubmit(event) {
    event.preventDefault();
    submit?.();
  }
  return h("form", { onsubmit },
    h("h2", { id: "action-title", tabindex: -1 }, title),
    content,
    h("div", { class: "tools", key: "buttons" }, button("Close", closeAction), buttons));
}

function options(action) {
  const change = (changes) => update(action, { request: { ...action.request, ...changes } });
  const content = [
    action.fields.map((field) => field(action.request, change)),
    action.problem && h("div", { role: "alert" }, notice(STATES.down, sentence(action.problem))),
  ];
  return frame(action.title, content, h("button", { class: "primary" }, "Review"), () => review(action));
}

function waiting(action) {
  return frame(action.title, h("p", { role: "status" }, action.message));
}

function confirmation(action) {
  const { plan } = action;
  const content = [
    plan.findings.length > 0 && h("section", {}, plan.findings.map(({ level, text }) => notice(stateOf(LEVELS[level]), text))),
    steps("Plan", plan.steps),
    part(plan.canRun ? "Equivalent command" : "Command", command(plan.command)),
  ];
  // The second click of a double click on "Review" can land on this button.
  const confirm = (event) => event.detail < 2 && run(action);
  return frame(plan.summary, content, [
    action.fields.length > 0 && button("Back", () => update(action, { stage: options })),
    plan.canRun && button(action.title, confirm, { class: action.style }),
  ]);
}

function progress(action) {
  const { data, error } = action.finished ?? resource("actions", { id: action.id }, { everyMs: 500 });
  if (data && data.state !== "running") action.finished = { data };
  return frame(action.plan.summary, [
    h("div", { role: "status" }, badge(error ? STATES.unknown : stateOf(...(OUTCOMES[data?.state] ?? OUTCOMES.running)))),
    error && notice(STATES.unknown, error.message),
    data?.progress.length > 0 && part("Progress", h("pre", {}, data.progress.join("\n"))),
    data?.result && part("Result", h("pre", {}, data.result)),
    part("Equivalent command", command(action.plan.command)),
    !action.finished && detail("The action continues if you close this dialog."),
  ]);
}
