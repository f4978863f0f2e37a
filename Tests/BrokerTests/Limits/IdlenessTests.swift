@testable import Topics
@testable import Catalog
import EventLoops
import MetadataStore
import PulsarWire
import TestSupport
import Testing

@testable import Broker

/// Policies that look after what nobody uses, and what clients ask for that a topic does otherwise.
@Suite(.oneCore, .virtualTime) struct IdlenessTests {
  private let topic = "persistent://public/default/t"

  private func set(_ region: TestRegion, _ change: (inout NamespacePolicies) -> Void) async throws {
    try await region.policies.updateNamespace(.publicDefault, change)
    await region.broker.policyUpdater.policiesChanged(.publicDefault)
  }

  @Test func aSubscriptionWithoutConsumersExpires() async throws {
    try await TestRegion.with { region in
      let name = try TopicName(topic)
      try await region.broker.subscriptions.createSubscription("idle", on: name, at: .earliest)
      let client = try await region.connect()
      try await client.subscribe(topic, "used")
      try await set(region) { $0.subscriptionExpirationTimeMinutes = 1 }
      let loaded = try #require(region.broker.topics.loadedTopic(name))
      let nowMs = WallClock.nowMs()
      try await loaded.onLoop { $0.maintenance.checkIdleSubscriptions(nowMs: nowMs + 40_000) }
      #expect(try await region.broker.subscriptions.subscriptions(of: name) == ["idle", "used"])
      try await loaded.onLoop { $0.maintenance.checkIdleSubscriptions(nowMs: nowMs + 110_000) }
      await eventually { try await region.broker.subscriptions.subscriptions(of: name) == ["used"] }
      try await client.close()
    }
  }

  @Test func aTopicHasItsOwnExpirationTimeEvenWhileUnloaded() async throws {
    try await TestRegion.with { region in
      let (name, other) = (try TopicName(topic), try TopicName("other"))
      for one in [name, other] { try await region.broker.subscriptions.createSubscription("s", on: one) }
      try await region.broker.operations.unloadTopic(name)
      try await region.policies.updateTopicPolicies(name) { $0.subscriptionExpirationTimeMinutes = 1 }
      try await pause(for: .seconds(1200))
      #expect(try await region.metadata.get("/cursors/\(name.storagePath)/s") == nil)
      #expect(try await region.metadata.get("/cursors/\(other.storagePath)/s") != nil)
    }
  }

  @Test func aConsumerThatStaysForAMomentKeepsItsSubscription() async throws {
    try await TestRegion.with { region in
      let name = try TopicName(topic)
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      try await set(region) { $0.subscriptionExpirationTimeMinutes = 1 }
      let loaded = try #require(region.broker.topics.loadedTopic(name))
      let nowMs = WallClock.nowMs()
      try await loaded.onLoop { topic in
        // The topic itself does not look meanwhile.
        topic.maintenance.ran(.idleSubscriptions, atMs: nowMs)
        #expect(topic.maintenance.expiredSubscriptions(nowMs: nowMs).isEmpty)
      }
      let client = try await region.connect()
      try await client.subscribe(topic, "s")
      try await client.close()
      await eventually { try await loaded.onLoop { $0.subscriptions["s"]?.consumers.isEmpty == true } }
      try await loaded.onLoop { #expect($0.maintenance.expiredSubscriptions(nowMs: nowMs + 70_000).isEmpty) }
    }
  }

  @Test func aTopicThatIsCaughtUpGoesWithItsSubscriptions() async throws {
    try await TestRegion.with { region in
      let name = try TopicName(topic)
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      let client = try await region.connect()
      try await client.producer(topic)
      try await client.send(SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m"))
      _ = try await client.receipt()
      try await client.close()
      try await set(region) {
        $0.inactiveTopicPolicies = InactiveTopicPolicies(
          inactiveTopicDeleteMode: "delete_when_subscriptions_caught_up", maxInactiveDurationSeconds: 1,
          deleteWhileInactive: true)
      }
      let loaded = try #require(region.broker.topics.loadedTopic(name))
      #expect(try await loaded.onLoop { !$0.usage.isLeftBySubscriptions(nowMs: WallClock.nowMs()) })
      try await region.broker.subscriptions.skipAll(of: "s", on: name)
      await eventually { try await region.broker.catalog.listTopics(in: .publicDefault, mode: .persistent).isEmpty }
    }
  }

  @Test func aTopicThatCannotBeDeletedNowStaysOpen() async throws {
    try await TestRegion.with { region in
      let name = try TopicName(topic)
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      try await set(region) {
        $0.inactiveTopicPolicies = InactiveTopicPolicies(
          inactiveTopicDeleteMode: "delete_when_subscriptions_caught_up", maxInactiveDurationSeconds: 3600,
          deleteWhileInactive: true)
      }
      let loaded = try #require(region.broker.topics.loadedTopic(name))
      region.metadata.hide("persistent/t")
      await region.broker.inactiveDeleter.deleteInactive(loaded)
      region.metadata.hide(nil)
      #expect(try await loaded.onLoop { $0.state == .open && $0.subscriptions["s"] != nil })
      await region.broker.inactiveDeleter.deleteInactive(loaded)
      #expect(try await !region.broker.catalog.exists(name))
    }
  }

  @Test func whatIsSetForAllRegionsOutlivesATopicThatNobodyUses() async throws {
    try await TestRegion.with { region in
      let name = try TopicName(topic)
      try await region.broker.creator.createTopic(name)
      try await region.policies.updateTopicPolicies(name) { $0.maxConsumersPerTopic = 2 }
      let before = try await region.policies.updateTopicPolicies(name, isGlobal: true) { $0.maxProducersPerTopic = 3 }
      let loaded = try #require(region.broker.topics.loadedTopic(name))
      await region.broker.inactiveDeleter.deleteInactive(loaded)
      #expect(try await !region.broker.catalog.exists(name))
      let record = try await region.policies.topicPolicies(for: name)
      #expect(record.local.isEmpty && record.global == before.global)
      #expect(record.globalStamp != nil && record.globalStamp == before.globalStamp)
    }
  }

  @Test func aSharedConsumerIsReportedAsNotReadingCompacted() async throws {
    try await TestRegion.with { region in
      let client = try await region.connect()
      try await client.subscribe(topic, "s") {
        $0.readCompacted = true
        $0.subType = .shared
      }
      let stats = try await region.broker.statistics.topicStats(try TopicName(topic))
      #expect(stats.subscriptions["s"]?.consumers.first?.getsUncompacted == true)
      try await client.close()
    }
  }

  @Test func aMessageThatIsToBeHeldBackForTooLongIsRefused() async throws {
    try await TestRegion.with { region in
      try await set(region) {
        $0.delayedDeliveryPolicies = DelayedDeliveryPolicies(tickTime: 1, active: true, maxDeliveryDelayInMillis: 1000)
      }
      let client = try await region.connect()
      try await client.producer(topic)
      try await client.send(
        SendCommand(producerID: 1, sequenceID: 0), try WireClient.entry("m") { $0.deliverAtTime = 5000 })
      #expect(try await client.receive(.sendError).sendError.error == .notAllowedError)
      try await client.send(
        SendCommand(producerID: 1, sequenceID: 1), try WireClient.entry("m", sequence: 1) { $0.deliverAtTime = 900 })
      _ = try await client.receipt()
      try await client.close()
    }
  }

  @Test func theOlderPolicyOfSchemasCountsWhereTheNewerIsNotSet() {
    var namespace = NamespacePolicies()
    namespace.schemaAutoUpdateCompatibilityStrategy = "Forward"
    let configuration = BrokerConfiguration(clusterName: "us")
    func strategy(_ topic: TopicPolicies = TopicPolicies()) -> SchemaCompatibilityStrategy {
      EffectivePolicies(configuration: configuration, namespace: namespace, topic: topic).schemaCompatibility
    }
    #expect(strategy() == .forward)
    namespace.schemaCompatibilityStrategy = .undefined
    #expect(strategy() == .forward)
    namespace.schemaCompatibilityStrategy = .backward
    #expect(strategy() == .backward)
  }
}
