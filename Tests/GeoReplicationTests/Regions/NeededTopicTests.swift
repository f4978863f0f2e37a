@testable import Topics
@testable import Catalog
import EventLoops
import GeoReplication
import TestSupport
import Testing

@testable import Broker

/// A region without retention or subscriptions keeps its copy of a topic that another region needs.
@Suite(.oneCore, .virtualTime) struct NeededTopicTests {
  enum Need: CaseIterable, Sendable { case retention, subscription }

  private func deleteSoon(in region: GeoRegion, keepingRetention: Bool = false) async throws {
    try await region.policies.updateNamespace(try NamespaceName(GeoPair.namespace)) {
      if !keepingRetention { $0.retentionPolicies = nil }
      $0.inactiveTopicPolicies = InactiveTopicPolicies(
        inactiveTopicDeleteMode: "delete_when_no_subscriptions", maxInactiveDurationSeconds: 1,
        deleteWhileInactive: true)
    }
  }

  @Test(arguments: Need.allCases, [false, true])
  func aCopyStaysWhileTheSourceNeedsTheTopic(need: Need, isOneWay: Bool) async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("needed")
      if isOneWay { try await pair.eu.policies.updateNamespace(topic.namespace) { $0.replicationClusters = ["eu"] } }
      if need == .subscription {
        try await pair.us.broker.subscriptions.createSubscription("s", on: topic, at: .earliest)
      }
      try await TestProducer("app", to: topic, in: pair.us).send(10)
      await eventually { try await pair.eu.stored(topic).count == 10 }
      try await deleteSoon(in: pair.us, keepingRetention: need == .retention)
      try await deleteSoon(in: pair.eu)
      try await pause(for: .seconds(6))
      for region in [pair.eu, pair.us] {
        try await region.stop()
        try await pause(for: .seconds(3))
        try await region.start()
        try await pause(for: .seconds(6))
      }
      #expect(try await pair.eu.stored(topic).count == 10)

      if need == .subscription {
        try await pair.us.broker.subscriptions.deleteSubscription("s", on: topic, force: false)
      }
      try await deleteSoon(in: pair.us)
      for region in [pair.us, pair.eu] { await eventually { try await !region.broker.catalog.exists(topic) } }
    }
  }

  @Test func theSourceOfOneWayReplicationAsksAboutAnUnloadedTopic() async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("one-way")
      try await pair.eu.policies.updateNamespace(topic.namespace) { $0.replicationClusters = ["eu"] }
      try await TestProducer("app", to: topic, in: pair.us).send(10)
      await eventually { try await pair.eu.stored(topic).count == 10 }
      try await pair.us.policies.updateNamespace(topic.namespace) {
        $0.inactiveTopicPolicies = InactiveTopicPolicies(
          inactiveTopicDeleteMode: "delete_when_no_subscriptions", maxInactiveDurationSeconds: 1,
          deleteWhileInactive: true)
      }
      let source = try await pair.us.broker.topics.existingTopic(topic)
      await eventually { try await source.onLoop { $0.runningReplicators["eu"]?.isResting == true } }
      try await pair.eu.broker.operations.unloadTopic(topic)
      try await deleteSoon(in: pair.us)
      try await pause(for: .seconds(6))
      #expect(try await pair.us.stored(topic).count == 10)
    }
  }

  @Test func everyPartitionStays() async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("parts")
      try await pair.us.broker.creator.createPartitionedTopic(topic, partitions: 2)
      try await TestProducer("app", to: topic.partition(0), in: pair.us).send(10)
      await eventually { try await pair.eu.stored(topic.partition(0)).count == 10 }
      try await deleteSoon(in: pair.us, keepingRetention: true)
      try await deleteSoon(in: pair.eu)
      try await pause(for: .seconds(8))
      #expect(try await pair.eu.broker.catalog.exists(topic.partition(1)))
      #expect(try await pair.eu.stored(topic.partition(0)).count == 10)
    }
  }
}
