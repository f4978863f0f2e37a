import Access
import Bytes
import PulsarWire
import TopicLog
import Transactions

/// The stored entries of a transaction that is undecided in one topic.
struct OpenPart: Hashable, Sendable {
  /// Where and when an entry was stored.
  struct Place: Hashable, Sendable {
    var position: Position
    var originPosition: Position
    var storedAtMs: Int64
  }

  struct Marker: Hashable, Sendable {
    var record: TransactionRecord.Marker
    var epoch: Int
    /// Nil if this region wrote it.
    var origin: OriginKey?
    var place: Place
  }

  /// Intents are merged whenever a part has a multiple of this many.
  private static let mergeInterval: Int = 32
  private static let mergeWindow: Int = 4 * mergeInterval

  /// The region in which it began; nil if that was in this very log. After a resume record, it has other writers too.
  private(set) var origin: OriginKey?
  private(set) var epoch: Int
  let isAtomic: Bool
  private(set) var first: Place
  private(set) var begin: TransactionRecord.Begin?
  private(set) var firstMessage: Place?
  /// The ledger of its last message.
  private(set) var lastLedger: Int64 = -1
  /// Its intents and its entries with messages.
  private(set) var entries: Int = 0
  private(set) var messages: Int = 0
  private(set) var intents: [StoredIntent] = []
  /// The last position in the origin's log that it acknowledges.
  private(set) var horizon: Position?
  private(set) var marker: Marker?
  /// Whether it may acknowledge a message of a void transaction.
  var hasVoidInputs: Bool = false
  /// At least what it takes in a snapshot, unless names of regions are very long.
  private(set) var bytes: Int = 192

  /// Whom it counts against.
  var role: Name { Name(begin?.role ?? "") }

  /// A part that `entry` is about to be added to.
  init(for entry: TransactionEntry, at place: Place) {
    (origin, epoch, isAtomic, first) = (entry.origin, entry.epoch, entry.isAtomic, place)
  }

  static func bytes(of intent: TransactionRecord.Intent) -> Int {
    48 + intent.subscription.text.utf8.count + intent.body.count
  }

  mutating func add(_ entry: TransactionEntry, at place: Place) {
    if case .record(.marker(let record)) = entry.content {
      // This region repeats a marker that its quorum has missed.
      let isRepeated: Bool = entry.origin == nil && entry.epoch == marker?.epoch && record == marker?.record
      guard entry.epoch > marker?.epoch ?? -1 || isRepeated else { return }
      marker = Marker(record: record, epoch: entry.epoch, origin: entry.origin, place: place)
      return
    }
    // The verdict or the messages of a later active region have overtaken the entries.
    if begin == nil, entry.epoch < epoch {
      firstMessage?.originPosition = place.originPosition
      (origin, epoch, first.originPosition) = (entry.origin, entry.epoch, place.originPosition)
    }
    switch entry.content {
    case .messages(let count):
      if firstMessage == nil {
        firstMessage = place
        // No intent of the first epoch can acknowledge it.
        if isAtomic, entry.epoch > epoch { firstMessage?.originPosition = .latest }
      }
      (entries, messages, lastLedger) = (entries + 1, messages + count, place.position.ledgerID)
    case .record(.begin(let record)): if begin == nil { keep(record) }
    case .record(.intent(let intent)):
      entries += 1
      keep(
        StoredIntent(
          intent: intent, position: place.position, origin: entry.origin, originPosition: place.originPosition,
          epoch: entry.epoch, isAtomic: entry.isAtomic))
    case .record(.marker), .record(.resume): break
    }
  }

  /// A client that awaits each acknowledgement writes an intent for each. Merged, a range of messages takes a few bytes.
  mutating func mergeIntentsIfDue() {
    guard intents.count.isMultiple(of: Self.mergeInterval) else { return }
    let latest: [StoredIntent] = intents.suffix(Self.mergeWindow)
    intents.removeLast(latest.count)
    for stored in latest { bytes -= Self.bytes(of: stored.intent) }
    for stored in latest.merged() { keep(stored) }
  }

  /// This part, which was read from the log, with the records that only the buffer still has.
  func withTrimmedEntries(of known: OpenPart) -> OpenPart {
    var part: OpenPart = self
    part.hasVoidInputs = known.hasVoidInputs
    guard known.first.position < first.position else { return part }
    (part.origin, part.epoch, part.first, part.marker) = (
      known.origin, known.epoch, known.first, marker ?? known.marker
    )
    if begin == nil, let record: TransactionRecord.Begin = known.begin { part.keep(record) }
    // A merged intent may include trimmed ones, whatever its position. Applying one twice does no harm.
    for intent in known.intents where !intents.contains(intent) {
      if intent.position < first.position { part.entries += 1 }
      part.keep(intent)
    }
    part.entries = max(part.entries, known.entries)
    part.intents.sort { $0.position < $1.position }
    return part
  }

  private mutating func keep(_ record: TransactionRecord.Begin) {
    begin = record
    bytes += record.role.utf8.count
  }

  private mutating func keep(_ stored: StoredIntent) {
    intents.append(stored)
    horizon = max(horizon ?? .earliest, stored.intent.horizon)
    bytes += Self.bytes(of: stored.intent)
  }

  // MARK: Snapshot

  func write(to writer: inout VarintWriter) {
    writer.origin(origin)
    writer.count(epoch)
    writer.flag(isAtomic)
    writer.place(first)
    writer.flag(begin != nil)
    begin?.write(to: &writer)
    writer.flag(firstMessage != nil)
    if let firstMessage { writer.place(firstMessage) }
    writer.signed(lastLedger)
    writer.count(entries)
    writer.count(messages)
    writer.flag(hasVoidInputs)
    writer.count(intents.count)
    for stored in intents {
      stored.intent.write(to: &writer)
      writer.position(stored.position)
      writer.position(stored.originPosition)
      let isAsPart: Bool = stored.origin == origin
      writer.flag(isAsPart)
      if !isAsPart { writer.origin(stored.origin) }
      writer.count(stored.epoch)
      writer.flag(stored.isAtomic)
    }
    writer.flag(marker != nil)
    guard let marker else { return }
    marker.record.write(to: &writer)
    writer.count(marker.epoch)
    writer.origin(marker.origin)
    writer.place(marker.place)
  }

  init(from reader: inout VarintReader) throws(VarintReader.Damaged) {
    origin = try reader.origin()
    epoch = try reader.count()
    isAtomic = try reader.flag()
    first = try reader.place()
    if try reader.flag() { keep(try TransactionRecord.Begin(from: &reader)) }
    if try reader.flag() { firstMessage = try reader.place() }
    lastLedger = try reader.signed()
    entries = try reader.count()
    messages = try reader.count()
    hasVoidInputs = try reader.flag()
    for _ in 0..<(try reader.count()) {
      let intent: TransactionRecord.Intent = try TransactionRecord.Intent(from: &reader)
      let (position, originPosition): (Position, Position) = (try reader.position(), try reader.position())
      let writer: OriginKey? = try reader.flag() ? origin : try reader.origin()
      keep(
        StoredIntent(
          intent: intent, position: position, origin: writer, originPosition: originPosition,
          epoch: try reader.count(), isAtomic: try reader.flag()))
    }
    guard try reader.flag() else { return }
    marker = Marker(
      record: try TransactionRecord.Marker(from: &reader), epoch: try reader.count(), origin: try reader.origin(),
      place: try reader.place())
  }
}

extension VarintWriter {
  fileprivate mutating func origin(_ key: OriginKey?) {
    flag(key != nil)
    guard let key else { return }
    text(key.region)
    unsigned(key.incarnation)
  }

  fileprivate mutating func place(_ place: OpenPart.Place) {
    position(place.position)
    position(place.originPosition)
    signed(place.storedAtMs)
  }
}

extension VarintReader {
  fileprivate mutating func origin() throws(Damaged) -> OriginKey? {
    guard try flag() else { return nil }
    return OriginKey(region: try text(), incarnation: try unsigned())
  }

  fileprivate mutating func place() throws(Damaged) -> OpenPart.Place {
    let place: OpenPart.Place = .init(position: try position(), originPosition: try position(), storedAtMs: try time())
    try require(place.position.entryID >= 0)
    return place
  }
}
