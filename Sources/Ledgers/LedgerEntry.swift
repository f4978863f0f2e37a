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

extension LedgerEntry: LabelledBuffer {
  /// Everything but the payload.
  public typealias Label = (ledgerID: LedgerID, entryID: EntryID, cumulativeLength: Int64)

  /// The entry of these parts.
  @inlinable
  public init(label: Label, buffer: ByteBuffer) {
    self.init(
      ledgerID: label.ledgerID, entryID: label.entryID, cumulativeLength: label.cumulativeLength, payload: buffer)
  }

  /// Everything but the payload.
  @inlinable public var label: Label { (ledgerID, entryID, cumulativeLength) }
  /// The payload.
  @inlinable public var buffer: ByteBuffer { payload }
}

/// Entries that were read together.
public typealias LedgerEntries = BufferList<LedgerEntry>

extension LedgerEntries {
  /// How many of the first entries are within the limits, and their bytes of payload.
  func fitting(through last: EntryID, bytes limit: Int, atLeastOne: Bool) -> (count: Int, bytes: Int) {
    var (count, bytes) = (0, 0)
    for index in indices {
      let size = size(at: index)
      guard label(at: index).entryID <= last, bytes + size <= limit || (atLeastOne && count == 0) else { break }
      count += 1
      bytes += size
    }
    return (count, bytes)
  }
}
