// Who is signed in, and the form that asks for a token.

import { token } from "./api.js";
import { h } from "./dom.js";
import { sentence } from "./format.js";
import { STATES } from "./states.js";
import { resource, update } from "./store.js";
import { detail, notice } from "./widgets.js";

const gate = { isClosed: false, problem: "" };

export const needsToken = () => gate.isClosed;
export const session = () => resource("session", {}, { everyMs: 30000 });
export const user = () => session().data;

/** The form uses no data, so showing it also discards everything that was loaded with the old token. */
export function signOut(problem = "") {
  if (gate.isClosed) return;
  token.set(null);
  update(gate, { isClosed: true, problem });
}

export function signInForm() {
  function onsubmit(event) {
    event.preventDefault();
    const text = event.target.elements.token.value.trim().replace(/^Bearer\s+/i, "");
    if (!/^[!-~]+$/.test(text)) return update(gate, { problem: "Invalid token: expected one line without spaces." });
    token.set(text);
    update(gate, { isClosed: false });
  }
  return h("form", { class: "card sign-in", onsubmit },
    h("h1", {}, "Sign in"),
    gate.problem && h("div", { role: "alert" }, notice(STATES.down, sentence(gate.problem))),
    !isSecureContext && notice(STATES.warning, "This connection is not encrypted. Use the HTTPS address to protect your token."),
    h("label", {}, "Token", h("input", { name: "token", type: "password", autocomplete: "off", required: true, autofocus: true })),
    detail("Use a token of this region for a superuser, an observer or a tenant admin. It is stored only in this tab."),
    h("button", { class: "primary" }, "Sign in"));
}
