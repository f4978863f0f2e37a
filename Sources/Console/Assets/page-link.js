import { pauseButton } from "./actions.js";
import { history } from "./charts.js";
import * as format from "./format.js";
import { remoteList } from "./lists.js";
import { mesh } from "./mesh.js";
import { peekCard } from "./messages.js";
import { drainTime, elsewhere, gapsLink, namespaceList, pausesCard, reason, topicList } from "./replication.js";
import { user } from "./session.js";
import { badge, stateOf, STATES } from "./states.js";
import { remember, update } from "./store.js";
import { button, card, command, detail, heading, link, loaded, notice, table, tiles, topicLink } from "./widgets.js";

// The overview omits any further ones.
const MOST_PAUSES = 10;
const CHANGES = [
  ["Time", (change) => format.time(change.atMs), "short"],
  ["State", (change) => badge(stateOf(change.state)), "short"],
  ["Reason", (change) => change.reason, "prose"],
];

export function linkPage({ from, to }) {
  return loaded(mesh(), ({ links }) => {
    const found = links.find((each) => each.from === from && each.to === to);
    if (!found) return notice(STATES.unknown, `No link from ${from} to ${to} is reported.`);
    const { lag, state, isCurrent } = found;
    const pauses = (lag.pauses ?? []).map((pause) => ({ from, isCurrent, ...pause }));
    const isLocal = from === user().region;
    return [
      heading([link("Overview", "")], found.name, badge(state), pauseButton({ from, to })),
      found.reason && notice(state === STATES.ok ? STATES.notice : state, found.reason),
      found.live.warnings?.map((text) => notice(STATES.warning, text)),
      lag.gaps > 0 && notice(STATES.warning, "This link has ", gapsLink(lag), `: messages that ${to} will never receive.`),
      figures(found),
      isLocal && lag.blockedTopics > 0 && lag.state !== "down" && blocked(to),
      pausesCard(pauses, pauses.length < MOST_PAUSES ? "Pauses" : `Pauses (first ${MOST_PAUSES})`),
      history({ from, to }),
      namespaceList("Namespaces", { from, to }),
      isLocal
        ? topicList("Topics", { to })
        : notice(STATES.notice, "The topics and messages of this link are in ", elsewhere(from, `the console of ${from}`, "link", { from, to }), "."),
      lag.history?.length > 0 && card("State changes", table(CHANGES, [...lag.history].reverse())),
    ];
  });
}

function figures({ behind, backlog, backlogBytes, live }) {
  const { canary } = live;
  return tiles(
    ["Lag", behind, drainTime(live)],
    ["Backlog in messages", backlog, backlogBytes],
    ["Throughput", format.messageRate(live.outMessagesPerSecond), format.byteRate(live.outBytesPerSecond)],
    ["Published", format.messageRate(live.inMessagesPerSecond), format.byteRate(live.inBytesPerSecond)],
    ["Round trip", format.milliseconds(live.rttMs), live.via && `via ${live.via.join(", ")}`],
    live.compressionRatio && ["Compression", format.ratio(live.compressionRatio), `${format.byteRate(live.wire)} on the wire`],
    canary && ["Canary", canary.isFailing ? "Failing" : canary.isSkipped ? "Skipped" : format.milliseconds(canary.latencyMs), canary.problem]);
}

function blocked(to) {
  const state = remember(`blocked ${to}`, { shown: null });
  const show = ({ topic, blockingMessageId: position }) => update(state, { shown: { topic, position, limit: 1 } });
  const columns = [
    ["Topic", (row) => topicLink(row.topic)],
    ["Reason", reason, "prose"],
    ["Blocking message", (row) => (row.blockingMessageId && row.canPeek ? button(`Show ${row.blockingMessageId}`, () => show(row)) : row.blockingMessageId)],
    ["Remedy", ({ remedy }) => remedy && [
      remedy.losesMessages && badge(stateOf("warning", "Loses messages")),
      detail(remedy.description),
      command(remedy.command),
    ], "prose"],
  ];
  return [
    remoteList("Blocked topics", "blocked", { to }, { columns, key: (row) => row.topic, none: "No topic is blocked." }),
    state.shown && peekCard("Blocking message", state.shown, true),
  ];
}
