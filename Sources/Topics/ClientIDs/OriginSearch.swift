import Access
import TopicLog

/// Converts between the entry numbers of a log and ``ReadPosition``. If it cannot be exact, it errs towards repeating entries.
struct OriginSearch {
  struct Entry: Sendable {
    /// Nil for an entry from Apache Pulsar, whose positions are not reliably ordered.
    var mark: ReadPosition.Mark?
    /// Local and replicated messages up to this entry. They allow jumping over long runs of either kind.
    var counts: (local: Int64, replicated: Int64)?
    /// No reader gets it, so it is no reason to start earlier.
    var isHidden: Bool = false
  }

  /// Returns at least one entry, and at most `limit`.
  typealias Read = @Sendable (_ index: Int64, _ limit: Int) async throws -> [Entry]

  private static let batchSize: Int64 = 16

  let local: OriginKey
  /// The last stored entry of each other Meridian origin, and the last of this one that a refill has returned.
  let watermarks: [ReadPosition.Mark]
  let count: Int64
  /// Limits the batches that are scanned, which only a topic with three or more origins can exhaust.
  var budget: Int = 2048
  let read: Read

  /// Describes the place `position`, which entry number `index` is at or follows.
  mutating func describe(_ position: Position, at index: Int64, isEntry: Bool) async throws -> ReadPosition {
    var result = ReadPosition(unread: [.init(local, position)])
    if isEntry { result.entry = try await read(index, 1).first?.mark }
    for var watermark in watermarks where watermark.origin != local {
      let found = try await next(of: watermark.origin, in: index..<count)
      if let mark = found.mark {
        result.unread.append(mark)
      } else if found.index == count, watermark.position.entryID < .max {
        watermark.position.entryID += 1
        result.unread.append(watermark)
      }
    }
    if watermarks.contains(where: { $0.origin == local }) {
      // Other regions know the entries that a refill has returned by their old, lower positions.
      let found = try await next(of: local, in: index..<count, findsRestored: true)
      let bound: Position = found.index == count ? position : Position(ledgerID: 0, entryID: 0)
      result.unread[0].position = min(position, found.mark?.position ?? bound)
    }
    return result
  }

  /// The first entry that does not precede `place` in the other region, and whether it is the entry at that place.
  mutating func locate(_ place: ReadPosition, hasPulsarEntries: Bool) async throws -> (index: Int64, isExact: Bool) {
    var first = count
    for last in [ReadPosition.Mark(local, .latest)] + watermarks {
      var start: Int64 = 0
      if let unread = place.unread.first(where: { $0.origin == last.origin }) {
        guard unread.position <= last.position else { continue }
        start = try await endOfEntries(before: unread, below: first)
      }
      let isRestored: Bool = last.origin == local && last.position != .latest
      first = try await next(of: last.origin, in: start..<first, findsRestored: isRestored) {
        !$0.isHidden || $0.mark == place.entry
      }.index
    }
    if hasPulsarEntries { first = try await next(of: nil, in: 0..<first).index }
    guard first < count, let entry = place.entry else { return (first, false) }
    let isExact: Bool = try await read(first, 1).first?.mark == entry
    return (first, isExact)
  }

  /// Whether the log has an entry of the mark's origin and ledger that is not after the mark.
  mutating func hasEntry(inLedgerUpTo mark: ReadPosition.Mark) async throws -> Bool {
    var bound: ReadPosition.Mark = mark
    bound.position.entryID = 0
    let start: Int64 = try await endOfEntries(before: bound, below: count)
    guard let found = try await next(of: mark.origin, in: start..<count).mark?.position else { return false }
    return found.ledgerID == mark.position.ledgerID && found.entryID <= max(0, mark.position.entryID)
  }

  /// The number after the origin's last entry that precedes `mark`, or a lower one.
  private mutating func endOfEntries(before mark: ReadPosition.Mark, below end: Int64) async throws -> Int64 {
    var (low, high) = (Int64(0), end)
    while low < high {
      let middle = low + (high - low) / 2
      let found = try await next(of: mark.origin, in: middle..<high)
      if let position = found.mark?.position, position < mark.position { low = found.index + 1 } else { high = middle }
    }
    return low
  }

  /// The first entry of an origin. Without one, the end of the range, or the entry at which the budget ran out.
  private mutating func next(
    of origin: OriginKey?, in range: Range<Int64>, findsRestored: Bool = false,
    where matches: (Entry) -> Bool = { _ in true }
  ) async throws -> (
    index: Int64, mark: ReadPosition.Mark?
  ) {
    let isLocal = origin == local
    var index = range.lowerBound
    while index < range.upperBound, budget > 0 {
      budget -= 1
      let batch = try await read(index, Int(min(Self.batchSize, range.upperBound - index)))
      if let offset = batch.firstIndex(where: { $0.mark?.origin == origin && matches($0) }) {
        return (index + Int64(offset), batch[offset].mark)
      }
      index += Int64(batch.count)
      guard batch.allSatisfy({ ($0.mark?.origin == local) != isLocal }), let before = batch.last?.counts else {
        continue
      }
      // Restored entries count as replicated, and precede the first local one.
      if findsRestored, before.local == 0 { continue }
      var high = range.upperBound
      // A run often fills the whole range, so the last entry is tried first.
      var probe = high - 1
      while index < high {
        let counts = try await read(probe, 1).first?.counts
        let isInRun = isLocal ? counts?.local == before.local : counts?.replicated == before.replicated
        if isInRun { index = probe + 1 } else { high = probe }
        probe = index + (high - index) / 2
      }
    }
    return (index, nil)
  }
}
