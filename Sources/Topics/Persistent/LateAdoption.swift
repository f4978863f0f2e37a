import Access
import Bytes
import Compaction
import EventLoops
import PulsarWire
import Subscriptions
import TopicLog

/// Adopted ledgers that precede newer entries of the log. Cursors have passed them unread, and the counters omit them.
struct LateAdoption: Sendable {
  private let firstLedger: Int64
  /// The log has only adopted ledgers from the first one through this one.
  private let lastLedger: Int64
  private var lastLocal: Position?
  private var counters: TopicCounters = TopicCounters()

  private init(firstLedger: Int64, lastLedger: Int64) {
    (self.firstLedger, self.lastLedger) = (firstLedger, lastLedger)
  }

  /// Reads the ledgers; nil if the log has had no newer entry.
  static func read(_ ledgers: [Int64], of log: TopicLog) async throws -> LateAdoption? {
    guard var adoption: LateAdoption = await log.eventLoop.perform({ locate(ledgers, in: log) }) else { return nil }
    for ledger in ledgers.sorted() where ledger >= 0 {
      try await HistoryReader(loading: log).forEachPage(
        from: Position(ledgerID: ledger, entryID: 0), through: Position(ledgerID: ledger, entryID: .max)
      ) { page in
        for entry in page.entries { adoption.note(entry) }
      }
    }
    return adoption
  }

  private static func locate(_ ledgers: [Int64], in log: TopicLog) -> LateAdoption? {
    let present: Set<Int64> = Set(ledgers.filter { log.contains(Position(ledgerID: $0, entryID: 0)) })
    guard let first: Int64 = present.min() else { return nil }
    var last: Int64 = first
    while let next = log.firstPosition(atOrAfter: Position(ledgerID: last + 1, entryID: 0)),
      present.contains(next.ledgerID)
    {
      last = next.ledgerID
    }
    // The newer entries may have been trimmed already.
    guard max(log.lastConfirmed, log.trimmedThrough).ledgerID > last else { return nil }
    return LateAdoption(firstLedger: first, lastLedger: last)
  }

  private mutating func note(_ stored: LogEntry) {
    guard let entry = try? HistoryEntry(stored, outcome: .visible) else { return lastLocal = stored.position }
    let isLocal: Bool = entry.origin == nil && !entry.metadata.isReplicated
    counters.add(messages: entry.messages, bytes: entry.bytes, isLocal: isLocal)
    if isLocal { lastLocal = stored.position }
  }

  /// Without this, the lag would omit the adopted messages.
  func count(in total: inout TopicCounters) {
    total.nextIndex &+= counters.nextIndex
    total.localMessages &+= counters.localMessages
    total.localBytes &+= counters.localBytes
  }

  /// Moves subscriptions, replicators and compaction back, durably. It may be repeated as long as the topic has not served since.
  func rewindCursors(of log: TopicLog, local: OriginKey, order: CompactionOrder) async throws {
    let changed: [TopicCursor] = await log.eventLoop.perform {
      let durable: [TopicCursor] = log.cursors.values.filter(\.isDurable).sorted { Name($0.name) < Name($1.name) }
      let first: Position = Position(ledgerID: self.firstLedger, entryID: 0)
      return durable.filter { cursor in
        cursor.name == CompactionCursor.name
          ? CompactionCursor.reopen(cursor, of: log, at: first, order: order) : self.rewind(cursor, local: local)
      }
    }
    for cursor in changed { try await cursor.flush() }
  }

  /// Returns whether the cursor has changed.
  private func rewind(_ cursor: TopicCursor, local: OriginKey) -> Bool {
    let first: Position = Position(ledgerID: firstLedger, entryID: 0)
    let hasPassed: Bool = cursor.markDelete.ledgerID > lastLedger
    // Also a subscription that is newer than the entries: the restore may have lost it, and its consumer created it again.
    if IdleTopic.isSubscription(cursor.name) {
      if hasPassed { Subscription.reset(unopened: cursor, to: first, local: local, nowMs: WallClock.nowMs()) }
      return hasPassed
    }
    guard Topic.isReplicatorCursor(cursor.name), let lastLocal else { return false }
    let range = AdoptedRange(firstLedger: firstLedger, lastLedger: lastLedger, lastLocal: lastLocal)
    if let held: Position = cursor.properties[.orphanedLedger, .orphanedEntry], range.isDelivered(by: held) {
      return false
    }
    // A cursor that has not passed them may still have sent newer entries.
    range.write(into: &cursor.properties)
    let stored: Position = cursor.properties[.storedLedger, .storedEntry] ?? .earliest
    if hasPassed, stored.ledgerID <= lastLedger { cursor.rewind(to: first) }
    return true
  }
}
