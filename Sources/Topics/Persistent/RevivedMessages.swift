import Access
import Bytes
import Compaction
import EventLoops
import Subscriptions
import TopicLog

/// Messages that an abort has hidden, and that an adoption commits. Cursors have acknowledged them without delivering them.
struct RevivedMessages: Equatable, Sendable {
  /// A part of an atomic transaction that a standby hides unless it got the commit before the restore: it has no marker to
  /// follow, or an abort as well.
  struct Disputed: Equatable, Sendable {
    let first: Position
    let last: Position
    /// Whether the last entry is a commit marker.
    let isMarked: Bool
  }

  /// The first message of each transaction in each ledger.
  var starts: [Position] = []
  /// Those of them that replicators skip while they are hidden.
  var unreplicated: [Position] = []
  var disputed: [Disputed] = []

  /// Moves subscriptions, replicators and compaction back, durably. It may be repeated as long as the topic has not served since.
  func rewindCursors(of log: TopicLog, local: OriginKey, order: CompactionOrder) async throws {
    guard !starts.isEmpty || !disputed.isEmpty else { return }
    let changed: [TopicCursor] = await log.eventLoop.perform {
      let durable: [TopicCursor] = log.cursors.values.filter(\.isDurable).sorted { Name($0.name) < Name($1.name) }
      return durable.filter { cursor in
        guard cursor.name == CompactionCursor.name else { return self.rewind(cursor, log, local: local) }
        return self.starts.min().map { CompactionCursor.reopen(cursor, of: log, at: $0, order: order) } ?? false
      }
    }
    for cursor in changed { try await cursor.flush() }
  }

  /// Returns whether the cursor has changed.
  private func rewind(_ cursor: TopicCursor, _ log: TopicLog, local: OriginKey) -> Bool {
    // Dispatch acknowledges hidden entries individually, also after a message that is still unacknowledged.
    let next: Position = log.position(after: cursor.markDelete)
    if IdleTopic.isSubscription(cursor.name) {
      guard let first: Position = starts.filter({ cursor.isAcknowledged($0) }).min() else { return false }
      Subscription.reset(unopened: cursor, to: min(first, next), local: local, nowMs: WallClock.nowMs())
      return true
    }
    guard Topic.isReplicatorCursor(cursor.name) else { return false }
    let stored: Position = cursor.properties[.storedLedger, .storedEntry] ?? .earliest
    // A watermark in a lost ledger was reached before the restore, when nothing was hidden.
    var delivered: Position = cursor.properties[.orphanedLedger, .orphanedEntry] ?? .earliest
    if log.adoptionTimes[stored.ledgerID] != nil { delivered = max(delivered, stored) }
    let hidden: [Disputed] = disputed.filter { !$0.isMarked || $0.last > delivered }
    for part in hidden { AdoptedRange(certainGapFrom: part.first, through: part.last).write(into: &cursor.properties) }
    let skipped: [Position] = unreplicated.filter { $0 > delivered && $0 != stored }
    guard let first: Position = skipped.min(), let last: Position = skipped.max() else { return !hidden.isEmpty }
    if stored > first {
      // The region has newer entries already, so the replicator records a gap.
      let range = AdoptedRange(firstLedger: first.ledgerID, lastLedger: first.ledgerID - 1, lastLocal: last)
      range.write(into: &cursor.properties)
    } else if first < next {
      cursor.rewind(to: first)
    }
    return true
  }
}
