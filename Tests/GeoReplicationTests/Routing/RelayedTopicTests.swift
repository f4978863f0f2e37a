import EventLoops
import GeoReplication
import Statistics
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import Topics

/// Deletions and non-persistent topics in a namespace with relays.
@Suite(.oneCore, .virtualTime) struct RelayedTopicTests {
  private let topic: TopicName

  init() throws { topic = try GeoMesh.topic("t") }

  private func holders(_ mesh: GeoMesh) async throws -> [String] {
    var names: [String] = []
    for region in mesh.regions where try await region.broker.catalog.exists(topic) { names.append(region.name) }
    return names
  }

  private func fill(_ mesh: GeoMesh) async throws -> TestProducer {
    let producer = TestProducer("old", to: topic, in: mesh["us"])
    try await producer.send(5)
    for region in mesh.regions { await eventually { try await region.stored(topic).count == 5 } }
    return producer
  }

  private func setInactivity(_ mesh: GeoMesh, seconds: Int, mode: String = "delete_when_no_subscriptions") async throws
  {
    try await mesh.update {
      $0.retentionPolicies = nil
      $0.inactiveTopicPolicies = InactiveTopicPolicies(
        inactiveTopicDeleteMode: mode, maxInactiveDurationSeconds: seconds, deleteWhileInactive: true)
    }
  }

  private func sendOnlyFromUS(_ mesh: GeoMesh) async throws {
    for region in mesh.regions where region.name != "us" {
      try await region.policies.updateNamespace(mesh.namespace) { $0.replicationClusters = [region.name] }
    }
  }

  @Test(arguments: [GeoMesh.chain, GeoMesh.ring, GeoMesh.triangle])
  func everyRegionConfirmsADeletion(links: [String]) async throws {
    try await GeoMesh.with(links) { mesh in
      if links == GeoMesh.triangle { try await mesh.cut("us", "eu") }
      _ = try await fill(mesh)
      try await pause(for: .seconds(2))
      let progress = try await mesh["us"].broker.globalDeleter.deleteInAllRegions(
        topic, isPartitioned: false, force: true)
      #expect(progress.deletion.targets.map(\.outcome) == Array(repeating: .deleted, count: mesh.names.count - 1))
      try await pause(for: .seconds(8))
      #expect(try await holders(mesh) == [])
    }
  }

  @Test(arguments: [false, true], [false, true])
  func regionsThatWereCutOffDoNotBringTheTopicBack(isOneWay: Bool, isCreatedAgain: Bool) async throws {
    try await GeoMesh.with(GeoMesh.chain) { mesh in
      if isOneWay { try await sendOnlyFromUS(mesh) }
      let producer = try await fill(mesh)
      try await mesh.cut("ap", "sa")
      try await producer.send(5)
      try await TestProducer("backlog", to: topic, in: mesh["eu"]).send(5)
      try await pause(for: .seconds(1))
      let progress = try await mesh["us"].broker.globalDeleter.deleteInAllRegions(
        topic, isPartitioned: false, force: true)
      #expect(progress.deletion.pending.map(\.region) == ["eu", "sa"])
      #expect(progress.reasons["eu"]?.contains("ap→sa") == true)
      if isCreatedAgain { try await TestProducer("new", to: topic, in: mesh["us"]).send(3) }
      try await pause(for: .seconds(4))
      try await mesh.heal("ap", "sa")
      await eventually {
        mesh.regions.allSatisfy { $0.broker.context.loader.deletions.cached(topic)?.all.map(\.isFinished) == [true] }
      }
      try await pause(for: .seconds(8))
      guard isCreatedAgain else { return #expect(try await holders(mesh) == []) }
      for region in mesh.regions {
        await eventually("\(region.name)") { sequences(try await region.stored(topic)) == ["new": [0, 1, 2]] }
      }
      await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
      #expect(await mesh.link(from: "us", to: "eu")?.gaps == 0)
    }
  }

  @Test(arguments: [GeoMesh.hub, GeoMesh.triangle], [false, true])
  func anInactiveTopicIsDeletedOnceNoRegionNeedsIt(links: [String], isOneWay: Bool) async throws {
    try await GeoMesh.with(links) { mesh in
      if isOneWay { try await sendOnlyFromUS(mesh) }
      try await mesh["eu"].broker.subscriptions.createSubscription("s", on: topic, at: .earliest)
      let producer = try await fill(mesh)
      try await setInactivity(mesh, seconds: 1)
      try await pause(for: .seconds(10))
      #expect(try await holders(mesh) == mesh.names)
      try await mesh["eu"].broker.subscriptions.deleteSubscription("s", on: topic, force: false)
      await eventually(within: .seconds(60)) { try await holders(mesh) == [] }
      try await setInactivity(mesh, seconds: 60)
      try await producer.send(3)
      await eventually { try await mesh["eu"].stored(topic).map(\.sequence) == [5, 6, 7] }
      await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
      #expect(await mesh.link(from: "us", to: "eu")?.gaps == 0)
    }
  }

  @Test func aCaughtUpSubscriptionGoesWithItsTopicOnlyWhenNoMessageIsOnItsWay() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      let eu = try SubscriptionCopy(mesh["eu"])
      try await eu.subscribe(isReplicated: false)
      let producer = try await fill(mesh)
      try await eu.region.broker.subscriptions.skipAll(of: "s", on: topic)
      try await mesh.cut("us", "ap")
      try await producer.send(1)
      try await setInactivity(mesh, seconds: 1, mode: "delete_when_subscriptions_caught_up")
      try await pause(for: .seconds(10))
      try await mesh.heal("us", "ap")
      await eventually { try await eu.backlog() == ["old-5"] }
      try await eu.region.broker.subscriptions.skipAll(of: "s", on: topic)
      await eventually(within: .seconds(60)) { try await holders(mesh) == [] }
    }
  }

  @Test func aRelayKeepsATopicThatItHasNotForwarded() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      let producer = try await fill(mesh)
      try await mesh.cut("ap", "eu")
      try await producer.send(5)
      try await setInactivity(mesh, seconds: 1)
      try await pause(for: .seconds(10))
      let error = await #expect(throws: BrokerError.self) {
        try await mesh["ap"].broker.deleter.deleteTopic(topic, force: false)
      }
      #expect(error?.message.contains("relays from us") == true)
      try await mesh["eu"].broker.subscriptions.createSubscription("s", on: topic, at: .earliest)
      try await mesh.heal("ap", "eu")
      await eventually { try await mesh["eu"].stored(topic).map(\.sequence).suffix(5) == [5, 6, 7, 8, 9] }
    }
  }

  @Test func anUnloadedTopicReachesASpokeThatWasRebuilt() async throws {
    try await GeoMesh.with(
      GeoMesh.hub, namespace: { $0.replicationStartAt = .earliest },
      broker: { ($0.topicIdleUnloadTime, $0.retentionCheckInterval) = (.seconds(2), .seconds(1)) },
      body: { mesh in
        // The hub then has no replicator of its own that would notice the new incarnation.
        try await sendOnlyFromUS(mesh)
        _ = try await fill(mesh)
        await eventually(within: .seconds(60)) { !mesh.regions.contains { $0.broker.directory.isPresent(topic) } }
        try await mesh.rebuild("eu") { $0.replicationClusters = ["eu"] }
        await eventually(within: .seconds(60)) { try await mesh["eu"].stored(topic).map(\.sequence) == Array(0..<5) }
      })
  }

  @Test func nonPersistentMessagesReachOnlyLinkedRegions() async throws {
    try await GeoMesh.with(GeoMesh.hub) { mesh in
      let live = try TopicName("non-persistent://\(mesh.namespace)/live")
      await eventually { await mesh.link(from: "us", to: "ap")?.connected == true }
      let producer = TestProducer("app", to: live, in: mesh["us"])
      try await producer.send(5)
      await eventually { try await mesh["ap"].broker.statistics.topicStats(live).msgInCounter == 5 }
      #expect(try await mesh["us"].broker.statistics.topicStats(live).replication["eu"] == nil)
      await #expect(throws: TestSupportError.self) {
        try await producer.send(1, within: .seconds(1)) { $0.replicateTo = ["ap", "eu"] }
      }
    }
  }
}
