/// Remembers since when the ledgers of a protected log have been trimmable without interruption. A value without a clock.
///
/// Trimmable ledgers are always the first ones of a log, so each is identified by the last of them; -1 is none.
struct TrimDelay: Equatable, Sendable {
  private struct Mark: Equatable, Sendable {
    var lastLedger: Int64
    let sinceMs: Int64
  }

  /// In the order of the log.
  private var marks: [Mark] = []
  /// Retention does not keep the ledgers up to this one.
  private(set) var truncatedLedger: Int64 = -1
  /// The failover epoch in which the truncation was requested. Earlier releases did not store it.
  private(set) var truncationEpoch: Int64?

  init() {}

  init(_ record: TopicRecord) {
    marks = record.trimMarks.map { Mark(lastLedger: $0.lastLedger, sinceMs: $0.sinceMs) }
    if record.hasTruncatedLedger { truncatedLedger = record.truncatedLedger }
    if record.hasTruncationEpoch { truncationEpoch = record.truncationEpoch }
  }

  var hasMarks: Bool { !marks.isEmpty }

  /// Without protection there are no marks, and a truncation need not outlast its owner.
  func write(to record: inout TopicRecord) {
    guard hasMarks else { return }
    record.trimMarks = marks.map { mark in .with { ($0.lastLedger, $0.sinceMs) = (mark.lastLedger, mark.sinceMs) } }
    if truncatedLedger >= 0 { record.truncatedLedger = truncatedLedger }
    if let truncationEpoch { record.truncationEpoch = truncationEpoch }
  }

  mutating func truncate(through ledger: Int64, inEpoch epoch: Int64? = nil) {
    (truncatedLedger, truncationEpoch) = (max(truncatedLedger, ledger), epoch)
  }

  mutating func cancelTruncation() { (truncatedLedger, truncationEpoch) = (-1, nil) }

  /// The ledgers that retention or a truncation gives up, whether or not they are protected.
  func released(
    in chain: LedgerChain, acknowledged: Position, floor: Position? = nil, retention: RetentionRules, nowMs: Int64
  ) -> [Int64] {
    let due: [Int64] = chain.trimmable(acknowledged: acknowledged, floor: floor, retention: retention, nowMs: nowMs)
    guard truncatedLedger >= 0 else { return due }
    let truncated: [Int64] = chain.trimmable(
      acknowledged: acknowledged, floor: floor, retention: .nothing, nowMs: nowMs
    )
    .filter { $0 <= truncatedLedger }
    return truncated.count > due.count ? truncated : due
  }

  /// Starts the delay of newly released ledgers. A ledger that is needed again loses its mark, so that the next mistake
  /// gets the whole delay, and cancels the whole truncation. Returns whether anything has changed.
  mutating func observe(released: [Int64], nowMs: Int64) -> Bool {
    let before: TrimDelay = self
    guard let first: Int64 = released.first, let last: Int64 = released.last else {
      self = TrimDelay()
      return self != before
    }
    if last < truncatedLedger { cancelTruncation() }
    marks.removeAll { $0.lastLedger < first }
    if let index: Int = marks.firstIndex(where: { $0.lastLedger >= last }) {
      marks.removeSubrange((index + 1)...)
      marks[index].lastLedger = last
    } else {
      marks.append(Mark(lastLedger: last, sinceMs: nowMs))
    }
    return self != before
  }

  /// The protection has ended.
  mutating func dropMarks() { marks = [] }

  /// The last ledger whose delay is over.
  func lastExpired(keepMs: Int64, nowMs: Int64) -> Int64 {
    marks.prefix { $0.sinceMs <= nowMs - keepMs }.last?.lastLedger ?? -1
  }
}

extension RetentionRules {
  static let nothing: RetentionRules = RetentionRules(timeMs: 0, size: 0)
}
