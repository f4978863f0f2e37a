import Statistics

/// Judges the backup of one namespace in one region.
struct BackupHealth: Encodable, Sendable, Equatable {
  private enum CodingKeys: CodingKey { case region, isCurrent, verdict }

  let region: String
  /// If not, the report is the last known one, which says how far a lost region can be restored.
  let isCurrent: Bool
  let report: BackupReport

  /// The worst first.
  static func all(in members: [MeshView.Member]) -> [BackupHealth] {
    members.flatMap { member in
      (member.status?.backups ?? []).map {
        BackupHealth(region: member.region.name, isCurrent: member.region.isCurrent, report: $0)
      }
    }.sorted { $0.severity > $1.severity }
  }

  var withoutErrors: BackupHealth { BackupHealth(region: region, isCurrent: isCurrent, report: report.withoutErrors) }

  var finding: Finding {
    let name: String = "the backup of \(report.namespace) in \(region)"
    return Finding(
      .backup, severity, of: .init(region: region, namespace: report.namespace),
      (["\(name) \(recency)"] + faults).joined(separator: "; "), remedy: remedy,
      headline: severity > .notice ? "\(name) \(shortState)" : nil)
  }

  func encode(to encoder: any Encoder) throws {
    try report.encode(to: encoder)
    var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
    try fields.encode(region, forKey: .region)
    try fields.encode(isCurrent, forKey: .isCurrent)
    try fields.encode((isCurrent ? severity.verdict : .unknown).name, forKey: .verdict)
  }

  /// A region that does not report has a finding of its own.
  private var severity: Finding.Severity { isCurrent ? report.severity : .notice }

  private var shortState: String {
    report.damage != nil ? "is damaged" : report.hasOpenHole ? "has skipped messages" : recency
  }

  private var recency: String {
    guard isCurrent else {
      return "is in an unknown state"
        + (report.windowEndMs.map { "; at the last report, its window ended at \(Self.time($0))" } ?? "")
    }
    let time: String = Humanize.seconds(report.unsavedSeconds)
    return report.ageSeconds == nil ? "is not restorable yet, \(time) after it started" : "is \(time) behind"
  }

  private var faults: [String] {
    let hole: String? = report.lastHole.map {
      "it cannot restore the time from \(Self.time($0.fromMs)) until "
        + "\($0.untilMs.map(Self.time) ?? "its next base is complete"): \($0.reason)"
    }
    let all: [String?] = [
      report.problem, report.damage.map { "it is damaged: \($0)" }, hole,
      report.expiryProblem.map { "expired objects remain: \($0)" },
    ]
    return all.compactMap { $0 }
  }

  private var remedy: String {
    guard isCurrent else { return "`meridian backup list` reads the window from the store." }
    let status: String = "`meridian backup status \(report.namespace) --context \(region)`"
    if report.damage != nil { return "Find the damaged objects with `meridian backup verify`, and see \(status)." }
    return report.isLate ? "Unsaved messages stay on the bookies and use disk space. See \(status)." : "See \(status)."
  }

  private static func time(_ ms: Int64) -> String { ISO8601.string(ms: ms) ?? "its start" }
}
