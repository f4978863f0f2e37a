@testable import Catalog
import EventLoops
import GeoReplication
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Topics

@Suite(.oneCore, .virtualTime) struct BacklogLimitTests {
  private static let limit: Int64 = 1 << 20
  /// Ten messages fit the limit.
  private let padding = 100_000

  private func cut(_ pair: GeoPair) async throws {
    try await pair.toEU.setRefusing(true)
    try await pair.toEU.reset()
    await eventually { await pair.link(from: pair.us)?.connected == false }
  }

  private func status(_ pair: GeoPair) async -> BacklogLimitStatus? {
    await pair.us.replication.lag().namespaces.first?.backlogLimit
  }

  private func backlog(_ pair: GeoPair, fallsTo bytes: Int64) async {
    await eventually(within: .seconds(60)) { await pair.link(from: pair.us)?.behindBytes ?? .max <= bytes }
  }

  private func gaps(_ pair: GeoPair, _ topic: TopicName) async throws -> [ReplicationGap] {
    let own = await pair.link(from: pair.us)?.gapRecords?.map(\.gap) ?? []
    await eventually {
      try await pair.eu.broker.topics.existingTopic(topic).onLoop { $0.inboundGaps["us"]?.records } == own
    }
    return own
  }

  @Test func aLongOutageWithARestartLeavesOneGapAndFreesLedgers() async throws {
    try await GeoPair.with(
      namespaceInUS: {
        $0.replicationBacklogLimit = .init(maxBytes: Self.limit, action: .drop)
        $0.retentionPolicies = nil
        $0.deduplicationSnapshotIntervalSeconds = 1
      },
      body: { pair in
        let (busy, quiet) = (try GeoPair.topic("busy"), try GeoPair.topic("quiet"))
        let producer = TestProducer("app", to: busy, in: pair.us)
        try await producer.send(2)
        await backlog(pair, fallsTo: 0)
        try await cut(pair)
        try await TestProducer("app", to: quiet, in: pair.us).send(3)
        for round in 0..<12 {
          try await producer.send(5, padding: padding)
          if round == 6 {
            try await pair.us.stop()
            try await pair.us.start()
          }
          await backlog(pair, fallsTo: Self.limit)
        }
        await eventually {
          try await pair.us.broker.topics.existingTopic(busy).onLoop { $0.log.totalSize } < 2 * Self.limit
        }

        try await pair.toEU.setRefusing(false)
        await backlog(pair, fallsTo: 0)
        #expect(try await pair.eu.stored(busy).map(\.sequence) == [0, 1] + Array(53..<62))
        #expect(try await pair.eu.stored(quiet).count == 3)
        let gaps = try await gaps(pair, busy)
        #expect(gaps.map(\.byBacklogLimit) == [true])
        let noted = try await pair.eu.broker.topics.existingTopic(busy).log.lastEntry(after: .earliest) {
          $0.position.entryID <= 2
        }
        let missing = try EntryHeader.parse(#require(noted).payload).brokerEntryMetadata?.origin?.missing
        #expect(missing?.map(\.region) == [MissingEntries.everyRegion])
        await eventually { await status(pair)?.isReached == false }
      })
  }

  @Test func aSlowLinkKeepsDeliveringAndLeavesOneGap() async throws {
    try await GeoPair.with(
      namespaceInUS: {
        $0.replicationBacklogLimit = .init(maxBytes: Self.limit, action: .drop)
        $0.replicatorDispatchRate["us"] = .unlimited
        $0.replicatorDispatchRate["us"]?.dispatchThrottlingRateInMsg = 1
      }, delay: .milliseconds(200),
      body: { pair in
        let topic = try GeoPair.topic("slow")
        let producer = TestProducer("app", to: topic, in: pair.us)
        for _ in 0..<12 {
          try await producer.send(6, padding: padding)
          await backlog(pair, fallsTo: Self.limit)
        }
        await backlog(pair, fallsTo: 0)
        let got = try await pair.eu.stored(topic).map(\.sequence)
        #expect(got == Set(got).sorted() && got.last == 71 && (14..<60).contains(got.count))
        #expect(try await gaps(pair, topic).count == 1)
      })
  }

  @Test func oldMessagesAreDroppedAndNeverReachAQuorum() async throws {
    try await GeoPair.with(
      namespaceInUS: {
        $0.replicationBacklogLimit = .init(maxAgeSeconds: 10, action: .drop)
        $0.replicationQuorum = ReplicationQuorum(regions: 2)
      },
      body: { pair in
        let topic = try GeoPair.topic("old")
        let (kept, dropped) = (TestProducer("a", to: topic, in: pair.us), TestProducer("b", to: topic, in: pair.us))
        try await kept.send(1)
        try await cut(pair)
        await #expect(throws: TestSupportError.self) { try await dropped.send(1, within: .seconds(1)) }
        try await pair.toEU.setRefusing(false)
        try await kept.send(1)
        #expect(try await pair.eu.stored(topic).map(\.id) == ["a/0", "a/1"])
        #expect(try await gaps(pair, topic).count == 1)
        // The region's watermark has passed the message, but its resend must not be confirmed.
        try? await dropped.send(1, within: .seconds(1))
        #expect(try await pair.eu.stored(topic).contains { $0.producer == "b" } == (dropped.acknowledged == 1))
      })
  }

  @Test func manyTopicsWithOneEntryEachLoseOnlyTheExcess() async throws {
    try await GeoPair.with(
      namespaceInUS: { $0.replicationBacklogLimit = .init(maxBytes: Self.limit, action: .drop) },
      body: { pair in
        try await cut(pair)
        for index in 0..<11 {
          try await TestProducer("app", to: GeoPair.topic("t\(index)"), in: pair.us).send(1, padding: padding)
        }
        await eventually { await status(pair).map { $0.isReached && $0.usedBytes < Self.limit } == true }
        let link = await pair.link(from: pair.us)
        #expect(link?.behindMessages == 9 && link?.gaps == 2)
      })
  }

  @Test(arguments: [false, true]) func theAgeIsThatOfTheFirstLocalMessage(restarts: Bool) async throws {
    try await GeoPair.with(
      namespaceInUS: { $0.replicationBacklogLimit = .init(maxAgeSeconds: 30, action: .hold) },
      body: { pair in
        let topic = try GeoPair.topic("mixed")
        try await cut(pair)
        try await TestProducer("remote", to: topic, in: pair.eu).send(3)
        await eventually { try await pair.us.stored(topic).count == 3 }
        try await pause(for: .seconds(60))
        try await TestProducer("local", to: topic, in: pair.us).send(1)
        if restarts {
          try await pair.us.stop()
          try await pair.us.start()
        }
        await eventually { await status(pair)?.usedBytes ?? 0 > 0 }
        #expect(await status(pair)?.isReached == false)
        await eventually(within: .seconds(35)) { await status(pair)?.isReached == true }
      })
  }

  @Test func holdingCoversTheNamespaceAndLosesNothing() async throws {
    try await GeoPair.with(
      namespaceInUS: { $0.replicationBacklogLimit = .init(maxBytes: Self.limit, action: .hold) },
      body: { pair in
        let topics = try ["a", "b", "new"].map(GeoPair.topic)
        let producers = topics.map { TestProducer("app", to: $0, in: pair.us) }
        try await cut(pair)
        for producer in producers.prefix(2) { try await producer.send(6, padding: padding) }
        try await pair.us.stop()
        try await pair.us.start()
        await eventually { await status(pair)?.isReached == true }
        await #expect(throws: TestSupportError.self) { try await producers[2].send(1, within: .seconds(1)) }
        try await TestProducer("remote", to: topics[2], in: pair.eu).send(1)
        await eventually { try await pair.us.stored(topics[2]).count == 1 }

        try await pair.toEU.setRefusing(false)
        try await producers[2].send(1)
        await backlog(pair, fallsTo: 0)
        for (topic, count) in zip(topics, [6, 6, 2]) { #expect(try await pair.eu.stored(topic).count == count) }
        #expect(await pair.link(from: pair.us)?.gaps == 0)
      })
  }

  @Test(arguments: [(GeoMesh.hub, "us"), (GeoMesh.hub, "eu"), (GeoMesh.chain, "us")])
  func aRegionBehindARelayContinuesAfterTheGap(links: [String], cutOff: String) async throws {
    try await GeoMesh.with(
      links, namespace: { $0.replicationBacklogLimit = .init(maxBytes: Self.limit, action: .drop) },
      body: { mesh in
        let topic = try GeoMesh.topic("relayed")
        let producer = TestProducer("app", to: topic, in: mesh["us"])
        try await producer.send(2)
        await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
        try await mesh.cut("ap", cutOff)
        for _ in 0..<5 {
          try await producer.send(6, padding: padding)
          await eventually { await mesh["us"].replication.links().allSatisfy { $0.behindBytes ?? .max < Self.limit } }
        }
        let gaps = await mesh.link(from: "us", to: "eu")?.gapRecords?.map(\.gap)
        try await mesh.heal("ap", cutOff)
        await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
        let got = try await mesh["eu"].stored(topic).map(\.sequence)
        #expect(got.count < 20 && got.suffix(9) == Array(23..<32)[...] && gaps?.count == 1)
        await eventually {
          try await mesh["eu"].broker.topics.existingTopic(topic).onLoop { $0.inboundGaps["us"]?.records } == gaps
        }
      })
  }

  @Test func anOperatorSkipsMessagesForARegionBehindARelay() async throws {
    try await GeoMesh.with(
      GeoMesh.hub,
      body: { mesh in
        let topic = try GeoMesh.topic("skipped")
        let producer = TestProducer("app", to: topic, in: mesh["us"])
        try await producer.send(2)
        await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
        try await mesh.cut("us", "ap")
        try await producer.send(5)
        try await mesh["us"].broker.topics.existingTopic(topic).skipReplication(3, to: "eu")
        try await mesh.heal("us", "ap")
        await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
        #expect(try await mesh["eu"].stored(topic).map(\.sequence) == [0, 1, 5, 6])
        #expect(try await mesh["ap"].stored(topic).count == 7)
        await eventually {
          try await mesh["eu"].broker.topics.existingTopic(topic).onLoop { $0.inboundGaps["us"]?.count } == 1
        }
      })
  }

  @Test func aNewRegionBehindARelayStartsAtATime() async throws {
    try await GeoMesh.with(
      GeoMesh.hub, namespace: { $0.replicationClusters = ["ap", "us"] },
      body: { mesh in
        let topic = try GeoMesh.topic("late")
        let producer = TestProducer("app", to: topic, in: mesh["us"])
        try await producer.send(3)
        let timeMs = WallClock.nowMs() + 1
        await eventually { WallClock.nowMs() > timeMs }
        try await producer.send(2)
        try await mesh.update { ($0.replicationStartTime, $0.replicationClusters) = (timeMs, ["ap", "eu", "us"]) }
        await eventually { try await mesh["eu"].stored(topic).map(\.sequence) == [3, 4] }
      })
  }

  @Test func messagesOfOtherOriginsAreReleasedWithoutAGap() async throws {
    try await GeoPair.with(
      namespaceInUS: { $0.replicationBacklogLimit = .init(maxBytes: Self.limit, action: .drop) },
      body: { pair in
        let name = try GeoPair.topic("foreign")
        let producer = TestProducer("app", to: name, in: pair.eu)
        try await cut(pair)
        try await producer.send(1)
        await eventually { try await pair.us.stored(name).count == 1 }
        try await pair.us.stop()
        try await pair.us.start()
        let topic = try await pair.us.broker.topics.existingTopic(name)
        let first = try await topic.onLoop { $0.log.lastConfirmed }
        try await producer.send(12, padding: padding)
        await eventually {
          try await topic.onLoop { $0.runningReplicators["eu"]?.progress?.passed } ?? .earliest >= first
        }
        #expect(await pair.link(from: pair.us)?.gaps == 0)
      })
  }
}
