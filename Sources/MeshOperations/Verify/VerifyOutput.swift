import MeshHealth
import Verification

/// A ``VerifyReport`` as text. The verdict is the last line.
package struct VerifyOutput {
  private static let maximumFindings: Int = 20

  private let report: VerifyReport
  private let layout: TableLayout

  package init(report: VerifyReport, layout: TableLayout = TableLayout()) {
    (self.report, self.layout) = (report, layout)
  }

  package var lines: [String] {
    let (serious, others): ([VerifyReport.Difference], [VerifyReport.Difference]) = (
      report.differences.filter { $0.kind.verdict == .different },
      report.differences.filter { $0.kind.verdict != .different }
    )
    let sections: [[String]] = [
      origins, limited(serious + others, describe), limited(report.schemas) { [$0.description] },
      limited(report.late, describe), limited(report.notCompared, describe), summary,
    ]
    return Array(sections.filter { !$0.isEmpty }.joined(separator: [""]))
  }

  package static func table(regions: [String]) -> FittingTable {
    let counts: [String] = ["COMPARED"] + regions.map { "IN \($0)" }
    return FittingTable(columns: [.init(title: "ORIGIN")] + counts.map { .init(title: $0, isRight: true) })
  }

  private var origins: [String] {
    guard !report.origins.isEmpty else { return [] }
    var table: FittingTable = Self.table(regions: report.regions)
    for row in report.origins {
      let name: String = row.origin.region + (row.isEarlierIncarnation ? " (earlier incarnation)" : "")
      table.rows.append([name, "\(row.comparedMessages)"] + report.regions.map { row.regions[$0]?.description ?? "-" })
    }
    return table.lines(layout)
  }

  private var summary: [String] {
    let outside: VerifyReport.Outside = report.outside
    let counts: [(Int, String, String)] = [
      (outside.beyondRetention, "message", "beyond a region's retention"),
      (outside.notReplicated, "message", "for only one of these regions"),
      (outside.newer, "message", "published after the start"), (outside.fromPulsar, "message", "from Apache Pulsar"),
      (outside.unreplicatedTopics, "topic", "without replication"), (outside.compactedTopics, "compacted view", ""),
    ]
    var parts: [String] = counts.filter { $0.0 > 0 }.map { counted($0, $1) + ($2.isEmpty ? "" : " \($2)") }
    for (origin, lacking) in outside.notSent.sorted(by: { $0.key < $1.key }) {
      for (region, count) in lacking.sorted(by: { $0.key < $1.key }) {
        parts.append("\(region) lacks \(counted(count, "message")) from \(origin), which does not replicate there")
      }
    }
    parts += report.excludedRegions.map { "region \($0) (excluded)" }
    if !report.notCompared.isEmpty { parts.append("see \"Not compared\" above") }
    let regions: String = report.regions.isEmpty ? "" : " in \(report.regions.joined(separator: ", "))"
    var lines: [String] = [
      "Compared \(counted(report.comparedMessages, "message")) (\(Humanize.bytes(Double(report.comparedBytes)))) "
        + "of \(counted(report.topics, "topic"))\(regions).",
      "Outside the comparison: \(parts.isEmpty ? "nothing" : parts.joined(separator: "; ")).",
    ]
    if report.comparedKeys > 0 {
      lines.insert("Compared the values of \(counted(report.comparedKeys, "key")) in compacted topics.", at: 1)
    }
    if let count = report.exportedMessages { lines.append("Exported \(counted(count, "message")).") }
    let verdict: String =
      switch report.verdict {
      case .equal: "EQUAL" + (exceptions.isEmpty ? "" : ", except for \(exceptions.joined(separator: " and "))")
      case .different: "DIFFERENT"
      case .explained: "EXPLAINED by \(explanations)"
      case .notCompared: "NOT COMPARED" + (report.comparedMessages > 0 ? " in full" : "")
      }
    return lines + ["Verdict: \(verdict)"]
  }

  private var exceptions: [String] {
    var all: [String] = report.late.isEmpty ? [] : ["the order of late messages"]
    let origins: String = report.outside.notSent.keys.sorted().joined(separator: ", ")
    if !origins.isEmpty { all.append("messages from \(origins) that are not replicated to every region") }
    return all
  }

  private var explanations: String {
    let causes: [(kind: VerifyReport.Difference.Kind, text: String)] = [
      (.gap, "recorded gaps"), (.void, "void transactions"),
    ]
    return causes.filter { cause in report.differences.contains { $0.kind == cause.kind } }.map(\.text).joined(
      separator: " and ")
  }

  private func describe(_ difference: VerifyReport.Difference) -> [String] {
    let messages: String = "\(counted(difference.messages, "message")) from \(difference.origin.region)"
    let finding: String =
      switch difference.kind {
      case .missing: "lacks \(messages)"
      case .changed: "stores \(messages) with different contents"
      case .duplicated: "stores \(messages) more than once"
      case .outOfOrder: "stores messages from \(difference.origin.region) out of order"
      case .stalled: "lacks \(messages), and replication has stalled"
      case .catchingUp: "still lacks \(messages), and is catching up"
      case .missingKey: "lacks \(counted(difference.messages, "key")) of the compacted topic"
      case .differentValue: "has an outdated value for \(counted(difference.messages, "key")) of the compacted topic"
      case .gap: "lacks \(messages) in a recorded gap"
      case .void: "does not show \(messages), whose transaction is void there"
      }
    let first: VerifyReport.Difference.Message = difference.first
    let details: [String?] = [
      "\(first.messageId) in \(first.heldBy)", first.differingMessageId.map { "\($0) in \(difference.region)" },
      first.storedAt.map { "stored at \($0)" },
    ]
    return [
      "\(difference.topic): \(difference.region) \(finding)\(difference.reason.map { " (\($0))" } ?? "")",
      "  first message: " + details.compactMap { $0 }.joined(separator: ", "),
    ]
  }

  private func describe(_ late: VerifyReport.Late) -> [String] {
    [
      "\(late.topic): \(late.region) stores \(counted(late.messages, "late message")) from before a failover after newer ones"
    ]
  }

  private func describe(_ omission: VerifyReport.Omission) -> [String] {
    let parts: [String?] = ["Not compared", omission.topic?.description, omission.region, omission.reason]
    return [parts.compactMap { $0 }.joined(separator: ": ")]
  }

  private func limited<Finding>(_ findings: [Finding], _ describe: (Finding) -> [String]) -> [String] {
    let more: Int = findings.count - Self.maximumFindings
    return findings.prefix(Self.maximumFindings).flatMap(describe)
      + (more > 0 ? ["and \(more) more; --json lists all"] : [])
  }

  private func counted(_ number: Int, _ noun: String) -> String { "\(number) \(noun)\(number == 1 ? "" : "s")" }
}
