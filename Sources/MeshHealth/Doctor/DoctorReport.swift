/// The result of `meridian doctor`.
package struct DoctorReport: Sendable {
  package let rows: [DoctorRow]
  private let facts: HealthFacts
  private let findings: [Finding]

  init(_ facts: HealthFacts, isStrict: Bool = false) {
    var thresholds: LagThresholds = LagThresholds()
    thresholds.isStrict = isStrict
    (self.facts, findings) = (facts, Finding.all(in: facts, thresholds))
    rows = DoctorRow.all(in: facts, isStrict: isStrict)
  }

  package var hasFailed: Bool { rows.contains { $0.status == .fail } }

  /// For a terminal: the verdict, and one finding for each cause. The lines are escaped.
  package func lines(columns: Int?, color: Bool) -> [String] {
    let shown: [Finding] = findings.compactMap { finding in
      DoctorRow(finding).map { $0.status == .notice ? finding.rated(.notice) : finding }
    }
    var lag: MeshLag = facts.lag
    for case (let region?, let writes) in Dictionary(grouping: findings.with(.storage), by: \.subject.region)
    where writes.allSatisfy({ $0.cause == .storage(region) }) {
      lag.unwritableRegions.append(region)
    }
    let screen: IncidentScreen = IncidentScreen(
      lag: lag, incidents: IncidentFinder.incidents(of: shown, among: findings, in: facts.lag), columns: columns
    ) { _ in "FAIL" }
    let checked: [String] = findings.with(.region, .witness).filter { $0.severity == .ok }.compactMap { finding in
      finding.subject.region.map { finding.code == .witness ? "the witness \($0)" : $0 }
    }
    let passed: String =
      Humanize.counted(rows.count { $0.status == .ok }, "check") + " passed"
      + (checked.isEmpty ? "" : " in \(Humanize.list(checked))")
    let word: String = hasFailed ? "FAILED" : "OK"
    let count: String = hasFailed ? "\(Humanize.counted(screen.problems.count, "problem")); " : ""
    var top: [String] = screen.wrapped("\(word): \(count)\(passed). --all lists every check.")
    if color { top[0] = "\u{1B}[1;\(hasFailed ? 31 : 32)m\(word)\u{1B}[0m" + String(top[0].dropFirst(word.count)) }
    return top + screen.lines
  }
}
