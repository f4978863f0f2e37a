import Bytes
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

  @Test("finds expired ledgers and trims while the store hangs")
  func expiryDuringOutage() async throws {
    try await offloaded().close()
    try await pause(for: .seconds(1))
    let broker: OffloadingBroker = OffloadingBroker(site)
    let objects: SimulatedObjectStore = site.stores[0].hooked { _, _ in try await pause(for: .minutes(10)) }
    let archive: ObjectArchive = OffloadEngine(incarnation: 1, on: testLoops).archive(in: objects, store: "sim://a")
    var configuration: TopicLogConfiguration = TopicLogConfiguration()
    (configuration.retentionTime, configuration.retentionSize) = (nil, nil)
    let log: TopicLog = try await TopicLog.open(
      name: OffloadSite.topic, provider: broker, metadata: site.metadata, configuration: configuration,
      cache: EntryCacheBudget(limit: 0), on: testLoops.next(), logger: quiet, archives: OneArchive(archive: archive))
    func search(after start: Position, beforeMs: Int64) async throws -> Position? {
      try await log.eventLoop.run(withinSeconds: 5) {
        try await log.lastPosition(after: start, storedBeforeMs: beforeMs) { _ in 0 }
      }
    }
    let end: Position = try await log.on { log.lastConfirmed }
    #expect(try await log.on { log.lastPosition(closedBeforeMs: WallClock.nowMs()) } == end)
    #expect(try await search(after: end, beforeMs: .max) == nil)
    #expect(try await search(after: .earliest, beforeMs: 1) == nil)
    await #expect(throws: StorageTimeout.self) { try await search(after: .earliest, beforeMs: .max) }
    try await log.on { (log.configuration.retentionTime, log.configuration.retentionSize) = (.zero, 0) }
    try await log.trim()
    #expect(try await log.on { log.totalEntries } == 0)
    try await log.close()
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

  private struct OneArchive: LedgerArchives {
    let archive: ObjectArchive

    func destination(of topic: String) async throws -> any LedgerArchive { archive }
    func archive(holding ledger: ArchivedLedger) async throws -> any LedgerArchive { archive }
  }
}
