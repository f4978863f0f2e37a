import Bytes

/// One entry as read back from a ledger, its digest verified.
public struct LedgerEntry: Equatable, Sendable {
  /// The ledger that holds it.
  public var ledgerID: LedgerID
  /// Its number in the ledger.
  public var entryID: EntryID
  /// Payload bytes of the ledger up to and including this entry.
  public var cumulativeLength: Int64
  /// What was appended.
  public var payload: ByteBuffer

  /// Makes an entry from its parts.
  @inlinable
  public init(ledgerID: LedgerID, entryID: EntryID, cumulativeLength: Int64, payload: ByteBuffer) {
    self.ledgerID = ledgerID
    self.entryID = entryID
    self.cumulativeLength = cumulativeLength
    self.payload = payload
  }
}

extension RandomAccessCollection<LedgerEntry> {
  /// How many of the first entries are within the limits, and their bytes of payload.
  func fitting(through last: EntryID, bytes limit: Int, atLeastOne: Bool) -> (count: Int, bytes: Int) {
    var (count, bytes) = (0, 0)
    for index in indices {
      let size = self[index].payload.readableBytes
      guard self[index].entryID <= last, bytes + size <= limit || (atLeastOne && count == 0) else { break }
      count += 1
      bytes += size
    }
    return (count, bytes)
  }
}

extension [LedgerEntry] {
  /// By index: a copy of each entry would count references.
  var payloadBytes: Int { indices.reduce(0) { $0 + self[$1].payload.readableBytes } }
}
