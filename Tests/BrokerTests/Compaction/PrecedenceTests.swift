import Bytes
import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Compaction
@testable import TopicLog

@Suite(.oneCore) struct PrecedenceTests {
  private typealias Write = (key: String, value: String, eventTime: Int64)

  /// One region's copy of a topic.
  private final class Copy: CompactionHost, @unchecked Sendable {
    var logEpoch = 0
    let hasOtherRegions = true
    var hasSeveralOrigins: Bool { counts.count > 1 }
    var areRegionsConnected = false
    let harness: SubscriptionHarness
    var compaction: TopicCompaction!
    private var counts: [Int: Int64] = [:]

    init(_ harness: SubscriptionHarness, _ order: CompactionOrder = .log, maxKeys: Int = 1000) async throws {
      self.harness = harness
      compaction = try await harness.on {
        var configuration = CompactionConfiguration()
        (configuration.order, configuration.maxKeysPerPass, configuration.tombstoneRetention) = (order, maxKeys, .zero)
        return TopicCompaction(
          log: harness.log, configuration: configuration, slots: FairLimit(.init(total: 1)), host: self)
      }
    }

    @discardableResult
    func store(_ writes: [Write], epoch: Int, origin: Int = 0, atMs: Int64 = 0) async throws -> Position {
      counts[origin, default: 0] += 1
      var stamp = OriginStamp(
        region: "r\(origin)", incarnation: 1, ledgerID: Int64(origin) << 33, entryID: counts[origin]!)
      stamp.storedAtMs = atMs
      stamp.publishEpoch = .init(epoch)
      var front = BrokerEntryMetadataView(brokerTimestampMs: 1, origin: stamp)
      if epoch < logEpoch { front.overtakenBy = .init(logEpoch) }
      logEpoch = max(logEpoch, epoch)
      var (entry, batch) = (ByteBuffer(), BatchBuilder())
      front.encode(into: &entry)
      if writes.count == 1 {
        entry.writeImmutableBuffer(
          try StoredEntry.make(writes[0].value, key: writes[0].key, withBrokerMetadata: false) {
            $0.eventTime = UInt64(writes[0].eventTime)
          })
      } else {
        for (key, value, time) in writes {
          batch.append(metadata: .init(partitionKey: key, eventTimeMs: time), payload: .init(string: value))
        }
        entry.writeImmutableBuffer(try StoredEntry.make(messages: writes.count, withBrokerMetadata: false))
        entry.writeImmutableBuffer(batch.finish())
      }
      return try await harness.append([entry])[0]
    }

    func compact() async throws {
      try await compaction.request()
      await compaction.finish()
      #expect(try await harness.on { self.compaction.status } == .success)
    }
  }

  private final class TableView: @unchecked Sendable {
    private let copy: Copy
    private let reader: CompactedReader
    private var next = Position.earliest
    private(set) var received: [String] = []
    private(set) var table: [String: String] = [:]
    private(set) var last: CompactedView.LastMessage?

    init(_ copy: Copy, cursor: TopicCursor? = nil, mayHaveValues: Bool = false) {
      (self.copy, reader) = (copy, CompactedReader(copy.compaction, cursor: cursor))
      reader.mayHaveValues = mayHaveValues
    }

    @discardableResult
    func catchUp() async throws -> TableView {
      while true {
        let entries: LogEntries = try await withCheckedThrowingContinuation { continuation in
          copy.harness.loop.execute {
            self.reader.read(from: self.next, maxEntries: 3, maxBytes: 1 << 20) { continuation.resume(with: $0) }
          }
        }
        guard let end = entries.last else { return self }
        next = end.position.successor
        try entries.forEach(take)
      }
    }

    private func take(_ entry: LogEntry) throws {
      let header = try EntryHeader.parse(entry.payload)
      let metadata = try MessageMetadataView(header.metadata)
      guard metadata.markerType == nil else { return }
      guard let count = metadata.numMessagesInBatch else {
        last = .init(position: entry.position)
        return set(String(buffer: metadata.keyBytes!), header.payload)
      }
      var batch = BatchReader(payload: header.payload, count: Int(count))
      for index in 0..<count {
        guard let message = try batch.next(), !message.metadata.compactedOut else { continue }
        last = .init(position: entry.position, batchIndex: index, batchSize: count)
        set(message.metadata.partitionKey!, message.payload)
      }
    }

    private func set(_ key: String, _ value: ByteBuffer) {
      received.append("\(key)=\(String(buffer: value))")
      table[key] = value.readableBytes == 0 ? nil : String(buffer: value)
    }
  }

  private static func writes(_ name: String, _ random: inout SeededGenerator) -> [Write] {
    (0..<Int.random(in: 1...3, using: &random)).map {
      (
        "k\(Int.random(in: 0..<12, using: &random))", Int.random(in: 0..<4, using: &random) == 0 ? "" : "\(name).\($0)",
        Int64.random(in: 0..<4, using: &random)
      )
    }
  }

  @Test(arguments: 0..<6) func aLaterEpochWinsForRunningAndNewReaders(seed: Int) async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 7) { harness in
      var random = SeededGenerator(seed: UInt64(seed))
      let copy = try await Copy(harness, maxKeys: 4 + 20 * seed)
      let running = TableView(copy)
      var model: [String: (epoch: Int, value: String)] = [:]
      for step in 0..<50 {
        let (epoch, writes) = (Int.random(in: 0...step / 12, using: &random), Self.writes("\(step)", &random))
        for write in writes where epoch >= model[write.key]?.epoch ?? 0 { model[write.key] = (epoch, write.value) }
        try await copy.store(writes, epoch: epoch)
        if Int.random(in: 0..<8, using: &random) == 0 { try await copy.compact() }
        guard Bool.random(using: &random) else { continue }
        let expected = model.mapValues(\.value).filter { !$0.value.isEmpty }
        let new = try await TableView(copy).catchUp()
        #expect(new.table == expected)
        #expect(try await running.catchUp().table == expected)
        #expect(try await LastMessageSearch.run(in: copy.compaction) == new.last)
      }
    }
  }

  @Test(arguments: 0..<6) func eventTimeGivesOneTableInAnyOrderOfArrival(seed: Int) async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 7) { harness in
      var random = SeededGenerator(seed: UInt64(seed))
      var origins = (0..<3).map { origin in (0..<12).map { Self.writes("\(origin).\($0)", &random) } }
      var model: [String: Write] = [:]
      for write in origins.joined().joined() where write.eventTime >= model[write.key]?.eventTime ?? 0 {
        model[write.key] = write
      }
      let copy = try await Copy(harness, .eventTime, maxKeys: 4 + 20 * seed)
      while let origin = origins.indices.filter({ !origins[$0].isEmpty }).randomElement(using: &random) {
        try await copy.store(origins[origin].removeFirst(), epoch: 0, origin: origin)
        if Int.random(in: 0..<6, using: &random) == 0 { try await copy.compact() }
      }
      try await copy.compact()
      let expected = model.values.filter { !$0.value.isEmpty }.map { "\($0.key)=\($0.value)" }
      #expect(try await TableView(copy).catchUp().received.sorted() == expected.sorted())
    }
  }

  @Test func aValueIsNotDeliveredAfterAnAcknowledgedOneOfALaterEpoch() async throws {
    try await SubscriptionHarness.with { harness in
      let copy = try await Copy(harness)
      let cursor = try await harness.log.openCursor("table", initial: .earliest)
      try await copy.store([("a", "late", 0), ("b", "late", 0)], epoch: 0)
      let new = try await copy.store([("a", "new", 0)], epoch: 1)
      try await copy.store([("b", "new", 0)], epoch: 1)
      #expect(try await TableView(copy, cursor: cursor).catchUp().received == ["a=late", "b=late", "a=new", "b=new"])
      try await harness.on { _ = cursor.acknowledge(new) }
      #expect(try await TableView(copy, cursor: cursor).catchUp().received == ["b=late", "a=new", "b=new"])
    }
  }

  @Test func aTombstoneExpiresOnlyWhenTheRegionsWereConnectedTwice() async throws {
    try await SubscriptionHarness.with { harness in
      let copy = try await Copy(harness)
      try await copy.store([("a", "", 0)], epoch: 0)
      for (isConnected, entries) in [(false, 2), (false, 2), (true, 2), (false, 2), (true, 1)] as [(Bool, Int64)] {
        copy.areRegionsConnected = isConnected
        try await copy.store([("b", "1", 0)], epoch: 0)
        try await copy.compact()
        #expect(try await harness.on { copy.compaction.view.entries } == entries)
        #expect(try await TableView(copy).catchUp().received == ["b=1"])
      }
    }
    var expiry = TombstoneExpiry()
    let expired = [0, 99, 100, 150, 200].map {
      expiry.begin(through: Position(ledgerID: 1, entryID: $0), mayExpire: true, retentionMs: 100, nowMs: $0).entryID
    }
    #expect(expired == [-1, -1, 0, -1, 100])
  }

  @Test(arguments: ["epoch", "event time", "origin"])
  func aTombstoneStaysIfAnotherRegionMayHaveAnOlderValue(winsBy: String) async throws {
    try await SubscriptionHarness.with { harness in
      let copy = try await Copy(harness, winsBy == "event time" ? .eventTime : .log)
      let epoch = winsBy == "epoch" ? 1 : 0
      copy.areRegionsConnected = true
      if winsBy == "origin" { try await copy.store([("a", "old", 1)], epoch: 0, origin: 1) }
      try await copy.store([("a", "", 2)], epoch: epoch)
      for _ in 0..<3 {
        try await copy.store([("b", "1", 2)], epoch: epoch)
        try await copy.compact()
      }
      #expect(try await TableView(copy, mayHaveValues: true).catchUp().received == ["a=", "b=1"])
      if winsBy != "origin" { try await copy.store([("a", "old", 1)], epoch: 0, origin: 1) }
      try await copy.compact()
      #expect(try await TableView(copy).catchUp().table == ["b": "1"])
    }
  }

  @Test(arguments: [false, true]) func entriesWithoutAnEpochHideNoWinningValue(isCompacted: Bool) async throws {
    try await SubscriptionHarness.with { harness in
      let copy = try await Copy(harness)
      try await copy.store([("a", "new", 0)], epoch: 2)
      // As during a rollback.
      copy.logEpoch = 0
      for number in 0..<20 { try await copy.store([("k\(number)", "1", 0)], epoch: 0) }
      copy.logEpoch = 2
      if isCompacted { try await copy.compact() }
      try await copy.store([("a", "late", 0)], epoch: 1)
      #expect(try await TableView(copy).catchUp().table["a"] == "new")
    }
  }

  /// Every order of arrival keeps the same message, so a new copy gets it whichever view it takes that origin from.
  @Test(arguments: 0..<8) func everyViewKeepsTheNewestOfConcurrentWrites(seed: Int) async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 7) { harness in
      var random = SeededGenerator(seed: UInt64(seed))
      var origins = (0..<3).map { origin in
        (0..<12).map { (atMs: Int64(3 * $0 + origin), writes: Self.writes("\(origin).\($0)", &random)) }
      }
      let copy = try await Copy(harness, maxKeys: 4 + 20 * seed)
      var (table, newest, deleted): ([String: String], [String: (Int64, String)], Set<String>) = ([:], [:], [])
      while let origin = origins.indices.filter({ !origins[$0].isEmpty }).randomElement(using: &random) {
        let (atMs, writes) = origins[origin].removeFirst()
        for (key, value, _) in writes {
          table[key] = value.isEmpty ? nil : value
          if value.isEmpty { deleted.insert(key) }
          if atMs >= newest[key]?.0 ?? 0 { newest[key] = (atMs, value) }
        }
        try await copy.store(writes, epoch: 0, origin: origin, atMs: atMs)
        if Int.random(in: 0..<6, using: &random) == 0 { try await copy.compact() }
      }
      try await copy.compact()
      let view = try await TableView(copy).catchUp()
      #expect(view.table == table)
      for (key, write) in newest where !deleted.contains(key) { #expect(view.received.contains("\(key)=\(write.1)")) }
    }
  }

  @Test func aViewKeepsASecondValueOnlyUntilANewerWrite() async throws {
    try await SubscriptionHarness.with { harness in
      let copy = try await Copy(harness)
      func write(_ value: String, in origin: Int, atMs: Int64) async throws -> [String] {
        try await copy.store([("k", value, 0)], epoch: 0, origin: origin, atMs: atMs)
        try await copy.compact()
        return try await TableView(copy).catchUp().received
      }
      #expect(try await write("a", in: 0, atMs: 10) == ["k=a"])
      #expect(try await write("b", in: 1, atMs: 9) == ["k=a", "k=b"])
      #expect(try await write("c", in: 1, atMs: 11) == ["k=c"])
      #expect(try await write("", in: 0, atMs: 10) == [])
    }
  }

  @Test func aMovedConsumerThatStartsOverReceivesTombstones() async throws {
    try await SubscriptionHarness.with { harness in
      let copy = try await Copy(harness)
      copy.areRegionsConnected = false
      for message in [("a", "1"), ("a", ""), ("b", "1")] { try await copy.store([(message.0, message.1, 0)], epoch: 1) }
      try await copy.compact()
      #expect(try await TableView(copy).catchUp().received == ["b=1"])
      #expect(try await TableView(copy, mayHaveValues: true).catchUp().received == ["a=", "b=1"])
    }
  }

  @Test func theStateKeepsItsRulesAndOpensWithoutThem() throws {
    var state = CompactionState()
    state.request(through: Position(ledgerID: 1, entryID: 9), nowMs: 1)
    #expect(try CompactionState(attachment: Array(state.encoded.dropLast(9 * 8))) == state)
    state.run?.order = .eventTime
    state.run?.tombstonesExpireThrough = Position(ledgerID: 1, entryID: 2)
    state.run?.base.hasTombstones = true
    state.tombstones = TombstoneExpiry(waitingThrough: Position(ledgerID: 1, entryID: 9), sinceMs: 5)
    #expect(try CompactionState(attachment: state.encoded) == state)
  }
}
