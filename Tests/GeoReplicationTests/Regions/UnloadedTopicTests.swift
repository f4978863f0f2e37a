import EventLoops
import Foundation
import GeoReplication
import Statistics
import TestSupport
import Testing
import Transport

@testable import Broker
@testable import Catalog
@testable import Topics

/// Replicated topics that the regions unload because they are idle.
@Suite(.oneCore, .virtualTime) struct UnloadedTopicTests {
  private let topic: TopicName

  init() throws { topic = try GeoPair.topic("idle") }

  @Sendable private static func unloadSoon(_ configuration: inout BrokerConfiguration) {
    configuration.topicIdleUnloadTime = .seconds(2)
    configuration.retentionCheckInterval = .seconds(1)
  }

  /// Runs `body` when `us` has published ten messages and both regions have unloaded the topic.
  private func withUnloadedTopic(
    prepare: (GeoPair) async throws -> Void = { _ in }, body: (GeoPair, TestProducer) async throws -> Void
  ) async throws {
    try await GeoPair.with(
      configureUS: Self.unloadSoon, configureEU: Self.unloadSoon,
      body: { pair in
        try await prepare(pair)
        let producer = TestProducer("us", to: topic, in: pair.us)
        try await producer.send(10)
        await unloaded(in: pair.us, pair.eu)
        try await body(pair, producer)
      })
  }

  private func unloaded(in regions: GeoRegion..., sourceLocation: SourceLocation = #_sourceLocation) async {
    await eventually(sourceLocation: sourceLocation) {
      regions.allSatisfy { !$0.broker.directory.isPresent(topic) && $0.broker.idleTopics[topic]?.summary != nil }
    }
  }

  /// Requires that a condition is true at every moment of a period of virtual time.
  private func always(
    seconds: Int, sourceLocation: SourceLocation = #_sourceLocation, _ condition: () async throws -> Bool
  ) async throws {
    for step in 0..<seconds * 20 {
      let isTrue = try await condition()
      try #require(isTrue, "after \(step * 50) ms", sourceLocation: sourceLocation)
      try await pause(for: .milliseconds(50))
    }
  }

  /// The statistics of the topic while it is unloaded; nil while it is loaded.
  private func idleStats(in region: GeoRegion) async -> TopicStats? { await region.broker.idleTopicStats()[topic] }

  private func isCaughtUp(_ region: GeoRegion) async -> Bool {
    let lag = await region.replication.lag()
    return lag.links.map(\.behindMessages) == [0] && lag.links.map(\.topics) == [1]
      && lag.namespaces.map(\.behindMessages) == [0] && lag.namespaces.map(\.topics) == [1]
  }

  private func setLinks(of pair: GeoPair, areUp: Bool) async throws {
    for relay in [pair.toEU, pair.toUS] {
      try await relay.setRefusing(!areUp)
      if !areUp { try await relay.reset() }
    }
  }

  private func change(_ regions: GeoRegion..., to change: @escaping @Sendable (inout NamespacePolicies) -> Void)
    async throws
  {
    for region in regions { try await region.policies.updateNamespace(topic.namespace) { change(&$0) } }
  }

  @Test func itStaysUnloadedAndCountsAsCaughtUp() async throws {
    try await withUnloadedTopic { pair, _ in
      let regions = [pair.us, pair.eu]
      for region in regions { await eventually { await isCaughtUp(region) } }
      try await always(seconds: 10) { !regions.contains { $0.broker.directory.isPresent(topic) } }
      for restarted in regions {
        try await restarted.stop()
        try await restarted.start()
        try await always(seconds: 5) { !regions.contains { $0.broker.directory.isPresent(topic) } }
        for region in regions { #expect(await isCaughtUp(region)) }
      }
      #expect(try await pair.eu.stored(topic).map(\.sequence) == Array(0..<10))
    }
  }

  @Test func laterMessagesOfEitherRegionArriveExactlyOnce() async throws {
    try await withUnloadedTopic { pair, inUS in
      let inEU = TestProducer("eu", to: topic, in: pair.eu)
      for producer in [inEU, inUS, inEU] {
        try await producer.send(5)
        await unloaded(in: pair.us, pair.eu)
      }
      for region in [pair.us, pair.eu] {
        #expect(sequences(try await region.stored(topic)) == ["us": Array(0..<15), "eu": Array(0..<10)])
        await eventually { await isCaughtUp(region) }
        #expect(await pair.link(from: region)?.gaps == 0)
      }
    }
  }

  @Test func aReplicationBacklogIsNeverReportedAsCaughtUp() async throws {
    try await withUnloadedTopic { pair, producer in
      func isNotCaughtUp() async -> Bool { await pair.link(from: pair.us)?.behindMessages ?? .max >= 5 }
      try await setLinks(of: pair, areUp: false)
      try await producer.send(5)
      try await always(seconds: 6, isNotCaughtUp)
      try await pair.us.broker.unloadTopic(topic)
      try await always(seconds: 6, isNotCaughtUp)
      try await pair.us.stop()
      try await pair.us.start()
      try await always(seconds: 6, isNotCaughtUp)

      try await setLinks(of: pair, areUp: true)
      await eventually(within: .seconds(60)) { await isCaughtUp(pair.us) }
      #expect(try await pair.eu.stored(topic).map(\.sequence) == Array(0..<15))
      await unloaded(in: pair.us, pair.eu)
    }
  }

  enum Addition: CaseIterable { case namespace, topic, liftedDenial }

  @Test(arguments: Addition.allCases) func anAddedRegionGetsTheMessages(by addition: Addition) async throws {
    try await GeoPair.with(
      namespaceInUS: {
        ($0.replicationClusters, $0.replicationStartAt) = (["us"], .earliest)
        if addition == .liftedDenial { $0.residencyDeny = ["eu"] }
      }, configureUS: Self.unloadSoon, configureEU: Self.unloadSoon,
      body: { pair in
        func listEU() async throws {
          try await pair.us.policies.updateTopicPolicies(topic) { $0.replicationClusters = ["us", "eu"] }
        }
        try await TestProducer("us", to: topic, in: pair.us).send(10)
        if addition == .liftedDenial { try await listEU() }
        await unloaded(in: pair.us)
        #expect(try await !pair.eu.broker.exists(topic))
        switch addition {
        case .namespace: try await change(pair.us) { $0.replicationClusters = ["us", "eu"] }
        case .topic: try await listEU()
        case .liftedDenial: try await change(pair.us) { $0.residencyDeny = [] }
        }
        await unloaded(in: pair.us, pair.eu)
        await eventually { await isCaughtUp(pair.us) }
        #expect(try await pair.eu.stored(topic).map(\.sequence) == Array(0..<10))
      })
  }

  @Test func aRemovedRegionLeavesNoCursorAndGetsNothingMore() async throws {
    try await withUnloadedTopic { pair, producer in
      try await change(pair.us) { $0.replicationClusters = ["us"] }
      await eventually { pair.us.broker.idleTopics[topic]?.summary?.visitedMs ?? 0 > 0 }
      await eventually { pair.us.broker.idleUnservedCursors.isEmpty }
      #expect(await pair.us.replication.lag().namespaces.isEmpty)
      try await producer.send(5)
      let cursors = try await pair.us.broker.existingTopic(topic).onLoop { $0.log.cursors.map(\.key) }
      #expect(!cursors.contains(Topic.replicatorCursorName("eu")))
      await unloaded(in: pair.us)
      #expect(try await pair.eu.stored(topic).count == 10)
    }
  }

  @Test(arguments: [false, true]) func aRebuiltRegionGetsTheMessagesAgain(afterRestart: Bool) async throws {
    try await TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      func start(_ name: String) async throws -> GeoRegion {
        let region = try await GeoRegion(name, in: directory, authority: authority, configureBroker: Self.unloadSoon)
        try await region.start()
        return region
      }
      func join(_ region: GeoRegion, to other: GeoRegion) async throws {
        try await region.know(other)
        try await region.policies.createTenant("demo", TenantInfo(allowedClusters: ["us", "eu"]))
        var policies = NamespacePolicies()
        (policies.replicationClusters, policies.replicationStartAt) = (["us", "eu"], .earliest)
        policies.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
        try await region.policies.createNamespace(topic.namespace, policies)
      }
      let (us, lost) = (try await start("us"), try await start("eu"))
      try await join(us, to: lost)
      try await join(lost, to: us)
      try await TestProducer("us", to: topic, in: us).send(10)
      await unloaded(in: us, lost)

      try await lost.end()
      try FileManager.default.removeItem(atPath: directory.file("eu"))
      if afterRestart {
        try await us.stop()
        try await us.start()
      }
      let eu = try await start("eu")
      try await join(eu, to: us)
      try await us.know(eu)
      await unloaded(in: us, eu)
      await eventually { await isCaughtUp(us) }
      #expect(try await eu.stored(topic).map(\.sequence) == Array(0..<10))
      for region in [us, eu] { try await region.end() }
    }
  }

  @Test func acknowledgementsOfAReplicatedSubscriptionArrive() async throws {
    try await withUnloadedTopic { pair in
      try await pair.us.broker.createSubscription("s", on: topic, at: .earliest, isReplicated: true)
    } body: { pair, _ in
      func waitForBacklog(of count: Int64, in region: GeoRegion) async {
        await eventually(within: .seconds(60)) { await idleStats(in: region)?.subscriptions["s"]?.msgBacklog == count }
      }
      await waitForBacklog(of: 10, in: pair.eu)
      try await pair.us.broker.skip(3, of: "s", on: topic)
      await waitForBacklog(of: 7, in: pair.eu)
      await unloaded(in: pair.us, pair.eu)

      // Acknowledgements that could not be sent keep the topic loaded, and load it after a restart.
      try await setLinks(of: pair, areUp: false)
      try await pair.eu.broker.skip(3, of: "s", on: topic)
      try await always(seconds: 6) { pair.eu.broker.directory.isLoaded(topic) }
      try await pair.eu.stop()
      try await pair.eu.start()
      try await setLinks(of: pair, areUp: true)
      for region in [pair.us, pair.eu] { await waitForBacklog(of: 4, in: region) }
    }
  }

  @Test func messagesExpireAndRetentionEndsWithoutAClient() async throws {
    try await withUnloadedTopic { pair in
      for region in [pair.us, pair.eu] { try await region.broker.createSubscription("s", on: topic, at: .earliest) }
      try await change(pair.us, pair.eu) {
        $0.messageTTLInSeconds = 20
        $0.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: 1, retentionSizeInMB: -1)
      }
    } body: { pair, _ in
      let regions = [pair.us, pair.eu]
      for region in regions { #expect(await idleStats(in: region)?.subscriptions["s"]?.msgBacklog == 10) }
      for region in regions {
        await eventually { await idleStats(in: region)?.subscriptions["s"]?.msgBacklog == 0 }
        await eventually { await idleStats(in: region)?.storageSize ?? 0 > 0 }
      }
      for region in regions {
        await eventually(within: .seconds(90)) { await idleStats(in: region)?.storageSize == 0 }
      }
      await unloaded(in: pair.us, pair.eu)
      for region in regions {
        await eventually { await isCaughtUp(region) }
        #expect(await pair.link(from: region)?.gaps == 0)
      }
    }
  }
}
