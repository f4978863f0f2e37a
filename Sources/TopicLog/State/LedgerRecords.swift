/// The entries of one ledger that are transaction records instead of messages.
struct LedgerRecords: Sendable {
  private var bits: LedgerBits
  /// Of the records before this entry, only the number is known. They are taken to be evenly spread.
  private(set) var exactFrom: Int64 = 0
  private(set) var count: Int64 = 0
  private(set) var bytes: Int64 = 0

  init(ledgerID: Int64) { bits = LedgerBits(ledgerID: ledgerID) }

  var ledgerID: Int64 { bits.ledgerID }
  /// How many entries have a bit in memory.
  var span: Int64 { bits.endEntry - bits.base * LedgerBits.chunkBits }

  /// Noting a record again changes nothing.
  mutating func note(_ entry: Int64, size: Int) {
    guard entry >= exactFrom, bits.set(entry, entry) == 1 else { return }
    count += 1
    bytes += Int64(size)
  }

  mutating func keepOnlyTotals() {
    exactFrom = max(exactFrom, bits.endOfSet)
    bits = LedgerBits(ledgerID: ledgerID)
  }

  func count(from entry: Int64) -> Int64 {
    entry <= 0 ? count : bits.count(from: entry) + estimate(among: exactFrom - entry)
  }

  func count(in entries: LedgerBits) -> Int64 {
    bits.count(alsoIn: entries) + estimate(among: entries.count - entries.count(from: exactFrom))
  }

  /// The first entry from `entry` on that is not known to be a record.
  func firstMessage(from entry: Int64) -> Int64 { bits.contains(entry) ? bits.firstClear(from: entry) : entry }

  private func estimate(among entries: Int64) -> Int64 {
    entries > 0 ? (count - bits.count).share(entries, of: exactFrom) : 0
  }

  // MARK: Saving

  /// The totals, and the bits of the last entries as far as `maxBytes` allow.
  func saved(maxBytes: Int) -> SavedRecordIndex.Ledger {
    var saved: SavedRecordIndex.Ledger = SavedRecordIndex.Ledger()
    (saved.ledgerID, saved.count, saved.size, saved.exactFrom) = (ledgerID, count, bytes, exactFrom)
    let (first, chunks): (Int64, [UInt8]) = bits.encodeLast(maxBytes: maxBytes)
    (saved.firstChunk, saved.chunks) = (first, .init(chunks))
    if first > bits.base { saved.exactFrom = max(exactFrom, min(bits.endOfSet, first * LedgerBits.chunkBits)) }
    return saved
  }

  /// Nil if the numbers do not fit the ledger.
  init?(_ saved: SavedRecordIndex.Ledger, of ledger: LedgerChain.Segment) {
    bits = LedgerBits(
      ledgerID: ledger.ledgerID, firstChunk: saved.firstChunk, decoding: Array(saved.chunks), entries: ledger.entries)
    (exactFrom, count, bytes) = (saved.exactFrom, saved.count, saved.size)
    guard (0...ledger.entries).contains(exactFrom), (0...ledger.size).contains(bytes),
      (bits.count...bits.count + exactFrom).contains(count), count <= ledger.entries
    else { return nil }
  }
}

extension Int64 {
  /// This number times `part / whole`, rounded down, with a fraction between 0 and 1.
  func share(_ part: Int64, of whole: Int64) -> Int64 {
    guard part > 0 else { return 0 }
    return part >= whole ? self : whole.dividingFullWidth(multipliedFullWidth(by: part)).quotient
  }
}
