// The buttons that start actions, and the fields that each action asks for.

import { openAction } from "./action-dialog.js";
import { h } from "./dom.js";
import { user } from "./session.js";
import { button } from "./widgets.js";

// A field draws itself from the request, and passes its changes to `change`.
const text = (name, label, more) => (request, change) =>
  h("label", {}, label, h("input", { value: request[name] ?? "", oninput: ({ target }) => change({ [name]: target.value }), ...more }));

const box = (type, label, checked, onchange, name) => h("label", { class: "check", key: label }, h("input", { type, name, checked, onchange }), label);

const flag = (name, label, cleared) => (request, change) =>
  box("checkbox", label, Boolean(request[name]), ({ target }) => change({ [name]: target.checked, ...cleared }));

const oneOf = (name, label, values) => (request, change) =>
  h("fieldset", {}, h("legend", {}, label), values.map((value) =>
    box("radio", value || "All regions", (request[name] ?? "") === value, () => change({ [name]: value }), name)));

const someOf = (name, label, values) => (request, change) =>
  h("fieldset", {}, h("legend", {}, label), values.map((value) =>
    box("checkbox", value, request[name].includes(value), ({ target }) =>
      change({ [name]: values.filter((each) => (each === value ? target.checked : request[name].includes(each))) }))));

const action = (title, request, fields = [], style = "primary") =>
  button(`${title}…`, () => openAction({ title, request, fields: fields.filter(Boolean), style }));

export function enableButton(namespace, regions = [user().region]) {
  const { region: local, clusters } = user();
  const all = new Set([...regions, ...clusters]);
  return action("Enable replication", { action: "enable", namespace, regions }, [
    !namespace && text("namespace", "Namespace", { placeholder: "tenant/namespace", required: true }),
    someOf("regions", "Regions", [...all].sort()),
    text("retention", "Retention (optional)", { placeholder: "such as 1d" }),
    flag("subscriptions", "Replicate subscriptions"),
    (request, change) =>
      box("checkbox", `If policies differ, use those of ${local}`, Boolean(request.from), ({ target }) =>
        change({ from: target.checked ? local : null })),
  ]);
}

export function pauseButton(scope, regions) {
  const local = user().region;
  return action("Pause", { action: "pause", ...scope }, [
    regions && oneOf("to", `Pause replication from ${local} to`, ["", ...regions.filter((name) => name !== local)]),
    text("reason", "Reason (optional)", { maxlength: 200 }),
    flag("force", "Pause even if a replication quorum then stops producers"),
  ]);
}

export function failoverButton(namespace, regions, home) {
  const standbys = regions.filter((name) => name !== home?.region);
  const to = home?.transition?.to ?? (standbys.includes(user().region) ? user().region : standbys[0]);
  const hold = flag("hold", "Hold the late messages of those regions");
  return action("Fail over", { action: "failover", namespace, to }, [
    oneOf("to", "New active region", regions),
    flag("force", "Force: continue without regions that do not answer. This can lose messages.", { hold: false }),
    (request, change) => request.force && hold(request, change),
    flag("ignoreProblems", "Continue despite problems in the plan, such as unreplicated subscriptions"),
  ], "danger");
}

export const resumeButton = (scope) => action("Resume", { action: "resume", ...scope });
export const verifyButton = (scope) => action("Verify", { action: "verify", ...scope });
export const cancelButton = (namespace) => action("Cancel failover", { action: "cancel", namespace });
export const releaseButton = (namespace) => action("Make all regions active", { action: "release", namespace });
