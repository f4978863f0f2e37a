import { enableButton, failoverButton } from "./actions.js";
import { backupsCard } from "./backups.js";
import { history } from "./charts.js";
import { diagram } from "./diagram.js";
import { h } from "./dom.js";
import * as format from "./format.js";
import { localList } from "./lists.js";
import { levelState, mesh } from "./mesh.js";
import { drainTime, elsewhere, gapsLink } from "./replication.js";
import { badge, icon, STATES } from "./states.js";
import { card, detail, link, linkLink, loaded, namespaceLink, notice, table } from "./widgets.js";

// More would push the diagram off the screen.
const LEADING_PROBLEMS = 2;

const COLUMNS = [
  ["Link", ({ from, to, lag }) => [linkLink(from, to), detail(lag.via && `via ${lag.via.join(", ")}`)]],
  ["State", (link) => badge(link.state)],
  ["Lag", (link) => link.behind, "number"],
  ["Backlog", (link) => link.backlog, "number"],
  ["Throughput", ({ live }) => format.byteRate(live.outBytesPerSecond), "number"],
  ["Round trip", ({ live }) => format.milliseconds(live.rttMs), "number"],
  ["Reason", ({ reason, live, lag }) => [reason, detail(drainTime(live)), detail(lag.gaps > 0 && gapsLink(lag))], "prose"],
];

const ELECTION_COLUMNS = [
  ["Namespace", ({ namespace, voters }) => [namespaceLink(namespace), detail(`Voters: ${voters.join(", ")}`)], "prose"],
  ["Mode", ({ mode }) => format.sentence(mode)],
  ["Active region", ({ activeRegion }) => activeRegion],
  ["Eligible standbys", ({ eligibleStandbys }) => eligibleStandbys.join(", ") || "None"],
  ["Recent decisions", ({ decisions }) =>
    decisions.slice(0, 3).map(({ atMs, voter, text }) => h("div", {}, `${voter}: ${text}`, detail(format.time(atMs)))), "wide"],
];

export function overviewPage() {
  return loaded(mesh(), (data) => {
    const notices = (problems) => problems.map(({ level, text }) => notice(levelState(level), text));
    const leading = data.problems.filter(({ level }) => ["CRIT", "WARN"].includes(level)).slice(0, LEADING_PROBLEMS);
    const others = data.problems.filter((problem) => !leading.includes(problem));
    return [
      h("div", { class: `verdict ${data.state.tone}` },
        icon(data.state),
        h("div", {}, h("h1", { "aria-live": "polite" }, data.title), h("p", {}, data.risk), data.audit && h("p", {}, data.audit),
          activeRegions(data.active))),
      failoverOffers(data),
      notices(leading),
      h("div", { class: "split" }, card("Mesh", diagram(data), otherConsoles(data.regions), enableButton()), history()),
      others.length > 0 && card("Notices", notices(others)),
      data.autoFailover && automaticFailover(data.autoFailover),
      localList("Links", data.links, { columns: COLUMNS, key: (link) => link.name, none: "There are no links." }),
      data.backups && backupsCard(data.backups),
    ];
  });
}

export function automaticFailover({ count, namespaces }) {
  const rest = count - namespaces.length;
  return card("Automatic failover", [
    table(ELECTION_COLUMNS, namespaces),
    rest > 0 && notice(STATES.notice, `Run meridian failover status to see ${format.counted(rest, "more namespace")}.`),
  ]);
}

function activeRegions(groups) {
  return groups.map(({ region, count, namespaces }) =>
    h("p", {}, region ? ["Active region: ", h("strong", {}, region)] : "All regions are active", " for ",
      namespaces.map((name, index) => [index > 0 && ", ", namespaceLink(name)]),
      count > namespaces.length && [" and ", link(`${count - namespaces.length} more`, "namespaces")], "."));
}

function failoverOffers({ active, regions }) {
  const running = regions.filter((region) => region.isCurrent).map(({ name }) => name);
  return active.filter(({ region }) => region && !running.includes(region)).flatMap(({ region, namespaces }) =>
    namespaces.map((name) =>
      notice(STATES.down, `${region}, the active region of `, namespaceLink(name), ", is not reporting. ", failoverButton(name, running, { region }))));
}

function otherConsoles(regions) {
  const others = regions.filter((region) => region.adminUrl && !region.isLocal && !region.isPulsar);
  return others.length > 0 &&
    h("span", { class: "consoles" }, "Other consoles: ", others.map(({ name }, index) => [index > 0 && ", ", elsewhere(name, name, "")]));
}
