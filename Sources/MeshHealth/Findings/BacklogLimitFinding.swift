import Catalog
import Statistics

/// A namespace that is approaching or has reached its replication backlog limit, as the lag of a mesh shows it.
struct BacklogLimitFinding: Sendable {
  private let row: MeshLag.Namespace
  private let status: BacklogLimitStatus

  /// The most urgent first.
  static func all(in lag: MeshLag) -> [BacklogLimitFinding] {
    lag.namespaces.compactMap { row -> BacklogLimitFinding? in
      guard row.isCurrent, let status = row.lag.backlogLimit, status.secondsLeft != nil || status.ageSeconds >= 5 else {
        return nil
      }
      return BacklogLimitFinding(row: row, status: status)
    }.sorted { $0.status.secondsLeft ?? .infinity < $1.status.secondsLeft ?? .infinity }
  }

  static func lines(in lag: MeshLag, atMost limit: Int) -> [String] {
    let all: [BacklogLimitFinding] = all(in: lag)
    return all.prefix(limit).map(\.description) + (all.count > limit ? ["and \(all.count - limit) more"] : [])
  }

  var verdict: MeshLag.Verdict { status.isReached ? .critical : .ok }

  var headline: String? {
    status.isReached ? "\(row.lag.namespace) has reached its replication backlog limit in \(row.from)" : nil
  }

  var description: String {
    let usage: [String?] = [
      status.limit.maxBytes.map { "\(Humanize.bytes(Double(status.usedBytes))) of \(Humanize.bytes(Double($0)))" },
      status.limit.maxAgeSeconds.map { "\(Humanize.seconds(status.ageSeconds)) of \(Humanize.seconds(Double($0)))" },
    ]
    let start: String =
      "BACKLOG LIMIT: \(row.lag.namespace) from \(row.from) to \(row.lag.to) uses \(status.isComplete ? "" : "at least ")"
      + usage.compactMap { $0 }.joined(separator: " and ")
    let effect: String = status.limit.action == .hold ? "producers are held" : "the oldest messages are dropped"
    if status.isReached { return "\(start). The limit was reached: \(effect)." }
    guard let left = status.secondsLeft else { return "\(start), and is not growing." }
    return "\(start). About \(Humanize.seconds(left)) left until \(effect)."
  }
}
