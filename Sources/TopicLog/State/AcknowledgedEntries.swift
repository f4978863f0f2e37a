/// The entries acknowledged beyond a cursor's mark-delete position: an ordered set of ranges, kept as bits.
///
/// One bit an entry, in chunks that exist only where bits are set and shrink to nothing when they are full. Adding an
/// entry costs the same with one range and with 100,000; the number of ranges is kept up to date on the way.
struct AcknowledgedEntries: Sendable {
  /// A range of entries within one ledger, both ends inclusive.
  struct Range: Hashable, Sendable {
    var ledgerID: Int64
    var first: Int64
    var last: Int64
  }

  /// In the order of their ids.
  private var ledgers: [LedgerBits] = []
  /// Entries in the set.
  private(set) var count: Int64 = 0
  /// Ranges in the set; ranges do not span ledgers.
  private(set) var rangeCount = 0

  var isEmpty: Bool { count == 0 }

  private func floorIndex(_ ledgerID: Int64) -> (index: Int, found: Bool) {
    var low = 0
    var high = ledgers.count
    while low < high {
      let middle = (low + high) / 2
      if ledgers[middle].ledgerID < ledgerID { low = middle + 1 } else { high = middle }
    }
    return (low, low < ledgers.count && ledgers[low].ledgerID == ledgerID)
  }

  func contains(_ position: Position) -> Bool {
    let (index, found) = floorIndex(position.ledgerID)
    return found && ledgers[index].contains(position.entryID)
  }

  /// Adds an entry; false if it was there.
  mutating func insert(_ position: Position) -> Bool {
    insert(Range(ledgerID: position.ledgerID, first: position.entryID, last: position.entryID)) == 1
  }

  /// Adds a range; returns how many entries are new.
  @discardableResult
  mutating func insert(_ range: Range) -> Int64 {
    guard range.first >= 0, range.first <= range.last else { return 0 }
    let (index, found) = floorIndex(range.ledgerID)
    if !found { ledgers.insert(LedgerBits(ledgerID: range.ledgerID), at: index) }
    let before = ledgers[index].startCount(range.first, range.last + 1)
    let added = ledgers[index].set(range.first, range.last)
    rangeCount += (ledgers[index].contains(range.first - 1) ? 0 : 1) - before
    count += added
    return added
  }

  /// Removes everything up to and including `position`.
  mutating func remove(through position: Position) {
    guard count > 0 else { return }
    var (index, found) = floorIndex(position.ledgerID)
    for gone in ledgers[..<index] {
      count -= gone.count
      rangeCount -= gone.startCount(0, .max - 1)
    }
    if found {
      let before = ledgers[index].startCount(0, position.entryID == .max ? .max : position.entryID + 1)
      count -= ledgers[index].remove(through: position.entryID)
      rangeCount += (position.entryID < .max && ledgers[index].contains(position.entryID + 1) ? 1 : 0) - before
      if ledgers[index].count == 0 { index += 1 }
    }
    if index > 0 { ledgers.removeFirst(index) }
  }

  /// Removes everything.
  mutating func removeAll() {
    ledgers = []
    count = 0
    rangeCount = 0
  }

  /// The last entry of the range that holds `position`, or nil if it is not in the set.
  func endOfRange(at position: Position) -> Position? {
    let (index, found) = floorIndex(position.ledgerID)
    guard found, ledgers[index].contains(position.entryID) else { return nil }
    return Position(ledgerID: position.ledgerID, entryID: ledgers[index].firstClear(from: position.entryID) - 1)
  }

  /// The ranges in order, at most `limit` of them.
  func ranges(limit: Int) -> [Range] {
    var ranges: [Range] = []
    for ledger in ledgers {
      var from: Int64 = 0
      while ranges.count < limit, let first = ledger.firstSet(from: from) {
        let end = ledger.firstClear(from: first)
        ranges.append(Range(ledgerID: ledger.ledgerID, first: first, last: end - 1))
        from = end
      }
    }
    return ranges
  }

  /// The first entry of the set at or after `position`.
  func first(atOrAfter position: Position) -> Position? {
    for ledger in ledgers[floorIndex(position.ledgerID).index...] {
      let from = ledger.ledgerID == position.ledgerID ? max(0, position.entryID) : 0
      if let entry = ledger.firstSet(from: from) { return Position(ledgerID: ledger.ledgerID, entryID: entry) }
    }
    return nil
  }

  /// How many entries of the set are records.
  func count(in records: RecordIndex) -> Int64 { ledgers.reduce(0) { $0 + (records[$1.ledgerID]?.count(in: $1) ?? 0) } }

  // MARK: Saving

  /// Everything in few bytes, without what would make more than so many ranges or bytes; and how many entries that has.
  func bitmaps(maxRanges: Int, maxBytes: Int) -> (bitmaps: [CursorSnapshot.Bitmap], entries: Int64) {
    var bitmaps: [CursorSnapshot.Bitmap] = []
    var (entries, ranges, size) = (Int64(0), 0, 0)
    for ledger in ledgers where ranges < maxRanges && size < maxBytes {
      let encoded = ledger.encode(maxRanges: maxRanges - ranges, maxBytes: maxBytes - size)
      entries += encoded.entries
      ranges += encoded.ranges
      size += encoded.bytes.count
      bitmaps.append(
        .with {
          $0.ledgerID = ledger.ledgerID
          $0.firstChunk = ledger.base
          $0.chunks = .init(encoded.bytes)
        })
    }
    return (bitmaps, entries)
  }

  /// Adds what a bitmap has of a ledger that has nothing yet and holds `entries`.
  mutating func insert(_ bitmap: CursorSnapshot.Bitmap, entries: Int64) {
    let (index, found) = floorIndex(bitmap.ledgerID)
    let bits = LedgerBits(
      ledgerID: bitmap.ledgerID, firstChunk: bitmap.firstChunk, decoding: Array(bitmap.chunks), entries: entries)
    guard !found, bits.count > 0 else { return }
    count += bits.count
    rangeCount += bits.startCount(0, .max - 1)
    ledgers.insert(bits, at: index)
  }
}
