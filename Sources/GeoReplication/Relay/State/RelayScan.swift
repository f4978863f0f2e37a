import PulsarWire
import TopicLog

/// How far a relay has read one origin's chain for one destination, and what the destination does not get from it.
struct RelayScan: Sendable, Equatable {
  /// For each region, the last entry for it that the relay lacks or has skipped.
  struct Notes: Sendable, Equatable {
    /// Producers choose the names in a region list.
    private static let maximumCount: Int = 32

    private(set) var last: [String: Position] = [:]

    subscript(region: String) -> Position { last[region] ?? .earliest }

    var unknown: Position { self[MissingEntries.everyRegion] }

    /// Whether the chain may have left out this entry of the origin's log. An entry that a restore has lost is not one.
    func explains(_ position: Position) -> Bool {
      last.contains { $0.value >= position && $0.key != MissingEntries.branch }
    }

    mutating func add(_ region: String, _ position: Position) {
      let fits: Bool = last[region] != nil || last.count < Self.maximumCount && region.utf8.count <= 255
      let name: String = fits ? region : MissingEntries.everyRegion
      if position > self[name] { last[name] = position }
    }

    /// The notes for the entry at `position`, which follows `previous` on the stream.
    func missing(between previous: Position, and position: Position) -> [MissingEntries]? {
      let notes: [MissingEntries] = last.filter { $0.value > previous }.sorted { $0.key < $1.key }.map {
        MissingEntries(region: $0.key, ledgerID: $0.value.ledgerID, entryID: $0.value.entryID)
      }
      guard MissingEntries.encodedSize(of: notes) > MissingEntries.maximumBytes else {
        return notes.isEmpty ? nil : notes
      }
      let end: Position = position.predecessor
      return [MissingEntries(region: MissingEntries.everyRegion, ledgerID: end.ledgerID, entryID: end.entryID)]
    }
  }

  /// The last entry of the local log that was read.
  var read: Position = .earliest
  /// The origin's position of the last of its entries that was read.
  var last: Position = .earliest
  /// Nil, as it nearly always is, if there are none.
  var notes: Notes?
  /// The last entry that was read and that the destination's watermark covers.
  var anchor: Watermark = Watermark()

  /// The collected notes together with those of the origin's next entry. A hole in the relay's own chain may hide anything,
  /// unless `isCompacted` says that the compacted view stands in for it.
  func notes(including stamp: OriginStamp, isCompacted: Bool = false) -> Notes? {
    let previous: Position =
      stamp.hasChain
      ? Position(ledgerID: stamp.previousLedgerID, entryID: stamp.previousEntryID)
      : Watermark(stamp).position.predecessor
    guard previous > last || stamp.missing != nil else { return notes }
    var all: Notes = notes ?? Notes()
    if previous > last {
      all.add(isCompacted ? MissingEntries.compacted : MissingEntries.everyRegion, previous)
      // As at any start, a refill first asks whether another source has earlier entries.
      if isCompacted, last == .earliest {
        all.add(MissingEntries.everyRegion, previous)
        all.add(MissingEntries.topicStart, previous)
      }
    }
    for note in stamp.missing ?? [] { all.add(note.region, Position(ledgerID: note.ledgerID, entryID: note.entryID)) }
    return all
  }

  /// The destination has everything that it is owed up to `entry`, which is at or before `local` in the log.
  mutating func reach(_ entry: Watermark, at local: Position) {
    (read, last, notes, anchor) = (local, entry.position, nil, entry)
  }

  /// The destination lacks entries up to `position`, and is not owed them.
  mutating func noteGap(through position: Position) {
    var all: Notes = notes ?? Notes()
    all.add(MissingEntries.everyRegion, position)
    notes = all
  }
}

/// What a relay saves for one origin and destination. The log is kept from ``RelayScan/read`` on.
struct RelayPlace: Sendable, Equatable {
  var scan: RelayScan = RelayScan()
  /// The highest watermark that the destination is known to have had.
  var delivered: Watermark = Watermark()
  /// The destination is not owed entries up to here, provided that it still has ``delivered``.
  var floor: Position = .earliest
  var generation: Int64 = 0
  /// Of the destination.
  var incarnation: UInt64?
  /// The last refill that made the relay start again.
  var orderID: Int64 = 0
  /// The end of the compacted view that the destination receives in place of the trimmed log.
  var viewThrough: Position?
}
