// Charts of the broker's history. A break in a line is a time for which the figure is unknown.

import { h } from "./dom.js";
import * as format from "./format.js";
import { remember, resource, update } from "./store.js";
import { button, card, empty, loaded } from "./widgets.js";

const SPANS = [["5 min", 300], ["15 min", 900], ["1 hour", 3600]];
const MOST_LINES = 6;
// `least` is the smallest top of the scale, so that noise does not look like an incident.
const CHARTS = [
  { title: "Lag", field: "behindSeconds", unit: format.seconds, least: 1 },
  { title: "Throughput", field: "bytesPerSecond", unit: format.byteRate, least: 1000 },
  { title: "Round trip", field: "rttMs", unit: format.milliseconds, least: 10 },
  { title: "Compression", field: "compressionRatio", unit: format.ratio, least: 2 },
];

const peak = (values = []) => Math.max(...values.filter(Number.isFinite));

/** `scope` is one link's `from` and `to`, or empty for all links. */
export function history(scope = {}) {
  const state = remember("history", { seconds: 3600, pointer: null });
  const spans = SPANS.map(([text, seconds]) =>
    button(text, () => update(state, { seconds }), { "aria-pressed": String(state.seconds === seconds) }));
  const source = resource("history", { ...scope, seconds: state.seconds }, { everyMs: 5000 });
  return card("History", loaded(source, (data) => charts(data, state)), h("div", { class: "choice" }, spans));
}

function charts({ links, stepMs, endMs }, state) {
  const length = links[0]?.behindSeconds.length ?? 0;
  if (length < 2) return empty("This broker has not recorded any history yet.");
  const lines = links
    .map((link) => ({ ...link, name: format.linkName(link.from, link.to), worst: Math.max(0, peak(link.behindSeconds)) }))
    .sort((a, b) => b.worst - a.worst)
    .slice(0, MOST_LINES)
    .sort((a, b) => a.name.localeCompare(b.name));
  const axis = { last: length - 1, clock: (index) => format.clock(endMs - (length - 1 - index) * stepMs) };
  return [
    h("div", { class: "charts" }, CHARTS.map((kind) => chart(kind, lines, axis, state))),
    h("ul", { class: "legend" },
      lines.map((line, index) => h("li", {}, swatch(index), line.name)),
      links.length > lines.length && h("li", {}, `The ${lines.length} of ${links.length} links with the highest lag`)),
  ];
}

function swatch(index) {
  return h("svg", { width: 22, height: 8, "aria-hidden": "true" }, h("path", { class: `series s${index}`, d: "M1 4H21" }));
}

function chart({ title, field, unit, least }, lines, axis, state) {
  const highest = peak(lines.map((line) => peak(line[field])));
  const top = roundUp(Math.max(least, highest * 1.05));
  const index = state.pointer?.field === field ? Math.min(state.pointer.index, axis.last) : null;
  const point = (to) => update(state, { pointer: { field, index: Math.max(0, Math.min(axis.last, Math.round(to))) } });
  const leave = () => update(state, { pointer: null });
  const plot = {
    class: "plot",
    tabindex: 0,
    role: "group",
    "aria-label": `${title} chart. Use the arrow keys to read values.`,
    onpointermove({ clientX, currentTarget }) {
      const { left, width } = currentTarget.getBoundingClientRect();
      point(((clientX - left) / width) * axis.last);
    },
    onkeydown({ key }) {
      if (key === "ArrowLeft" || key === "ArrowRight") point((index ?? axis.last) + (key === "ArrowLeft" ? -1 : 1));
    },
    onfocus: () => point(index ?? axis.last),
    onpointerleave: leave,
    onblur: leave,
  };
  return h("figure", { class: "chart" },
    h("figcaption", {}, title, h("span", {}, Number.isFinite(highest) ? `peak ${unit(highest)}` : "no data")),
    h("div", { class: "scale" }, [unit(top), unit(top / 2), "0"].map((text) => h("span", {}, text))),
    h("div", plot,
      h("svg", { viewBox: `0 0 ${axis.last} 100`, preserveAspectRatio: "none", "aria-hidden": "true" },
        h("path", { class: "grid", d: [0, 50, 100].map((y) => `M0 ${y}H${axis.last}`).join("") }),
        lines.map((line, order) => h("path", { class: `series s${order}`, d: trace(line[field], top) })),
        index != null && h("path", { class: "pointer", d: `M${index} 0V100` })),
      index != null && h("div", { class: "readout", role: "status" },
        h("strong", {}, `${axis.clock(index)} UTC`),
        lines.map((line, order) => h("p", {}, swatch(order), line.name, h("b", {}, unit(line[field]?.[index])))))),
    h("div", { class: "times" }, h("span", {}, axis.clock(0)), h("span", {}, `${axis.clock(axis.last)} UTC`)));
}

function roundUp(value) {
  const magnitude = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 3, 4, 6, 8, 10].map((factor) => factor * magnitude).find((top) => top >= value) ?? value;
}

function trace(values = [], top) {
  return values
    .map((value, x) => {
      if (value == null) return "";
      const point = `${x} ${(100 - (100 * value) / top).toFixed(1)}`;
      return values[x - 1] == null ? `M${point}h0` : `L${point}`;
    })
    .join("");
}
