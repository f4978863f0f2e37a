import Bytes
import EventLoops
import Protobuf
import TestSupport
import Testing

@testable import TopicLog

@Suite("A topic's record and the locations of its ledgers", .oneCore)
struct TopicRecordTests {
  let ledgers = FakeLedgers()
  let metadata = MemoryMetadata()
  let name = "public/default/persistent/t"
  let key = "/topics/public/default/persistent/t"
  let copy = LedgerLocation.Copy(store: "s3://a", token: 7)

  private func record(_ locations: [LedgerLocation]) -> TopicRecord {
    var record = TopicRecord()
    record.ledgers = locations.indices.map { index in
      .with { ($0.ledgerID, $0.entries, $0.size, $0.closedAtMs) = (Int64(index + 1), 10, 100, Int64(index + 1) * 1000) }
    }
    record.setLocations(locations)
    return record
  }

  private func chain(_ locations: [LedgerLocation]) throws -> LedgerChain {
    LedgerChain(segments: try record(locations).segments(of: name))
  }

  @Test("is damaged if one of its numbers could overflow", arguments: [Int64.min, .max])
  func impossibleNumbers(number: Int64) async throws {
    let changes: [(inout TopicRecord) -> Void] = [
      { $0.epoch = number }, { $0.ledgers[1].ledgerID = number }, { $0.ledgers[0].entries = number },
      { $0.ledgers[0].size = number }, { $0.ledgers[0].createdAtMs = number }, { $0.ledgers[0].closedAtMs = number },
      { $0.trimmedThrough.ledgerID = number }, { $0.terminatedAt.entryID = number },
    ]
    for change in changes {
      var changed = record([.bookies, .bookies])
      change(&changed)
      try await metadata.put(key, changed.encoded())
      let stored = try #require(try await metadata.get(key))
      #expect(throws: TopicLogError.self) { try TopicRecord(stored, of: name) }
    }
  }

  @Test("keeps every location, and each store once")
  func roundTrip() async throws {
    let other = LedgerLocation.Copy(store: "s3://b", token: 8)
    let locations: [LedgerLocation] = [.archive(copy), .both(other, verifiedAtMs: 5), .uploading(copy), .bookies]
    try await metadata.put(key, record(locations).encoded())
    let read = try TopicRecord(try #require(try await metadata.get(key)), of: name)
    #expect(try read.segments(of: name).map(\.location) == locations)
    #expect(read.stores == ["s3://a", "s3://b"])
    #expect(read.requiredFeatures == ["offload"])
  }

  @Test("is plain protobuf only while a rewrite by an earlier release would lose nothing")
  func guarded() throws {
    #expect(try TopicRecord(serializedBytes: record([.bookies, .uploading(copy)]).encoded()).ledgers.count == 2)
    var compacted = record([.bookies])
    compacted.sideLedgers = [9]
    for record in [record([.both(copy, verifiedAtMs: 1)]), record([.archive(copy)]), compacted] {
      #expect(throws: ProtobufError.self) { try TopicRecord(serializedBytes: record.encoded()) }
    }
  }

  @Test("is neither opened, removed nor changed if it requires an unknown feature")
  func unknownFeature() async throws {
    let bytes: [UInt8] = try [0] + TopicRecord.with { $0.requiredFeatures = ["future"] }.serializedBytes()
    try await metadata.put(key, bytes)
    let error = await #expect(throws: TopicLogError.self) { try await TopicLog.fake(ledgers, metadata) }
    #expect(error?.description.contains("requires the feature \"future\"") == true)
    await #expect(throws: TopicLogError.self) {
      try await TopicLog.remove(name: name, provider: ledgers, metadata: metadata, on: testLoops.next(), logger: quiet)
    }
    #expect(try await metadata.get(key)?.value == bytes)
  }

  @Test("leaves no cursor to the next topic of its name, whatever a former owner still saves")
  func formerOwner() async throws {
    let former = try await TopicLog.fake(ledgers, metadata)
    let cursor = try await former.openCursor("s", initial: .earliest)
    try await TopicLog.remove(name: name, provider: ledgers, metadata: metadata, on: testLoops.next(), logger: quiet)
    try await former.on {
      cursor.requireLedger()
      cursor.properties["id"] = 1
    }
    await #expect(throws: TopicLogError.self) { try await cursor.flush() }
    let next = try await TopicLog.fake(ledgers, metadata)
    #expect(try await next.on { next.cursors["s"] == nil })
    try await next.close()
  }

  @Test("does not count the last ledgers as lost when only tiered storage has them")
  func recovery() async throws {
    try await metadata.put(key, record([.archive(copy), .both(copy, verifiedAtMs: .max / 2)]).encoded())
    let log = try await TopicLog.fake(ledgers, metadata)
    #expect(try await log.on { log.totalEntries } == 20)
    await #expect(throws: TopicLogError.self) { try await log.read(from: .earliest) }
    try await log.close()
    #expect(try await StoredLog.read(name: name, metadata: metadata)?.offloadedSize == 200)
  }

  @Test("offloads by size, by age and on request, oldest first")
  func selection() throws {
    let chain = try chain([.archive(copy), .bookies, .bookies])
    func next(bytes: Int64? = nil, ms: Int64? = nil, requested: Int64 = -1) -> Int64? {
      var rules = OffloadRules()
      (rules.thresholdBytes, rules.thresholdMs) = (bytes, ms)
      return chain.nextToOffload(rules, requested: requested, nowMs: 5000)?.ledgerID
    }
    #expect([next(), next(bytes: 200), next(ms: 3001), next(requested: 2)] == [nil, nil, nil, nil])
    #expect([next(bytes: 199), next(ms: 3000), next(requested: 3)] == [2, 2, 2])
    #expect(
      try self.chain([.bookies, .uploading(copy)]).nextToOffload(.init(), requested: -1, nowMs: 0)?.ledgerID == 2)
  }

  @Test("leaves the bookies only after the lag, with a verified copy that the replay has passed")
  func release() throws {
    let chain = try chain([.both(copy, verifiedAtMs: 10), .both(copy, verifiedAtMs: 20), .uploading(copy)])
    var rules = OffloadRules()
    rules.deletionLagMs = 100
    #expect(chain.releasable(rules, replayed: .latest, nowMs: 110).map(\.ledgerID) == [1])
    #expect(chain.releasable(rules, replayed: .latest, nowMs: 999).map(\.ledgerID) == [1, 2])
    #expect(chain.releasable(rules, replayed: Position(ledgerID: 2, entryID: 8), nowMs: 999).map(\.ledgerID) == [1])
    rules.deletionLagMs = nil
    #expect(chain.releasable(rules, replayed: .latest, nowMs: 999).isEmpty)
  }

  private func features() async throws -> [String] {
    try TopicRecord(try #require(try await metadata.get(key)), of: name).requiredFeatures
  }

  /// Appends a compacted batch, and an ordinary entry after it.
  private func appendBatch(to log: TopicLog) async throws -> [Result<Position, TopicLogError>] {
    try await log.eventLoop.run {
      await withCheckedContinuation { continuation in
        nonisolated(unsafe) var results: [Result<Position, TopicLogError>] = []
        for isCompacted in [true, false] {
          let run = EntryRun(head: ByteBuffer(), body: ByteBuffer(string: isCompacted ? "batch" : "plain"))
          log.append(run, hasCompactedBatches: isCompacted) { _, result in
            results.append(result)
            if results.count == 2 { continuation.resume(returning: results) }
          }
        }
      }
    }
  }

  @Test("requires a feature from the first compacted batch until the last is trimmed")
  func compactedBatches() async throws {
    let former = try await TopicLog.fake(ledgers, metadata)
    _ = try await former.openCursor("c", initial: .earliest)
    _ = try await former.append("first")
    #expect(try await features() == [])
    let positions = try await appendBatch(to: former).map { try $0.get() }
    #expect(try await former.read(from: positions[0]).first?.payload == ByteBuffer(string: "batch"))
    #expect(positions[0] < positions[1])
    #expect(try await features() == ["compacted-batches"])

    let log = try await TopicLog.fake(ledgers, metadata) {
      $0.retentionTime = Duration.zero
      $0.retentionSize = 0
    }
    let later = try await log.append("later")
    #expect(try await log.on { [positions[0], later].map(log.mayHaveCompactedBatches(from:)) } == [true, false])
    #expect(try await features() == ["compacted-batches"])
    try await log.deleteCursor("c")
    try await log.trim()
    #expect(try await features() == [])
    try await log.close()
  }

  @Test("stores no compacted batch unless the record says so")
  func unsavedBatch() async throws {
    let log = try await TopicLog.fake(ledgers, metadata)
    _ = try await log.append("first")
    metadata.state.withLockedValue { $0.putsThatFail = 5 }
    let stored = try await appendBatch(to: log).compactMap { try? $0.get() }
    #expect(stored.isEmpty)
    let next = try await TopicLog.fake(ledgers, metadata)
    #expect(try await next.on { next.totalEntries } == 1)
    try await next.close()
  }

  @Test("gives the next owner a higher epoch, even if a creation lost its answer and the claim after it failed")
  func creationThenFailedClaim() async throws {
    let attempts = NIOLockedValueBox(0)
    let former = try await TopicLog.open(
      name: "public/default/persistent/t", firstCursor: "c", provider: ledgers, metadata: metadata,
      configuration: TopicLogConfiguration(), cache: EntryCacheBudget(limit: 1 << 20), on: testLoops.next(),
      logger: quiet,
      confirmRight: { [metadata] in
        let attempt = attempts.withLockedValue { exchange(&$0, with: $0 + 1) }
        metadata.state.withLockedValue {
          ($0.putsWhoseAnswerIsLost, $0.putsThatFail) = (attempt == 0 ? 1 : 0, attempt == 1 ? 1 : 0)
        }
      })
    let next = try await TopicLog.fake(ledgers, metadata)
    let epoch = try await former.on { former.record.epoch }
    #expect(try await next.on { next.record.epoch } > epoch)
    try await next.close()
  }

  @Test("requires a feature while a cursor is in the compacted view")
  func viewTransfer() async throws {
    let former = try await TopicLog.fake(ledgers, metadata)
    _ = try await former.openCursor("r", initial: .earliest, properties: [CursorKey.sentViewLedger.rawValue: -1])
    try await former.saveViewTransfer()
    try await former.close()
    #expect(try await features() == ["view-transfer"])
    let log = try await TopicLog.fake(ledgers, metadata)
    try await log.saveViewTransfer()
    #expect(try await log.on { log.isViewTransferSaved })
    try await log.deleteCursor("r")
    try await log.saveViewTransfer()
    try await log.close()
    #expect(try await features() == [])
  }

  @Test("keeps side ledgers across a takeover until they are released or the topic is deleted")
  func sideLedgers() async throws {
    let former = try await TopicLog.fake(ledgers, metadata)
    let (first, second) = (try await former.sideLedgers.create(), try await former.sideLedgers.create())
    try await first.append(EntryRun(head: ByteBuffer(), body: ByteBuffer(bytes: [1, 2])), at: 0)
    let log = try await TopicLog.fake(ledgers, metadata)
    await #expect(throws: TopicLogError.self) { try await former.sideLedgers.release([first.id]) }
    #expect(try await log.sideLedgers.open(first.id).size == 2)
    try await log.sideLedgers.release([second.id])
    #expect(ledgers.existing == [first.id])
    try await log.delete()
    #expect(ledgers.existing.isEmpty)
  }
}
