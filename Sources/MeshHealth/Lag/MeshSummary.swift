import Bytes
import Statistics

/// A mesh of any size in at most ten lines: the verdict, its causes, and a row for each region, the worst first.
package struct MeshSummary {
  private struct Row {
    var verdict: MeshLag.Verdict
    var cells: [String]
  }

  private static let maximumLines: Int = 10
  private static let longestName: Int = 24

  private let lag: MeshLag
  private let style: LagScreen.Style
  private let hint: String?
  private let findings: [Finding]

  /// - Parameter hint: the last line, which says what to do about a problem.
  package init(_ lag: MeshLag, style: LagScreen.Style, hint: String? = nil) {
    (self.lag, self.style, self.hint) = (lag, style, hint)
    findings = Finding.all(in: HealthFacts(lag))
  }

  /// Escaped, and cut to the width so that the terminal does not wrap them.
  package var lines: [String] {
    let verdict: MeshLag.Verdict = findings.verdict()
    let isKnown: Bool = lag.regions.contains(where: \.isCurrent)
    let size: String =
      Humanize.counted(lag.regions.count(where: \.isIdentified), "region") + ", "
      + Humanize.counted(lag.links.count, lag.regions.allSatisfy(\.isCurrent) ? "link" : "known link")
    let top: [String] =
      isKnown ? ["MESH  \(verdict.name)  \(size)"] + causes.prefix(3) : ["MESH  \(verdict.name)  no region reported"]
    let bottom: [String] = hint.map { [$0] } ?? []
    let all: [String] = top + table(lines: Self.maximumLines - top.count - bottom.count) + bottom
    var lines: [String] = all.map { cut($0.printable, to: style.columns ?? .max) }
    lines[0].replace(verdict.name, with: LagScreen(lag: lag, verdict: verdict, style: style).paintedVerdict)
    return lines
  }

  private var causes: [String] {
    let sentences: LagSentences = LagSentences(lag: lag, findings: findings, thresholds: LagThresholds(), style: style)
    let kinds: [String?] = [
      findings.with(.linkLag, .canary).atLeast(.warning).isEmpty ? nil : sentences.headline, sentences.losses.first,
      findings.headline(of: .outage), lag.losslessTakeover, findings.copies.first?.headline,
      findings.autoFailoverHeadline,
      findings.headline(of: .missingClients),
      findings.headline(of: .quorumState), findings.stalledTopics.first?.headline,
      findings.headline(of: .backlogLimit), findings.headline(of: .lagTarget),
      findings.headline(of: .epochs),
      findings.canaryHeadline,
      sentences.blockedRelays.first, findings.with(.gap).atLeast(.notice).worstFirst.first?.text,
      findings.headline(of: .backup), sentences.certificates.first, findings.headline(of: .messageIDs),
      findings.headline(of: .sharedAddress),
    ]
    return kinds.compactMap { $0 }
  }

  private func table(lines: Int) -> [String] {
    let rows: [Row] = lag.regions.map(row).sorted { $0.verdict > $1.verdict }
    let shown: Int = rows.count < lines ? rows.count : lines - 2
    let cells: [[String]] = [["REGION", "BEHIND", "MSGS", "OUT msg/s", "STATE"]] + rows.prefix(shown).map(\.cells)
    let widths: [Int] = (0..<4).map { column in cells.map { TextWidth.of($0[column]) }.max() ?? 0 }
    let table: [String] = cells.map { row in
      let padded: [String] = widths.enumerated().map { column, width in
        let space: String = String(repeating: " ", count: width - TextWidth.of(row[column]))
        return column == 0 ? row[column] + space : space + row[column]
      }
      return (padded + [row[4]]).joined(separator: "  ")
    }
    guard shown < rows.count else { return table }
    let rest: [String] = Dictionary(grouping: rows[shown...], by: \.verdict).sorted { $0.key > $1.key }
      .map { "\($0.value.count) \($0.key.name)" }
    return table + ["and \(rows.count - shown) more regions: \(rest.joined(separator: ", "))"]
  }

  /// The largest lag and backlog among the region's outbound links, and their total rate.
  private func row(_ region: MeshLag.Region) -> Row {
    let name: String = cut(region.name.printable, to: Self.longestName)
    let problem: String? = region.httpStatus.map(Self.refusal) ?? region.problem
    guard region.isCurrent else {
      let age: String = region.ageSeconds.map { ", last seen \(Humanize.seconds($0)) ago" } ?? ""
      return Row(verdict: .unknown, cells: [name, "?", "?", "?", "unknown: \(problem ?? "no report")\(age)"])
    }
    let links: [MeshLag.Link] = lag.links.filter { $0.from == region.name }
    let note: String = region.answered ? "" : " (relayed); \(problem ?? "no answer")"
    let own: [Finding] = findings.with(.linkLag, .canary, .gap).filter { links.map(\.subject).contains($0.subject) }
    guard let worst = own.worstFirst.first, let link = links.first(where: { $0.subject == worst.subject }) else {
      return Row(verdict: .ok, cells: [name, "-", "-", "-", "no outbound links" + note])
    }
    let seconds: [Double] = links.compactMap(\.lag.behindSeconds)
    let messages: [UInt64] = links.compactMap(\.lag.behindMessages)
    let verdict: MeshLag.Verdict = worst.severity.verdict
    let label: String = worst.code == .gap ? "has gaps" : worst.headline ?? worst.text
    let state: String = "\(verdict.name): \(style.name(of: link)) \(link.isStopped ? link.lag.state.label : label)"
    return Row(
      verdict: verdict,
      cells: [
        name, seconds.count == links.count ? Humanize.seconds(seconds.max() ?? 0) : "?",
        messages.count == links.count ? Humanize.count(messages.max() ?? 0) : "?",
        Humanize.rate(links.reduce(0) { $0 + $1.lag.outMessagesPerSecond }),
        (verdict == .ok ? "\(Humanize.counted(links.count, "link")) ok" : state) + note,
      ])
  }

  private static func refusal(_ status: Int) -> String {
    status == 401 ? "credentials rejected" : status == 403 ? "permission denied" : "HTTP \(status)"
  }

  private func cut(_ text: String, to width: Int) -> String {
    let mark: String = style.unicode ? "…" : "..."
    return TextWidth.of(text) <= width ? text : TextWidth.prefix(of: text[...], within: width - mark.count) + mark
  }
}
