import * as format from "./format.js";
import { localList } from "./lists.js";
import { badge, stateOf, STATES, urgency } from "./states.js";
import { resource } from "./store.js";
import { card, detail, facts, heading, link, loaded, notice, problems, tiles } from "./widgets.js";

const KINDS = { writable: "ok", readOnly: "warning", draining: "catchingUp", down: "down" };
const stateOfBookie = ({ state }) => stateOf(KINDS[state], format.words(state));
const diskUse = (bookie) => format.percent(1 - bookie.freeDiskBytes / bookie.totalDiskBytes);

const COLUMNS = [
  ["Bookie", ({ id, problem }) => [link(id, "bookie", { id }), detail(problem)], "prose"],
  ["State", (bookie) => badge(stateOfBookie(bookie))],
  ["Rack", (bookie) => bookie.rack],
  ["Disk used", diskUse, "number"],
  ["Disk free", (bookie) => format.bytes(bookie.freeDiskBytes), "number"],
  ["Response time", (bookie) => format.milliseconds(bookie.responseMs), "number"],
];

export function bookiesPage() {
  const order = (a, b) => urgency(stateOfBookie(b)) - urgency(stateOfBookie(a));
  return loaded(resource("bookies"), ({ region, bookies, writeQuorum, recovery, problem, recoveryProblem }) => [
    heading([], `Bookies in ${region}`),
    problems([problem, recoveryProblem].filter(Boolean)),
    tiles(
      ["Writable", `${bookies.filter(({ state }) => state === "writable").length} of ${bookies.length}`, `The write quorum is ${writeQuorum}`],
      ["Under-replicated ledgers", format.count(recovery?.underReplicatedLedgers)],
      ["Unrecoverable ledgers", format.count(recovery?.unrecoverableLedgers)],
      ["Auto-recovery", recovery ? (recovery.enabled ? "Enabled" : "Disabled") : "?", recovery && `Auditor: ${recovery.auditor ?? "none"}`]),
    localList("Bookies by state", [...bookies].sort(order), { columns: COLUMNS, key: ({ id }) => id, none: "No bookie is registered." }),
  ]);
}

export function bookiePage({ id }) {
  return loaded(resource("bookies"), ({ region, bookies, problem }) => {
    const bookie = bookies.find((each) => each.id === id);
    if (!bookie) return notice(STATES.unknown, `Bookie ${id} is not registered in ${region}.`);
    const { storage } = bookie;
    return [
      heading([link("Bookies", "bookies")], id, badge(stateOfBookie(bookie))),
      problems([problem, bookie.problem].filter(Boolean)),
      storage?.inLimbo && notice(STATES.warning, "This bookie is in limbo: it may have lost entries."),
      tiles(
        ["Disk used", diskUse(bookie), `${format.bytes(bookie.freeDiskBytes)} free of ${format.bytes(bookie.totalDiskBytes)}`],
        ["Response time", format.milliseconds(bookie.responseMs)],
        storage && ["Ledgers", format.count(storage.ledgers), `${format.bytes(storage.liveEntryLogBytes)} in entry logs`],
        storage && ["Damaged entries", format.count(storage.damagedEntries)]),
      card("Details", facts(["Address", bookie.address ?? "?"], ["HTTP port", bookie.httpPort], ["Rack", bookie.rack], ["Group", bookie.group])),
    ];
  });
}
