import { pauseButton, verifyButton } from "./actions.js";
import * as format from "./format.js";
import { localList, remoteList } from "./lists.js";
import { peekCard } from "./messages.js";
import { heldBackNotice } from "./page-transactions.js";
import { byLag, gapList, LAG_COLUMNS, reason, TOPIC_LIST, topicList } from "./replication.js";
import { user } from "./session.js";
import { badge, stateOf, STATES } from "./states.js";
import { resource } from "./store.js";
import { card, detail, heading, link, linkLink, loaded, namespaceLink, notice, problems, table, tiles, topicLink } from "./widgets.js";

export const topicsPage = () => [
  heading([], `Topics in ${user().region}`, null, user().observes && link("Transactions", "transactions")),
  topicList("Topics by lag", {}),
];

export function topicTrail(topic) {
  return [link("Namespaces", "namespaces"), namespaceLink(topic.replace(/^[a-z-]+:\/\//, "").split("/", 2).join("/"))];
}

/** `total` is undefined if the broker of the topic did not answer. */
export function clientList(title, clients, total, ...more) {
  const columns = [
    ["Name", (client) => client.name],
    ["Address", (client) => client.address?.replace(/^\//, "")],
    ["Client", (client) => client.clientVersion],
    ["Rate", (client) => format.messageRate(client.messagesPerSecond), "number"],
    ...more,
  ];
  const none = total == null ? "No information is available." : "None is connected.";
  const shown = total > clients.length && clients.length > 0 ? `${title} (first ${clients.length})` : title;
  return localList(shown, clients, { columns, key: ({ name, address }) => `${name} ${address}`, none });
}

export function topicPage({ topic: asked }) {
  return loaded(resource("topic", { topic: asked }), (data) => {
    const { topic, lag, usage = {}, owner, isLoaded } = data.summary;
    const from = user().region;
    const gaps = data.replicators
      .filter(({ gaps }) => gaps?.length)
      .map(({ to, gaps }) => ({ from, to, records: gaps.map((gap) => ({ ...gap, reason: format.words(gap.reason ?? "") })) }));
    return [
      heading([...topicTrail(topic), data.partitionOf && topicLink(data.partitionOf)], format.topicName(topic), badge(stateOf(lag.state)),
        lag.state !== "local" && [pauseButton({ topic }, data.replicators.map(({ to }) => to)), verifyButton({ topic })]),
      problems(data.problems),
      data.storageFailure && notice(STATES.down, data.storageFailure),
      heldBackNotice(data.transactions),
      tiles(
        ["Published", format.messageRate(usage.inMessagesPerSecond), format.byteRate(usage.inBytesPerSecond)],
        ["Consumed", format.messageRate(usage.outMessagesPerSecond), format.byteRate(usage.outBytesPerSecond)],
        ["Storage", format.bytes(usage.storageBytes)],
        ["Partitions", data.partitionCount],
        ["Broker", isLoaded === false ? "Unloaded" : owner && user().observes ? link(owner, "broker", { name: owner }) : owner]),
      data.replicators.length > 0 && replicators(from, data.replicators),
      data.canPeek && data.replicators.filter((row) => row.blockingMessageId).map((row) =>
        peekCard(`Message that blocks replication to ${row.to}`, { topic, position: row.blockingMessageId, limit: 1 })),
      gaps.length > 0 && gapList(gaps),
      data.partitions && localList(data.partitions.length < data.partitionCount ? "Partitions with the highest lag" : "Partitions", data.partitions, TOPIC_LIST),
      subscriptions(topic),
      clientList("Producers", data.producers, usage.producers),
      data.canPeek && peekCard("Latest messages", { topic }),
    ];
  });
}

function replicators(from, rows) {
  const columns = [
    ["Link", ({ to, via }) => [linkLink(from, to), detail(via && `via ${via.join(", ")}`)]],
    ...LAG_COLUMNS,
    ["Throughput", (row) => format.messageRate(row.outMessagesPerSecond), "number"],
    ["Reason", reason, "prose"],
  ];
  return card("Replication", table(columns, byLag(rows), (row) => row.to));
}

function subscriptions(topic) {
  const columns = [
    ["Subscription", ({ subscription }) => link(subscription, "subscription", { topic, subscription })],
    ["Type", (row) => [row.type, detail(!row.isDurable && "Not durable")]],
    ["Replicated", ({ isReplicated }) => (isReplicated == null ? "?" : isReplicated ? "Yes" : "No")],
    ["Backlog in entries", (row) => format.count(row.backlogEntries), "number"],
    ["Consumed", (row) => format.messageRate(row.outMessagesPerSecond), "number"],
    ["Consumers", (row) => format.count(row.consumers), "number"],
  ];
  const options = { columns, key: (row) => row.subscription, none: "There are no subscriptions." };
  return remoteList("Subscriptions", "subscriptions", { topic }, options);
}
