import Access
import Bytes
import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Broker
@testable import Compaction
@testable import Subscriptions
@testable import TopicLog
@testable import Topics

/// What the readers of a log do with aborted and undecided messages, and with the records of transactions.
@Suite(.mostlyWaiting) struct VisibilityTests {
  private typealias Body = (SubscriptionHarness, FakeVisibility, [Position]) async throws -> Void

  /// Ledgers have about two entries. "|" is a record, and the part of a text after "=" is its key.
  private func with(_ texts: [String], undecided: Int? = nil, _ body: Body) async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 2) { harness in
      let visibility = await FakeVisibility(for: harness.log)
      var positions: [Position] = []
      for text in texts { positions += try await harness.append([Self.entry(text)]) }
      await visibility.hold(from: undecided.map { positions[$0] })
      try await body(harness, visibility, positions)
    }
  }

  private static func entry(_ text: String) throws -> ByteBuffer {
    if text == "|" { return try StoredEntry.make(marker: TransactionMarkerType.commit.rawValue) }
    return try StoredEntry.make(text, key: text.split(separator: "=").last.map(String.init))
  }

  private func compaction(_ harness: SubscriptionHarness) async throws -> TopicCompaction {
    try await harness.on {
      TopicCompaction(log: harness.log, configuration: CompactionConfiguration(), slots: FairLimit(.init(total: 1)))
    }
  }

  private func compacted(_ compaction: TopicCompaction) async throws -> [String] {
    try await Task(on: compaction.log.eventLoop) {
      var (texts, next) = ([String](), Position.earliest)
      let reader = ViewAndLogReader(compaction)
      while case let page = try await reader.read(from: next), let last = page.last {
        texts += page.filter { !$0.isMarker }.map { RecordingSink.text($0.payload) }
        next = last.position.successor
      }
      return texts
    }.value
  }

  @Test(arguments: [SubscriptionType.exclusive, .failover, .shared, .keyShared])
  func dispatchWaitsWithoutReadingAndWakesAtTheOutcome(type: SubscriptionType) async throws {
    try await with(["a", "aborted", "b", "c", "|", "d"], undecided: 2) { harness, visibility, _ in
      let subscription = try await harness.open()
      let (_, sink) = try await harness.consumer(subscription, type: type)
      await eventually(on: harness.loop) { subscription.backlogEntries == 5 }
      try await harness.on {
        subscription.dispatch()
        #expect(sink.texts == ["a"] && !subscription.readAhead.isReading && !subscription.isRoundScheduled)
      }
      await visibility.hold(from: nil)
      await harness.wait(sink, count: 4)
      #expect(try await harness.on { sink.deliveries.map(\.entry) } == ["a", "b", "c", "d"].map(Self.entry))
    }
  }

  @Test(arguments: [SubscriptionType.exclusive, .shared])
  func redeliveryShowsNoAbortedMessage(type: SubscriptionType) async throws {
    try await with(["a", "aborted", "|", "b"]) { harness, _, _ in
      let (consumer, sink) = try await harness.consumer(harness.open(), type: type)
      await harness.wait(sink, count: 2)
      try await harness.on { consumer.redeliver([]) }
      await harness.wait(sink, count: 4)
      #expect(try await harness.texts(sink) == ["a", "b", "a", "b"])
    }
  }

  @Test(arguments: [SubscriptionType.exclusive, .shared])
  func aMessageThatSlipsThroughTheFilterFencesTheTopic(type: SubscriptionType) async throws {
    try await with(["a", "leaked", "b"], undecided: 1) { harness, visibility, _ in
      let (_, sink) = try await harness.consumer(harness.open(), type: type)
      await harness.wait(sink, count: 1)
      await visibility.hold(from: nil)
      await eventually(on: harness.loop) { harness.log.hasViolatedInvariant }
      #expect(
        try await harness.on { harness.log.endReason }
          == .invariantViolated(topic: harness.log.name, reason: "R18: leaked"))
      #expect(try await harness.texts(sink) == ["a"])
    }
  }

  @Test func anAbortedMessageIsNotDelayed() async throws {
    try await with([]) { harness, _, _ in
      try await harness.append([StoredEntry.make("aborted", deliverAtMs: 2_000_000), StoredEntry.make("a")])
      let subscription = try await harness.open()
      let (_, sink) = try await harness.consumer(subscription, type: .shared)
      await harness.wait(sink, count: 1)
      #expect(try await harness.on { subscription.shared.delayed.isEmpty && subscription.backlogEntries == 1 })
    }
  }

  @Test func theLastMessageIsVisibleAndIsSearchedOnce() async throws {
    let texts = ["a", "b"] + Array(repeating: ["aborted", "|"], count: 5).joined() + ["c", "|"]
    try await with(texts, undecided: 12) { harness, visibility, at in
      let messages = VisibleMessages(of: harness.log)
      #expect(try await messages.lastPosition() == at[1])
      let asked = try await harness.on { visibility.questions }
      #expect(try await messages.lastPosition() == at[1])
      #expect(try await harness.on { visibility.questions } == asked)
      #expect(try await LastMessageSearch.run(in: compaction(harness))?.position == at[1])
      await visibility.hold(from: nil)
      #expect(try await messages.lastPosition() == at[12])
      // As after a reload.
      await visibility.hold(from: at[0])
      #expect(try await messages.lastPosition() == nil)
    }
  }

  @Test func aSubscriptionAtTheEndGetsTheMessagesOfAnOpenTransaction() async throws {
    try await with(["a", "b", "c", "d"], undecided: 2) { harness, visibility, _ in
      let (sought, timed) = (try await harness.open("sought"), try await harness.open("timed"))
      try await sought.seek(to: .latest)
      try await timed.seek(toTimeMs: .max)
      let all = [try await harness.open(initial: .latest), try await harness.reader(.latest), sought, timed]
      await visibility.hold(from: nil)
      for subscription in all {
        let (_, sink) = try await harness.consumer(subscription)
        await harness.wait(sink, count: 2)
        #expect(try await harness.texts(sink) == ["c", "d"])
      }
    }
  }

  @Test func aResetDoesNotPassAnUndecidedMessage() async throws {
    try await with(["a", "b", "c"], undecided: 1) { harness, visibility, at in
      let subscription = try await harness.open()
      await #expect(throws: SubscriptionError.self) { try await subscription.seek(to: at[2]) }
      await visibility.hold(from: nil)
      try await subscription.seek(to: at[2])
      #expect(try await harness.on { subscription.markDelete } == at[1])
    }
  }

  @Test func skipsExpiryEvictionAndTrimmingStopAtAnUndecidedMessage() async throws {
    try await with(["a", "b", "c", "d", "e", "f", "g"], undecided: 3) { harness, _, at in
      while try await harness.on({ harness.log.lastPosition(closedBeforeMs: .max) ?? .earliest < at[6] }) {
        try await harness.append(0..<1)
      }
      let moves: [(Subscription) async throws -> Void] = [
        { try await $0.skipAll() }, { try await $0.skip(100) },
        { subscription in _ = try await harness.on { subscription.evict(through: .latest) } },
        { try await $0.expireMessages(storedBeforeMs: .max) }, { try await $0.expireLedgers(closedBeforeMs: .max) },
        { try await $0.expireMessages(through: .latest, isExcluded: false) },
      ]
      for move in moves {
        let subscription = try await harness.open()
        try await move(subscription)
        #expect(try await harness.on { subscription.markDelete } == at[2])
        try await subscription.delete(force: false)
      }
      try await harness.log.truncate()
      #expect(try await harness.on { harness.log.contains(at[3]) })
    }
  }

  @Test func peeksSkipsAndTheAnalysisCountOnlyVisibleMessages() async throws {
    try await with(["a", "aborted", "|", "b", "c", "d"], undecided: 5) { harness, _, at in
      let subscription = try await harness.open()
      #expect(try await subscription.peek(2)?.position == at[3])
      #expect(try await subscription.peek(4) == nil)
      #expect(try await VisibleMessages(of: harness.log).first(1, after: at[0]).position == at[3])
      #expect(try await BacklogAnalysis(of: subscription, from: .earliest).messages == 3)
      #expect(try await subscription.skip(2) == 2)
      #expect(try await subscription.peek(1)?.position == at[4])
    }
  }

  @Test func hiddenEntriesLeaveNoBacklogWithoutConsumers() async throws {
    try await with(["|", "aborted", "|", "a"] + Array(repeating: "|", count: 9)) { harness, _, at in
      let subscription = try await harness.open()
      await eventually(on: harness.loop) { subscription.markDelete == at[2] }
      let (consumer, sink) = try await harness.consumer(subscription, permits: 0)
      try await harness.on {
        subscription.topicTerminated()
        _ = consumer.acknowledge([Acknowledgement(at[3])])
      }
      await eventually(on: harness.loop) { subscription.backlogEntries == 0 && sink.endOfTopicNotices == 1 }
    }
  }

  /// The hidden messages lie after the mark-delete position, or before it once the first message is acknowledged.
  @Test(arguments: [false, true], [false, true])
  func aVoidMessageIsReportedUnlessAPartWasLost(acknowledgesFirst: Bool, hasLostPart: Bool) async throws {
    try await with([]) { harness, _, _ in
      let (us, eu) = (OriginKey(region: "us", incarnation: 1), OriginKey(region: "eu", incarnation: 2))
      var at: [Position] = []
      for (number, text) in ["aborted", "a", "aborted", "aborted", "b"].enumerated() {
        let stamp = OriginStamp(region: "us", incarnation: 1, ledgerID: 7, entryID: Int64(number))
        var (front, entry) = (BrokerEntryMetadataView(index: Int64(number), origin: stamp), ByteBuffer())
        front.transaction = TransactionID(coordinator: 0, number: UInt64(number))
        front.encode(into: &entry)
        entry.writeImmutableBuffer(try StoredEntry.make(text, withBrokerMetadata: false))
        at += try await harness.append([entry])
      }
      let subscription = try await harness.open()
      let replica = try await harness.on {
        let index = OriginIndex(log: harness.log, local: eu, holdings: { ([:], 0, false) })
        let generation = SubscriptionGeneration(in: "eu", startedAtMs: 1)
        subscription.cursor.replication = ReplicaRecord(generation, start: [:], anchor: .earliest).saved
        let replica = SubscriptionReplica(subscription, index: index, generation: generation, onChange: {})
        subscription.replica = replica
        replica.mayHideCommit = { hasLostPart }
        replica.reporter.setRegions(["us"])
        return replica
      }
      let (consumer, sink) = try await harness.consumer(subscription)
      await harness.wait(sink, count: 2)
      let received: [Position] = acknowledgesFirst ? [at[1], at[4]] : [at[4]]
      try await harness.on { _ = consumer.acknowledge(received.map { Acknowledgement($0) }) }
      #expect(try await harness.on { subscription.backlogEntries } == (acknowledgesFirst ? 0 : 1))
      let report = try await Task(on: harness.loop) {
        try await replica.reporter.report(of: replica, for: "us", bytes: 1 << 16, replicated: .latest)
      }.value
      guard case .progress(let progress) = report.content else { throw InvalidReport("it has no progress") }
      let reported: [Int64] = (Int64(0)...4).filter {
        progress.acknowledged.entries[us]?.contains(Position(ledgerID: 7, entryID: $0)) == true
      }
      let expected: [Int64] = hasLostPart ? [0, 1, 4] : [0, 1, 2, 3, 4]
      #expect(reported == expected.filter { acknowledgesFirst || $0 != 1 })
    }
  }

  @Test func aCursorAfterTheVisibleEndStaysThere() async throws {
    try await with(["a", "b", "c"]) { harness, visibility, at in
      let subscription = try await harness.open()
      try await subscription.skip(2)
      await visibility.hold(from: at[0])
      try await subscription.skipAll()
      try await subscription.seek(to: .latest)
      let (_, sink) = try await harness.consumer(subscription)
      await visibility.hold(from: nil)
      await harness.wait(sink, count: 1)
      #expect(try await harness.texts(sink) == ["c"])
    }
  }

  @Test func compactionIgnoresAbortedValuesAndStopsAtUndecidedOnes() async throws {
    try await with(["1=k", "aborted=k", "|", "1=j", "2=j", "|"], undecided: 4) { harness, visibility, at in
      let compaction = try await compaction(harness)
      try await compaction.request()
      await compaction.finish()
      #expect(try await harness.on { compaction.view.horizon == at[3] && compaction.view.entries == 2 })
      #expect(try await compacted(compaction) == ["1=k", "1=j"])
      await visibility.hold(from: nil)
      #expect(try await compacted(compaction) == ["1=k", "1=j", "2=j"])
    }
  }

  @Test func aResumedCompactionPublishesNothingUntilTheOutcomesAreKnownAgain() async throws {
    try await with(["1=k", "1=j", "2=k"]) { harness, visibility, at in
      let stopped = try await compaction(harness)
      try await harness.on { stopped.stop() }
      try await stopped.request()
      await visibility.hold(from: at[1])
      let resumed = try await compaction(harness)
      try await harness.on { resumed.check(threshold: 0) }
      await resumed.finish()
      #expect(try await harness.on { resumed.isUnfinished && resumed.view.horizon == .earliest })
      await visibility.hold(from: nil)
      try await harness.on { resumed.check(threshold: 0) }
      await resumed.finish()
      #expect(try await compacted(resumed) == ["1=j", "2=k"])
    }
  }

  @Test func operatorsSeeOnlyVisibleMessages() async throws {
    try await TestRegion.with { region in
      let (name, client) = (try TopicName("t"), try await region.connect())
      try await client.producer(name.description)
      for (sequence, text) in zip(UInt64(0)..., ["aborted", "a", "b", "aborted", "c"]) {
        try await client.send(
          SendCommand(producerID: 1, sequenceID: sequence), try WireClient.entry(text, sequence: sequence))
        _ = try await client.receipt()
      }
      let (topic, messages) = (try #require(region.broker.topics.loadedTopic(name)), region.broker.messages)
      let at = try await topic.read(from: .earliest, maxEntries: 5).map(\.position)
      try #require(at.count == 5)
      await FakeVisibility(for: topic.log).hold(from: at[4])
      #expect(try await messages.lastMessageID(of: name).position == at[2])
      #expect(try await messages.examineMessage(1, fromLatest: false, of: name).position == at[1])
      #expect(try await messages.examineMessage(1, fromLatest: true, of: name).position == at[2])
      let browser = try #require(messages.browser(of: name))
      for hidden in [at[3], at[4]] {
        await #expect(throws: BrokerError.self) { try await messages.message(at: hidden, of: name) }
        #expect(try await browser.entry(at: hidden) == nil)
      }
      let digested = try await VerifiedTopic(topic).entries(after: .earliest, maxEntries: 5, maxBytes: .max)
      // HistoryReaderTests checks which of them are hidden, with real transactions.
      #expect(digested.map(\.position) == Array(at[..<4]))
      // The quota cannot be met, and eviction ends nevertheless.
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      try await topic.backlog.evict(keeping: 1)
      #expect(try await topic.onLoop { $0.subscriptions["s"]?.markDelete } == at[3])
    }
  }
}
