import Bytes
import EventLoops
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog
import Transactions

@testable import Broker
@testable import Catalog
@testable import Topics

private typealias Scene = TransactionScene

@Suite(.oneCore, .virtualTime) struct TopicTransactionsTests {
  @Test func consumersGetCommittedMessagesAndAnAbortedIDCanBeSentAgain() async throws {
    try await Scene.with { scene in
      let (client, consumer) = (try await scene.region.connect(), try await scene.region.connect())
      try await client.producer(Scene.topic, name: "p")
      try await consumer.subscribe(Scene.topic, "s")
      for number: UInt64 in [1, 1, 2] { #expect(try await scene.enrol(number) == .enrolled(destinations: [])) }
      try await scene.send(client, "aborted", 0, in: 1)
      try await scene.send(client, "plain", 1)
      for _ in 0..<2 { _ = try await client.receipt() }
      // A duplicate of another open transaction's message, and a transaction that the topic does not know.
      for (sequence, number): (UInt64, UInt64) in [(0, 2), (2, 9)] {
        try await scene.send(client, "refused", sequence, in: number)
        #expect(try await client.receive(.sendError).sendError.error == .notAllowedError)
      }
      #expect(try await scene.mark(1, .aborted) == .applied)
      #expect(try await consumer.text() == "plain")
      for text in ["again", "duplicate"] {
        try await scene.send(client, text, 0, in: 2)
        _ = try await client.receipt()
      }
      for _ in 0..<2 { #expect(try await scene.mark(2, .committed) == .applied) }
      try await scene.send(client, "late", 2, in: 2)
      #expect(try await client.receive(.sendError).sendError.error == .notAllowedError)
      #expect(try await scene.enrol(2) == .decided(.committed, destinations: []))
      try await scene.send(client, "last", 2)
      _ = try await client.receipt()
      for text in ["again", "last"] { #expect(try await consumer.text() == text) }

      let (live, counters) = try await scene.loaded().onLoop { ($0.transactionDesk?.buffer, $0.writer.counters) }
      let replayed = try await scene.replayed()
      #expect(replayed.transactions?.open.isEmpty == true && replayed.transactions?.holes == live?.holes)
      #expect(replayed.transactions?.aborted == live?.aborted)
      #expect(replayed.counters == counters && counters.localMessages == 8)
      #expect(replayed.judge.deduplication.lastPersisted("p") == 2 && replayed.judge.deduplication.count == 1)
      try await client.close()
      try await consumer.close()
    }
  }

  @Test func anUndecidedTransactionSurvivesAnUnloadAndKeepsItsTopicUnsettled() async throws {
    try await Scene.with { scene in
      func hasWork() async throws -> Bool {
        let topic = try await scene.loaded()
        let stored = try await topic.onLoop {
          $0.snapshots.stage()
          return $0.log.stored
        }
        return IdleTopic(try #require(stored), idleSinceMs: 0).log.needsOpening
      }
      let client = try await scene.region.connect()
      try await client.producer(Scene.topic, name: "p")
      _ = try await scene.enrol(1)
      try await scene.send(client, "m", 0, in: 1)
      _ = try await client.receipt()
      try await client.close()
      #expect(try await scene.mark(1, .committed, immediate: false) == .held)
      #expect(try await hasWork())
      await eventually { try await scene.loaded().onLoop { $0.usage.idleSinceMs != nil } }
      #expect(try await scene.loaded().onLoop { $0.usage.prepareUnloading(nowMs: 0) } == .busy)
      let record = try #require(try await scene.region.metadata.get("/topics/\(scene.name.storagePath)"))
      #expect(String(decoding: record.value, as: UTF8.self).contains("transactions"))

      try await scene.region.broker.operations.unloadTopic(scene.name)
      scene.reports.parts.withLockedValue { $0 = [:] }
      #expect(try await scene.loaded().onLoop { $0.log.lastVisible < $0.log.lastConfirmed })
      await eventually { scene.reports[1]?.marker?.outcome == .committed }
      #expect(scene.reports[1]?.isLocal == true && scene.reports[1]?.messages == 1)
      #expect(try await scene.perform(.resolve(Scene.id(1), .committed)) == .applied)
      #expect(try await !hasWork())
      let consumer = try await scene.region.connect()
      try await consumer.subscribe(Scene.topic, "s")
      #expect(try await consumer.text() == "m")
      try await consumer.close()
    }
  }

  @Test(arguments: [false, true]) func sealedAbortsStayHiddenAndAreDeletedWithTheTopic(areLost: Bool) async throws {
    try await Scene.with { scene in
      func keys() async throws -> [String] {
        try await scene.region.metadata.keys(prefix: "/topic-aborts/", after: nil, limit: 100)
      }
      let (client, keeper) = (try await scene.region.connect(), try await scene.region.connect())
      try await client.producer(Scene.topic, name: "p")
      try await keeper.subscribe(Scene.topic, "keeps")
      try await keeper.close()
      try await scene.loaded().onLoop { $0.transactions.desk.sealer.threshold = 1 }
      for number: UInt64 in 1...12 {
        _ = try await scene.enrol(number)
        try await scene.send(client, "m\(number)", number, in: number)
        _ = try await client.receipt()
        #expect(try await scene.mark(number, number % 2 == 0 ? .committed : .aborted) == .applied)
      }
      try await client.close()
      await eventually {
        try await scene.loaded().onLoop {
          $0.transactions.desk.buffer.aborted.bytes == 0 && !$0.transactions.desk.sealer.isRunning
        }
      }
      #expect((1...3).contains(try await keys().count))
      try await scene.region.broker.operations.unloadTopic(scene.name)
      if areLost { for key in try await keys() { try await scene.region.metadata.delete(key) } }
      let consumer = try await scene.region.connect()
      try await consumer.subscribe(Scene.topic, "s")
      for number in 1...6 { #expect(try await consumer.text() == "m\(2 * number)") }
      #expect(try await scene.loaded().onLoop { $0.transactions.stats.aborted } == 6)
      try await consumer.close()
      try await scene.loaded().delete()
      #expect(try await keys().isEmpty)
    }
  }

  @Test func aTerminatedTopicStillTakesRecords() async throws {
    try await Scene.with { scene in
      let (client, consumer) = (try await scene.region.connect(), try await scene.region.connect())
      try await client.producer(Scene.topic, name: "p")
      try await consumer.subscribe(Scene.topic, "s")
      for number: UInt64 in 1...2 {
        _ = try await scene.enrol(number)
        try await scene.send(client, "m\(number)", number, in: number)
        _ = try await client.receipt()
      }
      try await client.close()
      let last = try await scene.loaded().terminate()
      #expect(try await scene.enrol(3) == .enrolled(destinations: []))
      #expect(try await scene.mark(3, .committed) == .applied)
      #expect(try await scene.mark(1, .aborted) == .applied)
      #expect(try await scene.mark(2, .committed) == .applied)
      #expect(try await consumer.text() == "m2")
      #expect(try await scene.loaded().onLoop { $0.log.terminatedPosition == last && !$0.transactions.hasUndecided })
      try await consumer.close()
    }
  }

  @Test func anOrderThatCannotBeStoredLeavesNothingBehind() async throws {
    try await Scene.with { scene in
      try await scene.loaded().onLoop {
        $0.log.configuration.ledgerReplacementAttempts = 1
        $0.log.configuration.ledgerReplacementBackoff = .milliseconds(1)
      }
      scene.region.metadata.refuse("/topics/public")
      guard case .retry = try await scene.enrol(1) else { throw TestSupportError("The begin was confirmed.") }
      scene.region.metadata.refuse(nil)
      await eventually { try await scene.enrol(1) == .enrolled(destinations: []) }
      #expect(try await scene.mark(1, .aborted) == .applied)
      #expect(try await scene.loaded().onLoop { !$0.transactions.hasUndecided && $0.localCounters.messages == 2 })
    }
  }
}

@Suite(.oneCore) struct InboundTransactionTests {
  private let begin = TransactionRecord.Begin(
    role: "r", openedAtMs: 1, deadlineMs: 2, isAtomic: true, isSynchronous: false)

  private func stream(to scene: Scene) async throws -> WireClient {
    let link = try await scene.region.link(as: "us") { ($0.meridian.region, $0.meridian.incarnation) = ("us", 5) }
    try await link.producer(Scene.topic, name: "pulsar.repl.us-->eu") {
      ($0.meridianStream.region, $0.meridianStream.incarnation, $0.meridianStream.epoch) = ("us", 5, 1)
    }
    return link
  }

  private func record(_ record: TransactionRecord) throws -> ByteBuffer {
    var parts = try MetadataRewriter.rewrite(entry: record.entry(publishTimeMs: 1), replicatedFrom: "us")
    parts.header.writeImmutableBuffer(parts.payload)
    return parts.header
  }

  private func commit(entries: Int) throws -> ByteBuffer {
    let marker = TransactionRecord.Marker(
      outcome: .committed, isImmediate: true, participants: ["eu": 2], entries: entries, first: .earliest)
    return try record(.marker(marker))
  }

  private func message(_ text: String, _ sequence: UInt64) throws -> ByteBuffer {
    try WireClient.entry(text, sequence: sequence) { $0.replicatedFrom = "us" }
  }

  private func send(_ entries: [(UInt64, ByteBuffer)], over link: WireClient, epoch: UInt32 = 0) async throws {
    for (index, (number, entry)) in entries.enumerated() {
      var origin = OriginStamp(
        region: "us", incarnation: 5, ledgerID: 3, entryID: Int64(index), previousLedgerID: index == 0 ? -1 : 3,
        previousEntryID: Int64(index) - 1, storedAtMs: 1)
      origin.publishEpoch = epoch
      try await link.send(
        SendCommand(producerID: 1, sequenceID: UInt64(index), origin: origin, txnLeastBits: number), entry)
    }
  }

  @Test func aGapBreaksATransactionThatLacksEntries() async throws {
    try await Scene.with(links: true) { scene in
      let link = try await stream(to: scene)
      let gap = ReplicationGap(
        from: Position(ledgerID: 2, entryID: 0), through: Position(ledgerID: 2, entryID: 4),
        recordedAtMs: WallClock.nowMs(), reason: .skipped)
      _ = try await scene.loaded().onLoop { $0.noteGaps([gap], from: "us") }
      try await send(
        [
          (1, try message("whole", 0)), (2, try message("torn", 1)), (1, try commit(entries: 1)),
          (2, try commit(entries: 2)),
        ], over: link)
      await eventually { scene.reports[1]?.marker != nil && scene.reports[2]?.marker != nil }
      #expect(scene.reports[1]?.contents == .whole && scene.reports[2]?.contents == .broken)
      try await link.close()
    }
  }

  @Test func aStreamCannotNameATransactionThatNoCoordinatorDecides() async throws {
    try await Scene.with(links: true) { scene in
      let link = try await stream(to: scene)
      try await send([(1 << 63 | 1, try message("stuck", 0))], over: link)
      #expect(try await link.receive(.sendError).sendError.message.contains("invalid ID"))
      #expect(try await scene.loaded().onLoop { !$0.transactions.hasUndecided })
      try await link.close()
    }
  }

  @Test func aTransactionThatArrivesAfterAFailoverIsVoid() async throws {
    try await Scene.with(links: true) { scene in
      try await scene.region.policies.updateNamespace(.publicDefault) {
        var home = NamespaceHome()
        (home.epoch, home.region) = (2, "eu")
        $0.home = home
      }
      await eventually { try await scene.loaded().onLoop { $0.fence?.home.epoch == 2 } }
      let (link, consumer) = (try await stream(to: scene), try await scene.region.connect())
      try await consumer.subscribe(Scene.topic, "s")
      try await send(
        [
          (1, try record(.begin(begin))), (1, try message("void", 0)), (1, try commit(entries: 1)),
          (0, try message("plain", 1)),
        ], over: link, epoch: 1)
      #expect(try await consumer.text() == "plain")
      #expect(try await scene.loaded().onLoop { !$0.transactions.hasUndecided })
      #expect(try await scene.replayed().transactions == TransactionBuffer())
      try await consumer.close()
      try await link.close()
    }
  }

  /// A standby cannot tell a message that fills a hole from one whose producer's ID the active region has lowered.
  @Test func everyProducerContinuesAfterTheLastMessageInAHole() async throws {
    try await Scene.with(links: true) { scene in
      try await scene.region.policies.updateNamespace(.publicDefault) {
        var home = NamespaceHome()
        (home.epoch, home.region) = (1, "us")
        $0.home = home
      }
      await eventually { try await scene.loaded().onLoop { $0.writer.mirroredRegion == "us" } }
      let link = try await stream(to: scene)
      try await send(
        [
          (1, try message("aborted", 0)), (0, try message("later", 5)), (0, try message("again", 0)),
          (1, try commit(entries: 1)),
        ], over: link, epoch: 1)
      await eventually { scene.reports[1]?.marker != nil }
      let name = try MessageMetadataView(EntryHeader.parse(message("", 0)).metadata).producerName
      #expect(try await scene.loaded().onLoop { $0.writer.lastSequenceID(of: name) } == 0)
      var judge = try await scene.replayed(mirroring: "us").judge
      let chosen = [ProducerArrival.new, .unknown, .moved(createdIn: nil)].map {
        judge.mirror.replicated.mark(
          for: name, $0, present: judge.deduplication.mark(of: name), region: "eu", incarnation: 1, nowMs: 1)?
          .sequence
      }
      let verdicts = [Int64(0), 1].map { judge.deduplication.push(name, .init($0)) }
      #expect(chosen == [0, 0, 0])
      #expect(verdicts == [.duplicate, .store])
      try await link.close()
    }
  }

  @Test func aStreamsTransactionWaitsForTheCoordinator() async throws {
    try await Scene.with(links: true) { scene in
      let link = try await stream(to: scene)
      let entries: [(UInt64, ByteBuffer)] = [
        (1, try record(.begin(begin))), (2, try message("void", 0)), (1, try message("committed", 1)),
        (0, try message("plain", 2)), (1, try commit(entries: 1)), (2, try commit(entries: 2)),
      ]
      try await send(entries, over: link)
      await eventually { scene.reports[1]?.marker != nil && scene.reports[2]?.marker != nil }
      let (whole, torn) = (try #require(scene.reports[1]), try #require(scene.reports[2]))
      #expect(whole.contents == .whole && whole.begin == begin && whole.region == "us" && !whole.isLocal)
      #expect(whole.marker == .init(outcome: .committed, epoch: 0, region: "us", participants: 2))
      #expect(torn.contents == .awaited && torn.begin == nil)
      #expect(try #require(whole.arrivedAtMs) > begin.deadlineMs)
      let (live, published) = try await scene.loaded().onLoop { ($0.transactionDesk?.buffer, $0.writer.published) }
      #expect(try await scene.replayed().transactions == live)
      #expect(published.messages == 3)

      let consumer = try await scene.region.connect()
      try await consumer.subscribe(Scene.topic, "s")
      #expect(try await scene.perform(.resolve(Scene.id(1), .committed)) == .applied)
      #expect(try await scene.perform(.resolve(Scene.id(2), .void)) == .applied)
      for text in ["committed", "plain"] { #expect(try await consumer.text() == text) }
      try await consumer.close()
      try await link.close()
    }
  }
}
