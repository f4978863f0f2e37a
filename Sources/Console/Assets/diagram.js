// The diagram of regions, witnesses and links.

import { layOut } from "./diagram-layout.js";
import { h } from "./dom.js";
import * as format from "./format.js";
import { href } from "./router.js";
import { icon } from "./states.js";

const box = ({ w, h: height }, rx) => h("rect", { x: -w / 2, y: -height / 2, width: w, height, rx });
const place = ({ x, y }) => `translate(${x} ${y})`;

export function diagram({ regions, witnesses, links }) {
  // Ordering by lag would make the labels trade places at every refresh.
  const steady = [...links].sort((a, b) => b.urgency - a.urgency || a.name.localeCompare(b.name));
  const { width, height, nodes, edges } = layOut([...witnesses, ...regions], steady, innerWidth <= 700);
  return h("svg", { class: "diagram", viewBox: `0 0 ${width} ${height}`, role: "group", "aria-label": "Mesh diagram" },
    h("g", {}, edges.map(line).reverse()),
    h("g", {}, nodes.map(node)),
    h("g", {}, edges.filter((edge) => edge.label).map(label)));
}

function line({ link, path, arrow }) {
  return h("g", { class: `edge ${link.state.tone}${link.lag.isIndirect ? " indirect" : ""}`, key: link.name },
    h("path", { class: "line", d: path }),
    h("path", { class: "arrow", d: "M5 0L-7 5.5V-5.5Z", transform: arrow }));
}

function label({ link, label: frame }) {
  const { state, name, from, to } = link;
  const rate = format.messageRate(link.live.outMessagesPerSecond);
  const first = link.isCurrent && link.behind !== "–" ? link.behind : "";
  // The rate is an average, so it stays above zero for some seconds after a link goes down.
  const isMoving = link.lag.state !== "down" && link.live.outMessagesPerSecond >= 1;
  const second = isMoving || ["good", "busy"].includes(state.tone) ? rate : state.label;
  const description = `${name}: ${state.label}, lag ${link.behind}, throughput ${rate}`;
  return h("a", { class: `label ${state.tone}`, key: name, href: href("link", { from, to }), "aria-label": description },
    h("g", { transform: place(frame) },
      h("title", {}, description),
      box(frame, 9),
      icon(state, { x: -7 - first.replace(".", "").length * 4.4, y: -14.5 }),
      h("text", { class: "figure", x: 9, y: -3 }, first),
      h("text", { y: 13 }, second)));
}

function node(frame) {
  const { name, state, caption, isActive, isWitness } = frame.region;
  const room = Math.floor(frame.w / 8.5);
  const description = `${isWitness ? "" : "Region "}${name}: ${caption}${isActive ? ", active region" : ""}`;
  return h("g", { class: `region ${state.tone}`, transform: place(frame), role: "img", "aria-label": description },
    h("title", {}, description),
    box(frame, 14),
    isActive && h("g", { transform: place({ x: 0, y: -frame.h / 2 }) }, box({ w: 54, h: 17 }, 8), h("text", { y: 4 }, "Active")),
    h("text", { class: name.length > 8 ? "name long" : "name", y: -2 },
      name.length > room ? `${name.slice(0, room - 6)}…${name.slice(-5)}` : name),
    h("text", { y: 17 }, caption));
}
