/// A cursor's backlog as users and quotas see it: without the records of transactions.
package struct MessageBacklog: Equatable, Sendable {
  /// The unacknowledged entries with messages.
  package let entries: Int64
  /// The bytes of all messages from the first unacknowledged one on.
  package let bytes: Int64
}

extension CursorState {
  func messageBacklog(in chain: LedgerChain) -> MessageBacklog {
    guard let first: Position = firstMessage(in: chain) else { return MessageBacklog(entries: 0, bytes: 0) }
    let done: Int64 = acknowledged.count - acknowledged.count(in: chain.records)
    // An estimate must not hide a backlog.
    return MessageBacklog(
      entries: max(1, chain.messageCount(after: markDelete) - done), bytes: chain.messageSize(from: first))
  }

  /// The first unacknowledged entry that is not a record.
  func firstMessage(in chain: LedgerChain) -> Position? {
    var passed: Position = markDelete
    while let next: Position = chain.firstMessage(after: passed) {
      guard let end: Position = acknowledged.endOfRange(at: next) else { return next }
      passed = end
    }
    return nil
  }
}

extension LedgerChain {
  func firstMessage(after position: Position) -> Position? {
    var next: Position? = first(after: position)
    while let at: Position = next, let entry: Int64 = records[at.ledgerID]?.firstMessage(from: at.entryID),
      entry > at.entryID
    {
      next = first(atOrAfter: Position(ledgerID: at.ledgerID, entryID: entry))
    }
    return next
  }

  /// The entries after `position` that are not records.
  func messageCount(after position: Position) -> Int64 {
    guard !records.isEmpty, let next: Position = first(after: position) else { return entryCount(after: position) }
    let inLedger: Int64 = records[next.ledgerID]?.count(from: next.entryID) ?? 0
    return entryCount(after: position) - inLedger - records.totals(after: next.ledgerID).count
  }

  /// The bytes of the messages from `position` on: exact at ledger borders, and by the mean message size within a ledger.
  func messageSize(from position: Position) -> Int64 {
    guard let next: Position = first(atOrAfter: position), let ledger: Segment = segment(next.ledgerID) else {
      return 0
    }
    guard let own: LedgerRecords = records[next.ledgerID] else {
      return size(from: next) - records.totals(after: next.ledgerID).bytes
    }
    let messages: Int64 = ledger.entries - next.entryID - own.count(from: next.entryID)
    return (ledger.size - own.bytes).share(messages, of: ledger.entries - own.count) + messageSize(after: ledger)
  }

  /// The bytes of the messages from an entry on, by its offset in its ledger. The sizes of single records are not known,
  /// so in a ledger with records this is the lower of two estimates: messages are evicted because of it.
  func messageSize(from position: Position, offset: Int64) -> Int64 {
    guard let ledger: Segment = segment(position.ledgerID) else { return messageSize(from: position) }
    let (rest, later): (Int64, Int64) = (ledger.size - offset, messageSize(after: ledger))
    guard let own: LedgerRecords = records[ledger.ledgerID] else { return rest + later }
    let count: Int64 = position.entryID < own.exactFrom ? own.count : own.count(from: position.entryID)
    return min(messageSize(from: position), max(1, rest - own.bytes.share(count, of: own.count)) + later)
  }

  func messageSize(after ledger: Segment) -> Int64 {
    size(from: Position(ledgerID: ledger.ledgerID + 1, entryID: 0)) - records.totals(after: ledger.ledgerID).bytes
  }
}
