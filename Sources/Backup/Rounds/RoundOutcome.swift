import Ownership

/// What the brokers of a region have saved in one round, taken together.
struct RoundOutcome: Sendable {
  var packs: [PackReference] = []
  /// Nil unless the owner of every topic has answered.
  var coveredThroughMs: Int64?
  /// How far the coverage ends before the round's start. Each broker measures it on its own clock.
  var lagMs: Int64 = 0
  /// From the slowest clock at the round's start to the fastest clock at its end.
  var clocksMs: ClosedRange<Int64>
  var isBaseComplete: Bool = false
  var hasMore: Bool = false
  var hasTransactions: Bool = false
  var skipReason: String?
  var backlogBytes: Int64?
  var obstacle: String?

  /// Keeps the packs, but lets neither the window nor the base advance.
  mutating func holdBack(because reason: String) { (coveredThroughMs, isBaseComplete, obstacle) = (nil, false, reason) }
}

extension RoundOutcome {
  /// - Parameters:
  ///   - failures: why the other brokers gave no report.
  ///   - startedAtMs: by the leader's clock, which dates the metadata.
  init(_ reports: [CaptureReport], failures: [String], startedAtMs: Int64, durationMs: Int64) {
    let starts: [Int64] = reports.map(\.startedAtMs)
    let endMs: Int64 = reports.map(\.finishedAtMs).reduce(starts.reduce(startedAtMs, max) + durationMs, max)
    self.init(packs: reports.flatMap(\.packs), clocksMs: starts.reduce(startedAtMs, min)...endMs)
    hasMore = reports.contains(where: \.hasMore)
    hasTransactions = reports.contains(where: \.hasTransactions)
    skipReason = reports.compactMap(\.skipReason).first
    let owners: [CaptureReport] = reports.filter { $0.ranges?.isEmpty != true }
    guard HashRange.coverAll(owners.flatMap { $0.ranges ?? [.whole] }) else {
      obstacle = failures.first ?? reports.compactMap(\.obstacle).first ?? "topics are moving between brokers"
      return
    }
    backlogBytes = owners.reduce(0) { $0 + $1.backlogBytes }
    isBaseComplete = owners.allSatisfy(\.isBaseComplete)
    obstacle = owners.sorted { $0.coveredThroughMs ?? .min < $1.coveredThroughMs ?? .min }.compactMap(\.obstacle).first
    let times: [Int64] = owners.compactMap(\.coveredThroughMs)
    guard times.count == owners.count else {
      if !hasMore { obstacle = obstacle ?? skipReason ?? "topics are moving, or their owner has not listed them yet" }
      return
    }
    coveredThroughMs = times.reduce(startedAtMs, min)
    lagMs = zip(owners, times).map { $0.startedAtMs - $1 }.reduce(0, max)
  }
}
