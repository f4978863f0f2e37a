import Bytes
import EventLoops
import Ledgers
import MetadataStore
import Telemetry

/// Keeps one cursor's state: in a ledger of its own while the cursor is busy, and in the metadata store before that and after a
/// graceful close.
///
/// The metadata record names the ledger and holds the state as it was when the ledger was started, without bitmaps. Confined
/// to the log's loop; one call at a time.
final class CursorStore: @unchecked Sendable {
  /// Bytes of bitmaps and packed batches that the metadata store takes: etcd refuses values of 1.5 MiB.
  private static let maximumMetadataBytes = 512 << 10
  /// A larger state starts a ledger at once.
  private static let maximumDirectBytes: Int = 2048

  private let cursor: String
  private unowned let log: TopicLog
  private var key: String { log.keys.cursor(cursor) }
  private let createdAtMs: Int64
  private var version: MetadataVersion?
  private var writer: SegmentWriter?
  /// How many more saves may go to the metadata store before the cursor gets a ledger.
  private var directSaves: Int
  private var openedAt = NIODeadline.now()
  /// The ledger that the record names.
  @Rare private var listedLedger: Int64?
  private(set) var lastEntry: Int64 = -1
  private(set) var lastSwitchMs: Int64

  init(cursor: String, log: TopicLog, version: MetadataVersion?, ledger: Int64?, createdAtMs: Int64, writtenAtMs: Int64)
  {
    lastSwitchMs = writtenAtMs
    self.cursor = cursor
    self.log = log
    self.version = version
    self.createdAtMs = createdAtMs
    directSaves = log.configuration.cursorSavesWithoutLedger
    listedLedger = ledger
  }

  /// Has all later saves use a ledger.
  func requireLedger() { directSaves = 0 }

  /// The ledger that holds the newest state, or -1.
  var ledgerID: Int64 { listedLedger ?? -1 }

  /// Saves a new cursor.
  func create(_ snapshot: CursorSnapshot) async throws {
    try await putRecord(snapshot, ledger: nil)
  }

  /// Saves the state in the cursor ledger. The first saves, and those without bookies, go to the metadata store.
  /// Returns whether all of it is saved: the metadata store does not take the largest bitmaps.
  func save(_ snapshot: CursorSnapshot) async throws -> Bool {
    let bytes = ByteBuffer(bytes: try snapshot.serializedBytes() as [UInt8])
    if directSaves > 0, bytes.readableBytes <= Self.maximumDirectBytes {
      directSaves -= 1
      if await putWhileOwned(snapshot) { return true }
      // No ledger fences a former owner here. The first check keeps it from writing, and the second one proves that the next
      // owner will read this state.
      try await requireOwnership()
      try await putRecord(snapshot, ledger: nil)
      try await requireOwnership()
      return true
    }
    requireLedger()
    if let writer = currentWriter {
      do {
        lastEntry = try await append(bytes, to: writer)
        return true
      } catch LedgerError.fenced {
        // Whoever fenced it owns the topic now, unless the record says otherwise.
        try await requireOwnership()
      } catch {
        log.logger.warning(
          "cursor ledger failed; replacing it",
          metadata: ["topic": "\(log.name)", "cursor": "\(cursor)", "error": "\(error)"])
      }
    }
    return try await startLedger(snapshot, bytes)
  }

  /// Nil if the next save needs a new ledger.
  private var currentWriter: SegmentWriter? {
    guard writer != nil, lastEntry + 1 < log.configuration.cursorMaxEntriesPerLedger,
      NIODeadline.now() - openedAt < TimeAmount(log.configuration.cursorRolloverTime)
    else { return nil }
    return writer
  }

  var canAppend: Bool { currentWriter != nil }

  /// The usual save of a busy cursor, without a task. After a failure, ``save(_:)`` deals with its cause.
  func append(_ snapshot: CursorSnapshot, completion: @escaping (Bool) -> Void) {
    guard let writer, let bytes: [UInt8] = try? snapshot.serializedBytes() else { return completion(false) }
    writer.append(EntryRun(head: ByteBuffer(), body: ByteBuffer(bytes: bytes))) { [self] result in
      guard case .success(let entry) = result else { return completion(false) }
      lastEntry = entry
      completion(true)
    }
  }

  /// Whether the next state may be saved in the metadata store alone, with nothing else to do.
  var savesDirectly: Bool { directSaves > 0 && listedLedger == nil }

  /// The write that saves a state as a part of a transaction; nil if the state is too large for that.
  func directWrite(_ snapshot: CursorSnapshot) throws -> MetadataTransaction.Write? {
    let bytes: [UInt8] = try encode(snapshot, ledger: nil)
    guard savesDirectly, bytes.count <= Self.maximumDirectBytes else { return nil }
    return MetadataTransaction.Write(key: key, value: bytes, expected: version.map { .exactly($0) } ?? .absent)
  }

  /// A direct write was made.
  func wrote(_ version: MetadataVersion) {
    self.version = version
    lastSwitchMs = WallClock.nowMs()
  }

  /// Saves the state on the condition that nobody has claimed the topic. Returns false if that is not known to have worked.
  private func putWhileOwned(_ snapshot: CursorSnapshot) async -> Bool {
    guard listedLedger == nil, let claim = log.record.version else { return false }
    do {
      let write: MetadataTransaction.Write = MetadataTransaction.Write(
        key: key, value: try encode(snapshot, ledger: nil), expected: version.map { .exactly($0) } ?? .absent)
      wrote(try await log.metadata.commit(MetadataTransaction([write], unchanged: (log.keys.topic, claim)))[0])
      return true
    } catch {
      return false
    }
  }

  private func requireOwnership() async throws {
    guard try await log.record.confirmOwnership() else { throw TopicLogError.fenced(topic: log.name) }
  }

  private func startLedger(_ snapshot: CursorSnapshot, _ bytes: ByteBuffer) async throws -> Bool {
    let old = writer
    writer = nil
    let next: SegmentWriter
    do {
      next = try await log.provider.create(
        log.ledgerOptions(log.configuration.cursorLedgerOptions, cursor: cursor), on: log.eventLoop)
      lastEntry = try await append(bytes, to: next)
    } catch {
      log.logger.warning(
        "failed to write to a cursor ledger; saving the cursor in the metadata store",
        metadata: ["topic": "\(log.name)", "cursor": "\(cursor)", "error": "\(error)"])
      return try await putWhatFits(snapshot)
    }
    do {
      try await putRecord(snapshot.short, ledger: next.id)
    } catch {
      deleteLater(next.id)
      throw error
    }
    writer = next
    openedAt = .now()
    // The new ledger has replaced it.
    if let old { Task(on: log.eventLoop) { _ = try? await old.close() } }
    return true
  }

  private func append(_ bytes: ByteBuffer, to writer: SegmentWriter) async throws -> Int64 {
    try await withCheckedThrowingContinuation { continuation in
      writer.append(EntryRun(head: ByteBuffer(), body: bytes)) {
        continuation.resume(with: $0.mapError { $0 as any Error })
      }
    }
  }

  /// Saves the state in the metadata store, so that the next owner needs no cursor ledger. What is too large for that stays in
  /// its ledger, if `isSaved` says that it is there.
  func saveFinally(_ snapshot: CursorSnapshot, isSaved: Bool) async throws {
    if isSaved, listedLedger != nil, !Self.fits(snapshot) {
      // Whoever opens the cursor next recovers a ledger that is left open.
      _ = try? await writer?.close()
    } else {
      _ = try await putWhatFits(snapshot)
    }
    writer = nil
  }

  private static func fits(_ snapshot: CursorSnapshot) -> Bool {
    guard snapshot.hasRoomForRecords else { return false }
    let bytes = snapshot.bitmaps.reduce(0) { $0 + $1.chunks.count } + 3 * snapshot.viewRanges.count
    return (snapshot.packedPartial + snapshot.viewPartial).reduce(bytes) { $0 + $1.entries.count }
      <= maximumMetadataBytes
  }

  /// Saves the state in the metadata store alone. Where it is too large, what is written one by one remains.
  private func putWhatFits(_ snapshot: CursorSnapshot) async throws -> Bool {
    guard !snapshot.hasLargeAttachment else {
      throw TopicLogError.cursor(
        topic: log.name, cursor: cursor, reason: "its state is too large for the metadata store")
    }
    let isWhole = Self.fits(snapshot)
    try await putRecord(isWhole ? snapshot : snapshot.short, ledger: nil)
    return isWhole
  }

  /// Forgets the cursor. If that fails, the next save makes a new record.
  func delete() async throws {
    writer = nil
    do {
      try await log.metadata.delete(key, expected: .any)
    } catch MetadataError.notFound {}
    if let listedLedger { deleteLater(listedLedger) }
    listedLedger = nil
  }

  private func encode(_ snapshot: CursorSnapshot, ledger: Int64?) throws -> [UInt8] {
    var record: CursorRecord = CursorRecord(snapshot, epoch: log.record.epoch, createdAtMs: createdAtMs)
    if let ledger { record.cursorLedgerID = ledger }
    return try record.serializedBytes()
  }

  /// Writes the record; afterwards the ledger that it named before is deleted.
  private func putRecord(_ snapshot: CursorSnapshot, ledger: Int64?) async throws {
    let bytes: [UInt8] = try encode(snapshot, ledger: ledger)
    var lastError: (any Error)?
    for attempt in 0..<5 {
      do {
        try await log.backoff(attempt)
        version = try await log.metadata.put(key, bytes, expected: version.map { .exactly($0) } ?? .absent)
        let before = listedLedger
        listedLedger = ledger
        lastSwitchMs = WallClock.nowMs()
        if let before, before != ledger { deleteLater(before) }
        return
      } catch MetadataError.versionMismatch {
        try await adoptPresentVersion()
      } catch let error as MetadataError {
        lastError = error
      }
    }
    throw TopicLogError.cursor(
      topic: log.name, cursor: cursor,
      reason: lastError.map { "\($0)" } ?? "its metadata record was repeatedly modified by another writer")
  }

  /// Somebody else wrote the record: an owner before us who does not know yet, ourselves without having got the answer,
  /// or an owner after us.
  private func adoptPresentVersion() async throws {
    guard let present = try await log.metadata.get(key) else {
      // If a later owner has deleted the topic, the next topic of this name would inherit a new record.
      try await requireOwnership()
      version = nil
      return
    }
    let record = try CursorRecord(serializedBytes: present.value)
    guard record.epoch <= log.record.epoch else {
      log.fail(.fenced(topic: log.name))
      throw TopicLogError.fenced(topic: log.name)
    }
    version = present.version
    if record.hasCursorLedgerID, record.cursorLedgerID != listedLedger {
      if let listedLedger { deleteLater(listedLedger) }
      listedLedger = record.cursorLedgerID
    }
  }

  private func deleteLater(_ id: Int64) {
    let log = self.log
    Task(on: log.eventLoop) {
      do {
        try await log.provider.delete(id)
      } catch {
        log.logger.warning(
          "failed to delete old cursor ledger", metadata: ["ledger": "\(id)", "error": "\(error)"])
      }
    }
  }
}

extension CursorRecord {
  /// A record that is written now.
  init(_ snapshot: CursorSnapshot, epoch: Int64, createdAtMs: Int64) {
    self.init()
    (self.snapshot, self.epoch) = (snapshot, epoch)
    (self.createdAtMs, writtenAtMs) = (createdAtMs, WallClock.nowMs())
  }
}

extension CursorSnapshot {
  /// Whether only a cursor ledger can hold it.
  fileprivate var hasLargeAttachment: Bool { attachment.count > Self.maximumAttachment }
  fileprivate var hasRoomForRecords: Bool { attachment.count + records.byteCount <= Self.maximumAttachment }
  private static let maximumAttachment: Int = MetadataKey.maximumValueLength - (96 << 10)

  /// Without what is written of all entries at once.
  fileprivate var short: CursorSnapshot {
    var short = self
    short.bitmaps = []
    short.packedPartial = []
    (short.viewRanges, short.viewPartial) = ([], [])
    if !hasRoomForRecords { short.clearRecords() }
    // No reader accepts this, so a lost ledger is noticed.
    if hasLargeAttachment { short.attachment = .init([0]) }
    return short
  }
}
