import { enableButton } from "./actions.js";
import { history } from "./charts.js";
import { diagram } from "./diagram.js";
import { h } from "./dom.js";
import * as format from "./format.js";
import { localList } from "./lists.js";
import { levelState, mesh } from "./mesh.js";
import { badge, icon } from "./states.js";
import { card, detail, linkLink, loaded, notice } from "./widgets.js";

// More would push the diagram off the screen.
const LEADING_PROBLEMS = 2;

const COLUMNS = [
  ["Link", ({ from, to, lag }) => [linkLink(from, to), detail(lag.via && `via ${lag.via.join(", ")}`)]],
  ["State", (link) => badge(link.state)],
  ["Lag", (link) => link.behind, "number"],
  ["Backlog", (link) => link.backlog, "number"],
  ["Throughput", ({ live }) => format.byteRate(live.outBytesPerSecond), "number"],
  ["Round trip", ({ live }) => format.milliseconds(live.rttMs), "number"],
  ["Reason", ({ reason, live }) => [reason, detail(drainTime(live))], "prose"],
];

export const drainTime = (lag) => lag.etaSeconds >= 1 && `Caught up in about ${format.seconds(lag.etaSeconds)}`;

export function overviewPage() {
  return loaded(mesh(), (data) => {
    const notices = data.problems.map(({ level, text }) => notice(levelState(level), text));
    const leading = Math.min(LEADING_PROBLEMS, data.problems.filter(({ level }) => level !== "INFO").length);
    return [
      h("div", { class: `verdict ${data.state.tone}` },
        icon(data.state),
        h("div", {}, h("h1", { "aria-live": "polite" }, data.title), h("p", {}, data.risk))),
      notices.slice(0, leading),
      h("div", { class: "split" }, card("Mesh", diagram(data), enableButton()), history()),
      notices.length > leading && card("Notices", notices.slice(leading)),
      localList("Links", data.links, { columns: COLUMNS, key: (link) => link.name, none: "There are no links." }),
    ];
  });
}
