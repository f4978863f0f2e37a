import Bytes

/// What a cursor has acknowledged: a position up to which everything is, the entries beyond it, and parts of batches.
///
/// Every question that depends on which entries exist takes the log's chain. Acknowledging an entry that does not exist,
/// or again, changes nothing.
struct CursorState: Sendable {
  /// Everything up to here is acknowledged.
  private(set) var markDelete: Position
  @Boxed private(set) var acknowledged: AcknowledgedEntries
  @Boxed private(set) var partial: PartialBatches
  @Boxed private(set) var inView: ViewAcknowledgements
  /// Properties saved with the position.
  private(set) var properties: [String: Int64]
  /// An opaque snapshot saved with the position.
  private(set) var attachment: [UInt8]?
  @Rare private(set) var replication: CursorReplication?
  @Rare private(set) var relay: CursorReplication?
  /// Raised by every change: tells whether something is to be saved.
  private(set) var generation: UInt64 = 0
  /// Entries acknowledged since the state was made.
  private(set) var acknowledgedCounter: Int64 = 0

  /// Cursors that were only acknowledged in order share these.
  private static let noHoles = (Boxed(AcknowledgedEntries()), Boxed(PartialBatches()), Boxed(ViewAcknowledgements()))

  /// A state where everything up to `markDelete` is acknowledged.
  init(markDelete: Position, properties: [String: Int64] = [:]) {
    self.markDelete = markDelete
    self.properties = properties
    (_acknowledged, _partial, _inView) = Self.noHoles
  }

  /// A state that starts as asked.
  init(_ initial: InitialPosition, properties: [String: Int64] = [:], in chain: LedgerChain) {
    let mark =
      switch initial {
      case .earliest: Self.markDelete(toDeliver: .earliest, in: chain)
      case .latest: chain.lastConfirmed
      case .at(let position): Self.markDelete(toDeliver: position, in: chain)
      }
    self.init(markDelete: mark, properties: properties)
  }

  /// The mark-delete position that makes `next` (or the first entry behind it) the next to be delivered.
  private static func markDelete(toDeliver next: Position, in chain: LedgerChain) -> Position {
    if next.entryID > .min,
      let previous = chain.last(atOrBefore: Position(ledgerID: next.ledgerID, entryID: next.entryID - 1))
    {
      return previous
    }
    guard let first = chain.firstPosition else { return chain.lastConfirmed }
    return Position(ledgerID: first.ledgerID, entryID: first.entryID - 1)
  }

  // MARK: Questions

  /// The cursor needs no entry up to here.
  var released: Position { min(markDelete, replication?.pin ?? .latest, relay?.pin ?? .latest) }

  func isAcknowledged(_ position: Position) -> Bool {
    position <= markDelete || acknowledged.contains(position)
  }

  /// Entries that are not acknowledged as a whole.
  func backlog(in chain: LedgerChain) -> Int64 {
    max(0, chain.entryCount(after: markDelete) - acknowledged.count)
  }

  // MARK: Acknowledging

  mutating func acknowledge(
    _ position: Position, batchAckSet: [Int64]?, batchSize: Int?, in chain: LedgerChain
  ) -> AckOutcome {
    guard chain.contains(position), !isAcknowledged(position) else { return .alreadyAcknowledged }
    if let batchAckSet {
      switch partial.acknowledge(position, ackSet: batchAckSet, batchSize: batchSize) {
      case .some(let changed):
        if changed { generation += 1 }
        return .partial
      case .nothing: break
      }
    } else if !partial.isEmpty {
      partial.remove(position)
    }
    generation += 1
    acknowledgedCounter += 1
    if chain.first(after: markDelete) == position {
      moveMarkDelete(to: position, in: chain)
    } else {
      _ = acknowledged.insert(position)
    }
    return .entryComplete
  }

  /// Acknowledges `count` whole entries from `first` on in one step, if they are the next ones and nothing behind them is
  /// acknowledged yet. False, and nothing changes, otherwise.
  mutating func acknowledgeNext(_ count: Int, from first: Position, in chain: LedgerChain) -> Bool {
    guard count > 0, acknowledged.isEmpty, chain.first(after: markDelete) == first else { return false }
    let last = Position(ledgerID: first.ledgerID, entryID: first.entryID + Int64(count) - 1)
    guard chain.contains(last) else { return false }
    generation += 1
    acknowledgedCounter += Int64(count)
    moveMarkDelete(to: last, in: chain)
    return true
  }

  /// Acknowledges everything up to `position`, of its own batch only what `batchAckSet` says. True if that changed
  /// anything.
  @discardableResult
  mutating func acknowledgeCumulative(
    _ position: Position, batchAckSet: [Int64]?, batchSize: Int?, in chain: LedgerChain
  ) -> Bool {
    guard let target = chain.last(atOrBefore: position), target > markDelete else { return false }
    let before = generation
    var mark: Position? = target
    if let batchAckSet, target == position, !acknowledged.contains(target),
      case .some(let changed) = partial.acknowledge(target, ackSet: batchAckSet, batchSize: batchSize)
    {
      if changed { generation += 1 }
      mark = chain.last(atOrBefore: Position(ledgerID: target.ledgerID, entryID: target.entryID - 1))
    }
    if let mark, mark > markDelete {
      acknowledgedCounter += max(0, chain.entryCount(after: markDelete) - chain.entryCount(after: mark))
      generation += 1
      moveMarkDelete(to: mark, in: chain)
    }
    return generation != before
  }

  /// Moves the mark-delete position and takes in what is acknowledged right behind it.
  private mutating func moveMarkDelete(to position: Position, in chain: LedgerChain) {
    var mark = position
    if !acknowledged.isEmpty {
      while let next = chain.first(after: mark), let end = acknowledged.endOfRange(at: next) { mark = end }
      acknowledged.remove(through: mark)
    }
    if !partial.isEmpty { partial.remove(through: mark) }
    markDelete = mark
  }

  /// Forgets every acknowledgement and makes `next` the next entry to be delivered.
  mutating func reset(to next: Position, in chain: LedgerChain) {
    acknowledged.removeAll()
    partial.removeAll()
    _inView = Self.noHoles.2
    markDelete = Self.markDelete(toDeliver: next, in: chain)
    generation += 1
  }

  mutating func setAttachment(_ attachment: [UInt8]?) {
    guard self.attachment != attachment else { return }
    self.attachment = attachment
    generation += 1
  }

  mutating func setReplication(_ replication: CursorReplication?) {
    guard self.replication != replication else { return }
    self.replication = replication
    generation += 1
  }

  mutating func setRelay(_ relay: CursorReplication?) {
    guard self.relay != relay else { return }
    self.relay = relay
    generation += 1
  }

  mutating func editProperties(_ edit: (inout [String: Int64]) -> Void) {
    edit(&properties)
    generation += 1
  }

  mutating func editInView(_ edit: (inout ViewAcknowledgements) -> Void) {
    edit(&inView)
    generation += 1
  }

  mutating func setProperties(_ properties: [String: Int64]) {
    guard self.properties != properties else { return }
    self.properties = properties
    generation += 1
  }
}

extension CursorState {
  /// Ranges that are written one by one. Where there are more, all are written as bitmaps too, which earlier versions do not
  /// know.
  static let plainRanges = 10_000
  /// As ``plainRanges``, for parts of batches.
  static let plainPartial = 10_000
  /// What these may take, in words.
  private static let plainPartialWords = 64 << 10
  /// What bitmaps may take of an entry, which bookies take up to 5 MiB of.
  private static let maximumBitmapBytes = 3 << 20
  /// What parts of batches may take of it.
  private static let maximumPartialBytes = 1 << 20

  /// The state as it is saved, with the first `maxRanges` ranges and `maxPartial` parts of batches, and how many
  /// acknowledged entries it leaves out.
  func save(maxRanges: Int, maxPartial: Int) -> (snapshot: CursorSnapshot, leftOut: Int64) {
    var snapshot = CursorSnapshot()
    snapshot.markDelete = PositionRecord(markDelete)
    snapshot.acknowledged = acknowledged.ranges(limit: min(maxRanges, Self.plainRanges)).map { range in
      CursorSnapshot.Range.with {
        $0.ledgerID = range.ledgerID
        $0.first = range.first
        $0.last = range.last
      }
    }
    var saved = acknowledged.count
    if acknowledged.rangeCount > min(maxRanges, Self.plainRanges) {
      saved = snapshot.acknowledged.reduce(0) { $0 + $1.last - $1.first + 1 }
      if maxRanges > Self.plainRanges {
        let all = acknowledged.bitmaps(maxRanges: maxRanges, maxBytes: Self.maximumBitmapBytes)
        if all.entries > saved { (snapshot.bitmaps, saved) = all }
      }
    }
    let plain = partial.entries(limit: min(maxPartial, Self.plainPartial), maxWords: Self.plainPartialWords)
    snapshot.partial = plain.map { entry in
      CursorSnapshot.PartialEntry.with {
        $0.ledgerID = entry.position.ledgerID
        $0.entryID = entry.position.entryID
        $0.remaining = entry.words
      }
    }
    var savedPartial = plain.count
    if min(partial.count, maxPartial) > savedPartial {
      let all = partial.packed(limit: maxPartial, maxBytes: Self.maximumPartialBytes)
      if all.count > savedPartial { (snapshot.packedPartial, savedPartial) = all }
    }
    snapshot.properties = properties
    if let attachment { snapshot.attachment = .init(attachment) }
    if let relay { (snapshot.relay, snapshot.relayPin) = (.init(relay.record), PositionRecord(relay.pin)) }
    if let replication {
      (snapshot.replication, snapshot.replicationPin) = (.init(replication.record), PositionRecord(replication.pin))
    }
    let unsavedInView: Int =
      inView.isEmpty ? 0 : inView.save(to: &snapshot, maxRanges: maxRanges, maxPartial: maxPartial)
    return (snapshot, acknowledged.count - saved + Int64(partial.count - savedPartial + unsavedInView))
  }

  /// The state that a snapshot holds, as far as its entries still exist.
  init(_ snapshot: CursorSnapshot, in chain: LedgerChain) {
    self.init(
      markDelete: snapshot.hasMarkDelete ? snapshot.markDelete.position : .earliest, properties: snapshot.properties)
    attachment = snapshot.hasAttachment ? Array(snapshot.attachment) : nil
    if snapshot.hasRelay { relay = CursorReplication(record: Array(snapshot.relay), pin: snapshot.relayPin.position) }
    if snapshot.hasReplication {
      replication = CursorReplication(record: Array(snapshot.replication), pin: snapshot.replicationPin.position)
    }
    if !snapshot.viewRanges.isEmpty || !snapshot.viewPartial.isEmpty { inView = ViewAcknowledgements(snapshot) }
    for bitmap in snapshot.bitmaps {
      acknowledged.insert(bitmap, entries: chain.segment(bitmap.ledgerID)?.entries ?? 0)
    }
    for range in snapshot.acknowledged where snapshot.bitmaps.isEmpty {
      guard let segment = chain.segment(range.ledgerID), segment.entries > 0 else { continue }
      acknowledged.insert(
        .init(ledgerID: range.ledgerID, first: max(0, range.first), last: min(range.last, segment.entries - 1)))
    }
    for ledger in snapshot.packedPartial {
      var reader = PartialReader(Array(ledger.entries))
      while let (entry, words) = reader.next() {
        restore(Position(ledgerID: ledger.ledgerID, entryID: entry), words, in: chain)
      }
    }
    for entry in snapshot.partial where snapshot.packedPartial.isEmpty {
      restore(Position(ledgerID: entry.ledgerID, entryID: entry.entryID), entry.remaining, in: chain)
    }
    acknowledged.remove(through: markDelete)
    moveMarkDelete(to: markDelete, in: chain)
  }

  private mutating func restore(_ position: Position, _ words: [UInt64], in chain: LedgerChain) {
    guard chain.contains(position), !isAcknowledged(position) else { return }
    partial.restore(position, words: words)
  }
}

extension PositionRecord {
  init(_ position: Position) {
    self.init()
    ledgerID = position.ledgerID
    entryID = position.entryID
  }

  var position: Position { Position(ledgerID: ledgerID, entryID: entryID) }
}
