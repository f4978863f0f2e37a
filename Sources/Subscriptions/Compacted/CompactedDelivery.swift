import Bytes
import Compaction
import TopicLog

/// The part of a subscription that serves `readCompacted` consumers. Confined to the topic's loop.
final class CompactedDelivery {
  let compaction: TopicCompaction
  let reader: CompactedReader
  /// Whether the subscription's active consumer reads compacted.
  var isActive: Bool = false
  /// Nothing is delivered until the cursor has saved the consumer's ``TableRun``.
  var isSavingRun: Bool = false
  private let cursor: TopicCursor
  private var unacknowledged: UnacknowledgedEntries = UnacknowledgedEntries()

  init(_ compaction: TopicCompaction, cursor: TopicCursor) {
    self.compaction = compaction
    self.cursor = cursor
    reader = CompactedReader(compaction, cursor: cursor)
  }

  /// See ``CompactedStart``.
  var start: Position? {
    get { CompactedStart.position(of: cursor) }
    set { CompactedStart.set(newValue, of: cursor) }
  }

  /// Everything is about to be read and delivered again.
  func rewind() { unacknowledged = UnacknowledgedEntries() }

  func isAcknowledged(_ position: Position) -> Bool {
    if position <= cursor.markDelete, let start { return position < start || cursor.inView.contains(position) }
    return cursor.isAcknowledged(position)
  }

  /// The messages of a batch that are neither acknowledged nor compacted out; nil for all.
  func remainingBits(of entry: LogEntry, messages: Int) -> [Int64]? {
    let unacknowledged: [Int64]? =
      cursor.remainingBatchBits(entry.position) ?? cursor.inView.remainingBits(at: entry.position)
    let kept: [Int64]? =
      entry.position <= compaction.view.horizon
      ? CompactedBatch.remainingBits(of: entry.payload, messages: messages)
      : CompactedBatch.checkedBits(of: entry.payload, messages: messages)
    guard let kept else { return unacknowledged }
    return unacknowledged.map { zip($0, kept).map { $0 & $1 } } ?? kept
  }

  func delivered(_ position: Position, remaining: [Int64]?) { unacknowledged.delivered(position, remaining: remaining) }

  func acknowledge(_ id: Acknowledgement, isCumulative: Bool) {
    let (first, remaining): (Position, [Int64]) =
      unacknowledged.acknowledge(id.position, ackSet: id.effectiveAckSet) ?? (id.position, id.ackSet ?? [])
    // Also for entries of the log: the mark-delete position passes them while an earlier one of the view is open.
    if let start, id.position >= start {
      cursor.editInView { $0.acknowledge(id.position, from: first, remaining: remaining) }
    }
    guard isCumulative else { return }
    let next: Position = id.effectiveAckSet == nil ? id.position.successor : id.position
    unacknowledged.removeAll(before: next)
    start = start.map { max($0, next) }
  }

  /// Moves the cursor over everything before the first entry that the consumer has yet to acknowledge or receive.
  /// Returns whether the subscription may have moved.
  func settle(frontier: Position) -> Bool {
    let before: (markDelete: Position, start: Position?) = (cursor.markDelete, start)
    unacknowledged.removeAll(before: min(start ?? .latest, cursor.markDelete.successor))
    unacknowledged.removeAcknowledged(orWhere: isAcknowledged)
    let next: Position = unacknowledged.first ?? frontier
    if let done: Position = cursor.log.position(before: next) { cursor.acknowledgeCumulative(done) }
    start = start.flatMap { max($0, next) <= cursor.markDelete ? max($0, next) : nil }
    return before.markDelete != cursor.markDelete || before.start != nil
  }
}
