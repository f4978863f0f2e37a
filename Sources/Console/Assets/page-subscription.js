import * as format from "./format.js";
import { peekCard } from "./messages.js";
import { clientList, topicTrail } from "./page-topics.js";
import { resource } from "./store.js";
import { card, detail, facts, heading, loaded, problems, table, tiles, topicLink } from "./widgets.js";

const COPIES = [
  ["Region", (copy) => copy.region],
  ["Stale by", (copy) => format.seconds(copy.staleSeconds), "number"],
  ["Backlog in entries", (copy) => format.count(copy.backlogEntries), "number"],
  ["Problem", (copy) => [copy.wouldSkip && "A failover would skip messages. ", copy.problem], "prose"],
];
const UNACKNOWLEDGED = ["Unacknowledged", (row) => [format.count(row.unackedMessages), detail(row.isBlocked && "Blocked")], "number"];

export function subscriptionPage({ topic, subscription }) {
  return loaded(resource("subscription", { topic, subscription }), ({ summary, ...data }) => [
    heading([...topicTrail(topic), topicLink(topic)], subscription),
    problems(data.problems),
    tiles(
      ["Backlog in entries", format.count(summary.backlogEntries), format.bytes(summary.backlogBytes)],
      ["Consumed", format.messageRate(summary.outMessagesPerSecond), format.byteRate(summary.outBytesPerSecond)],
      ["Unacknowledged", format.count(summary.unackedMessages)],
      ["Type", summary.type, !summary.isDurable && "Not durable"]),
    data.markDeletePosition && card("Cursor", facts(["Mark-delete position", data.markDeletePosition], ["Read position", data.readPosition])),
    data.copies.length > 0 && card("Copies in other regions", table(COPIES, data.copies)),
    clientList("Consumers", data.consumers, summary.consumers, UNACKNOWLEDGED),
    data.canPeek && peekCard("Next messages", { topic, subscription }),
  ]);
}
