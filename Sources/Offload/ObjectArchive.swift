import EventLoops
import Ledgers
import MetadataStore
import ObjectStore
import TopicLog

/// Keeps each offloaded ledger as one object in an object store. ``OffloadEngine/archive(in:store:)`` returns it.
package struct ObjectArchive: LedgerArchive {
  package let store: String
  let objects: any ObjectStore
  let engine: OffloadEngine

  package func upload(
    _ ledger: ArchivedLedger, from source: @escaping @Sendable (Int64) async throws -> LedgerEntries
  ) async throws {
    let upload: LedgerUpload = LedgerUpload(object: object(of: ledger), engine: engine, source: source)
    let task: Task<Void, any Error> = Task(on: engine.group.next()) {
      try await engine.uploads.withSlot(for: owner(of: ledger)) { try await upload.run() }
    }
    try await withTaskCancellationHandler {
      try await task.value
    } onCancel: {
      task.cancel()
    }
  }

  package func read(_ ledger: ArchivedLedger, from first: Int64, maxEntries: Int, maxBytes: Int) async throws
    -> LedgerEntries
  {
    try await CachedReader(object: object(of: ledger), engine: engine, owner: owner(of: ledger))
      .read(from: first, maxEntries: maxEntries, maxBytes: maxBytes)
  }

  package func delete(_ ledger: ArchivedLedger) async throws {
    let object: LedgerObject = object(of: ledger)
    try await engine.requests.withSlot(for: owner(of: ledger)) { () async throws -> Void in
      // Uploads go first, so that none can complete after the object is deleted.
      for upload in try await object.unfinishedUploads() { try await objects.abort(upload) }
      try await objects.delete(object.key)
    }
  }

  package func measure(_ ledger: ArchivedLedger) async throws -> ArchivedLedger? {
    do {
      var found: ArchivedLedger = try await object(of: ledger).describe()
      // A read notices if the object names another topic.
      found.topic = ledger.topic
      return found
    } catch let error as OffloadError where error.kind == .missing {
      return nil
    }
  }

  /// All of this region's objects, without their entries and sizes.
  package func copies() async throws -> [ArchivedLedger] {
    var copies: [ArchivedLedger] = []
    var budget: ListingBudget = ListingBudget(idlePages: 10_000)
    var next: String?
    repeat {
      let page: ObjectPage<StoredObject> = try await objects.list(prefix: engine.keys.prefix, page: next)
      for item in page.items {
        guard let parsed: ObjectKeys.Parsed = engine.keys.parse(item.key) else { continue }
        let copy: ArchivedLedger = ArchivedLedger(
          topic: parsed.topic ?? "", ledgerID: parsed.ledgerID, entries: 0, size: 0, token: parsed.token, store: store)
        if parsed.topic == nil {
          copies.append(try await LedgerObject(ledger: copy, key: item.key, store: objects).describe())
        } else {
          copies.append(copy)
        }
      }
      next = page.next
      if next != nil { try budget.spend(lastKey: page.items.last?.key, in: objects.name) }
    } while next != nil
    return copies
  }

  /// Like ``checkAccess(within:)``, in the share of a namespace, all of whose topics may ask at once.
  package func checkAccess(for namespace: String) async throws {
    try await withTimeout(.seconds(5), on: engine.group.next()) { () async throws -> Void in
      try await engine.requests.withSlot(for: SlotOwner(path: namespace, store: store)) { try await checkAccess() }
    }
  }

  /// Throws unless the store accepts the credentials for a listing in time.
  package func checkAccess(within limit: TimeAmount = .seconds(5)) async throws {
    _ = try await withTimeout(limit, on: engine.group.next()) {
      try await objects.list(prefix: engine.keys.prefix, page: nil)
    }
  }

  /// Deletes this region's objects and unfinished uploads that their topics' records show to be obsolete. It lists all of
  /// the region's objects, so one broker calls it, and rarely.
  /// - Parameter intervalMs: the time between sweeps.
  package func sweep(metadata: any MetadataStore, intervalMs: Int64 = 6 * 3_600_000) async throws -> SweepReport {
    var sweep: OrphanSweep = OrphanSweep(
      objects: objects, keys: engine.keys, metadata: metadata,
      olderThanMs: WallClock.nowMs() - engine.configuration.sweepGraceMs, intervalMs: intervalMs)
    return try await sweep.run()
  }

  private func owner(of ledger: ArchivedLedger) -> SlotOwner { SlotOwner(path: ledger.topic, store: store) }

  private func object(of ledger: ArchivedLedger) -> LedgerObject {
    LedgerObject(ledger: ledger, key: engine.keys.key(of: ledger), store: objects)
  }
}

extension ObjectStoreError: ArchiveFailure {
  package var isOutage: Bool { kind == .unavailable }
}
