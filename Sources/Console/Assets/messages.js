// Peeks at messages. Each request is audited, so none is made until the user asks.

import { h } from "./dom.js";
import * as format from "./format.js";
import { remember, resource, update } from "./store.js";
import { button, card, detail, empty, loaded, problems } from "./widgets.js";

const NOTES = {
  encrypted: "The payload is encrypted.",
  chunk: "This is one chunk of a larger message.",
  marker: "This is an internal marker.",
  undecodable: "The payload could not be decoded.",
};

export function peekCard(title, parameters, isOpen = false) {
  const state = remember(`peek ${JSON.stringify(parameters)}`, { isOpen, cursor: null });
  const tool = (text, onclick) => button(text, onclick, { key: "peek" });
  if (!state.isOpen) {
    return card(title, empty("Peeking does not acknowledge messages."), tool("Peek", () => update(state, { isOpen: true })));
  }
  const page = resource("messages", { limit: 10, ...parameters, cursor: state.cursor }, { everyMs: Infinity });
  const next = page.data?.next;
  const none = next == null ? "There are no messages." : "This part of the topic has no messages to show.";
  return card(title,
    loaded(page, (data) => [problems(data.problems), data.items.length ? data.items.map(message) : empty(none)]),
    next != null && !parameters.position && button("More", () => update(state, { cursor: next })),
    tool("Refresh", () => (state.cursor ? update(state, { cursor: null }) : page.reload())));
}

function message({ id, publishTimeMs, producer, key, origin, properties = {}, size, text, hex, isTruncated, note }) {
  const about = [format.time(publishTimeMs), format.bytes(size), origin && `from region ${origin}`, producer && `producer ${producer}`];
  return h("article", { class: "message" },
    h("div", {}, h("h3", {}, id), detail(about.filter(Boolean).join(" · "))),
    key != null && detail(`Key: ${key}`),
    Object.entries(properties).map(([name, value]) => detail(`Property ${name}: ${value}`)),
    (text || hex) && h("pre", { tabindex: 0 }, text ?? hex.replace(/../g, "$& ")),
    detail([NOTES[note] ?? note, hex && "Shown in hexadecimal.", isTruncated && "Only the beginning is shown."].filter(Boolean).join(" ")));
}
