import Statistics

/// What a region reports to its mesh about the backup of one namespace. Times are by that region's clocks.
package struct BackupReport: Codable, Sendable, Equatable {
  /// Keeps the errors of a store from filling the region's report.
  private static let longestText: Int = 400

  package let namespace: String
  let windowStartMs: Int64?
  let windowEndMs: Int64?
  /// How far back the unsaved changes go; nil until the first base is complete.
  let ageSeconds: Double?
  let enabledSeconds: Double
  let intervalSeconds: Double
  private(set) var problem: String?
  private(set) var damage: String?
  private(set) var expiryProblem: String?
  private(set) var lastHole: BackupStatus.Hole?

  init(_ status: BackupStatus) {
    (namespace, windowStartMs, windowEndMs) = (status.namespace, status.windowStartMs, status.windowEndMs)
    ageSeconds = status.ageMs.map { Double($0) / 1000 }
    enabledSeconds = max(0, Double(status.asOfMs) - Double(status.enabledAtMs)) / 1000
    intervalSeconds = Double(status.intervalMs) / 1000
    (problem, damage, expiryProblem, lastHole) = (
      status.problem, status.damage, status.expiryProblem, status.holes.last
    )
    replaceTexts { $0.utf8.count > Self.longestText ? String($0.unicodeScalars.prefix(Self.longestText)) + "..." : $0 }
  }

  /// The worst first, so that a truncated report keeps them. Nil if there are none.
  package static func listed(_ statuses: [BackupStatus]) -> [BackupReport]? {
    guard !statuses.isEmpty else { return nil }
    return statuses.map(BackupReport.init).sorted { ($1.severity, $0.namespace) < ($0.severity, $1.namespace) }
  }

  var unsavedSeconds: Double { ageSeconds ?? enabledSeconds }

  /// A few failed rounds are normal while topics move, and a large first base can need hours.
  var isLate: Bool {
    if problem != nil { return unsavedSeconds >= 4 * intervalSeconds }
    return unsavedSeconds >= (ageSeconds == nil ? 86_400 : max(60, 10 * intervalSeconds))
  }

  var hasOpenHole: Bool { lastHole.map { $0.untilMs == nil } ?? false }

  var severity: Finding.Severity {
    if damage != nil || isLate && unsavedSeconds >= 3600 { return .critical }
    if isLate || hasOpenHole { return .warning }
    // A base can fail while the rounds keep the window recent.
    return ageSeconds == nil || problem != nil || lastHole != nil || expiryProblem != nil ? .notice : .ok
  }

  /// For tenants. The errors can contain the addresses of stores and brokers.
  var withoutErrors: BackupReport {
    var report: BackupReport = self
    report.replaceTexts { _ in "an operator can see the cause" }
    return report
  }

  private mutating func replaceTexts(_ replace: (String) -> String) {
    (problem, damage, expiryProblem) = (problem.map(replace), damage.map(replace), expiryProblem.map(replace))
    if let reason = lastHole?.reason { lastHole?.reason = replace(reason) }
  }
}
