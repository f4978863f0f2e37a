import BookieWire
import Bytes

/// No ledger comes near these numbers, and those of many ledgers can be added up without overflow.
package enum LedgerBounds {
  /// Of a ledger's entry count and of its length in bytes.
  package static let sizes: Range<Int64> = 0..<(1 << 48)
  /// -1 stands for no entry.
  package static let lastEntries: Range<Int64> = -1..<(1 << 48) - 1
}

extension LedgerEntryHeader {
  /// A digest proves only that the entry is intact: a bookie can compute one for any numbers.
  var isWithinBounds: Bool {
    LedgerBounds.lastEntries.contains(entryID) && LedgerBounds.lastEntries.contains(lastAddConfirmed)
      && LedgerBounds.sizes.contains(length)
  }
}

extension LedgerEntryCodec {
  /// The header of an entry that a bookie returned; nil if the entry is damaged or its numbers are impossible.
  func checkedHeader(of entry: ByteBuffer?, ledgerID: LedgerID, entryID: EntryID?) -> LedgerEntryHeader? {
    guard let entry, let (header, _) = try? decode(entry, ledgerID: ledgerID, entryID: entryID) else { return nil }
    return header.isWithinBounds ? header : nil
  }
}
