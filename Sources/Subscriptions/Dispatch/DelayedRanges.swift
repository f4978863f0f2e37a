import TopicLog

/// A bounded summary of where a subscription's delayed entries are in the log.
///
/// Every delayed entry is in exactly one range. It is either *indexed*, which means that ``DelayedDeliveries`` has it in
/// memory, or *spilled*, which means that only its range accounts for it.
struct DelayedRanges: Sendable {
  struct Range: Sendable {
    var first: Position
    var last: Position
    var indexed: Int = 0
    var spilled: Int = 0
    /// The first turn among the spilled entries. The indexed entries of the range all come before it.
    var floor: DelayedEntry.Turn = .never
    /// The last delivery time among the spilled entries.
    var latestMs: Int64 = .min
    /// Whether `spilled` may include entries that were skipped or have expired.
    var isStale: Bool = false

    var count: Int { indexed + spilled }
  }

  /// A range is not extended over more undelayed entries than this, and a full range has at least this many delayed ones.
  private static let granularity: Int = 256

  private let limit: Int
  /// In the order of the log, without overlap.
  private var ranges: [Range] = []
  /// The number of spilled entries.
  private(set) var spilled: Int = 0
  /// The first turn among the spilled entries.
  private(set) var floor: DelayedEntry.Turn = .never

  init(limit: Int) { self.limit = max(8, limit) }

  var count: Int { ranges.count }
  var isFull: Bool { ranges.count >= limit }
  /// Only the first range can be stale, because entries are skipped from the start of the log.
  var hasStaleRange: Bool { ranges.first?.isStale ?? false }
  var sizeInBytes: Int { ranges.capacity * MemoryLayout<Range>.stride }

  /// The spilled entries in ranges that are not completely due.
  func spilled(afterMs nowMs: Int64) -> Int { ranges.reduce(0) { $0 + ($1.latestMs > nowMs ? $1.spilled : 0) } }

  /// The floor of the range that contains `position`.
  func floor(at position: Position) -> DelayedEntry.Turn { ranges[index(of: position)].floor }

  // MARK: Entries

  /// Makes the last range end at `position`, which is after all ranges.
  /// - Parameter total: the number of delayed entries, which decides how large a range gets.
  mutating func extend(to position: Position, total: Int) {
    if let open = ranges.last {
      let isNear: Bool =
        open.last.ledgerID == position.ledgerID && position.entryID - open.last.entryID <= Self.granularity
      if isFull || isNear && open.count < max(Self.granularity, 2 * total / limit) {
        ranges[ranges.count - 1].last = position
        return
      }
    }
    ranges.append(Range(first: position, last: position))
  }

  mutating func addIndexed(at position: Position) { ranges[index(of: position)].indexed += 1 }

  /// - Parameter keepsRange: whether the range stays even if it is empty now.
  mutating func removeIndexed(at position: Position, keepsRange: Bool) {
    let index: Int = index(of: position)
    ranges[index].indexed -= 1
    if !keepsRange, ranges[index].count == 0 { ranges.remove(at: index) }
  }

  mutating func addSpilled(_ turn: DelayedEntry.Turn) {
    let index: Int = index(of: turn.position)
    ranges[index].spilled += 1
    ranges[index].floor = min(ranges[index].floor, turn)
    ranges[index].latestMs = max(ranges[index].latestMs, turn.deliverAtMs)
    spilled += 1
    floor = min(floor, turn)
  }

  // MARK: Ranges

  /// Returns the range to read next: the stale one, or else the one with the first turn. Its spilled entries are no longer
  /// counted here, so the caller adds each of them again.
  mutating func takeSpilled() -> Range? {
    guard let index = hasStaleRange ? 0 : ranges.firstIndex(where: { $0.floor == floor }) else { return nil }
    let taken: Range = ranges[index]
    ranges[index] = Range(first: taken.first, last: taken.last, indexed: taken.indexed)
    recount()
    return taken
  }

  mutating func removeEmpty() { ranges.removeAll { $0.count == 0 } }

  /// Forgets the log up to and including `position`. The indexed entries there must have been removed.
  mutating func removeThrough(_ position: Position) {
    ranges.removeFirst(ranges.prefix { $0.last <= position }.count)
    if let first = ranges.first?.first, first <= position {
      ranges[0].first = position.advanced(by: 1)
      ranges[0].isStale = ranges[0].spilled > 0
    }
    recount()
  }

  /// Joins neighbors until about half of the limit is left. All indexed entries must come before ``floor``.
  mutating func coarsen(total: Int) {
    let most: Int = 4 * total / limit + 1
    var joined: [Range] = []
    for range in ranges {
      guard let open = joined.last, open.count + range.count <= most else {
        joined.append(range)
        continue
      }
      joined[joined.count - 1] = Range(
        first: open.first, last: range.last, indexed: open.indexed + range.indexed,
        spilled: open.spilled + range.spilled, floor: min(open.floor, range.floor),
        latestMs: max(open.latestMs, range.latestMs), isStale: open.isStale)
    }
    ranges = joined
  }

  private mutating func recount() {
    spilled = ranges.reduce(0) { $0 + $1.spilled }
    floor = ranges.reduce(.never) { min($0, $1.floor) }
  }

  private func index(of position: Position) -> Int {
    var high: Int = ranges.count - 1
    if ranges[high].first <= position { return high }
    var low: Int = 0
    while low < high {
      let middle: Int = (low + high) / 2
      if ranges[middle].last < position { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
