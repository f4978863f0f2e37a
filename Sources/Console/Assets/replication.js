// Lists and cards about replication that several pages share.

import { resumeButton } from "./actions.js";
import { h } from "./dom.js";
import * as format from "./format.js";
import { localList, remoteList } from "./lists.js";
import { mesh } from "./mesh.js";
import { remoteHref } from "./router.js";
import { badge, stateOf, urgency } from "./states.js";
import { card, detail, link, linkLink, namespaceLink, table, topicLink } from "./widgets.js";

export function lagFigure(lag, unit, field) {
  if (lag.state === "local") return "–";
  const least = lag[`${field}AtLeast`];
  return lag[field] == null && least > 0 ? `≥ ${unit(least)}` : unit(lag[field]);
}

export const LAG_COLUMNS = [
  ["State", ({ lag }) => badge(stateOf(lag.state))],
  ["Lag", ({ lag }) => lagFigure(lag, format.seconds, "behindSeconds"), "number"],
  ["Backlog", ({ lag }) => lagFigure(lag, format.count, "behindMessages"), "number"],
];

/** The most urgent first. Whole seconds keep healthy rows in place. */
export function byLag(rows) {
  const rank = ({ lag }) => urgency(stateOf(lag.state));
  const seconds = ({ lag }) => Math.floor(lag.behindSeconds ?? 0);
  return [...rows].sort((a, b) => rank(b) - rank(a) || seconds(b) - seconds(a));
}

export const reason = ({ lag }) => lag.reason;
export const drainTime = (lag) =>
  lag.state === "catchingUp" && lag.etaSeconds >= 1 && `About ${format.seconds(lag.etaSeconds)} to catch up`;
export const oldReport = (isCurrent) => detail(!isCurrent && "From an old report");
export const gapsLink = (lag) => link(format.counted(lag.gaps, "gap"), "findings");

/** A link into the console of another region, which has its own credentials. */
export function elsewhere(region, text, page, parameters) {
  const url = remoteHref(mesh().data?.regions.find(({ name }) => name === region)?.adminUrl, page, parameters);
  return url ? h("a", { href: url, target: "_blank", rel: "noopener noreferrer" }, text) : text;
}

export function namespaceList(title, scope) {
  const columns = [
    ["Namespace", (row) => namespaceLink(row.namespace)],
    ...LAG_COLUMNS,
    ["Regions", (row) => row.regions.map((name) => (name === row.activeRegion ? `${name} (active)` : name)).join(", ")],
    ["Reason", reason, "prose"],
  ];
  return remoteList(title, "namespaces", scope, { columns, key: (row) => row.namespace, none: "There are no namespaces." });
}

const usage = (row, unit, field) => (row.isLoaded === false ? "–" : unit(row.usage?.[field]));

export const TOPIC_LIST = {
  columns: [
    ["Topic", (row) => [topicLink(row.topic), detail(reason(row))], "prose"],
    ...LAG_COLUMNS,
    ["Published", (row) => usage(row, format.messageRate, "inMessagesPerSecond"), "number"],
    ["Storage", (row) => usage(row, format.bytes, "storageBytes"), "number"],
    ["Broker", (row) => (row.isLoaded === false ? "Unloaded" : (row.owner ?? "?"))],
  ],
  key: (row) => row.topic,
  none: "There are no topics.",
};

export const topicList = (title, scope) => remoteList(title, "topics", scope, TOPIC_LIST);

/** Each pause has its source region in `from`, and `isCurrent`. */
export function pausesCard(pauses, title = "Pauses") {
  const columns = [
    ["Paused", ({ scope }) => format.topicName(scope.topic ?? scope.namespace ?? "All namespaces")],
    ["Link", ({ from, scope }) => format.linkName(from, scope.to ?? "all regions")],
    ["Since", (pause) => [format.time(pause.sinceMs), oldReport(pause.isCurrent)]],
    ["Reason", (pause) => pause.reason, "prose"],
    ["Action", ({ from, scope }) => resumeButton({ from, ...scope }), "short"],
  ];
  return pauses.length > 0 && card(title, table(columns, pauses, ({ from, scope }) => from + JSON.stringify(scope)));
}

/** `links` have `from`, `to`, the `count` of their gaps and the latest `records`. */
export function gapList(links) {
  const rows = links.flatMap(({ from, to, count, records }) => {
    const more = count > records.length ? [{ reason: `${format.counted(count - records.length, "gap")} not listed` }] : [];
    return [...records, ...more].map((gap) => ({ from, to, ...gap }));
  });
  const columns = [
    ["Link", ({ from, to }) => linkLink(from, to)],
    ["Topic", ({ topic }) => topic && topicLink(topic)],
    ["Never delivered", ({ after, through }) => after && `after ${after}, through ${through}`],
    ["Recorded", ({ recordedAtMs }) => recordedAtMs && format.time(recordedAtMs)],
    ["Reason", (gap) => gap.reason],
  ];
  const key = (gap) => [gap.from, gap.to, gap.topic, gap.through].join(" ");
  return localList("Gaps", rows, { columns, key, none: "No gaps are reported." });
}
