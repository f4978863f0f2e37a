import * as format from "./format.js";
import { localList } from "./lists.js";
import { levelState } from "./mesh.js";
import { gapList, oldReport } from "./replication.js";
import { user } from "./session.js";
import { badge, stateOf, STATES } from "./states.js";
import { resource } from "./store.js";
import { card, detail, heading, loaded, namespaceLink, notice, table } from "./widgets.js";

const CHECKS = {
  columns: [
    ["Check", (finding) => [format.sentence(finding.check), detail(finding.of)], "prose"],
    ["Result", ({ status }) => badge(status === "fail" ? stateOf("down", "Failed") : stateOf(status)), "short"],
    ["Found", (finding) => [finding.found, detail(finding.advice ?? finding.hint)], "wide"],
  ],
  key: (finding) => `${finding.of} ${finding.check} ${finding.found}`,
  none: "The checks found no problems.",
};
const DRIFT = {
  columns: [["Namespace", (drift) => namespaceLink(drift.namespace), "prose"], ["Difference", (drift) => drift.text, "wide"]],
  key: (drift) => `${drift.namespace} ${drift.text}`,
  none: "No differences are reported.",
};

export function findingsPage() {
  return [
    heading([], "Findings"),
    loaded(resource("findings", {}, { everyMs: 15000 }), (data) => [
      data.unknownRegions.length > 0 &&
        notice(STATES.unknown, `These lists may be incomplete, because there is no current report from ${data.unknownRegions.join(", ")}.`),
      data.omitted > 0 && notice(STATES.notice, `${format.counted(data.omitted, "finding")} did not fit. Run meridian doctor to see all.`),
      user().observes && localList("Doctor", data.doctor.filter(({ status }) => status !== "ok"), CHECKS),
      !user().observes && notice(STATES.notice, "Only recent gaps are listed here. The page of a topic shows its own gaps."),
      gapList(data.gaps),
      localList("Policy drift", data.drift, DRIFT),
      data.certificates.length > 0 && certificates(data),
      user().observes && localList("Passed checks", data.doctor.filter(({ status }) => status === "ok"), { ...CHECKS, none: "No check passed." }),
    ]),
  ];
}

function certificates({ certificates, asOfMs }) {
  const left = ({ expiresAtMs }) => (expiresAtMs > asOfMs ? format.milliseconds(expiresAtMs - asOfMs) : "Expired");
  const columns = [
    ["Region", (row) => [row.region, oldReport(row.isCurrent)]],
    ["Time left", (row) => badge(levelState(row.isCurrent ? row.level : "UNKNOWN", left(row)))],
    ["Expires", (row) => format.time(row.expiresAtMs)],
    ["File", (row) => row.file, "wide"],
  ];
  return card("Certificates", table(columns, certificates));
}
