import Bytes
import EventLoops
import Ledgers
import MetadataStore

/// A topic's log as it is stored: what its record and those of its cursors say, without taking it over.
public struct StoredLog: Sendable {
  /// A durable cursor.
  public struct Cursor: Sendable {
    /// Entries that are not acknowledged.
    public var backlogEntries: Int64
    /// Bytes from the first entry that is not acknowledged to the end.
    public var backlogSize: Int64
    package var messageBacklog: MessageBacklog
    /// Ranges of entries acknowledged beyond the first one that is not.
    public var acknowledgedRanges: Int
    /// The first entry that is not acknowledged, or nil.
    public var next: Position?
    /// Properties saved with the position.
    public var properties: [String: Int64]
    /// Whether entries are kept for a relay.
    package var hasRelayBacklog: Bool
    /// What was saved together with the position.
    package var attachment: [UInt8]?
    private let state: CursorState

    package var replication: CursorReplication? { state.replication }
    package var markDelete: Position { state.markDelete }
    package var acknowledgements: AcknowledgementList { AcknowledgementList(state) }

    init(_ state: CursorState, in chain: LedgerChain) {
      attachment = state.attachment
      self.state = state
      hasRelayBacklog = state.relay.flatMap { chain.first(after: $0.pin) } != nil
      backlogEntries = state.backlog(in: chain)
      messageBacklog = state.messageBacklog(in: chain)
      acknowledgedRanges = state.acknowledged.rangeCount
      next = chain.first(after: state.markDelete)
      properties = state.properties
      backlogSize = next.map { chain.size(from: $0) } ?? 0
    }
  }

  /// Whether the log must be opened to know what is in it, or to finish what was begun: it was not closed.
  public private(set) var needsOpening: Bool
  /// Whether the log has had transactions.
  package private(set) var hasTransactions: Bool
  package fileprivate(set) var hasBackupMark: Bool = false
  package fileprivate(set) var isTerminated: Bool = false
  package fileprivate(set) var createdAtMs: Int64 = 0
  /// The cursors by name.
  public let cursors: NameMap<Cursor>
  private let chain: LedgerChain
  fileprivate var trimDelay: TrimDelay = TrimDelay()

  init(chain: LedgerChain, cursors: NameMap<Cursor>, needsOpening: Bool, hasTransactions: Bool = false) {
    self.chain = chain
    self.cursors = cursors
    self.needsOpening = needsOpening
    self.hasTransactions = hasTransactions
  }

  /// The same for a topic that has begun something which only its attachments show.
  package var needingOpening: StoredLog {
    var log: StoredLog = self
    log.needsOpening = true
    return log
  }

  package var trimmedThrough: Position { chain.trimmedThrough }

  /// The position of the last entry; nil if the log is empty.
  package var lastEntry: Position? {
    chain.segments.last { $0.entries > 0 }.map { Position(ledgerID: $0.ledgerID, entryID: $0.entries - 1) }
  }

  package func entry(after position: Position) -> Position? { chain.first(after: position) }

  /// Bytes of payload in the log.
  public var totalSize: Int64 { chain.totalSize }

  /// When the last ledger was closed, so that no entry is newer; 0 if the log is empty.
  package var lastClosedMs: Int64 { chain.segments.last { $0.entries > 0 }?.closedAtMs ?? 0 }

  /// Bytes of payload that have a verified copy in tiered storage.
  package var offloadedSize: Int64 { chain.offloadedSize }

  /// Whether a ledger is due to be offloaded, or to be deleted from the bookies.
  package func needsOffload(_ rules: OffloadRules, nowMs: Int64) -> Bool {
    chain.nextToOffload(rules, requested: -1, nowMs: nowMs) != nil
      || !chain.releasable(rules, replayed: .latest, nowMs: nowMs).isEmpty
  }

  /// Every copy that a topic's record lists, finished or not; nil if there is no record.
  package static func archivedLedgers(of name: String, in metadata: any MetadataStore) async throws -> [ArchivedLedger]?
  {
    try await metadata.get(TopicKeys(name: name).topic).map { try TopicRecord($0, of: name).archivedLedgers(of: name) }
  }

  /// Milliseconds since 1970 before which the entry cannot have been stored; nil if it does not exist.
  public func storedAfterMs(_ position: Position) -> Int64? {
    chain.contains(position) ? chain.segment(position.ledgerID)?.createdAtMs : nil
  }

  /// When the entry's ledger was closed; nil if it is open or does not exist.
  package func closedAtMs(_ position: Position) -> Int64? {
    chain.segment(position.ledgerID).flatMap { $0.closedAtMs > 0 ? $0.closedAtMs : nil }
  }

  /// Whether there are ledgers that every cursor has passed, but for one that moves when the log is opened, and that
  /// retention gives up. A protected log must also be opened to start or cancel their delay.
  public func isTrimmable(_ configuration: TopicLogConfiguration, ignoring ignored: String, nowMs: Int64) -> Bool {
    func released(alsoIgnoring other: String?) -> [Int64] {
      var acknowledged: Position = .latest
      for (name, cursor) in cursors where name != ignored && name != other {
        acknowledged = min(acknowledged, cursor.markDelete)
      }
      return trimDelay.released(in: chain, acknowledged: acknowledged, retention: configuration.retention, nowMs: nowMs)
    }
    let ids: [Int64] = released(alsoIgnoring: nil)
    guard let keepMs: Int64 = configuration.protectionMs else { return !ids.isEmpty || trimDelay.hasMarks }
    var delay: TrimDelay = trimDelay
    return delay.observe(released: released(alsoIgnoring: TopicLog.backupCursorName), nowMs: nowMs)
      || !ids.isEmpty && delay.lastExpired(keepMs: keepMs, nowMs: nowMs) >= 0
  }
}

extension StoredLog {
  /// Reads what is stored of a log; nil if there is none.
  /// - Parameter name: as for `TopicLog.open`.
  public static func read(name: String, metadata: any MetadataStore) async throws -> StoredLog? {
    let keys = TopicKeys(name: name)
    guard let present = try await metadata.get(keys.topic) else { return nil }
    return try StoredLog(name: name, record: present, cursors: await metadata.list(prefix: keys.cursorPrefix)[...])
  }

  init(name: String, record present: MetadataRecord, cursors records: ArraySlice<MetadataRecord>) throws {
    let keys = TopicKeys(name: name)
    let record = try TopicRecord(present, of: name)
    let segments: [LedgerChain.Segment] = try record.segments(of: name).filter { $0.entries > 0 }
    var chain = LedgerChain(
      segments: segments, trimmedThrough: record.hasTrimmedThrough ? record.trimmedThrough.position : .earliest)
    var needsOpening =
      record.deleting || !record.condemnedLedgers.isEmpty || !record.condemnedCopies.isEmpty
      || record.ledgers.contains { $0.closedAtMs == 0 }
    var cursors: NameMap<Cursor> = [:]
    var states: [(name: String, state: CursorState)] = []
    for saved in records {
      guard let name = keys.cursorName(saved.key) else { continue }
      let cursor = try CursorRecord(serializedBytes: saved.value)
      if cursor.hasCursorLedgerID { needsOpening = true }
      if cursor.snapshot.hasRecords { chain.records = RecordIndex(cursor.snapshot.records, in: chain) }
      states.append((name, CursorState(cursor.snapshot, in: chain)))
    }
    // Only opening the log moves its cursors back to adopted ledgers.
    let seenMs: Int64 = states.compactMap { $0.state.properties[.adoptedAtMs] }.max() ?? 0
    if TopicRecord.adoptionTimes(in: record.properties).values.contains(where: { $0 > seenMs }) { needsOpening = true }
    for (name, state) in states { cursors[name] = Cursor(state, in: chain) }
    self.init(chain: chain, cursors: cursors, needsOpening: needsOpening, hasTransactions: record.hasTransactions)
    (hasBackupMark, isTerminated) = (record.hasBackup, record.hasTerminatedAt)
    createdAtMs = record.createdAtMs
    trimDelay = TrimDelay(record)
  }
}

extension TopicLog {
  /// The log as it is when it is closed now; nil if it has ended.
  public var stored: StoredLog? {
    eventLoop.assertInEventLoop()
    guard endReason == nil else { return nil }
    var chain = self.chain
    let nowMs = WallClock.nowMs()
    for segment in chain.segments where segment.closedAtMs == 0 { chain.markClosed(segment.ledgerID, atMs: nowMs) }
    var cursors: NameMap<StoredLog.Cursor> = [:]
    for (name, cursor) in self.cursors where cursor.isDurable { cursors[name] = cursor.stored }
    var log: StoredLog = StoredLog(
      chain: chain, cursors: cursors, needsOpening: false, hasTransactions: record.hasTransactions)
    if record.trimDelay.hasMarks { log.trimDelay = record.trimDelay }
    (log.hasBackupMark, log.isTerminated) = (record.hasBackup, record.terminatedAt != nil)
    log.createdAtMs = record.createdAtMs
    return log
  }

  /// Reads one entry of a log that nobody has open; nil if it does not exist.
  public static func readStored(
    _ position: Position, ledgers: LedgerClient, on eventLoop: any EventLoop
  ) async throws -> LogEntry? {
    try await readStored(position, provider: BookieLedgerProvider(client: ledgers), on: eventLoop)
  }

  /// Reads one entry of a log that nobody has open, from the bookies or from tiered storage; nil if it does not exist.
  package static func readStored(
    _ position: Position, of name: String, metadata: any MetadataStore, ledgers: LedgerClient,
    archives: (any LedgerArchives)?, on eventLoop: any EventLoop
  ) async throws -> LogEntry? {
    if let entry = try await readStored(position, ledgers: ledgers, on: eventLoop) { return entry }
    let copies: [ArchivedLedger] = try await StoredLog.archivedLedgers(of: name, in: metadata) ?? []
    guard let copy = copies.first(where: { $0.ledgerID == position.ledgerID }),
      (0..<copy.entries).contains(position.entryID)
    else { return nil }
    return try await copy.read(from: position.entryID, maxEntries: 1, maxBytes: .max, in: archives).get().first.map {
      LogEntry(position: position, payload: $0.payload, cumulativeLength: $0.cumulativeLength)
    }
  }

  static func readStored(
    _ position: Position, provider: any LedgerProvider, on eventLoop: any EventLoop
  ) async throws -> LogEntry? {
    try await eventLoop.run { () async throws -> LogEntry? in
      let reader: SegmentReader
      do {
        reader = try await provider.open(position.ledgerID, on: eventLoop)
      } catch LedgerError.noSuchLedger {
        return nil
      }
      defer { reader.close() }
      guard position.entryID >= 0, position.entryID <= reader.lastEntry else { return nil }
      let entries = try await reader.read(from: position.entryID, through: position.entryID, maxBytes: .max)
      return entries.first.map {
        LogEntry(position: position, payload: $0.payload, cumulativeLength: $0.cumulativeLength)
      }
    }
  }
}
