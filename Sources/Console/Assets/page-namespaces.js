import { cancelButton, enableButton, failoverButton, pauseButton, releaseButton, verifyButton } from "./actions.js";
import { backupsCard } from "./backups.js";
import * as format from "./format.js";
import { localList } from "./lists.js";
import { automaticFailover } from "./page-overview.js";
import { byLag, elsewhere, LAG_COLUMNS, lagFigure, namespaceList, oldReport, pausesCard, reason, topicList } from "./replication.js";
import { user } from "./session.js";
import { badge, stateOf, STATES } from "./states.js";
import { resource } from "./store.js";
import { detail, heading, link, linkLink, loaded, notice, problems, tiles, topicLink } from "./widgets.js";

export const namespacesPage = () => [heading([], "Namespaces", null, enableButton()), namespaceList("Namespaces by lag", {})];

export function namespacePage({ namespace }) {
  return loaded(resource("namespace", { namespace }, { everyMs: 2000 }), (data) => {
    const { summary, failover, quorum } = data;
    const { lag, regions } = summary;
    return [
      heading([link("Namespaces", "namespaces")], namespace, badge(stateOf(lag.state)),
        enableButton(namespace, regions),
        regions.length > 1 && [pauseButton({ namespace }, regions), verifyButton({ namespace })],
        failover?.transition ? cancelButton(namespace) : failover?.region && releaseButton(namespace),
        regions.length > 1 && failoverButton(namespace, regions, failover)),
      problems(data.problems),
      failover && failoverNotices(failover),
      data.quorums.filter(({ value }) => value.state.reason).map(({ from, isCurrent, value }) =>
        notice(STATES.warning, `Replication quorum in ${from}: ${value.state.reason}`, oldReport(isCurrent))),
      tiles(
        ["Regions", regions.join(", ")],
        failover && ["Active region", failover.region ?? "All", failover.region && `since ${format.time(failover.sinceMs)}`],
        failover?.sharedMessageIds && ["Message IDs", failover.sharedMessageIds.series ? "Shared" : "Not shared", failover.sharedMessageIds.setback?.text],
        ["Highest lag", lagFigure(lag, format.seconds, "behindSeconds")],
        ["Backlog in messages", lagFigure(lag, format.count, "behindMessages")],
        quorum && ["Replication quorum", format.counted(quorum.regions, "region")]),
      data.autoFailover && automaticFailover(data.autoFailover),
      pausesCard(data.pauses.map(({ value, ...source }) => ({ ...source, ...value }))),
      data.links.length > 0 && links(data),
      data.backups && backupsCard(data.backups),
      summary.isLocal && topicList(`Topics in ${user().region}`, { namespace }),
    ];
  });
}

function failoverNotices({ transition, takeover }) {
  return [
    transition && notice(STATES.connecting,
      `A failover to ${transition.to} has been in progress since ${format.time(transition.sinceMs)}. Current step: ${format.words(transition.step)}.`),
    takeover && notice(STATES.warning,
      `The last failover was forced, without ${takeover.regions.join(", ")}.`,
      takeover.lateMessages === "hold" && " Late messages are being held."),
  ];
}

function links(data) {
  const copies = ({ from, to }) => data.subscriptions.find((each) => each.from === from && each.value.to === to);
  const columns = [
    ["Link", ({ from, to, via }) => [linkLink(from, to), detail(via && `via ${via.join(", ")}`)]],
    ...LAG_COLUMNS,
    ["Subscription lag", (row) => staleness(copies(row)), "number"],
    ["Furthest behind", (row) => [worstTopic(row), detail(reason(row)), detail(limit(row.backlogLimit))], "prose"],
  ];
  return localList("Links", byLag(data.links), { columns, key: ({ from, to }) => format.linkName(from, to) });
}

function staleness(report) {
  if (!report) return "–";
  if (!report.isCurrent) return "?";
  const { copies, staleSeconds, unreplicated, wouldSkip } = report.value;
  return [
    copies > 0 && format.seconds(staleSeconds),
    detail(unreplicated > 0 && `${unreplicated} not replicated`),
    detail(wouldSkip > 0 && `${wouldSkip} would skip messages`),
  ];
}

function worstTopic({ from, lag, worstTopic: topic }) {
  if (!topic || (lag.behindMessages === 0 && lag.state !== "blocked")) return null;
  return from === user().region ? topicLink(topic) : elsewhere(from, format.topicName(topic), "topic", { topic });
}

function limit(use) {
  if (use?.isReached) return `Backlog limit reached: ${use.limit.action === "hold" ? "producers are held" : "messages were dropped"}`;
  return use?.secondsLeft != null && `The backlog limit will be reached in about ${format.seconds(use.secondsLeft)}`;
}
