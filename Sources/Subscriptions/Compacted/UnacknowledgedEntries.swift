import Compaction
import Queues
import TopicLog

/// The entries that a `readCompacted` consumer has received and not acknowledged, in order.
///
/// The consumer never acknowledges what compaction removed. Everything before the first entry here is therefore done,
/// whether it was acknowledged or removed.
struct UnacknowledgedEntries {
  private struct Entry {
    let position: Position
    /// The position after the entry that was delivered before it.
    let first: Position
    /// The messages of a batch that remain, as set bits; nil for all.
    var remaining: [Int64]?
    var isDone: Bool { remaining?.allSatisfy { $0 == 0 } ?? false }
  }

  private let capacity: Int
  private var lastDelivered: Position?
  private var entries: Deque<Entry> = Deque()
  /// The entries in the list that are done, but follow one that is not.
  private var doneCount: Int = 0
  /// Entries delivered while the list was full. Only a cumulative acknowledgement or the cursor passes them.
  private var untracked: ClosedRange<Position>?

  init(capacity: Int = 100_000) { self.capacity = capacity }

  /// Nil if every delivered entry is acknowledged.
  var first: Position? { entries.first?.position ?? untracked?.lowerBound }

  mutating func delivered(_ position: Position, remaining: [Int64]?) {
    // Waiting for a tenth keeps the cost per entry constant.
    if entries.count >= capacity, doneCount > capacity / 10 { removeDone() }
    if untracked == nil, entries.count < capacity {
      entries.append(Entry(position: position, first: lastDelivered?.successor ?? position, remaining: remaining))
    } else {
      untracked = min(position, untracked?.lowerBound ?? position)...position
    }
    lastDelivered = position
  }

  private mutating func removeDone() {
    for _ in 0..<entries.count {
      if let entry: Entry = entries.popFirst(), !entry.isDone { entries.append(entry) }
    }
    doneCount = 0
  }

  /// - Parameter ackSet: the messages that remain unacknowledged; nil for none.
  /// - Returns: where the undelivered positions before the entry begin, and its remaining messages; nil if it is not listed.
  @discardableResult
  mutating func acknowledge(_ position: Position, ackSet: [Int64]?) -> (first: Position, remaining: [Int64])? {
    var (low, high): (Int, Int) = (0, entries.count)
    while low < high {
      let middle: Int = (low + high) / 2
      if entries[middle].position < position { low = middle + 1 } else { high = middle }
    }
    guard low < entries.count, entries[low].position == position, !entries[low].isDone else { return nil }
    let bits: [Int64] = ackSet ?? []
    entries[low].remaining = entries[low].remaining.map { zip($0, bits).map { $0 & $1 } } ?? bits
    if entries[low].isDone { doneCount += 1 }
    return (entries[low].first, entries[low].remaining ?? [])
  }

  /// Forgets the leading entries that are acknowledged here or by the cursor.
  mutating func removeAcknowledged(orWhere isAcknowledged: (Position) -> Bool) {
    while let entry: Entry = entries.first, entry.isDone || isAcknowledged(entry.position) {
      if entry.isDone { doneCount -= 1 }
      _ = entries.popFirst()
    }
  }

  mutating func removeAll(before next: Position) {
    removeAcknowledged { $0 < next }
    if let range: ClosedRange<Position> = untracked, range.lowerBound < next {
      untracked = next <= range.upperBound ? next...range.upperBound : nil
    }
  }
}
