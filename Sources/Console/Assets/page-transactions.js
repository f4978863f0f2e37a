import { call } from "./api.js";
import { h } from "./dom.js";
import * as format from "./format.js";
import { localList } from "./lists.js";
import { user } from "./session.js";
import { badge, stateOf, STATES } from "./states.js";
import { remember, resource, update } from "./store.js";
import { button, card, detail, heading, link, loaded, notice, problems, topicLink } from "./widgets.js";

const LISTED_TOPICS = 5;
// Another region may have committed these.
const isForeign = ({ state }) => state === "undecided" || state === "superseded";

function some(items, draw) {
  const more = items.length - LISTED_TOPICS;
  return [items.slice(0, LISTED_TOPICS).map((item) => h("div", {}, draw(item))), more > 0 && detail(`and ${more} more`)];
}

function heldTopics({ holdsBack }) {
  if (!holdsBack) return "?";
  return holdsBack.length ? some(holdsBack, ({ topic, seconds }) => [topicLink(topic), detail(`for ${format.seconds(seconds)}`)]) : "Nothing";
}

const COLUMNS = [
  ["Transaction", (row) => [row.id, detail(row.role ?? (row.origin && `from ${row.origin}`))], "prose"],
  ["State", (row) => badge(stateOf(isForeign(row) ? "warning" : "notice", format.words(row.state)))],
  ["Age", (row) => [format.seconds(row.ageSeconds), row.secondsLeft != null && detail(`${format.seconds(row.secondsLeft)} left`)], "number"],
  ["Topics", (row) => some(row.topics, topicLink), "prose"],
  ["Holds back", heldTopics, "prose"],
];

export function transactionsPage() {
  const list = resource("transactions");
  const state = remember("abort", {});
  const ask = (row) => {
    update(state, { row, result: null });
    scrollTo(0, 0);
  };
  const action = ["Action", (row) => row.state !== "committing" && button("Abort…", () => ask(row))];
  return [
    heading([link("Topics", "topics")], `Transactions in ${user().region}`),
    state.result && h("div", { role: "status" }, notice(...state.result)),
    state.row && confirmation(state, list.reload),
    loaded(list, (data) => [
      !data.isEnabled && notice(STATES.notice, "Transactions are disabled: transactionCoordinatorEnabled is false."),
      problems(data.problems),
      localList("Transactions by age", data.transactions, {
        columns: user().operates ? [...COLUMNS, action] : COLUMNS,
        key: (row) => [row.id, row.state, row.role, ...row.topics].join(" "),
        none: "No transaction is open.",
      }),
    ]),
  ];
}

function confirmation(state, reload) {
  const { row } = state;
  async function abort({ detail: clicks }) {
    // The second click of a double click on "Abort…" can land on this button.
    if (clicks > 1) return;
    update(state, { row: null, result: [STATES.connecting, `Aborting transaction ${row.id}…`] });
    try {
      const after = await call("transactions/abort", {}, { body: { id: row.id } });
      update(state, { result: [STATES.ok, `Transaction ${after.id} is ${after.state}.`] });
    } catch (error) {
      const doubt = error.status < 500 ? "" : " The transaction may have been aborted anyway.";
      update(state, { result: [STATES.down, format.sentence(error.message) + doubt] });
    }
    reload();
  }
  return card(`Abort transaction ${row.id}?`, [
    notice(STATES.warning, "Its messages will never be delivered, and its acknowledgements will be dropped."),
    isForeign(row) && notice(STATES.blocked, `It may have been committed in ${row.origin ?? "another region"}. The regions would then differ.`),
  ], button("Cancel", () => update(state, { row: null })), button("Abort", abort, { class: "danger" }));
}

/** The note on the page of a topic. */
export function heldBackNotice({ heldBackBy, heldBackSeconds } = {}) {
  return heldBackBy && notice(STATES.notice,
    `Transaction ${heldBackBy} has held back consumers for ${format.seconds(heldBackSeconds)}. `,
    user().observes && link("Show transactions", "transactions"));
}
