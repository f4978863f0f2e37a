// Holds data for as long as the page uses it. A view asks for what it needs each time it is drawn.

import { call } from "./api.js";
import { query } from "./router.js";

let entries = new Map();
let used = new Map();
let draw = () => {};
let isScheduled = false;

export function start(view) {
  draw = view;
  setInterval(redraw, 1000);
  document.addEventListener("visibilitychange", redraw);
  redraw();
}

export function redraw() {
  if (isScheduled) return;
  isScheduled = true;
  queueMicrotask(() => {
    isScheduled = false;
    used = new Map();
    draw();
    entries = used;
  });
}

/** State that lasts until the first drawing that does not ask for it. */
export function remember(key, initial) {
  if (!used.has(key)) used.set(key, entries.get(key) ?? initial);
  return used.get(key);
}

export function update(state, changes) {
  Object.assign(state, changes);
  redraw();
}

/** The latest `data` and `error` of a route. There is one request at a time, and none while the tab is hidden. */
export function resource(path, parameters = {}, { everyMs = 4000, timeoutMs } = {}) {
  const entry = remember(`GET ${path}${query(parameters)}`, { dueMs: 0 });
  if (performance.now() >= entry.dueMs && !document.hidden) {
    entry.dueMs = Infinity;
    const finish = (changes, delayMs) => update(entry, { ...changes, dueMs: performance.now() + delayMs });
    const retryMs = everyMs === Infinity ? everyMs : Math.min(everyMs, 4000);
    call(path, parameters, { timeoutMs }).then(
      (data) => finish({ data, error: null, receivedMs: Date.now() }, everyMs),
      // A refusal removes the old data, and is retried slowly because each one is audited.
      (error) =>
        [403, 404].includes(error.status)
          ? finish({ data: null, error }, Math.max(everyMs, 30000))
          : finish({ error }, retryMs),
    );
  }
  // Unlike performance.now(), the date advances while the computer sleeps.
  const ageMs = Math.abs(Date.now() - entry.receivedMs);
  return {
    data: entry.data,
    error: entry.error,
    ageSeconds: ageMs / 1000,
    isStale: Boolean(entry.data) && (Boolean(entry.error) || ageMs > everyMs + 6000),
    reload: () => update(entry, { dueMs: 0 }),
  };
}
