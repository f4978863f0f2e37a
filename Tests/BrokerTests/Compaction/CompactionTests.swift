import Bytes
import Catalog
import Compression
import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Compaction
@testable import Subscriptions
@testable import TopicLog
@testable import Topics

@Suite(.oneCore) struct CompactionTests {
  private typealias Pair = (key: String, value: String)

  private static func batch(_ pairs: [Pair]) throws -> ByteBuffer {
    var builder = BatchBuilder()
    for pair in pairs { builder.append(metadata: .init(partitionKey: pair.key), payload: .init(string: pair.value)) }
    var entry = try StoredEntry.make(messages: pairs.count)
    entry.writeImmutableBuffer(builder.finish())
    return entry
  }

  private static func values(in entry: ByteBuffer) throws -> [String] {
    let header = try EntryHeader.parse(entry)
    guard let count = try MessageMetadataView(header.metadata).facts.numMessagesInBatch else {
      return [String(buffer: header.payload)]
    }
    var (reader, values) = (BatchReader(payload: header.payload, count: Int(count)), [String]())
    while let message = try reader.next() {
      if !message.metadata.compactedOut { values.append(String(buffer: message.payload)) }
    }
    return values
  }

  private static func open(_ harness: SubscriptionHarness, maxKeys: Int = 1000) async throws -> TopicCompaction {
    try await harness.on {
      var configuration = CompactionConfiguration()
      (configuration.maxKeysPerPass, configuration.checkpointBytes) = (maxKeys, 1)
      return TopicCompaction(log: harness.log, configuration: configuration, slots: FairLimit(.init(total: 1)))
    }
  }

  private static func compact(_ harness: SubscriptionHarness) async throws -> TopicCompaction {
    let compaction = try await open(harness)
    try await compaction.request()
    await compaction.finish()
    return compaction
  }

  /// A stopped compaction saves a request, but does not run it.
  private static func leaveRunUnfinished(_ harness: SubscriptionHarness) async throws {
    let compaction = try await open(harness)
    try await harness.on { compaction.stop() }
    try await compaction.request()
  }

  private static func trim(_ harness: SubscriptionHarness) async throws {
    try await harness.on {
      (harness.log.configuration.retentionTime, harness.log.configuration.retentionSize) = (.zero, 0)
    }
    try await harness.log.trim()
    try #require(try await harness.on { harness.log.trimmedThrough } > .earliest)
  }

  private static func read(_ compaction: TopicCompaction, from: Position = .earliest) async throws -> [LogEntry] {
    try await Task(on: compaction.log.eventLoop) {
      let scanner = ViewScanner(compaction.view, in: compaction.log.sideLedgers)
      return Array(try await scanner.read(from: from, maxEntries: .max, maxBytes: .max))
    }.value
  }

  private static func values(of compaction: TopicCompaction) async throws -> [String] {
    var (values, next) = ([String](), Position.earliest)
    while case let entries = try await read(compaction, from: next), let last = entries.last {
      values += try entries.flatMap { try Self.values(in: $0.payload) }
      next = last.position.successor
    }
    return values
  }

  /// Small ledgers, few keys per pass and repeated stops give many passes, checkpoints and resumptions.
  @Test(arguments: 0..<6) func matchesAModelThroughPassesAndInterruptions(seed: Int) async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 7) { harness in
      var random = SeededGenerator(seed: UInt64(seed))
      var model: [Pair] = []
      for round in 0..<3 {
        let before = model.map(\.value)
        for entry in 0..<25 {
          let pairs = (0..<Int.random(in: 1...4, using: &random)).map { index -> Pair in
            let isTombstone = Int.random(in: 0..<5, using: &random) == 0
            return ("k\(Int.random(in: 0..<20, using: &random))", isTombstone ? "" : "\(round).\(entry).\(index)")
          }
          for pair in pairs { model = model.filter { $0.key != pair.key } + (pair.value.isEmpty ? [] : [pair]) }
          try await harness.append([
            pairs.count > 1 ? Self.batch(pairs) : StoredEntry.make(pairs[0].value, key: pairs[0].key)
          ])
        }
        var compaction = try await Self.open(harness, maxKeys: 3 + 4 * seed)
        try await compaction.request()
        for turns in 1... {
          for _ in 0..<turns * 10 { await harness.loop.perform {} }
          await harness.loop.perform { [compaction] in compaction.stop() }
          await compaction.finish()
          compaction = try await Self.open(harness, maxKeys: 3 + 4 * seed)
          let visible = try await Self.values(of: compaction)
          guard try await harness.on({ [compaction] in compaction.isUnfinished }) else { break }
          #expect(visible == before || visible == model.map(\.value))
          await harness.loop.perform { [compaction] in compaction.check(threshold: 0) }
        }
        #expect(try await Self.values(of: compaction) == model.map(\.value))
        try await harness.on { [compaction] in
          #expect(compaction.status == .success)
          #expect(harness.log.sideLedgers.ids == compaction.view.segments.map(\.ledgerID))
        }
      }
    }
  }

  /// The later entries must not come from the old view, and the value that a dropped tombstone deleted must stay deleted.
  @Test func aReopenedViewEndsBeforeTheInsertedEntriesUntilItIsCompactedAgain() async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 7) { harness in
      try await harness.append([StoredEntry.make("a1", key: "a"), StoredEntry.make("b1", key: "b")])
      let before: Position = try await harness.on { harness.log.lastConfirmed }
      try await harness.append([StoredEntry.make("c1", key: "c"), StoredEntry.make("", key: "b")])
      let old = try await Self.compact(harness)
      #expect(try await Self.values(of: old) == ["a1", "c1"])
      try await harness.on {
        let cursor: TopicCursor = try #require(old.cursor)
        let isReopened = CompactionCursor.reopen(cursor, of: harness.log, at: before.successor, order: .log)
        #expect(isReopened && cursor.markDelete == before)
      }
      let compaction = try await Self.open(harness)
      #expect(try await Self.values(of: compaction) == ["a1"])
      try await harness.on { compaction.check(threshold: 0) }
      await compaction.finish()
      // The tombstone stays until the next run.
      #expect(try await Self.values(of: compaction) == ["a1", "c1", ""])
    }
  }

  @Test func aPassResumesFromEveryCheckpoint() throws {
    let entries = try LogEntries(
      (0..<12).map { number in
        LogEntry(
          position: Position(ledgerID: 1, entryID: Int64(number)),
          payload: try Self.batch([("k\(number % 5)", "a\(number)"), ("k\(number % 7)", "b\(number)")]),
          cumulativeLength: 0)
      })
    var state = CompactionState()
    state.request(through: entries[11].position, nowMs: 1)
    let run = try #require(state.run)
    var whole = CompactionPass(run, CompactionConfiguration())
    whole.scan(entries)
    let start = whole
    let expected = try whole.rewrite(entries).map(\.payload)
    for cut in 1..<12 {
      var (first, saved) = (start, state)
      let head = try first.rewrite(entries.part(0..<cut))
      saved.advance(to: first.draft, removedMessages: 0, nowMs: 2)
      #expect(try CompactionState(attachment: saved.encoded) == saved && saved.view == CompactedView())
      var second = CompactionPass(try #require(saved.run), CompactionConfiguration())
      second.scan(entries)
      #expect(try head.map(\.payload) + second.rewrite(entries.part(cut..<12)).map(\.payload) == expected)
    }
    #expect(throws: CompactionError.self) { try CompactionState(attachment: Array(state.encoded.dropLast())) }
  }

  @Test func aChunkedMessageMayStraddleTheHorizon() async throws {
    func chunk(_ id: Int32, of uuid: String) throws -> ByteBuffer {
      try StoredEntry.make("\(uuid)\(id)", key: "k", chunks: 2) { ($0.uuid, $0.chunkID) = (uuid, id) }
    }
    try await SubscriptionHarness.with { harness in
      let compaction = try await Self.open(harness)
      let steps: [([ByteBuffer], [String])] = try [
        ([chunk(0, of: "a"), chunk(1, of: "a"), chunk(0, of: "b")], ["a0", "a1", "b0"]),
        ([StoredEntry.make("plain", key: "k"), StoredEntry.make("marker", key: "m", marker: 10)], ["b0", "plain"]),
        ([chunk(1, of: "b")], ["b0", "b1"]), ([StoredEntry.make("", key: "k")], []),
      ]
      for (entries, expected) in steps {
        try await harness.append(entries)
        try await compaction.request()
        await compaction.finish()
        #expect(try await Self.values(of: compaction) == expected)
      }
    }
  }

  @Test func chunkedMessagesWithTheSameUUIDAreToldApart() async throws {
    try await SubscriptionHarness.with { harness in
      for (text, key, timeMs) in [("a", "a", 1), ("old", "b", 1), ("new", "b", 2)] {
        try await harness.append(
          (0..<2).map { (id: Int32) in
            try StoredEntry.make("\(text)\(id)", key: key, publishTimeMs: Int64(timeMs), chunks: 2) {
              ($0.uuid, $0.chunkID) = ("producer-0", id)
            }
          })
      }
      #expect(try await Self.values(of: Self.compact(harness)) == ["a0", "a1", "new0", "new1"])
    }
  }

  @Test func aReaderKeepsTheViewIfTheLogIsTrimmedBeforeItsFirstPermits() async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 2) { harness in
      try await harness.append((0..<5).map { try StoredEntry.make("\($0)", key: "k\($0)") })
      let compaction = try await Self.compact(harness)
      let (subscription, sink) = (try await harness.reader(.earliest), RecordingSink())
      let consumer = try await harness.on {
        var options = ConsumerOptions(consumerID: 1, name: "c", priorityLevel: 0)
        options.wantsCompacted = true
        subscription.useCompaction(compaction)
        return try subscription.addConsumer(options, type: .exclusive, sink: sink)
      }
      try await Self.trim(harness)
      try await harness.on { consumer.flow(permits: 100) }
      await harness.wait(sink, count: 5)
      #expect(try await harness.texts(sink) == ["0", "1", "2", "3", "4"])
    }
  }

  @Test func aRunProtectsItsInputIfTheCursorWasAheadOfTheView() async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 2) { harness in
      try await harness.append((0..<5).map { try StoredEntry.make("\($0)", key: "k\($0)") })
      _ = try await harness.log.openCursor(CompactionCursor.name, initial: .latest)
      try await Self.leaveRunUnfinished(harness)
      try await harness.on {
        (harness.log.configuration.retentionTime, harness.log.configuration.retentionSize) = (.zero, 0)
      }
      try await harness.log.trim()
      #expect(try await Self.values(of: Self.compact(harness)) == ["0", "1", "2", "3", "4"])
    }
  }

  @Test func aLostCursorLedgerIsReportedAndTheViewIsNotDeleted() async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 2) { harness in
      try await harness.append((0..<5).map { try StoredEntry.make("\($0)", key: "k\($0)") })
      let first = try await Self.compact(harness)
      try await Self.trim(harness)
      try await harness.ledgers.delete(try await harness.on { first.cursor?.stats.cursorLedger ?? -1 })
      let log = try await TopicLog.open(
        name: harness.log.name, provider: harness.ledgers, metadata: harness.log.metadata, configuration: .init(),
        cache: EntryCacheBudget(limit: 0), on: harness.loop, logger: harness.log.logger)
      let second = try await harness.on {
        let second = TopicCompaction(
          log: log, configuration: CompactionConfiguration(), slots: FairLimit(.init(total: 1)))
        second.check(threshold: 0)
        return second
      }
      await second.finish()
      try await harness.on {
        #expect(second.damage != nil)
        #expect(log.sideLedgers.ids == first.view.segments.map(\.ledgerID))
      }
      try await log.close()
    }
  }

  @Test func aBatchOfTooManyMessagesIsNotOpened() throws {
    let count = Batch.maxMessages + 1
    var entry = try StoredEntry.make(messages: count) { $0.compactedBatchIndexes = [Int32(count - 1)] }
    entry.writeBytes([UInt8](repeatElement([0, 0, 0, 2, 24, 0] as [UInt8], count: count).joined()))
    let isOpaque = if case .opaque = EntryContents(entry) { true } else { false }
    #expect(isOpaque)
    #expect(CompactedBatch.remainingBits(of: entry, messages: count)?.count == nil)
  }

  @Test func anUnloadedTopicWithAViewKeepsMessages() async throws {
    try await SubscriptionHarness.with { harness in
      try await harness.append(0..<1, key: "k")
      _ = try await Self.compact(harness)
      let topic = IdleTopic(try #require(try await harness.on { harness.log.stored }), idleSinceMs: 0)
      #expect(try topic.inventory(TopicName("t"), plan: nil, hasRetention: false).keepsMessages)
    }
  }

  @Test func aViewOfManyBlocksIsSearchedAndAFailedReadSkipsNothing() async throws {
    try await SubscriptionHarness.with { harness in
      let text = String(repeating: "x", count: 20_000)
      let positions = try await harness.append((0..<60).map { try StoredEntry.make(text, key: "k\($0 / 2)") })
      let compaction = try await Self.open(harness)
      try await compaction.request()
      await compaction.finish()
      for (index, position) in positions.enumerated() {
        #expect(try await Self.read(compaction, from: position).first?.position == positions[index | 1])
      }
      let (subscription, sink) = (try await harness.reader(.earliest), RecordingSink())
      harness.ledgers.failReads(1)
      try await harness.on {
        var options = ConsumerOptions(consumerID: 1, name: "c", priorityLevel: 0)
        options.wantsCompacted = true
        subscription.useCompaction(compaction)
        try subscription.addConsumer(options, type: .exclusive, sink: sink).flow(permits: 100)
      }
      await harness.wait(sink, count: 30)
      #expect(try await harness.on { sink.positions } == stride(from: 1, to: 60, by: 2).map { positions[$0] })
    }
  }

  @Test func theKeyTableNeedsLessThanFortyOneBytesPerKey() {
    var table = KeyTable()
    func digest(_ number: Int) -> KeyTable.Digest { withUnsafeBytes(of: number) { table.digest($0) } }
    for number in 0..<50_000 { table.set(UInt32(number), for: digest(number % 25_000)) }
    #expect(table.count == 25_000 && table.byteCount < 41 * table.count)
    #expect((0..<25_000).allSatisfy { table.value(for: digest($0)) == UInt32($0 + 25_000) })
    #expect(table.value(for: digest(-1)) == nil)
  }

  @Test func entriesBeyondTheTrackingLimitAreNotAcknowledgedByAccident() {
    let positions = (0..<4).map { Position(ledgerID: 1, entryID: $0) }
    var entries = UnacknowledgedEntries(capacity: 2)
    for position in positions { entries.delivered(position, remaining: [0b101]) }
    entries.acknowledge(positions[0], ackSet: [0b010])
    entries.acknowledge(positions[1], ackSet: [0b100])
    entries.removeAcknowledged { _ in false }
    #expect(entries.first == positions[1])
    entries.acknowledge(positions[1], ackSet: nil)
    entries.removeAcknowledged { _ in false }
    #expect(entries.first == positions[2])
    entries.removeAll(before: positions[3].successor)
    #expect(entries.first == nil)
  }

  @Test func oneUnacknowledgedEntryDoesNotExhaustTheTrackingLimit() {
    let positions: [Position] = (0..<100).map { Position(ledgerID: 1, entryID: 2 * $0) }
    var entries: UnacknowledgedEntries = UnacknowledgedEntries(capacity: 10)
    for position in positions {
      entries.delivered(position, remaining: nil)
      if position != positions[0] { entries.acknowledge(position, ackSet: nil) }
    }
    #expect(entries.first == positions[0])
    entries.acknowledge(positions[0], ackSet: nil)
    entries.removeAcknowledged { _ in false }
    #expect(entries.first == nil)
  }

  @Test func snappyDecodesOverlappingCopiesAndRefusesDamage() {
    let bytes: [UInt8] = [10, 0b100, 97, 98, 0b10001, 2]
    #expect(Snappy.decompress(ByteBuffer(bytes: bytes), uncompressedSize: 10) == ByteBuffer(string: "ababababab"))
    for count in 0..<bytes.count {
      #expect(Snappy.decompress(ByteBuffer(bytes: Array(bytes[..<count])), uncompressedSize: 10) == nil)
    }
    #expect(Snappy.decompress(ByteBuffer(bytes: Array(bytes.dropLast()) + [3]), uncompressedSize: 10) == nil)
  }
}
