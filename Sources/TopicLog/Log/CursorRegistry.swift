import Bytes
import EventLoops
import Ledgers
import MetadataStore
import Telemetry

/// Creates, recovers and deletes a log's cursors. Confined to the log's loop.
final class CursorRegistry: @unchecked Sendable {
  private unowned let log: TopicLog
  private(set) var cursors: NameMap<TopicCursor> = [:]
  private var cursorsBeingMade: NameMap<Task<TopicCursor, any Error>> = [:]
  private var cursorsBeingDeleted: NameMap<Task<Void, any Error>> = [:]

  /// Whether the log was created when it was opened.
  private(set) var isLogNew: Bool = false

  init(log: TopicLog) { self.log = log }

  /// Stops and forgets every cursor. Nothing more is saved.
  func end() {
    for cursor in cursors.values { cursor.stop() }
    cursors = [:]
  }

  /// - Parameter replication: saved with a cursor that is created.
  func openCursor(
    _ name: String, initial: InitialPosition, properties: [String: Int64], replication: CursorReplication?
  ) async throws -> TopicCursor {
    try await log.eventLoop.run {
      try log.requireOpen()
      // One that is going is no cursor to work with: it would save nothing. If it stays after all, it is good again.
      while let deletion = cursorsBeingDeleted[name] {
        _ = await deletion.result
        try log.requireOpen()
      }
      // One that lives in memory only does not keep what a durable one promises: the name becomes the durable one's.
      if let cursor = cursors[name], cursor.isDurable { return cursor }
      if let task = cursorsBeingMade[name] { return try await task.value }
      let task = Task(on: log.eventLoop) { [log] in
        defer { withExtendedLifetime(log) {} }
        defer { self.cursorsBeingMade.removeValue(forKey: name) }
        var state = CursorState(self.resolve(initial), properties: properties, in: self.log.chain)
        state.setReplication(replication)
        let cursor = self.makeDurableCursor(name, state: state, record: nil)
        try await cursor.create()
        try self.log.requireOpen()
        self.cursors[name] = cursor
        self.log.trimmer.reviewDelay()
        return cursor
      }
      cursorsBeingMade[name] = task
      return try await task.value
    }
  }

  /// As `openCursor`. In a new log that has no ledger yet, the cursor is saved no later than the first one is listed.
  func openCursorBeforeEntries(
    _ name: String, initial: InitialPosition, properties: [String: Int64]
  ) async throws -> TopicCursor {
    try await log.eventLoop.run {
      try log.requireOpen()
      guard isLogNew, log.roller.isUntouched, cursors[name] == nil, cursorsBeingMade[name] == nil else {
        return try await openCursor(name, initial: initial, properties: properties, replication: nil)
      }
      let state: CursorState = CursorState(initial, properties: properties, in: log.chain)
      let cursor: TopicCursor = makeDurableCursor(name, state: state, record: nil)
      cursors[name] = cursor
      cursor.createLater()
      return cursor
    }
  }

  /// Saves the cursors that have no record.
  func saveNewCursors() async throws {
    let new: [TopicCursor] = cursors.values.filter(\.needsRecord)
    for cursor in new.sorted(by: { Name($0.name) < Name($1.name) }) { try await cursor.saveIfDurable() }
  }

  /// Takes the only cursor of a log that was just created.
  func begin(with record: MetadataRecord) async throws {
    isLogNew = true
    if let cursor = try await recoverCursor(record) { cursors[cursor.name] = cursor }
  }

  /// The messages of an open transaction are published by its commit, so a cursor that starts at the end gets them.
  private func resolve(_ initial: InitialPosition) -> InitialPosition {
    guard let first: Position = log.visibility?.firstUndecided else { return initial }
    switch initial {
    case .earliest: return initial
    case .latest: return .at(first)
    case .at(let position): return position.ledgerID == .max ? .at(first) : initial
    }
  }

  private func makeDurableCursor(
    _ name: String, state: CursorState,
    record: (version: MetadataVersion, ledger: Int64?, createdAtMs: Int64, writtenAtMs: Int64)?
  ) -> TopicCursor {
    let store = CursorStore(
      cursor: name, log: log, version: record?.version, ledger: record?.ledger,
      createdAtMs: record?.createdAtMs ?? WallClock.nowMs(), writtenAtMs: record?.writtenAtMs ?? 0)
    return TopicCursor(name: name, log: log, state: state, store: store)
  }

  func makeNonDurableCursor(name: String, start: InitialPosition) -> TopicCursor {
    log.eventLoop.assertInEventLoop()
    let cursor = TopicCursor(name: name, log: log, state: CursorState(resolve(start), in: log.chain), store: nil)
    if log.endReason == nil, cursors[name]?.isDurable != true { cursors[name] = cursor }
    return cursor
  }

  func deleteCursor(_ name: String) async throws {
    try await log.eventLoop.run {
      try log.requireOpen()
      guard let cursor = cursors[name] else { throw TopicLogError.noSuchCursor(topic: log.name, cursor: name) }
      try await delete(cursor)
    }
  }

  func deleteCursor(_ cursor: TopicCursor) async throws {
    try await log.eventLoop.run {
      try log.requireOpen()
      guard cursors[cursor.name] === cursor || !cursor.isDurable else {
        throw TopicLogError.noSuchCursor(topic: log.name, cursor: cursor.name)
      }
      try await delete(cursor)
    }
  }

  private func delete(_ cursor: TopicCursor) async throws {
    guard cursor.isDurable else { return dropCursor(cursor) }
    let name = cursor.name
    if let deletion = cursorsBeingDeleted[name] { return try await deletion.value }
    let deletion = Task(on: log.eventLoop) { [log] in
      defer { withExtendedLifetime(log) {} }
      defer { self.cursorsBeingDeleted[name] = nil }
      try await cursor.delete()
      if self.cursors[name] === cursor { self.cursors[name] = nil }
    }
    cursorsBeingDeleted[name] = deletion
    try await deletion.value
    log.trimmer.trimSoon()
  }

  func dropCursor(_ cursor: TopicCursor) {
    log.eventLoop.assertInEventLoop()
    guard !cursor.isDurable, cursors[cursor.name] === cursor else { return }
    cursors[cursor.name] = nil
    log.trimmer.trimSoon()
  }

  /// The cursor that a metadata record describes; nil if the key is not a cursor's.
  private func recoverCursor(_ record: MetadataRecord) async throws -> TopicCursor? {
    guard let name = log.keys.cursorName(record.key) else { return nil }
    let saved: CursorRecord
    do {
      saved = try CursorRecord(serializedBytes: record.value)
    } catch {
      throw TopicLogError.cursor(topic: log.name, cursor: name, reason: "the cursor's record is damaged: \(error)")
    }
    var snapshot = saved.snapshot
    if saved.hasCursorLedgerID, let newest = try await newestSnapshot(saved.cursorLedgerID, cursor: name) {
      snapshot = newest
    }
    if snapshot.hasRecords { log.chain.records = RecordIndex(snapshot.records, in: log.chain) }
    let cursor: TopicCursor = makeDurableCursor(
      name, state: CursorState(snapshot, in: log.chain),
      record: (
        record.version, saved.hasCursorLedgerID ? saved.cursorLedgerID : nil, saved.createdAtMs, saved.writtenAtMs
      ))
    cursor.savesRecordIndex = snapshot.hasRecords
    return cursor
  }

  /// The last snapshot in a cursor ledger. Nil if the ledger is lost: then the older state in the metadata store holds,
  /// and what was acknowledged since is delivered again. Throws if bookies are only out of reach at the moment.
  private func newestSnapshot(_ ledger: Int64, cursor: String) async throws -> CursorSnapshot? {
    var lastError: (any Error)?
    for attempt in 0..<3 {
      do {
        try await log.backoff(attempt)
        let reader = try await log.provider.recover(ledger, on: log.eventLoop)
        defer { reader.close() }
        guard reader.lastEntry >= 0 else { return nil }
        let entries = try await reader.read(from: reader.lastEntry, through: reader.lastEntry, maxBytes: .max)
        guard let entry = entries.first else { return nil }
        return try CursorSnapshot(serializedBytes: Array(entry.payload.readableBytesView))
      } catch LedgerError.noSuchLedger, LedgerError.noSuchEntry {
        log.logger.error(
          "cursor ledger was lost; falling back to the last position saved in the metadata store",
          metadata: ["topic": "\(log.name)", "cursor": "\(cursor)", "ledger": "\(ledger)"])
        return nil
      } catch {
        lastError = error
      }
    }
    throw TopicLogError.cursor(
      topic: log.name, cursor: cursor, reason: lastError.map { "\($0)" } ?? "the cursor's ledger cannot be read")
  }

  func recoverCursors() async throws {
    let records = try await log.metadata.list(prefix: log.keys.cursorPrefix)
    try await withThrowingTaskGroup(of: TopicCursor?.self) { group in
      for record in records {
        group.addTask { try await self.recoverCursor(record) }
      }
      for try await cursor in group {
        if let cursor { cursors[cursor.name] = cursor }
      }
    }
  }

  func saveCursors() async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
      for cursor in cursors.values {
        if cursor.needsFinalSave {
          group.addTask { try await cursor.saveFinally() }
        } else {
          // It only stops, without waiting, so it needs no task.
          try await cursor.saveFinally()
        }
      }
      try await group.waitForAll()
    }
  }
}
