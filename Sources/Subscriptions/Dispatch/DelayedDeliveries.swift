import Queues
import TopicLog

/// The entries of a subscription that wait for their delivery time, in bounded memory.
///
/// The entries that are due soonest are in an index. When the index overflows, its last quarter is spilled: only
/// ``DelayedRanges`` accounts for those entries. When the index runs low, the ranges are read from the log again, soonest
/// first, until it is full. An entry is released only when it is due and no spilled entry has an earlier turn.
///
/// Chunks are never spilled or held back, because a consumer cannot acknowledge a part of a message.
///
/// Each entry is released once: a range's indexed entries all come before its floor, so a read of the range recognizes
/// the spilled ones by their turn. Ranges are joined only between refills, when all indexed entries come before all
/// floors.
struct DelayedDeliveries: Sendable {
  /// A range that is being read again.
  private struct Scan: Sendable {
    var next: Position
    let last: Position
    /// Entries before this turn were not spilled.
    let floor: DelayedEntry.Turn
    let latestMs: Int64
    /// The spilled entries that were not found yet.
    var missing: Int
  }

  /// How many entries are sorted to choose the part of the index that is spilled.
  private static let sampleSize: Int = 1024

  private let capacity: Int
  private var index: Heap<DelayedEntry> = Heap()
  private var chunks: Heap<DelayedEntry> = Heap()
  private var ranges: DelayedRanges
  private var scan: Scan?
  /// Entries from this turn on are spilled. A range with spilled entries before it has to be read again.
  private var horizon: DelayedEntry.Turn = .never
  /// The size of the index at which it is refilled.
  private var lowMark: Int = 0

  /// - Parameters:
  ///   - capacity: the most entries in the index.
  ///   - maxRanges: the most ranges in the summary.
  init(capacity: Int, maxRanges: Int = 4096) {
    self.capacity = max(1, capacity)
    ranges = DelayedRanges(limit: maxRanges)
  }

  var isEmpty: Bool { ranges.count == 0 && chunks.isEmpty }
  var count: Int { index.count + chunks.count + ranges.spilled + (scan?.missing ?? 0) }
  var indexedCount: Int { index.count }
  var rangeCount: Int { ranges.count }
  var hasRoomForChunks: Bool { chunks.count < capacity }
  var sizeInBytes: Int {
    isEmpty ? 0 : (index.count + chunks.count) * MemoryLayout<DelayedEntry>.stride + ranges.sizeInBytes
  }

  /// The first turn among the entries that are not in memory.
  private var firstSpilled: DelayedEntry.Turn { min(ranges.floor, scan?.floor ?? .never) }
  private var isRefilling: Bool { scan != nil || ranges.floor < horizon }

  /// Whether an entry other than a chunk has a delivery time up to `timeMs`.
  func hasEntry(dueByMs timeMs: Int64) -> Bool {
    min(index.min?.turn ?? .never, firstSpilled) < DelayedEntry.Turn(deliverAtMs: timeMs, position: .latest)
  }

  /// The entries that are not due. Spilled entries count until their whole range is due.
  func count(afterMs nowMs: Int64) -> Int {
    guard hasEntry(dueByMs: nowMs) else { return count }
    let indexed: Int = index.unordered.count { $0.turn.deliverAtMs > nowMs }
    let missing: Int = scan.map { $0.latestMs > nowMs ? $0.missing : 0 } ?? 0
    return indexed + chunks.count + ranges.spilled(afterMs: nowMs) + missing
  }

  // MARK: Adding and releasing

  /// Adds an entry. Entries come in the order of the log.
  mutating func insert(_ entry: EntryDescription) {
    guard entry.chunkOf == nil else { return chunks.insert(DelayedEntry(entry)) }
    coarsenIfFull()
    ranges.extend(to: entry.position, total: count)
    place(DelayedEntry(entry))
  }

  /// When ``popDue(_:chunksOnly:)`` has the next entry; nil if there is none, or a range has to be read first.
  func nextDueMs(chunksOnly: Bool) -> Int64? { next(chunksOnly: chunksOnly)?.turn.deliverAtMs }

  /// Takes out the next entry that is due at `nowMs`.
  mutating func popDue(_ nowMs: Int64, chunksOnly: Bool) -> DelayedEntry? {
    guard let first = next(chunksOnly: chunksOnly), first.turn.deliverAtMs <= nowMs else { return nil }
    if first == chunks.min { return chunks.popMin() }
    index.removeMin()
    ranges.removeIndexed(at: first.position, keepsRange: scan != nil)
    // An emptied heap keeps its capacity.
    if index.isEmpty, lowMark > 0 { index = Heap() }
    return first
  }

  private func next(chunksOnly: Bool) -> DelayedEntry? {
    guard !chunksOnly, let first = index.min, first.turn < firstSpilled else { return chunks.min }
    return min(first, chunks.min ?? first)
  }

  /// Forgets everything up to and including `position`.
  mutating func removeThrough(_ position: Position) {
    chunks = Heap(chunks.unordered.filter { $0.position > position })
    removeFromIndex(spilling: false) { $0.position <= position }
    ranges.removeThrough(position)
    if let next = scan?.next { scan?.next = max(next, position.advanced(by: 1)) }
    if scan.map({ $0.last <= position }) ?? true { endScan() }
  }

  // MARK: Spilling

  private mutating func place(_ entry: DelayedEntry) {
    guard entry.turn < horizon, entry.turn < ranges.floor(at: entry.position) else {
      return ranges.addSpilled(entry.turn)
    }
    index.insert(entry)
    ranges.addIndexed(at: entry.position)
    guard index.count > capacity else { return }
    let border: DelayedEntry.Turn = startOfLastQuarter()
    horizon = border
    removeFromIndex(spilling: true) { $0.turn >= border }
    lowMark = index.count / 3
  }

  /// An estimate. At least one indexed entry is before it, and at least one is not.
  private func startOfLastQuarter() -> DelayedEntry.Turn {
    let all: [DelayedEntry] = index.unordered
    let step: Int = max(1, all.count / Self.sampleSize)
    let sample: [DelayedEntry.Turn] = stride(from: 0, to: all.count, by: step).map { all[$0].turn }.sorted()
    return sample[sample.count * 3 / 4]
  }

  private mutating func removeFromIndex(spilling: Bool, where isRemoved: (DelayedEntry) -> Bool) {
    var all: [DelayedEntry] = index.unordered
    // Leaves one reference to the storage, so that it is not copied.
    index = Heap()
    all.removeAll { entry in
      guard isRemoved(entry) else { return false }
      ranges.removeIndexed(at: entry.position, keepsRange: true)
      if spilling { ranges.addSpilled(entry.turn) }
      return true
    }
    index = Heap(all)
  }

  private mutating func coarsenIfFull() {
    if ranges.isFull, !isRefilling { ranges.coarsen(total: count) }
  }

  // MARK: Refilling

  /// The part of the log to read again now, if any. It stays the same until ``reread(_:from:through:)`` gets the answer.
  mutating func rangeToReread() -> ClosedRange<Position>? {
    if !isRefilling, index.count <= lowMark {
      coarsenIfFull()
      horizon = .never
    }
    if scan == nil, isRefilling || ranges.hasStaleRange, let range = ranges.takeSpilled() {
      scan = Scan(
        next: range.first, last: range.last, floor: range.floor, latestMs: range.latestMs, missing: range.spilled)
    }
    return scan.map { $0.next...$0.last }
  }

  /// Takes the answer to a read. An answer that does not start at ``rangeToReread()`` is ignored.
  /// - Parameters:
  ///   - entries: those that were read, except for the ones that are acknowledged or on their way to a consumer.
  ///   - end: the last position that was read.
  mutating func reread(_ entries: [EntryDescription], from start: Position, through end: Position) {
    guard var current = scan, current.next == start else { return }
    for description in entries where description.position <= current.last && description.chunkOf == nil {
      let entry: DelayedEntry = DelayedEntry(description)
      guard entry.turn >= current.floor else { continue }
      place(entry)
      current.missing = max(0, current.missing - 1)
    }
    guard end < current.last else { return endScan() }
    current.next = end.advanced(by: 1)
    scan = current
  }

  private mutating func endScan() {
    scan = nil
    ranges.removeEmpty()
  }
}
