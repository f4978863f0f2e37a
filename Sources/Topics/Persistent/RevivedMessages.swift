import Access
import Bytes
import Compaction
import EventLoops
import Subscriptions
import TopicLog

/// Messages that an abort has hidden, and that an adoption commits. Cursors have acknowledged them without delivering them.
struct RevivedMessages: Equatable, Sendable {
  /// The first message of each transaction in each ledger.
  var starts: [Position] = []
  /// Those of them that replicators skip while they are hidden.
  var unreplicated: [Position] = []
  /// The same for atomic transactions that are committed without a marker, which no standby can then follow.
  var unmarked: [Position] = []

  /// Moves subscriptions, replicators and compaction back, durably. It may be repeated as long as the topic has not served since.
  func rewindCursors(of log: TopicLog, local: OriginKey, order: CompactionOrder) async throws {
    guard !starts.isEmpty || !unmarked.isEmpty else { return }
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
    let uncommitted: [Position] = unmarked.filter { $0 > delivered }
    let skipped: [Position] = unreplicated.filter { $0 > delivered && $0 != stored } + uncommitted
    guard let first: Position = skipped.min(), let last: Position = skipped.max() else { return false }
    if stored > first || !uncommitted.isEmpty {
      // The region has newer entries already, or has these without their commit, so the replicator records a gap.
      let range = AdoptedRange(firstLedger: first.ledgerID, lastLedger: first.ledgerID - 1, lastLocal: last)
      range.write(into: &cursor.properties)
    } else if first < next {
      cursor.rewind(to: first)
    }
    return true
  }
}
