import Queues

/// What a subscription has acknowledged out of order while it continues in the compacted view, before its mark-delete position.
///
/// A view is sparse and its ledgers may be trimmed, so a range includes the removed entries and can span ledgers.
package struct ViewAcknowledgements: Sendable {
  /// Twice as many are kept as are saved, so the cursor has warned before any is dropped.
  private static let savedRanges: Int = 100_000
  private static let savedPartial: Int = 10_000
  private static let savedPartialBytes: Int = 64 << 10

  /// In order, and not adjacent.
  private(set) var ranges: Deque<Range<Position>> = []
  private(set) var partial: PartialBatches = PartialBatches()

  package var isEmpty: Bool { ranges.isEmpty && partial.isEmpty }

  package func contains(_ position: Position) -> Bool {
    let index: Int = ranges.partitioningIndex { $0.upperBound > position }
    return index < ranges.count && ranges[index].contains(position)
  }

  /// The unacknowledged messages of a partly acknowledged batch, as set bits.
  package func remainingBits(at position: Position) -> [Int64]? { partial[position]?.map { Int64(bitPattern: $0) } }

  /// - Parameters:
  ///   - first: the subscription needs nothing from here up to the entry.
  ///   - remaining: the messages that are still unacknowledged; empty for none.
  package mutating func acknowledge(_ position: Position, from first: Position, remaining: [Int64]) {
    guard position.entryID < .max, !contains(position) else { return }
    guard partial.acknowledge(position, ackSet: remaining, batchSize: nil) == .nothing else {
      if partial.count > 2 * Self.savedPartial { partial.remove(position) }
      return
    }
    insert(min(first, position)..<Position(ledgerID: position.ledgerID, entryID: position.entryID + 1))
  }

  package mutating func remove(before start: Position) {
    while let first = ranges.first, first.upperBound <= start { ranges.removeFirst() }
    while let first = partial.first(atOrAfter: .earliest), first < start { partial.remove(through: first) }
  }

  private mutating func insert(_ new: Range<Position>) {
    let first: Int = ranges.partitioningIndex { $0.upperBound >= new.lowerBound }
    let end: Int = ranges.partitioningIndex { $0.lowerBound > new.upperBound }
    if first < end {
      ranges[first] = min(new.lowerBound, ranges[first].lowerBound)..<max(new.upperBound, ranges[end - 1].upperBound)
      for _ in first + 1..<end { _ = ranges.remove(at: first + 1) }
    } else if ranges.count < 2 * Self.savedRanges {
      ranges.insert(new, at: first)
    }
  }

  // MARK: Saving

  /// Returns how many ranges and batches it leaves out.
  func save(to snapshot: inout CursorSnapshot, maxRanges: Int, maxPartial: Int) -> Int {
    var previous: Position = .earliest
    func write(_ bound: Position) {
      snapshot.viewRanges.append(bound.ledgerID &- previous.ledgerID)
      snapshot.viewRanges.append(
        bound.ledgerID == previous.ledgerID ? bound.entryID &- previous.entryID : bound.entryID)
      previous = bound
    }
    for range in ranges.prefix(min(maxRanges, Self.savedRanges)) {
      write(range.lowerBound)
      write(range.upperBound)
    }
    let batches = partial.packed(limit: min(maxPartial, Self.savedPartial), maxBytes: Self.savedPartialBytes)
    if batches.count > 0 { snapshot.viewPartial = batches.ledgers }
    return ranges.count - snapshot.viewRanges.count / 4 + partial.count - batches.count
  }
}

extension ViewAcknowledgements {
  init(_ snapshot: CursorSnapshot) {
    var previous: Position = .earliest
    func read(at index: Int) -> Position {
      let (ledgers, entry): (Int64, Int64) = (snapshot.viewRanges[index], snapshot.viewRanges[index + 1])
      previous = Position(
        ledgerID: previous.ledgerID &+ ledgers, entryID: ledgers == 0 ? previous.entryID &+ entry : entry)
      return previous
    }
    for range in 0..<snapshot.viewRanges.count / 4 {
      let (first, end): (Position, Position) = (read(at: 4 * range), read(at: 4 * range + 2))
      if first < end { insert(first..<end) }
    }
    for ledger in snapshot.viewPartial {
      var reader: PartialReader = PartialReader(Array(ledger.entries))
      while let (entry, words) = reader.next() {
        partial.restore(Position(ledgerID: ledger.ledgerID, entryID: entry), words: words)
      }
    }
  }
}
