/// Decides whose entries of a group go straight to an entry log.
///
/// That saves writing them twice, and costs a second sync. It also leaves them where they came: the write cache would have
/// sorted them by ledger. So a ledger that takes turns with others needs a run that is worth a read of its own.
struct BypassPolicy {
  /// How many times the threshold a run must be that does not continue the one before.
  static let interleavedFactor: Int = 3

  private let threshold: Int
  /// The last ledger that reached the threshold.
  private var last: Int64?

  init(threshold: Int) {
    self.threshold = threshold
  }

  /// The least bytes of a batch that is considered at all, so that small writes pay nothing.
  static func leastBatch(threshold: Int) -> Int { threshold / 8 }

  /// The ledgers that bypass the journal, in the order in which to write them.
  /// - Parameter bytes: what each ledger has in the group.
  mutating func choose(_ bytes: [Int64: Int]) -> [Int64] {
    var large: [Int64] = bytes.compactMap { $0.value >= threshold ? $0.key : nil }.sorted()
    let previous: Int64? = last
    if let previous, let index = large.firstIndex(of: previous) { large.insert(large.remove(at: index), at: 0) }
    last = large.last ?? last
    return large.filter { $0 == previous || bytes[$0, default: 0] >= Self.interleavedFactor * threshold }
  }
}
