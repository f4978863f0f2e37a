import Bytes
import EventLoops
import Ledgers
import MetadataStore

/// A log's record in the metadata store. Claiming the record makes a broker the log's owner, and every later write is a
/// compare-and-set, so a former owner changes nothing. Confined to the log's loop.
final class TopicRecordStore: @unchecked Sendable {
  private unowned let log: TopicLog
  private let owner: UInt64 = Chance.number(in: 1 ... .max)
  private(set) var epoch: Int64 = 0
  private var recordVersion: MetadataVersion?
  private(set) var createdAtMs: Int64 = 0
  var hasBackup: Bool = false
  private var isDeleting: Bool = false
  var needsLease: Bool = false
  var hasTransactions: Bool = false
  /// Nil while a write that changes it has an unknown outcome.
  private(set) var savedNeedsLease: Bool? = false
  private(set) var properties: [String: String] = [:]
  /// Ledgers that left the log and still have to be deleted from the bookies.
  private(set) var condemned: Set<Int64> = []
  private var condemnedCopies: [ArchivedLedgerRecord] = []
  @Rare var terminatedAt: Position?
  var sideLedgers: [Int64] = []
  var views: ViewReplication = ViewReplication()
  var trimDelay: TrimDelay = TrimDelay()
  private lazy var rounds: SerialRounds = SerialRounds(on: log.eventLoop) { [weak log] in
    try await log?.record.putRecord()
  }

  init(log: TopicLog) { self.log = log }

  /// The version that this owner's last successful write gave the record.
  var version: MetadataVersion? { recordVersion }
  var hasGarbage: Bool { !condemned.isEmpty || !condemnedCopies.isEmpty }

  func condemn(_ id: Int64) { condemned.insert(id) }
  func deleted(_ id: Int64) { condemned.remove(id) }

  /// Condemns a ledger wherever it is stored.
  func condemn(_ segment: LedgerChain.Segment) {
    if segment.location.isOnBookies { condemn(segment.ledgerID) }
    if let copy = segment.archived(in: log.name) { condemn(copy) }
  }

  func condemn(_ copy: ArchivedLedger) { condemnedCopies.append(ArchivedLedgerRecord(copy)) }

  /// Hands the copies of trimmed ledgers to ``OffloadGarbage``, once the saved record is known not to need them.
  func releaseCondemnedCopies() async throws {
    let copies: [ArchivedLedgerRecord] = condemnedCopies
    guard !copies.isEmpty else { return }
    try await save()
    try await release(copies.map(\.ledger))
    condemnedCopies.removeAll { copy in copies.contains { $0.token == copy.token } }
  }

  private func release(_ copies: [ArchivedLedger]) async throws {
    guard !copies.isEmpty else { return }
    let garbage: OffloadGarbage = OffloadGarbage(metadata: log.metadata, archives: log.archives)
    for copy in copies { try await garbage.add(copy) }
    // In the background: an unavailable store must not delay trimming or a deletion.
    Task(on: log.eventLoop) { [logger = log.logger] in
      await logger.attempt("delete offloaded ledgers") { for copy in copies { try await garbage.delete(copy) } }
    }
  }

  /// Saves the record as it is now.
  func save() async throws { try await rounds.request() }

  /// Takes the record's next save away from this store; nil if one is under way. It saves nothing until that ends.
  func beginJointSave(_ edit: (inout TopicRecord) -> Void) -> JointSave.Part? {
    guard !rounds.isRunning, let version = recordVersion else { return nil }
    var record: TopicRecord = makeRecord()
    edit(&record)
    // The separate save reports the error.
    guard let bytes: [UInt8] = try? record.encoded() else { return nil }
    willWrite(record)
    rounds.suspend()
    let write: MetadataTransaction.Write = .init(key: log.keys.topic, value: bytes, expected: .exactly(version))
    return JointSave.Part(write: write) { [self, record] version in
      if let version { wrote(record, version) }
      rounds.resume()
    }
  }

  /// Closes a ledger that a takeover has recovered, and says so in the record as it was claimed. Nil if that may have failed.
  func commit(recovered ledger: LedgerChange, to claimed: TopicRecord) async -> MetadataVersion? {
    guard ledger.entries > 0, let version = recordVersion else { return nil }
    var record: TopicRecord = claimed
    record.close(ledger.id, entries: ledger.entries, size: ledger.length, atMs: WallClock.nowMs())
    do {
      let write: MetadataTransaction.Write = .init(
        key: log.keys.topic, value: try record.encoded(), expected: .exactly(version))
      let versions: [MetadataVersion] = try await log.metadata.commit(MetadataTransaction([ledger.write, write]))
      recordVersion = versions[1]
      return versions[0]
    } catch {
      return nil
    }
  }

  /// Marks the record as being deleted, then deletes everything that it lists.
  func delete() async throws {
    isDeleting = true
    try await save()
    try await finishDeletion(makeRecord(), version: recordVersion)
  }

  /// Deletes a log that was not claimed. Its owner, if there is one, loses it.
  func remove() async throws {
    while let present = try await log.metadata.get(log.keys.topic) {
      var record = try decode(present)
      record.deleting = true
      record.epoch += 1
      record.owner = owner
      do {
        let version = try await log.metadata.put(
          log.keys.topic, try record.encoded(), expected: .exactly(present.version))
        return try await finishDeletion(record, version: version)
      } catch MetadataError.versionMismatch {
        // Somebody wrote in between: the next look sees what.
      }
    }
  }

  /// Creates the record of a topic that has none, together with a cursor at the start of the log, and returns the cursor's
  /// record. Nil if that may have failed: `claim` then finds out what there is.
  func create(withCursor name: String, _ confirmRight: () async throws -> Void) async throws -> MetadataRecord? {
    try await confirmRight()
    let record: TopicRecord = .with { ($0.createdAtMs, $0.epoch, $0.owner) = (WallClock.nowMs(), 1, owner) }
    let start: CursorSnapshot = CursorState(.earliest, in: log.chain).save(maxRanges: 0, maxPartial: 0).0
    let cursor: MetadataTransaction.Write = .init(
      key: log.keys.cursor(name),
      value: try CursorRecord(start, epoch: record.epoch, createdAtMs: record.createdAtMs).serializedBytes(),
      expected: .absent)
    let topic: MetadataTransaction.Write = .init(key: log.keys.topic, value: try record.encoded(), expected: .absent)
    // The claim that follows a failure reports its cause.
    guard let versions = try? await log.metadata.commit(MetadataTransaction([topic, cursor])) else { return nil }
    (recordVersion, epoch, createdAtMs) = (versions[0], record.epoch, record.createdAtMs)
    return MetadataRecord(key: cursor.key, value: cursor.value, version: versions[1])
  }

  /// Makes this the topic's owner and returns the record as the owner before left it.
  func claim(_ known: MetadataRecord?, _ confirmRight: () async throws -> Void) async throws -> TopicRecord {
    var failure: TopicLogError = .fenced(topic: log.name)
    for attempt in 0..<10 {
      try await log.backoff(min(attempt, 3))
      let present = attempt == 0 && known != nil ? known : try await log.metadata.get(log.keys.topic)
      var record = try present.map { try decode($0) } ?? TopicRecord.with { $0.createdAtMs = WallClock.nowMs() }
      let mark: MetadataTransaction.Write? = attempt == 0 ? await recoveryMark(in: record) : nil
      try await confirmRight()
      if record.deleting {
        // Nothing is deleted on the word of a record that was read a while ago.
        if attempt == 0, known != nil { continue }
        try await finishDeletion(record, version: present?.version)
        continue
      }
      record.epoch += 1
      record.owner = owner
      do {
        let claim: MetadataTransaction.Write = .init(
          key: log.keys.topic, value: try record.encoded(), expected: present.map { .exactly($0.version) } ?? .absent)
        recordVersion = try await log.metadata.commit(MetadataTransaction([claim] + (mark.map { [$0] } ?? [])))[0]
      } catch let error as MetadataError {
        switch error {
        case .versionMismatch: failure = .fenced(topic: log.name)
        case .storage: failure = .metadata(topic: log.name, reason: "\(error)")
        default: throw error
        }
        guard let now = try await log.metadata.get(log.keys.topic) else { continue }
        // Our own claim, whose answer was lost. With a lower epoch, it is only the record that `create` left.
        let stored: TopicRecord = try decode(now)
        guard stored.owner == owner, stored.epoch == record.epoch else { continue }
        recordVersion = now.version
      }
      epoch = record.epoch
      createdAtMs = record.createdAtMs
      properties = record.properties
      condemned = Set(record.condemnedLedgers)
      condemnedCopies = record.condemnedCopies
      sideLedgers = record.sideLedgers
      hasBackup = record.hasBackup
      views = ViewReplication(record)
      trimDelay = TrimDelay(record)
      (needsLease, savedNeedsLease) = (record.needsLease, record.needsLease)
      hasTransactions = record.hasTransactions
      if record.hasTerminatedAt {
        terminatedAt = record.terminatedAt.position
        log.roller.refuse(.terminated(topic: log.name))
      }
      return record
    }
    throw failure
  }

  /// The write that begins the recovery of the first open ledger. It follows the claim, so only an owner makes it.
  private func recoveryMark(in record: TopicRecord) async -> MetadataTransaction.Write? {
    guard !record.deleting, let open = record.ledgers.first(where: { $0.closedAtMs == 0 }) else { return nil }
    // The recovery reads the ledger again, and reports what is wrong with it.
    return try? await log.provider.recoveryMark(of: open.ledgerID)
  }

  private func decode(_ stored: MetadataRecord) throws -> TopicRecord { try TopicRecord(stored, of: log.name) }

  /// Whether the topic is still ours; ends the log if it is not.
  func confirmOwnership() async throws -> Bool {
    guard let present = try await log.metadata.get(log.keys.topic) else {
      log.fail(.deleted(topic: log.name))
      return false
    }
    guard try decode(present).owner == owner else {
      log.fail(.fenced(topic: log.name))
      return false
    }
    return true
  }

  private func makeRecord() -> TopicRecord {
    var record = TopicRecord()
    record.ledgers = log.chain.segments.map { segment in
      .with {
        $0.ledgerID = segment.ledgerID
        $0.createdAtMs = segment.createdAtMs
        $0.closedAtMs = segment.closedAtMs
        // What an open ledger holds is known when it is closed.
        $0.entries = segment.closedAtMs > 0 ? segment.entries : 0
        $0.size = segment.closedAtMs > 0 ? segment.size : 0
      }
    }
    record.setLocations(log.chain.segments.map(\.location))
    if let next = log.roller.preparedLedger { record.ledgers.append(TopicRecord.Ledger(opening: next)) }
    record.epoch = epoch
    record.owner = owner
    record.createdAtMs = createdAtMs
    record.properties = properties
    record.condemnedLedgers = condemned.sorted()
    record.condemnedCopies = condemnedCopies
    record.sideLedgers = sideLedgers
    if hasBackup { record.hasBackup = true }
    views.write(to: &record)
    trimDelay.write(to: &record)
    record.deleting = isDeleting
    record.needsLease = needsLease
    record.hasTransactions = hasTransactions
    if let terminatedAt { record.terminatedAt = PositionRecord(terminatedAt) }
    if log.chain.trimmedThrough > .earliest { record.trimmedThrough = PositionRecord(log.chain.trimmedThrough) }
    return record
  }

  /// A write that seems to fail may still take effect.
  private func willWrite(_ record: TopicRecord) {
    if !record.sendsView { views.isSendingSaved = false }
    if record.needsLease != savedNeedsLease { savedNeedsLease = nil }
  }

  private func wrote(_ record: TopicRecord, _ version: MetadataVersion) {
    recordVersion = version
    views.isSendingSaved = record.sendsView
    savedNeedsLease = record.needsLease
  }

  /// One compare-and-set of the record, repeated while its outcome is unknown.
  private func putRecord() async throws {
    var lastError: (any Error)?
    for attempt in 0..<5 {
      do {
        try await log.backoff(attempt)
        guard epoch > 0, let version = recordVersion else { throw TopicLogError.closed(topic: log.name) }
        if case .fenced? = log.endReason { throw TopicLogError.fenced(topic: log.name) }
        let record: TopicRecord = makeRecord()
        willWrite(record)
        wrote(record, try await log.metadata.put(log.keys.topic, try record.encoded(), expected: .exactly(version)))
        return
      } catch MetadataError.versionMismatch {
        // Either another owner, or an earlier write of ours whose answer was lost.
        guard let present = try await log.metadata.get(log.keys.topic), try decode(present).owner == owner else {
          log.fail(.fenced(topic: log.name))
          throw TopicLogError.fenced(topic: log.name)
        }
        recordVersion = present.version
      } catch let error as MetadataError {
        lastError = error
      }
    }
    throw TopicLogError.metadata(
      topic: log.name,
      reason: lastError.map { "\($0)" } ?? "its metadata record was repeatedly modified by another writer")
  }

  /// Deletes everything that a record marked as being deleted names, and then the record.
  private func finishDeletion(_ record: TopicRecord, version: MetadataVersion?) async throws {
    for record in try await log.metadata.list(prefix: log.keys.cursorPrefix) {
      if let cursor = try? CursorRecord(serializedBytes: record.value), cursor.hasCursorLedgerID {
        try await log.provider.delete(cursor.cursorLedgerID)
      }
      try await log.metadata.delete(record.key)
    }
    let ledgers: [Int64] = record.ledgers.map(\.ledgerID) + record.condemnedLedgers + record.sideLedgers
    for id in ledgers { try await log.provider.delete(id) }
    let copies: [ArchivedLedger] = try record.archivedLedgers(of: log.name)
    for copy in copies {
      try await OffloadGarbage(metadata: log.metadata, archives: log.archives).deleteAgainLater(copy)
    }
    try await release(copies)
    do {
      try await log.metadata.delete(log.keys.topic, expected: version.map { .exactly($0) } ?? .any)
    } catch MetadataError.versionMismatch, MetadataError.notFound {
      throw TopicLogError.fenced(topic: log.name)
    }
  }
}
