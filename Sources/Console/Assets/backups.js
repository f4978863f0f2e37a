// How recent each backup is, on the overview and on a namespace's page.

import * as format from "./format.js";
import { levelState } from "./mesh.js";
import { badge, stateOf, STATES } from "./states.js";
import { card, detail, namespaceLink, notice, table } from "./widgets.js";

const COLUMNS = [
  ["Namespace", ({ namespace }) => namespaceLink(namespace)],
  ["Region", ({ region }) => region],
  ["State", (backup) => badge(state(backup))],
  ["Behind", ({ isCurrent, ageSeconds }) => (isCurrent ? format.seconds(ageSeconds) : "?"), "number"],
  ["Restorable", restorable, "prose"],
];

export function backupsCard({ count, backups }) {
  const rest = count - backups.length;
  return card("Backups", [
    table(COLUMNS, backups, ({ region, namespace }) => `${region} ${namespace}`),
    rest > 0 && notice(STATES.notice, `Run meridian doctor to see ${format.counted(rest, "more backup")}.`),
  ]);
}

function state({ isCurrent, verdict, damage, ageSeconds }) {
  if (!isCurrent) return STATES.unknown;
  if (verdict !== "OK") return levelState(verdict, damage ? "Damaged" : "Behind");
  return ageSeconds == null ? stateOf("notice", "Starting") : STATES.ok;
}

function restorable({ isCurrent, windowStartMs, windowEndMs, lastHole: hole, problem, damage }) {
  return [
    windowEndMs == null ? "Not yet" : `${format.time(windowStartMs)} to ${format.time(windowEndMs)}`,
    detail(!isCurrent && "At the region's last report"),
    detail(hole && `Not from ${format.time(hole.fromMs)} to ${hole.untilMs ? format.time(hole.untilMs) : "the next base"}: ${hole.reason}`),
    detail(problem),
    detail(damage),
  ];
}
