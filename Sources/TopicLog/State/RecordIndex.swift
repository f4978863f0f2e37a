import Queues

/// Where the transaction records of a log are, so that backlogs can leave them out without reading anything.
///
/// Each ledger's totals are always exact. The positions of the oldest records are given up to bound memory and snapshots.
struct RecordIndex: Sendable {
  /// 2 MiB of bits, besides those of the current ledger.
  private static let maximumSpan: Int64 = 16 << 20

  /// The ledgers that have records, in order.
  private var ledgers: Deque<LedgerRecords> = []

  var isEmpty: Bool { ledgers.isEmpty }

  subscript(ledgerID: Int64) -> LedgerRecords? {
    ledgers[index(from: ledgerID)...].first.flatMap { $0.ledgerID == ledgerID ? $0 : nil }
  }

  /// The records of all later ledgers.
  func totals(after ledgerID: Int64) -> (count: Int64, bytes: Int64) {
    ledgers[index(from: ledgerID + 1)...].reduce((0, 0)) { ($0.count + $1.count, $0.bytes + $1.bytes) }
  }

  mutating func note(_ position: Position, size: Int) {
    let index: Int = index(from: position.ledgerID)
    if index == ledgers.count || ledgers[index].ledgerID != position.ledgerID {
      limitMemory(before: index)
      ledgers.insert(LedgerRecords(ledgerID: position.ledgerID), at: index)
    }
    ledgers[index].note(position.entryID, size: size)
  }

  mutating func remove(through ledgerID: Int64) {
    while let first = ledgers.first, first.ledgerID <= ledgerID { ledgers.removeFirst() }
  }

  private func index(from ledgerID: Int64) -> Int { ledgers.partitioningIndex { $0.ledgerID >= ledgerID } }

  private mutating func limitMemory(before end: Int) {
    var span: Int64 = 0
    for index in (0..<end).reversed() {
      if span > Self.maximumSpan { ledgers[index].keepOnlyTotals() } else { span += ledgers[index].span }
    }
  }

  // MARK: Saving

  /// - Parameter maxBytes: for the positions. The default is enough for at least 500,000 entries.
  func saved(maxBytes: Int = 64 << 10) -> SavedRecordIndex {
    var (saved, left): (SavedRecordIndex, Int) = (SavedRecordIndex(), maxBytes)
    for ledger in ledgers.reversed() {
      let part: SavedRecordIndex.Ledger = ledger.saved(maxBytes: left)
      left -= part.chunks.count
      saved.ledgers.append(part)
    }
    saved.ledgers.reverse()
    return saved
  }
}

extension RecordIndex {
  /// What was saved of the ledgers that still exist.
  init(_ saved: SavedRecordIndex, in chain: LedgerChain) {
    for part in saved.ledgers where part.ledgerID > ledgers.last?.ledgerID ?? -1 {
      if let ledger = chain.segment(part.ledgerID).flatMap({ LedgerRecords(part, of: $0) }) { ledgers.append(ledger) }
    }
  }
}

extension SavedRecordIndex {
  /// An upper estimate of its encoded size.
  var byteCount: Int { ledgers.reduce(0) { $0 + 40 + $1.chunks.count } }
}
