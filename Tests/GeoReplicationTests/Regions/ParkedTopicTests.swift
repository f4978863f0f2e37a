import EventLoops
import GeoReplication
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import Topics

/// Topics that are unloaded with a replication backlog.
@Suite(.oneCore, .virtualTime) struct ParkedTopicTests {
  private let topics: [TopicName]

  init() throws { topics = try ["a", "b", "c"].map { try GeoPair.topic($0) } }

  @Sendable private static func unloadSoon(_ configuration: inout BrokerConfiguration) {
    configuration.topicIdleUnloadTime = .seconds(2)
    configuration.retentionCheckInterval = .seconds(1)
  }

  private func withPair(_ body: (GeoPair) async throws -> Void) async throws {
    try await GeoPair.with(configureUS: Self.unloadSoon, configureEU: Self.unloadSoon, body: body)
  }

  private func setLinks(of pair: GeoPair, areUp: Bool) async throws {
    for relay in [pair.toEU, pair.toUS] {
      try await relay.setRefusing(!areUp)
      if !areUp { try await relay.reset() }
    }
  }

  /// Publishes five messages to each topic, the first topic a second before the others.
  private func publish(in region: GeoRegion) async throws {
    for topic in topics {
      try await TestProducer(region.name, to: topic, in: region).send(5)
      if topic == topics[0] { try await pause(for: .seconds(1)) }
    }
  }

  private func isParked(in region: GeoRegion) -> Bool {
    topics.allSatisfy {
      !region.broker.directory.isPresent($0) && region.broker.idleTopics[$0]?.profile.parked.isEmpty == false
    }
  }

  private func waitUntilParked(in region: GeoRegion, at place: SourceLocation = #_sourceLocation) async {
    await eventually(within: .seconds(60), sourceLocation: place) { isParked(in: region) }
  }

  private func waitForRest(_ pair: GeoPair, messages: Int, at place: SourceLocation = #_sourceLocation) async throws {
    await eventually(within: .seconds(90), sourceLocation: place) {
      await pair.link(from: pair.us)?.behindMessages == 0 && !topics.contains(where: pair.us.broker.directory.isPresent)
    }
    for topic in topics { #expect(try await pair.eu.stored(topic).count == messages, sourceLocation: place) }
  }

  @Test(arguments: [false, true]) func theLagStaysTrueAndTheBacklogDrainsWithoutAClient(restarts: Bool) async throws {
    try await withPair { pair in
      try await setLinks(of: pair, areUp: false)
      try await publish(in: pair.us)
      let published: NIODeadline = .now()
      await eventually { await pair.link(from: pair.us)?.behindMessages == 15 }
      let bytes: UInt64 = try #require(await pair.link(from: pair.us)?.behindBytes)
      await waitUntilParked(in: pair.us)
      if restarts {
        try await pair.us.stop()
        try await pair.us.start()
        await waitUntilParked(in: pair.us)
      }
      for _ in 0..<20 {
        try await pause(for: .seconds(1))
        let age: Double = 1 + Double((NIODeadline.now() - published).nanoseconds) / 1e9
        let report: LagReport = await pair.us.replication.lag()
        let link: LinkLag = try #require(report.links.first)
        #expect(isParked(in: pair.us))
        #expect(link.behindMessages == 15 && link.behindBytes == bytes && link.topics == 3)
        #expect((age - 0.005..<age + 2).contains(try #require(link.behindSeconds)))
        #expect(report.namespaces.map(\.worstTopic) == [topics[0].description])
      }
      let statuses: [ReplicatorStatus] = await pair.us.replication.replicatorStatuses(to: "eu") { _ in true }
      #expect(statuses.map(\.backlog?.messages) == [5, 5, 5])
      let stats: ReplicatorStats? = await pair.us.broker.statistics.idleTopicStats()[topics[0]]?.replication["eu"]
      #expect(stats?.replicationBacklog == 5 && stats?.replicationDelayInSeconds ?? 0 > 20)
      try await setLinks(of: pair, areUp: true)
      try await waitForRest(pair, messages: 5)
    }
  }

  @Test func regionsThatHavePausedEachOtherUnloadTheirTopics() async throws {
    try await withPair { pair in
      let pauses: [(GeoRegion, ReplicationPause.Scope)] = [(pair.us, .init(to: "eu")), (pair.eu, .init(to: "us"))]
      for (region, scope) in pauses {
        _ = try await region.policies.pauseReplication(ReplicationPause(scope, sinceMs: 1, reason: nil))
      }
      for (region, _) in pauses { try await publish(in: region) }
      await eventually(within: .seconds(60)) { isParked(in: pair.us) && isParked(in: pair.eu) }
      let link: LinkLag? = await pair.link(from: pair.us)
      #expect(link?.behindMessages == 15 && link?.pausedTopics == 3 && link?.state == .behind)
      for (region, scope) in pauses { _ = try await region.policies.resumeReplication(scope) }
      await eventually(within: .seconds(60)) { await pair.link(from: pair.eu)?.behindMessages == 0 }
      try await waitForRest(pair, messages: 10)
    }
  }

  @Test func aThirdRegionIsServedAndCanTakeOverWhileOneIsDown() async throws {
    try await GeoMesh.with(["us-eu", "us-ap", "eu-ap"], relays: false, broker: Self.unloadSoon) { mesh in
      let (us, eu) = (mesh["us"], mesh["eu"])
      try await mesh.kill("ap")
      try await publish(in: us)
      await eventually(within: .seconds(60)) { isParked(in: us) && isParked(in: eu) }
      #expect(await mesh.link(from: "us", to: "ap")?.behindMessages == 15)
      #expect(await mesh.link(from: "us", to: "eu")?.behindMessages == 0)
      #expect(await mesh.link(from: "eu", to: "ap")?.behindMessages == 0)
      let facts = try await us.broker.failover.facts(of: topics[0].namespace, to: "eu")
      #expect(facts.topics.map(\.backlog?.messages) == [0, 0, 0] && isParked(in: us))
      try await mesh.restart("ap")
      await eventually(within: .seconds(90)) { await mesh.link(from: "us", to: "ap")?.behindMessages == 0 }
      for topic in topics { #expect(try await mesh["ap"].stored(topic).count == 5) }
    }
  }

  @Test func aRemovedDestinationLeavesNoCursor() async throws {
    try await withPair { pair in
      try await setLinks(of: pair, areUp: false)
      try await publish(in: pair.us)
      await waitUntilParked(in: pair.us)
      try await pair.us.policies.updateNamespace(topics[0].namespace) { $0.replicationClusters = ["us"] }
      await eventually(within: .seconds(60)) {
        topics.allSatisfy { pair.us.broker.idleTopics[$0]?.summary?.visitedMs ?? 0 > 0 }
      }
      #expect(pair.us.broker.inventory.idleUnservedCursors.isEmpty)
      #expect(await pair.us.replication.lag().namespaces.isEmpty)
    }
  }

  @Test func aPlanForTheUnreachableRegionSeesTheBacklog() async throws {
    try await withPair { pair in
      try await setLinks(of: pair, areUp: false)
      try await publish(in: pair.us)
      await waitUntilParked(in: pair.us)
      let first = try await pair.us.broker.failover.facts(of: topics[0].namespace, to: "eu")
      #expect(first.topics.count == 3 && !first.topics.contains { $0.backlog?.messages == 0 })
    }
  }

  @Test func anOrderLoadsOnlyTheParkedTopicsThatItConcerns() async throws {
    try await GeoMesh.with(["us-eu", "us-ap", "eu-ap"], relays: false, broker: Self.unloadSoon) { mesh in
      let (us, eu) = (mesh["us"], mesh["eu"])
      try await mesh.kill("ap")
      try await publish(in: us)
      await eventually(within: .seconds(60)) { isParked(in: us) && isParked(in: eu) }
      func loads(_ order: FailoverOrder, in region: GeoRegion, active: String) async throws -> Int {
        var home: NamespaceHome = NamespaceHome()
        home.region = active
        return try await order.select(in: topics[0].namespace, home, by: region.broker).names.count
      }
      #expect(try await loads(.discard, in: us, active: "ap") == 3)
      #expect(try await loads(.discard, in: eu, active: "ap") == 0)
      #expect(try await loads(.facts(target: "ap"), in: us, active: "eu") == 3)
      #expect(try await loads(.facts(target: "ap"), in: eu, active: "eu") == 3)
      #expect(try await loads(.facts(target: "ap"), in: eu, active: "us") == 0)
    }
  }

  @Test func moreParkedTopicsThanMayBeLoadedAllDrain() async throws {
    let many: [TopicName] = try (0..<20).map { try GeoPair.topic("t\($0)") }
    try await GeoPair.with(
      configureUS: {
        Self.unloadSoon(&$0)
        $0.maxLoadedTopics = 2
      }, configureEU: Self.unloadSoon
    ) { pair in
      try await setLinks(of: pair, areUp: false)
      for topic in many { try await TestProducer("us", to: topic, in: pair.us).send(2) }
      await eventually(within: .seconds(60)) {
        many.allSatisfy { pair.us.broker.idleTopics[$0]?.profile.parked.isEmpty == false }
      }
      try await setLinks(of: pair, areUp: true)
      await eventually(within: .seconds(90)) { await pair.link(from: pair.us)?.behindMessages == 0 }
      for topic in many { #expect(try await pair.eu.stored(topic).count == 2) }
    }
  }

  /// An earlier release leaves the saved backlog in place when it appends.
  @Test func aSavedBacklogIsIgnoredOnceTheLogHasChanged() async throws {
    try await withPair { pair in
      try await setLinks(of: pair, areUp: false)
      func park() async throws -> (properties: [String: Int64], digest: Int64) {
        try await publish(in: pair.us)
        await waitUntilParked(in: pair.us)
        let log: StoredLog = try #require(
          await StoredLog.read(name: topics[0].storagePath, metadata: pair.us.broker.context.metadata))
        let cursor: StoredLog.Cursor = try #require(log.cursors[Topic.replicatorCursorName("eu")])
        return (cursor.properties, ParkedBacklog.digest(of: log, to: "eu"))
      }
      let before = try await park()
      #expect(ParkedBacklog.read(from: before.properties, digest: before.digest)?.backlog.messages == 5)
      try await TestProducer("other", to: topics[0], in: pair.us).send(1)
      #expect(ParkedBacklog.read(from: before.properties, digest: try await park().digest) == nil)
    }
  }
}
