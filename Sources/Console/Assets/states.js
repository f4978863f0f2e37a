// Each state has a word and a shape as well as a colour.

import { h } from "./dom.js";

const state = (label, tone, shape) => ({ label, tone, shape });

export const STATES = {
  ok: state("OK", "good", "M3 8.5l3.2 3.2L13 4.8"),
  catchingUp: state("Catching up", "busy", "M8 3v10M4 9l4 4 4-4"),
  behind: state("Behind", "warn", "M8 13V3M4 7l4-4 4 4"),
  paused: state("Paused", "warn", "M5.5 3.5v9M10.5 3.5v9"),
  connecting: state("Connecting", "warn", "M3 8h.1M8 8h.1M13 8h.1"),
  warning: state("Warning", "warn", "M8 3v6M8 12.7v.1"),
  notice: state("Notice", "busy", "M8 7v6M8 3.3v.1"),
  blocked: state("Blocked", "bad", "M4 12l8-8a5.6 5.6 0 1 0-8 8a5.6 5.6 0 1 0 8-8"),
  down: state("Down", "bad", "M4 4l8 8M12 4l-8 8"),
  local: state("Not replicated", "plain", "M4 8h8"),
  unknown: state("Unknown", "unknown", "M5.2 5.3a2.8 2.8 0 1 1 4.2 2.4C8.5 8.2 8 8.7 8 9.7M8 13.2v.1"),
};

const TONES = ["bad", "unknown", "warn", "busy", "good", "plain"];

/** A later release may report states that this one does not know. */
export function stateOf(name, label) {
  const found = Object.hasOwn(STATES, name) ? STATES[name] : STATES.unknown;
  return label ? { ...found, label } : found;
}

export const urgency = (state) => TONES.length - TONES.indexOf(state.tone);

export function icon({ shape }, position = {}) {
  const attributes = { class: "icon", viewBox: "0 0 16 16", width: 14, height: 14, "aria-hidden": "true" };
  return h("svg", { ...attributes, ...position }, h("path", { d: shape }));
}

export const badge = (state) => h("span", { class: `badge ${state.tone}` }, icon(state), state.label);
