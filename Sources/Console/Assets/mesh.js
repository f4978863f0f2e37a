// Turns the broker's overview into the states that the pages show. Old data is unknown, whatever it says.

import * as format from "./format.js";
import { stateOf, STATES, urgency } from "./states.js";
import { resource } from "./store.js";

const LEVELS = { OK: "ok", INFO: "notice", WARN: "warning", CRIT: "down" };

export const levelState = (level, label) => stateOf(LEVELS[level], label);

/** A resource. It is never marked stale, because its states already say so. */
export function mesh() {
  const source = resource("overview", {}, { everyMs: 1500, timeoutMs: 15000 });
  return { error: source.error, data: source.data && describe(source) };
}

function describe({ data, isStale, ageSeconds }) {
  const aged = (item) => (isStale ? { ...item, isCurrent: false, ageSeconds: item.ageSeconds + ageSeconds } : item);
  const active = isStale ? [] : data.active ?? [];
  const regions = data.regions.map(aged).map((region) => describeRegion(region, data.region, active));
  regions.sort((a, b) => b.isLocal - a.isLocal);
  const witnesses = (data.witnesses ?? []).map((witness) => describeWitness(isStale ? { name: witness.name } : witness));
  const links = data.links.map(aged).map((link) => describeLink(link, regions));
  // Whole seconds keep the rows of a healthy mesh in place.
  const lag = (link) => Math.floor(link.lag.behindSeconds ?? 0);
  links.sort((a, b) => b.urgency - a.urgency || lag(b) - lag(a));
  if (isStale) {
    const risk = `What a failover would lose now is unknown. The last data is ${format.seconds(ageSeconds)} old.`;
    const title = `The console has no current data from ${data.region}`;
    return { regions, witnesses, links, active, risk, title, state: STATES.unknown, problems: [] };
  }
  const { risk, problems, autoFailover, backups } = data;
  return { regions, witnesses, links, active, risk, problems, autoFailover, backups, ...headline(data.verdict, regions, links) };
}

const age = (seconds) => (Number.isFinite(seconds) ? `${format.seconds(Math.ceil(seconds))} old` : "no data");

function describeRegion(region, local, active) {
  const isLocal = region.name === local;
  const [state, caption] = region.isPulsar
    ? [STATES.local, "Apache Pulsar"]
    : region.isCurrent && region.troubledMembers
      ? [STATES.warning, `${format.counted(region.troubledMembers.length, "member")} down`]
      : region.isCurrent
        ? [STATES.ok, isLocal ? "Up · this region" : region.via ? `Up · heard via ${region.via}` : "Up"]
        : [STATES.unknown, `Unknown · ${age(region.ageSeconds)}`];
  return { ...region, isLocal, state, caption, isActive: active.some((group) => group.region === region.name) };
}

function describeWitness({ name, heardBy = [], silentTo = [] }) {
  const [state, text] = silentTo.length
    ? heardBy.length ? [STATES.warning, "link down"] : [STATES.down, "silent"]
    : heardBy.length ? [STATES.ok, "up"] : [STATES.unknown, "unknown"];
  return { name, state, caption: `Witness · ${text}`, isWitness: true };
}

function describeLink(link, regions) {
  const { lag, isCurrent } = link;
  const state = linkState(link, regions.find((region) => region.name === lag.to));
  const atLeast = (unit, value) => (isCurrent ? unit(value) : value > 0 ? `≥ ${unit(value)}` : "?");
  return {
    ...link,
    to: lag.to,
    name: format.linkName(link.from, lag.to),
    state,
    urgency: urgency(state),
    // An empty backlog says nothing about how long a message would take on a dead link.
    behind: lag.state === "down" && lag.behindMessages === 0 && isCurrent && !lag.via ? "–" : atLeast(format.seconds, lag.behindSeconds),
    backlog: atLeast(format.count, lag.behindMessages),
    backlogBytes: atLeast(format.bytes, lag.behindBytes),
    live: isCurrent ? { ...lag, compressionRatio: link.compressionRatio, wire: link.wireBytesPerSecond } : {},
    reason: isCurrent ? lag.reason || (!lag.canary?.isSkipped && lag.canary?.problem) : `no current report from ${link.from} (${age(link.ageSeconds)})`,
  };
}

function linkState({ lag, isCurrent, verdict }, destination) {
  if (!isCurrent) return STATES.unknown;
  if (["down", "blocked"].includes(lag.state)) return stateOf(lag.state);
  let state = stateOf(lag.state);
  if (lag.pausedTopics || lag.pauses?.some(({ scope }) => !scope.namespace && !scope.topic)) state = STATES.paused;
  else if (state === STATES.behind && lag.behindSeconds == null) state = STATES.unknown;
  else if (lag.canary?.isFailing) state = stateOf("warning", "Canary fails");
  else if (state === STATES.ok && verdict !== "OK") state = verdict === "UNKNOWN" ? STATES.unknown : STATES.warning;
  else if (state === STATES.ok && destination?.state === STATES.unknown) state = STATES.unknown;
  return verdict === "CRIT" ? { ...state, tone: "bad" } : state;
}

function headline(verdict, regions, links) {
  const silent = regions.filter((region) => region.state === STATES.unknown).map((region) => region.name);
  const troubled = links.filter((link) => link.state !== STATES.ok);
  const degraded = regions.filter((region) => region.state === STATES.warning).map((region) => region.name);
  const [state] = [levelState(verdict), troubled[0]?.state, degraded.length > 0 && STATES.warning, silent.length > 0 && STATES.unknown]
    .filter(Boolean)
    .sort((a, b) => urgency(b) - urgency(a));
  const titled = (title) => ({ state, title });
  if (silent.length === 1) return titled(`Region ${silent[0]} is not reporting`);
  if (silent.length > 1) return titled(`Regions ${silent.join(", ")} are not reporting`);
  if (troubled.length) {
    const { label } = troubled[0].state;
    const named = troubled.filter((link) => link.state.label === label).slice(0, 2).map((link) => link.name).sort();
    const others = troubled.length - named.length;
    return titled(`${label}: ${named.join(" and ")}${others ? `. Check ${format.counted(others, "other link")} too.` : ""}`);
  }
  if (degraded.length && verdict !== "CRIT") return titled(`Members are down in ${degraded.join(" and ")}`);
  if (verdict !== "OK") return titled("The mesh needs attention");
  if (!links.length) return { state: STATES.local, title: "No namespace is replicated yet" };
  return titled(`Replication is healthy across ${regions.length} regions`);
}
