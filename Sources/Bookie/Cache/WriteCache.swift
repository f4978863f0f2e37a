import Bytes

/// The two halves: one takes adds while the other is being flushed.
struct WriteCache {
  /// The place of a batch.
  struct Place: Equatable {
    var half: Int
    var segment: UInt32
  }

  private let halfCapacity: Int
  private(set) var active = WriteCacheHalf()
  private(set) var flushing: WriteCacheHalf?
  private var refused = RefusedEntries()
  /// Refused too, but served, because an earlier copy may be stored. That copy may also be damaged or missing.
  private var refusedRepeats = RefusedEntries()
  /// Halves that were active before this one.
  private var halves = 0

  /// A cache of `capacity` bytes over both halves.
  init(capacity: Int) {
    halfCapacity = max(1, capacity / 2)
  }

  var byteCount: Int { active.byteCount + (flushing?.byteCount ?? 0) }
  var entryCount: Int { active.entryCount + (flushing?.entryCount ?? 0) }

  /// Whether the active half takes no more. A batch may overshoot once, by its own size.
  var isActiveFull: Bool { active.byteCount >= halfCapacity }

  /// Whether adds have to wait for the end of a flush. Recovery has an eighth of a half to itself.
  func isFull(isUrgent: Bool = false) -> Bool {
    guard flushing != nil else { return false }
    return active.byteCount >= (isUrgent ? halfCapacity + halfCapacity / 8 : halfCapacity)
  }

  @discardableResult
  mutating func insert(
    _ segment: EntrySegment, _ entries: [(ledgerID: Int64, entryID: Int64, location: EntrySegment.Location)],
    places: EntryPlaces? = nil
  ) -> Place {
    let place = Place(half: halves, segment: active.insert(segment, entries, places: places))
    guard !refused.isEmpty || !refusedRepeats.isEmpty else { return place }
    for entry in entries {
      refused.remove(ledgerID: entry.ledgerID, entryID: entry.entryID)
      refusedRepeats.remove(ledgerID: entry.ledgerID, entryID: entry.entryID)
    }
    return place
  }

  /// The journal has refused an entry that came with the batch at `place`. Once it is flushed it is durable all the same, and
  /// what has come in its stead may be in the journal.
  mutating func refuse(ledgerID: Int64, entryID: Int64, at place: Place, isRepeat: Bool = false) {
    let present =
      active.item(ledgerID: ledgerID, entryID: entryID).map { Place(half: halves, segment: $0.segment) }
      ?? flushing?.item(ledgerID: ledgerID, entryID: entryID).map { Place(half: halves - 1, segment: $0.segment) }
    guard present == place else { return }
    if isRepeat {
      refusedRepeats.insert(ledgerID: ledgerID, entryID: entryID)
    } else {
      refused.insert(ledgerID: ledgerID, entryID: entryID)
    }
  }

  /// Whether an entry is served although the journal has refused it.
  func isRefusedRepeat(ledgerID: Int64, entryID: Int64) -> Bool {
    refusedRepeats.contains(ledgerID: ledgerID, entryID: entryID)
  }

  /// Whether an entry is here only, and not in the journal.
  func isRefused(ledgerID: Int64, entryID: Int64) -> Bool {
    !refused.isEmpty && refused.contains(ledgerID: ledgerID, entryID: entryID)
  }

  /// The entry; nil if it is not here, or here only.
  func entry(ledgerID: Int64, entryID: Int64) -> ByteBuffer? {
    guard !isRefused(ledgerID: ledgerID, entryID: entryID) else { return nil }
    return active.entry(ledgerID: ledgerID, entryID: entryID) ?? flushing?.entry(ledgerID: ledgerID, entryID: entryID)
  }

  /// Takes some of the entries that a batch read wants next.
  /// - Returns: the first entry from there on that is here, and so newer than any copy of it in an entry log.
  func fill(_ batch: inout BatchFilling) -> Int64 {
    let newer = active.items(of: batch.ledgerID, from: batch.next)
    let older = flushing?.items(of: batch.ledgerID, from: batch.next) ?? []
    let firstNewer = newer.first?.entryID ?? .max
    // Large entries are copied, and adds wait meanwhile.
    let enough = batch.bytes + 128 << 10
    func take(_ items: ArraySlice<WriteCacheHalf.Item>, of half: WriteCacheHalf, before end: Int64) {
      for item in items {
        guard item.entryID < end, batch.bytes < enough, !isRefused(ledgerID: batch.ledgerID, entryID: item.entryID),
          batch.take(item.entryID, half.entry(item))
        else { return }
      }
    }
    if let flushing { take(older, of: flushing, before: firstNewer) }
    take(newer, of: active, before: .max)
    return min(firstNewer, older.first?.entryID ?? .max)
  }

  /// The last entry of a ledger that counts, `last` being the last one there is, and `flushed` the last one on disk.
  func lastEntry(of ledgerID: Int64, _ last: Int64, flushed: Int64) -> Int64 {
    guard isRefused(ledgerID: ledgerID, entryID: last) else { return last }
    let stored = entryIDs(of: ledgerID).filter { !isRefused(ledgerID: ledgerID, entryID: $0) }
    return max(flushed, stored.max() ?? flushed)
  }

  /// Whether anything of the ledger is here.
  func contains(ledgerID: Int64) -> Bool {
    active.contains(ledgerID: ledgerID) || flushing?.contains(ledgerID: ledgerID) ?? false
  }

  /// Whether the entry is here, even if the journal has refused it.
  func contains(ledgerID: Int64, entryID: Int64) -> Bool {
    (active.item(ledgerID: ledgerID, entryID: entryID) ?? flushing?.item(ledgerID: ledgerID, entryID: entryID)) != nil
  }

  /// The entries of a ledger, in no order.
  func entryIDs(of ledgerID: Int64) -> [Int64] {
    active.items(of: ledgerID).map(\.entryID) + (flushing?.items(of: ledgerID).map(\.entryID) ?? [])
  }

  /// Makes the active half the flushing one. False if a flush is under way.
  mutating func swap() -> Bool {
    guard flushing == nil else { return false }
    flushing = active
    active = WriteCacheHalf()
    halves += 1
    return true
  }

  /// The flushing half is readable from the entry log now.
  mutating func flushed() {
    flushing = nil
    refused.keep { [active] in active.entry(ledgerID: $0, entryID: $1) != nil }
    refusedRepeats.keep { [active] in active.item(ledgerID: $0, entryID: $1) != nil }
  }

  mutating func remove(ledgerID: Int64) {
    active.remove(ledgerID: ledgerID)
  }
}
