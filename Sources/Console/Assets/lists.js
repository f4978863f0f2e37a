// Tables with a search field and pages.

import { h } from "./dom.js";
import { remember, resource, update } from "./store.js";
import { button, card, empty, loaded, problems, table } from "./widgets.js";

const PAGE_SIZE = 25;

/** A list that the broker sorts, searches and pages. */
export function remoteList(title, path, parameters, options) {
  const state = listState(title);
  const wanted = { ...parameters, search: state.search, limit: PAGE_SIZE, cursor: state.cursors.at(-1) };
  return list(title, state, firstRows(path, wanted), options);
}

/** One request searches a bounded number of names, so a page can be empty although more follow. */
function firstRows(path, wanted) {
  const isBlank = ({ data }) => data?.items.length === 0 && data.next != null;
  const pace = { everyMs: wanted.search ? 8000 : 4000 };
  // This page is polled even if it is blank, because a topic moves to it when it starts to lag.
  const first = resource(path, wanted, pace);
  if (!isBlank(first)) return first;
  const scan = remember(`scan ${path} ${JSON.stringify(wanted)}`, { cursor: first.data.next });
  const page = resource(path, { ...wanted, cursor: scan.cursor }, pace);
  if (!isBlank(page) || page.data.next === scan.cursor) return page;
  update(scan, { cursor: page.data.next });
  return {};
}

/** A list whose rows are all here. The search looks at the text that `options.key` returns. */
export function localList(title, rows, options) {
  const state = listState(title);
  const found = rows.filter((row) => options.key(row).toLowerCase().includes(state.search.toLowerCase()));
  const start = state.cursors.at(-1) ?? 0;
  const end = start + PAGE_SIZE;
  const data = { items: found.slice(start, end), next: end < found.length ? end : null, total: found.length };
  return list(title, state, { data }, options);
}

function listState(title) {
  return remember(`list ${title} ${location.hash}`, { search: "", cursors: [] });
}

function list(title, state, page, { columns, key, none }) {
  function oninput({ target }) {
    clearTimeout(state.timer);
    state.timer = setTimeout(() => update(state, { search: target.value.trim(), cursors: [] }), 200);
  }
  const nothing = state.cursors.length ? "There are no more rows." : state.search ? "Nothing matches the search." : none;
  const rows = loaded(page, (data) => [
    problems(data.problems),
    data.items.length ? table(columns, data.items, key) : !data.problems?.length && empty(nothing),
  ]);
  const search = h("input", { type: "search", placeholder: "Search", "aria-label": `Search ${title}`, oninput });
  return card(title, [rows, pager(state, page.data ?? {})], search);
}

function pager(state, { next, total }) {
  const { cursors } = state;
  if (!cursors.length && next == null) return null;
  // A disabled button would lose the keyboard focus while the next page loads.
  const turn = (text, isPossible, to) =>
    button(text, () => isPossible && update(state, { cursors: to }), { "aria-disabled": String(!isPossible) });
  return h("footer", {},
    h("span", {}, `Page ${cursors.length + 1}`, total != null && ` · ${total.toLocaleString("en")} in total`),
    turn("Previous", cursors.length > 0, cursors.slice(0, -1)),
    turn("Next", next != null, [...cursors, next]));
}
