import * as format from "./format.js";
import { localList } from "./lists.js";
import { byLag, LAG_COLUMNS, reason } from "./replication.js";
import { badge, stateOf, STATES, urgency } from "./states.js";
import { resource } from "./store.js";
import { card, detail, facts, heading, link, linkLink, loaded, notice, table, tiles } from "./widgets.js";

const KINDS = { serving: "ok", draining: "catchingUp", drained: "paused", stopping: "warning" };
const stateOfBroker = ({ state }) => stateOf(KINDS[state], format.words(state));
// An unknown lag sorts first, and is shown as "?".
const highestLag = ({ status }) => Math.max(0, ...(status?.links ?? [{}]).map((lag) => lag.behindSeconds ?? Infinity));

const COLUMNS = [
  ["Broker", ({ name, problem }) => [link(name, "broker", { name }), detail(problem)], "prose"],
  ["State", (broker) => badge(stateOfBroker(broker))],
  ["Highest lag", (broker) => format.seconds(highestLag(broker)), "number"],
  ["Loaded topics", ({ status }) => format.count(status?.load?.topics), "number"],
  ["Traffic", ({ status }) => format.byteRate(status?.load?.bytesPerSecond), "number"],
  ["CPU", ({ status }) => format.percent(status?.load?.cpu), "number"],
  ["Version", ({ status }) => status?.version ?? "?"],
];
const BUNDLES = [
  ["Bundle", (bundle) => bundle.name],
  ["Topics", (bundle) => format.count(bundle.topics), "number"],
  ["Clients", (bundle) => format.count(bundle.clients), "number"],
  ["Traffic", (bundle) => format.byteRate(bundle.bytesPerSecond), "number"],
];

export function brokersPage() {
  const order = (a, b) =>
    urgency(stateOfBroker(b)) - urgency(stateOfBroker(a)) || Math.floor(highestLag(b)) - Math.floor(highestLag(a));
  return loaded(resource("brokers"), ({ region, brokers }) => [
    heading([], `Brokers in ${region}`),
    localList("Brokers by lag", [...brokers].sort(order), { columns: COLUMNS, key: ({ name }) => name, none: "No broker is registered." }),
  ]);
}

export function brokerPage({ name }) {
  return loaded(resource("brokers"), ({ region, brokers }) => {
    const broker = brokers.find((each) => each.name === name);
    if (!broker) return notice(STATES.unknown, `Broker ${name} is not registered in ${region}.`);
    const { load = {}, links = [], busiestBundles = [], ...status } = broker.status ?? {};
    const linkColumns = [["Link", ({ lag }) => linkLink(region, lag.to)], ...LAG_COLUMNS, ["Reason", reason, "prose"]];
    return [
      heading([link("Brokers", "brokers")], name, badge(stateOfBroker(broker))),
      broker.problem && notice(STATES.unknown, broker.problem),
      tiles(
        ["Traffic in and out", format.messageRate(load.messagesPerSecond), format.byteRate(load.bytesPerSecond)],
        ["Loaded topics", format.count(load.topics), format.counted(broker.bundles, "bundle")],
        ["Connections", format.count(status.connections)],
        ["CPU", format.percent(load.cpu), load.cpus && `of ${format.counted(load.cpus, "core")}`],
        ["Memory", format.bytes(load.memoryBytes), load.memoryLimitBytes && `of ${format.bytes(load.memoryLimitBytes)}`]),
      links.length > 0 && card("Links of this broker", table(linkColumns, byLag(links.map((lag) => ({ lag }))))),
      busiestBundles.length > 0 && card("Busiest bundles", table(BUNDLES, busiestBundles)),
      card("Details", facts(
        ["Version", status.version],
        ["Uptime", format.seconds(status.uptimeSeconds)],
        ["Leader", broker.isLeader ? "Yes" : "No"],
        ["Failure domain", broker.failureDomain],
        ["Addresses", broker.addresses.join(" ")],
        ...Object.entries(broker.listeners).map(([listener, urls]) => [`Listener ${listener}`, urls.join(" ")]))),
    ];
  });
}
