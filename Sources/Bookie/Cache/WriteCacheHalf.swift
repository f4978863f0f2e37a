import Bytes

/// Entries that the index does not know yet, in the order in which an entry log will have them.
struct WriteCacheHalf {
  /// An entry of one ledger.
  struct Item {
    var entryID: Int64
    var segment: UInt32
    var location: EntrySegment.Location
  }

  private var ledgers: [Int64: [Item]] = [:]
  private var segments: [EntrySegment] = []
  /// Of the segments that may bypass the journal.
  private var places: [UInt32: EntryPlaces] = [:]
  /// Bytes of all entries, replaced ones included.
  private(set) var byteCount = 0
  /// Entries that can be read.
  private(set) var entryCount = 0

  var isEmpty: Bool { entryCount == 0 }

  /// Adds the entries of one batch with the segment that holds them. Returns the segment's number.
  @discardableResult
  mutating func insert(
    _ segment: EntrySegment, _ entries: [(ledgerID: Int64, entryID: Int64, location: EntrySegment.Location)],
    places: EntryPlaces? = nil
  ) -> UInt32 {
    let index = UInt32(segments.count)
    segments.append(segment)
    if let places { self.places[index] = places }
    var start = 0
    while start < entries.count {
      // Most batches are of one ledger: it is looked up once for all entries of it that follow each other.
      let ledgerID = entries[start].ledgerID
      var end = start + 1
      while end < entries.count, entries[end].ledgerID == ledgerID { end += 1 }
      Self.insert(entries[start..<end], index, into: &ledgers[ledgerID, default: []], &byteCount, &entryCount)
      start = end
    }
    return index
  }

  private static func insert(
    _ entries: ArraySlice<(ledgerID: Int64, entryID: Int64, location: EntrySegment.Location)>, _ segment: UInt32,
    into items: inout [Item], _ byteCount: inout Int, _ entryCount: inout Int
  ) {
    for entry in entries {
      byteCount += Int(entry.location.length) + MemoryLayout<Item>.stride
      let item = Item(entryID: entry.entryID, segment: segment, location: entry.location)
      if !insert(item, into: &items) { entryCount += 1 }
    }
  }

  /// Returns whether an entry of the same number was replaced.
  private static func insert(_ item: Item, into items: inout [Item]) -> Bool {
    guard let last = items.last, last.entryID >= item.entryID else {
      items.append(item)
      return false
    }
    let index = position(of: item.entryID, in: items)
    if index < items.count && items[index].entryID == item.entryID {
      items[index] = item
      return true
    }
    items.insert(item, at: index)
    return false
  }

  /// The entry; nil if it is not here.
  func entry(ledgerID: Int64, entryID: Int64) -> ByteBuffer? {
    item(ledgerID: ledgerID, entryID: entryID).map { entry($0) }
  }

  /// Where the entry is; nil if it is not here.
  func item(ledgerID: Int64, entryID: Int64) -> Item? {
    guard let items = ledgers[ledgerID] else { return nil }
    let index = Self.position(of: entryID, in: items)
    guard index < items.count, items[index].entryID == entryID else { return nil }
    return items[index]
  }

  /// Whether anything of the ledger is here.
  func contains(ledgerID: Int64) -> Bool { ledgers[ledgerID] != nil }

  /// The bytes of an item.
  func entry(_ item: Item) -> ByteBuffer {
    segments[Int(item.segment)].entry(at: item.location)
  }

  /// Where entries of a segment are that bypassed the journal; nil if none has.
  func places(ofSegment segment: UInt32) -> EntryPlaces.Table? { places[segment]?.table }

  /// Appends an item to an entry log.
  func write(_ item: Item, ledgerID: Int64, to log: EntryLogWriter) throws(BookieError) {
    // Through a span the segment is not copied for each entry.
    try segments.span[Int(item.segment)].write(item.location, ledgerID: ledgerID, to: log)
  }

  /// The items of a ledger from an entry on.
  func items(of ledgerID: Int64, from entryID: Int64) -> ArraySlice<Item> {
    let items = items(of: ledgerID)
    return items[Self.position(of: entryID, in: items)...]
  }

  /// The ledgers in order.
  var sortedLedgers: [Int64] { ledgers.keys.sorted() }

  /// The entries of a ledger in order.
  func items(of ledgerID: Int64) -> [Item] { ledgers[ledgerID] ?? [] }

  /// Forgets a ledger that was deleted.
  mutating func remove(ledgerID: Int64) {
    entryCount -= ledgers.removeValue(forKey: ledgerID)?.count ?? 0
  }

  /// Index of the first item that is not before `entryID`.
  private static func position(of entryID: Int64, in items: [Item]) -> Int {
    var low = 0
    var high = items.count
    while low < high {
      let middle = (low + high) / 2
      if items[middle].entryID < entryID { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
