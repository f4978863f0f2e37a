import MetadataStore
import PulsarWire
import TopicLog
import Transactions

/// Where and in which failover epoch the messages of a log were published, with one row for each run of them.
///
/// It only repeats what the entries' stamps say, so it can always be built again. Records of transactions get no rows,
/// because regions write different ones.
struct RunIndex: Equatable, Sendable {
  /// Entries of one epoch that are consecutive both in this log and in their origin's.
  struct Row: Equatable, Sendable {
    var first: Position
    var origin: Position
    var epoch: Int
    var count: Int64 = 1

    var last: Position { first.moved(by: count - 1) }

    /// Whether a later row lies where this one would have put it.
    func leads(to next: Row) -> Bool {
      (first.ledgerID, origin.ledgerID, epoch) == (next.first.ledgerID, next.origin.ledgerID, next.epoch)
        && next.first.entryID &- first.entryID == next.origin.entryID &- origin.entryID
    }

    /// Another region chooses the origin's position, so it could be anything.
    fileprivate var isValid: Bool { Self.isEntry(first) && Self.isEntry(origin) && count > 0 && Self.isEntry(last) }

    private static func isEntry(_ position: Position) -> Bool {
      (0..<LedgerNumbers.end).contains(position.ledgerID) && (0..<1 << 47).contains(position.entryID)
    }
  }

  /// Every snapshot of the topic contains all rows.
  static let maximumRows: Int = 32_768
  private static let format: Int = 1

  /// In the order of the log.
  private(set) var rows: [Row] = []
  /// The index has every message of this epoch and later ones.
  private(set) var firstEpoch: Int
  /// It also has every message after this position.
  private(set) var after: Position
  /// The last failover epoch in which the index was needed, or the one in which it was abandoned.
  var usedInEpoch: Int = 0
  /// Whether it had too many rows. It then has none, and takes no more.
  private(set) var isAbandoned: Bool = false

  /// An index that begins at the end of a log, whose entries have epochs up to `logEpoch`.
  init(after: Position = .earliest, logEpoch: Int = 0) {
    (self.after, firstEpoch) = (after, after == .earliest ? 0 : logEpoch + 1)
  }

  func covers(_ epoch: Int) -> Bool { !isAbandoned && firstEpoch <= epoch }

  /// Takes messages in the order of the log.
  mutating func add(_ row: Row) {
    guard !isAbandoned, row.isValid, rows.last?.last ?? .earliest < row.first else { return }
    guard let last = rows.last, last.leads(to: row) else { return rows.append(row) }
    rows[rows.count - 1].count = row.last.entryID - last.first.entryID + 1
  }

  /// Takes the messages through ``after`` that were published since `epoch`.
  mutating func prepend(_ earlier: RunIndex, since epoch: Int) {
    guard !isAbandoned else { return }
    let later: [Row] = exchange(&rows, with: earlier.rows)
    for row in later { add(row) }
    firstEpoch = epoch
    after = min(after, earlier.rows.first?.first.moved(by: -1) ?? after)
  }

  /// The last trimmed row stays, because readers of an idle topic still resume from its last ID.
  mutating func trim(through position: Position) {
    rows.removeFirst(max(0, rows.prefix { $0.last <= position }.count - 1))
  }

  mutating func abandon() { (rows, isAbandoned) = ([], true) }

  // MARK: Stored form

  func encode() -> [UInt8] {
    var writer: VarintWriter = VarintWriter()
    for number in [Self.format, firstEpoch, usedInEpoch] { writer.count(number) }
    writer.position(after)
    writer.flag(isAbandoned)
    writer.count(rows.count)
    var (local, origin): (Int64, Int64) = (0, 0)
    for row in rows {
      writer.position(Position(ledgerID: row.first.ledgerID - local, entryID: row.first.entryID))
      writer.position(Position(ledgerID: row.origin.ledgerID - origin, entryID: row.origin.entryID))
      writer.count(row.epoch)
      writer.count(Int(row.count))
      (local, origin) = (row.first.ledgerID, row.origin.ledgerID)
    }
    return writer.bytes
  }

  init(decoding bytes: [UInt8]) throws {
    var reader: VarintReader = VarintReader(bytes)
    guard try reader.count() == Self.format else { throw VarintReader.Damaged() }
    firstEpoch = try reader.count()
    usedInEpoch = try reader.count()
    after = try reader.position()
    isAbandoned = try reader.flag()
    for _ in 0..<(try reader.count()) {
      var row: Row = try Row(
        first: reader.position(), origin: reader.position(), epoch: reader.count(), count: Int64(reader.count()))
      row.first.ledgerID &+= rows.last?.first.ledgerID ?? 0
      row.origin.ledgerID &+= rows.last?.origin.ledgerID ?? 0
      try reader.require(row.isValid && rows.last?.last ?? .earliest < row.first)
      rows.append(row)
    }
    try reader.requireEnd()
  }
}

extension RunIndex.Row {
  /// An entry from Apache Pulsar counts as a local one, and so does one without readable stamps.
  init(_ entry: LogEntry) {
    let stamps: BrokerEntryMetadataView? = (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata
    self.init(first: entry.position, origin: entry.position, epoch: stamps?.publishEpoch ?? 0)
    if let stamp = stamps?.origin, stamp.incarnation != 0 {
      origin = Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID)
    }
  }
}
