import Bytes
import Compaction
import EventLoops
import MetadataStore
import ObjectStore
import Offload
import TestSupport
import Testing

@testable import TopicLog

@Suite("A log with tiered storage", .oneCore, .virtualTime)
struct OffloadedLogTests {
  let site: OffloadSite = OffloadSite()
  let recordKey: String = "/topics/" + OffloadSite.topic

  private func offloaded(
    by broker: OffloadingBroker? = nil, _ configure: (inout TopicLogConfiguration) -> Void = { _ in }
  ) async throws -> TopicLog {
    try await site.fill()
    let log: TopicLog = try await (broker ?? OffloadingBroker(site)).open(configure)
    await log.offloadDue()
    return log
  }

  @Test("keeps the newest ledgers that fit the size threshold, until the time threshold selects them")
  func thresholds() async throws {
    let log: TopicLog = try await offloaded { ($0.offload.thresholdBytes, $0.offload.thresholdMs) = (500, 60_000) }
    #expect(site.objects.count == 1 && site.ledgers.existing.count == 1)
    #expect(try await log.readAll() == site.messages)
    try await pause(for: .seconds(60))
    await log.offloadDue()
    #expect(site.objects.count == 2 && site.ledgers.existing.isEmpty)
    #expect(try await log.on { log.offloadStatus == .succeeded && log.offloadedSize == log.totalSize })
    try await log.close()
  }

  @Test("keeps the bookies' copy for the deletion lag, and reads it if the object is gone")
  func deletionLag() async throws {
    let log: TopicLog = try await offloaded { $0.offload.deletionLagMs = 60_000 }
    #expect(site.objects.count == 2 && site.ledgers.existing.count == 2)
    let saved: SimulatedObjectStore.State = site.stores[0].state.withLockedValue { $0 }
    try await site.stores[0].delete(site.objects[0])
    #expect(try await log.readAll() == site.messages)
    site.stores[0].state.withLockedValue { $0 = saved }
    try await pause(for: .seconds(60))
    await log.offloadDue()
    #expect(site.ledgers.existing.isEmpty)
    try await log.close()
  }

  @Test("fails a read of a damaged or missing object with its name, and skips nothing", arguments: [false, true])
  func damage(isMissing: Bool) async throws {
    try await offloaded().close()
    let key: String = site.objects[0]
    if isMissing { try await site.stores[0].delete(key) } else { site.stores[0].edit(key) { $0[700] ^= 1 } }
    let log: TopicLog = try await OffloadingBroker(site).open()
    let error: TopicLogError? = await #expect(throws: TopicLogError.self) { try await log.readAll() }
    #expect(error.map { "\($0)" }?.contains("sim://a/\(key)") == true)
    try await log.close()
  }

  @Test("loads, appends, serves new entries and is deleted while the store is down")
  func outage() async throws {
    try await offloaded().close()
    let objects: SimulatedObjectStore = site.stores[0].hooked { _, _ in try await pause(for: .minutes(10)) }
    let archive: ObjectArchive = OffloadEngine(incarnation: 1, on: testLoops).archive(in: objects, store: "sim://a")
    let start: NIODeadline = .now()
    let log: TopicLog = try await TopicLog.open(
      name: OffloadSite.topic, provider: site.ledgers, metadata: site.metadata, configuration: .init(),
      cache: EntryCacheBudget(limit: 0), on: testLoops.next(), logger: quiet, archives: OneArchive(archive: archive))
    _ = try await log.openCursor("s", initial: .earliest)
    _ = Task(on: testLoops.next()) { try await log.readAll() }
    #expect(try await log.readAll(from: try await log.append("new")) == ["new"])
    try await log.delete()
    #expect(.now() - start < .seconds(1) && site.objects.count == 2)
    try await OffloadingBroker(site).cleanUp()
    #expect(site.objects.isEmpty && site.garbage.isEmpty)
  }

  @Test("gives up its compaction slot while the store hangs, and reports the failure")
  func compactionDuringOutage() async throws {
    try await offloaded().close()
    let log: TopicLog = try await open(
      archives { _, _ in
        try await pause(for: .minutes(2))
        throw ObjectStoreError(.unavailable, "injected")
      })
    let slots: FairLimit = FairLimit(FairSlots.Limits(total: 1))
    let compaction: TopicCompaction = try await log.on {
      TopicCompaction(log: log, configuration: CompactionConfiguration(), slots: slots)
    }
    try await compaction.request()
    try await pause(for: .seconds(1))
    let start: NIODeadline = .now()
    let waited: TimeAmount = try await slots.withSlot(for: SlotOwner(path: "other/ns")) { _ in
      NIODeadline.now() - start
    }
    #expect(waited > .seconds(1) && waited < .seconds(6))
    await compaction.finish()
    let status: String = try await log.on { "\(compaction.status)" }
    #expect(status.contains("injected"))
    try await log.close()
  }

  @Test("finds expired ledgers and trims while the store hangs")
  func expiryDuringOutage() async throws {
    try await offloaded().close()
    try await pause(for: .seconds(1))
    let log: TopicLog = try await open(archives { _, _ in try await pause(for: .minutes(10)) })
    func search(after start: Position, beforeMs: Int64) async throws -> Position? {
      try await withTimeout(.seconds(5), on: log.eventLoop) {
        try await log.lastPosition(after: start, storedBeforeMs: beforeMs) { _ in 0 }
      }
    }
    let end: Position = try await log.on { log.lastConfirmed }
    #expect(try await log.on { log.lastPosition(closedBeforeMs: WallClock.nowMs()) } == end)
    #expect(try await search(after: end, beforeMs: .max) == nil)
    #expect(try await search(after: .earliest, beforeMs: 1) == nil)
    await #expect(throws: TimeoutError.self) { try await search(after: .earliest, beforeMs: .max) }
    try await log.on { (log.configuration.retentionTime, log.configuration.retentionSize) = (.zero, 0) }
    try await log.trim()
    #expect(try await log.on { log.totalEntries } == 0)
    try await log.close()
  }

  @Test("finishes a failed request, even under the next owner, unless the policy is removed", arguments: [false, true])
  func failedRequest(isRemoved: Bool) async throws {
    try await site.fill()
    let first: TopicLog = try await open(archives { _, _ in throw ObjectStoreError(.denied, "injected") })
    _ = try await first.on { try first.startOffload(before: .latest) }
    await first.offloadDue()
    try await first.close()
    let second: TopicLog = try await open(OneArchive(archive: OffloadingBroker(site).archive(0), hasPolicy: !isRemoved))
    await second.offloadDue()
    #expect(site.objects.count == (isRemoved ? 0 : 2))
    #expect(try await second.readAll() == site.messages)
    try await second.close()
    let stored: StoredLog? = try await StoredLog.read(name: OffloadSite.topic, metadata: site.metadata)
    #expect(stored?.needsOffload(OffloadRules(), nowMs: WallClock.nowMs()) == false)
  }

  @Test("deletes the other copies after a refusal, but not during an outage", arguments: [false, true])
  func undeletable(isOutage: Bool) async throws {
    let failure: NIOLockedValueBox<ObjectStoreError?> = .init(.init(isOutage ? .unavailable : .denied, "injected"))
    let garbage: OffloadGarbage = OffloadGarbage(
      metadata: site.metadata,
      archives: archives { _, _ in if let error = failure.withLockedValue({ $0.take() }) { throw error } })
    for id: Int64 in 1...3 {
      try await garbage.add(
        .init(topic: OffloadSite.topic, ledgerID: id, entries: 1, size: 1, token: 1, store: "sim://a"))
    }
    await #expect(throws: ObjectStoreError.self) { try await garbage.collect() }
    #expect(site.garbage.count == (isOutage ? 3 : 1))
  }

  @Test("sweeps a superseded copy after the grace period, and nothing of other regions or other programs")
  func sweep() async throws {
    try await offloaded().close()
    let (store, needed): (SimulatedObjectStore, [String]) = (site.stores[0], site.objects)
    let superseded: String = "\(OffloadSite.topic)/1-5.ledger"
    let others: [String] = ["meridian/11/" + superseded, "meridian/1/notes.txt", "backup.tar"]
    for key in others + ["meridian/1/" + superseded] {
      try await store.put(key, ByteBuffer(string: "x"))
      _ = try await store.beginUpload(key)
    }
    let broker: OffloadingBroker = OffloadingBroker(site)
    #expect(try await broker.archive(0).sweep(metadata: site.metadata) == SweepReport())
    let report: SweepReport = try await broker.cleanUp()
    #expect(report.deletedObjects == 1 && report.abortedUploads == 1)
    #expect(Set(report.unexplainedKeys) == ["meridian/1/notes.txt"])
    #expect(Set(site.objects) == Set(needed + others) && site.unfinished == 3)
  }

  @Test("sweeps the uploads of a store that lists them only for an exact key")
  func sweepByKey() async throws {
    try await offloaded().close()
    var store: SimulatedObjectStore = site.stores[0]
    store.listsUploadsOfExactKey = true
    let superseded: String = "meridian/1/\(OffloadSite.topic)/1-5.ledger"
    for key in [site.objects[0], superseded] { _ = try await store.beginUpload(key) }
    try await store.put(superseded, ByteBuffer(string: "x"))
    try await pause(for: .seconds(20))
    var configuration: OffloadEngine.Configuration = .init()
    configuration.sweepGraceMs = 10_000
    let engine: OffloadEngine = OffloadEngine(incarnation: 1, configuration: configuration, on: testLoops)
    let archive: ObjectArchive = engine.archive(in: store, store: "sim://a")
    let report: SweepReport = try await archive.sweep(metadata: site.metadata)
    #expect(report.abortedUploads == 2 && site.unfinished == 0)
  }

  @Test("ends the sweep of an endless listing with an error")
  func endlessSweep() async throws {
    var store: SimulatedObjectStore = site.stores[0]
    store.hasEndlessListings = true
    let archive: ObjectArchive = OffloadEngine(incarnation: 1, on: testLoops).archive(in: store, store: "sim://a")
    await #expect(throws: ObjectStoreError.self) { try await archive.sweep(metadata: site.metadata) }
  }

  enum Loss: CaseIterable { case missing, damaged, restored, recreated }

  @Test("sweeps nothing after a loss of metadata", arguments: Loss.allCases)
  func lostMetadata(loss: Loss) async throws {
    try await site.fill()
    let backup: [UInt8] = try #require(try await site.metadata.get(recordKey)).value
    try await offloaded().close()
    let objects: [String] = site.objects
    try await pause(for: .seconds(1))
    try await site.metadata.delete(recordKey)
    switch loss {
    case .missing: break
    case .damaged: try await site.metadata.put(recordKey, [0xFF])
    case .restored: try await site.metadata.put(recordKey, backup)
    case .recreated:
      try await site.fill()
      let log: TopicLog = try await TopicLog.fake(site.ledgers, site.metadata) {
        ($0.retentionTime, $0.retentionSize) = (.zero, 0)
      }
      try await log.trim()
      try await log.close()
    }
    #expect(try await OffloadingBroker(site).cleanUp().unexplained == 4)
    #expect(site.objects == objects)
  }

  private func archives(_ hook: @escaping @Sendable (SimulatedObjectStore.Request, Bool) async throws -> Void)
    -> OneArchive
  {
    let engine: OffloadEngine = OffloadEngine(incarnation: 1, on: testLoops)
    return OneArchive(archive: engine.archive(in: site.stores[0].hooked(hook), store: "sim://a"))
  }

  /// The log retains everything, and has no offload threshold.
  private func open(_ archives: OneArchive) async throws -> TopicLog {
    var configuration: TopicLogConfiguration = TopicLogConfiguration()
    (configuration.retentionTime, configuration.retentionSize) = (nil, nil)
    return try await TopicLog.open(
      name: OffloadSite.topic, provider: site.ledgers, metadata: site.metadata, configuration: configuration,
      cache: EntryCacheBudget(limit: 0), on: testLoops.next(), logger: quiet, archives: archives)
  }

  private struct OneArchive: LedgerArchives {
    let archive: ObjectArchive
    var hasPolicy: Bool = true

    func destination(of topic: String) async throws -> any LedgerArchive {
      guard hasPolicy else { throw NoOffloadDestination("no policy") }
      return archive
    }
    func archive(holding ledger: ArchivedLedger) async throws -> any LedgerArchive { archive }
  }
}
