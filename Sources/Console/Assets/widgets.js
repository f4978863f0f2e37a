// The parts that pages are made of.

import { h } from "./dom.js";
import * as format from "./format.js";
import { href } from "./router.js";
import { icon, STATES } from "./states.js";
import { remember, update } from "./store.js";

export const link = (text, page, parameters) => h("a", { href: href(page, parameters) }, text);
export const topicLink = (topic) => link(format.topicName(topic), "topic", { topic });
export const namespaceLink = (namespace) => link(namespace, "namespace", { namespace });
export const linkLink = (from, to) => link(format.linkName(from, to), "link", { from, to });
export const button = (text, onclick, more = {}) => h("button", { type: "button", key: text, onclick, ...more }, text);
export const empty = (...text) => h("p", { class: "empty" }, text);
export const detail = (text) => text && h("small", {}, text);
export const notice = (state, ...text) => h("p", { class: `notice ${state.tone}` }, icon(state), h("span", {}, text));
export const problems = (texts = []) => texts.map((text) => notice(STATES.unknown, text));

export function heading(trail, title, status, ...actions) {
  return h("header", { class: "heading" },
    trail.length > 0 && h("nav", { "aria-label": "Breadcrumb" }, trail),
    h("h1", {}, title),
    status,
    h("div", { class: "tools" }, actions));
}

export function card(title, content, ...tools) {
  return h("section", { class: "card", key: title, "aria-label": title },
    h("header", {}, h("h2", {}, title), h("div", { class: "tools" }, tools)),
    content);
}

function terms(style, rows) {
  return h("dl", { class: style },
    rows.filter((row) => row && row[1] != null && row[1] !== "").map(([name, value, more]) =>
      h("div", {}, h("dt", {}, name), h("dd", {}, value, detail(more)))));
}

/** Rows are [name, value, detail]. A row without a value is left out. */
export const facts = (...rows) => terms("facts", rows);
export const tiles = (...rows) => terms("tiles", rows);

/** Columns are [title, cell, class]. On a phone, each row becomes a block in which the cells carry their titles. */
export function table(columns, rows, key = () => "") {
  return h("div", { class: "table" }, h("table", {},
    h("thead", {}, h("tr", {}, columns.map(([title, , style]) => h("th", { scope: "col", class: style }, title)))),
    h("tbody", {}, rows.map((row) =>
      h("tr", { key: key(row) },
        columns.map(([title, cell, style]) => h("td", { class: style, "data-title": title }, cell(row))))))));
}

/** Draws a resource's data, or says why there is none. Old data is marked, and loses its colours. */
export function loaded({ data, error, isStale, ageSeconds }, view) {
  if (!data) return error ? notice(STATES.down, format.sentence(error.message)) : empty("Loading…");
  return [
    isStale && notice(STATES.unknown, `This data is ${format.seconds(ageSeconds)} old. `, error?.message),
    h("div", { class: isStale ? "loaded stale" : "loaded", key: "loaded" }, view(data)),
  ];
}

export function command(text) {
  const state = remember(`copy ${text}`, { label: "Copy" });
  async function copy(event) {
    getSelection().selectAllChildren(event.currentTarget.previousSibling);
    try {
      await navigator.clipboard.writeText(text);
      update(state, { label: "Copied" });
    } catch {
      // Browsers offer the clipboard only over HTTPS and on localhost.
      update(state, { label: "Selected" });
    }
  }
  return h("div", { class: "command" }, h("code", {}, text), button(state.label, copy, { key: "copy" }));
}
