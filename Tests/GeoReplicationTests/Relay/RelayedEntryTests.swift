import EventLoops
import Foundation
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import GeoReplication
@testable import Topics

/// Entries that travel through other regions.
@Suite(.oneCore, .virtualTime) struct RelayedEntryTests {
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("relayed") }

  private func holds(
    _ region: String, _ expected: some Sequence<UInt64>, of producer: String = "us", in mesh: GeoMesh,
    within limit: Duration = .seconds(30), sourceLocation: SourceLocation = #_sourceLocation
  ) async throws {
    let expected = Array(expected)
    let isHeld = await eventually(within: limit, sourceLocation: sourceLocation) {
      sequences(try await mesh[region].stored(topic))[producer] == expected
    }
    guard !isHeld else { return }
    var state = "\(region) has \(sequences(try await mesh[region].stored(topic)))"
    for other in mesh.regions {
      state += "\n\(other.name): \(await relays(in: other).filter { $0.state != .caughtUp })"
    }
    try #require(isHeld, "\(state)", sourceLocation: sourceLocation)
  }

  private func relays(in region: GeoRegion) async -> [RelayStats] {
    await region.broker.topics.loadedTopic(topic)?.perform { $0.relayStats } ?? []
  }

  private func relayed(in mesh: GeoMesh) async -> Int64 {
    var sum: Int64 = 0
    for region in mesh.regions { sum += await relays(in: region).reduce(0) { $0 + $1.msgOutCount } }
    return sum
  }

  private func caughtUp(_ mesh: GeoMesh, sourceLocation: SourceLocation = #_sourceLocation) async {
    for region in mesh.regions {
      await eventually("\(region.name)", sourceLocation: sourceLocation) {
        let isRelayed = await relays(in: region).allSatisfy { $0.state == .caughtUp }
        return await region.replication.lag().links.allSatisfy { $0.behindMessages == 0 } && isRelayed
      }
    }
  }

  private func gaps(in region: GeoRegion) async throws -> [ReplicationGap.Reason?] {
    try await region.broker.topics.existingTopic(topic).perform { $0.inboundGaps["us"]?.records.map(\.reason) ?? [] }
  }

  @Sendable private static func defaultTimeout(_ configuration: inout ReplicationConfiguration) {
    configuration.heartbeatTimeout = ReplicationConfiguration().heartbeatTimeout
  }

  /// Runs `body` when all regions have the first five messages of `us`.
  private func with(
    _ links: [String], namespace: (inout NamespacePolicies) -> Void = { _ in },
    broker: @escaping @Sendable (inout BrokerConfiguration) -> Void = { _ in },
    body: (GeoMesh, TestProducer) async throws -> Void
  ) async throws {
    try await GeoMesh.with(links, namespace: namespace, broker: broker, replication: Self.defaultTimeout) { mesh in
      let producer = TestProducer("us", to: topic, in: mesh["us"])
      try await producer.send(5)
      for name in mesh.names { try await holds(name, 0..<5, in: mesh) }
      await caughtUp(mesh)
      try await body(mesh, producer)
    }
  }

  @Test(arguments: [(GeoMesh.triangle, 0), (GeoMesh.hub, 2), (GeoMesh.chain, 6), (GeoMesh.ring, 4)])
  func eachRegionIsSentEachMessageOnce(links: [String], unlinkedPairs: Int) async throws {
    try await GeoMesh.with(links, delay: .milliseconds(20)) { mesh in
      let producers = mesh.regions.map { TestProducer($0.name, to: topic, in: $0) }
      for _ in 0..<6 {
        for producer in producers { try await producer.send(5) }
        try await pause(for: .milliseconds(700))
      }
      for name in mesh.names { for origin in mesh.names { try await holds(name, 0..<30, of: origin, in: mesh) } }
      await caughtUp(mesh)
      #expect(await relayed(in: mesh) == Int64(30 * unlinkedPairs))
    }
  }

  @Test(arguments: [false, true]) func trafficLeavesAFailedLinkAndReturns(silently: Bool) async throws {
    try await with(GeoMesh.triangle) { mesh, producer in
      try await mesh.cut("us", "eu", silently: silently)
      try await producer.send(5)
      try await holds("eu", 0..<10, in: mesh, within: .seconds(5))
      await caughtUp(mesh)
      try await producer.send(5)
      try await holds("eu", 0..<15, in: mesh, within: .seconds(5))
      try await mesh.heal("us", "eu")
      await eventually { try await mesh["us"].broker.statistics.topicStats(topic).replication["eu"]?.connected == true }
      try await producer.send(5)
      try await holds("eu", 0..<20, in: mesh)
      await caughtUp(mesh)
      #expect(await relayed(in: mesh) == 10)
    }
  }

  @Test func aRelayKeepsWhatASurvivorLacksThroughARestart() async throws {
    try await with(GeoMesh.triangle) { mesh, producer in
      try await mesh["ap"].policies.updateNamespace(mesh.namespace) { $0.retentionPolicies = nil }
      try await mesh.kill("eu")
      try await producer.send(20)
      try await holds("ap", 0..<25, in: mesh)
      try await mesh.kill("us")
      try await mesh.restart("ap")
      try await mesh["ap"].broker.topics.existingTopic(topic).log.trim()
      try await mesh.restart("eu")
      try await holds("eu", 0..<25, in: mesh)
    }
  }

  @Test func aBacklogBehindARelayCountsAsLag() async throws {
    try await with(GeoMesh.hub) { mesh, producer in
      try await mesh.cut("ap", "eu")
      try await producer.send(7)
      await eventually { await mesh.link(from: "us", to: "eu")?.reason.contains("the link to eu is down") == true }
      #expect(await mesh.link(from: "us", to: "eu")?.behindMessages == 7)
      #expect(await mesh.link(from: "us", to: "ap")?.behindMessages == 0)
      try await mesh.heal("ap", "eu")
      try await holds("eu", 0..<12, in: mesh)
      await caughtUp(mesh)
    }
  }

  @Test func messagesThatNeedDifferentRelaysKeepTheirOrder() async throws {
    try await with(GeoMesh.ring) { mesh, producer in
      for regions in [["ap", "eu"], ["sa", "eu"], ["ap"], ["ap", "eu"], []] {
        try await producer.send(1) { $0.replicateTo = regions }
      }
      try await holds("eu", [0, 1, 2, 3, 4, 5, 6, 8, 9], in: mesh)
      try await holds("sa", [0, 1, 2, 3, 4, 6, 9], in: mesh)
      await caughtUp(mesh)
    }
  }

  @Test func aMessageWithoutAPermittedPathIsRefused() async throws {
    try await with(GeoMesh.hub) { mesh, producer in
      await #expect(throws: (any Error).self) {
        try await producer.send(1, within: .seconds(1)) { $0.replicateTo = ["eu"] }
      }
      try await holds("us", 0..<5, in: mesh)
    }
  }

  @Test func aRelayObeysADenialThatOnlyTheOriginKnows() async throws {
    try await with(GeoMesh.hub) { mesh, producer in
      try await mesh["us"].policies.updateNamespace(mesh.namespace) { $0.residencyDeny = ["eu"] }
      await eventually {
        await mesh["us"].broker.topics.loadedTopic(topic)?.perform { $0.runningReplicators.count } == 1
      }
      try await producer.send(5)
      try await holds("ap", 0..<10, in: mesh)
      await caughtUp(mesh)
      #expect(try await mesh["eu"].stored(topic).count == 5)
      try await mesh["us"].policies.updateNamespace(mesh.namespace) { $0.residencyDeny = [] }
      try await holds("eu", 0..<10, in: mesh)
    }
  }

  @Test func aRegionWithoutRelaysAcceptsNothingFromOne() async throws {
    try await with(GeoMesh.triangle) { mesh, producer in
      try await mesh["eu"].policies.updateNamespace(mesh.namespace) { $0.relay = nil }
      try await mesh.cut("us", "eu")
      try await producer.send(5)
      await eventually { await relays(in: mesh["ap"]).contains { $0.state == .blocked && $0.to == "eu" } }
      #expect(try await mesh["eu"].stored(topic).count == 5)
    }
  }

  @Test func aDeletedTopicDoesNotGetItsHistoryBack() async throws {
    try await with(GeoMesh.hub) { mesh, producer in
      try await mesh["eu"].broker.deleter.deleteTopic(topic, force: true)
      try await producer.send(3)
      try await holds("eu", 5..<8, in: mesh)
      #expect(try await gaps(in: mesh["eu"]) == [.deleted])
      await caughtUp(mesh)
    }
  }

  @Test func aHubThatLosesItsCopyGetsWhatASpokeStillLacks() async throws {
    try await with(GeoMesh.hub) { mesh, producer in
      try await mesh.cut("ap", "eu")
      try await producer.send(3)
      await eventually { await mesh.link(from: "us", to: "ap")?.behindMessages == 0 }
      try await mesh["ap"].broker.deleter.deleteTopic(topic, force: true)
      try await mesh.heal("ap", "eu")
      try await producer.send(1)
      try await holds("eu", 0..<9, in: mesh)
    }
  }

  @Test func entriesThatTheOriginStillWaitsForAreResentToADeletedTopic() async throws {
    try await with(GeoMesh.hub) { mesh, producer in
      try await mesh.cut("ap", "eu")
      try await producer.send(3)
      try await holds("ap", 0..<8, in: mesh)
      try await mesh.cut("us", "ap")
      try await mesh.heal("ap", "eu")
      try await holds("eu", 0..<8, in: mesh)
      try await mesh["eu"].broker.deleter.deleteTopic(topic, force: true)
      await eventually { mesh["eu"].broker.topics.loadedTopic(topic) != nil }
      await eventually { await knowsOfDeletion(in: mesh["ap"]) }
      try await mesh.heal("us", "ap")
      try await holds("eu", 5..<8, in: mesh)
      await caughtUp(mesh)
    }
  }

  private func knowsOfDeletion(in region: GeoRegion) async -> Bool {
    await region.broker.topics.loadedTopic(topic)?.perform {
      ($0.relay as? RelayHost)?.table.marks["eu"]?.marks.values.allSatisfy { $0.watermark == Watermark() } == true
    }
      == true
  }

  @Test func aSkipAtTheOriginReachesTheRelayAndTheDestination() async throws {
    try await with(GeoMesh.hub) { mesh, producer in
      try await mesh.cut("ap", "eu")
      try await producer.send(3)
      try await holds("ap", 0..<8, in: mesh)
      try await mesh["us"].broker.subscriptions.skipAll(of: "pulsar.repl.eu", on: topic)
      await eventually { await relays(in: mesh["ap"]).allSatisfy { $0.state == .caughtUp } }
      try await mesh.heal("ap", "eu")
      try await producer.send(1)
      try await holds("eu", [0, 1, 2, 3, 4, 8], in: mesh)
      #expect(try await gaps(in: mesh["eu"]) == [.skipped])
    }
  }

  @Test func aQuorumCountsARegionBehindARelay() async throws {
    try await with(GeoMesh.hub) { mesh, producer in
      try await mesh.update { $0.replicationQuorum = ReplicationQuorum(regions: 3) }
      await eventually { try await mesh["us"].broker.statistics.topicStats(topic).replicationQuorum?.isInForce == true }
      try await producer.send(5)
      #expect(try await mesh["eu"].stored(topic).count == 10)
    }
  }

  @Test func anIdleTopicStaysUnloadedAndStillFillsARebuiltRegion() async throws {
    try await with(
      GeoMesh.chain, broker: { ($0.topicIdleUnloadTime, $0.retentionCheckInterval) = (.seconds(2), .seconds(1)) },
      body: { mesh, producer in
        func isUnloaded() -> Bool { mesh.regions.allSatisfy { !$0.broker.directory.isPresent(topic) } }
        await eventually(within: .seconds(60)) { isUnloaded() }
        for _ in 0..<100 {
          try #require(isUnloaded())
          try await pause(for: .milliseconds(100))
        }
        try await mesh.rebuild("eu")
        try await holds("eu", 0..<5, in: mesh)
        await eventually(within: .seconds(60)) { isUnloaded() }
        try await producer.send(5)
        try await holds("eu", 0..<10, in: mesh)
      })
  }
}
