import EventLoops
import Statistics
import Catalog
import GeoReplication
import TestSupport
import Testing

/// Two whole regions: policies that concern both.
@Suite(.oneCore, .virtualTime) struct SharedPolicyTests {
  @Test func aReplicatorKeepsToTheRateOfItsPolicy() async throws {
    let rate = DispatchRate(dispatchThrottlingRateInMsg: 20)
    try await GeoPair.with(namespaceInUS: { $0.replicatorDispatchRate["us"] = rate }) { pair in
      let topic = try GeoPair.topic("rate")
      let start = NIODeadline.now()
      try await TestProducer("app", to: topic, in: pair.us).send(30)
      await eventually { try await pair.eu.stored(topic).count == 30 }
      // 10 beyond what was saved, at 20 a second.
      #expect(NIODeadline.now() - start >= .milliseconds(450))
      // Without the policy the rest goes at once.
      try await pair.us.policies.updateNamespace(topic.namespace) { $0.replicatorDispatchRate = [:] }
      try await TestProducer("other", to: topic, in: pair.us).send(100)
      await eventually { try await pair.eu.stored(topic).count == 130 }
    }
  }

  @Test func whatIsSetForAllRegionsReachesThem() async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("global")
      func maximum(_ region: GeoRegion) -> Int? {
        region.policies.cachedTopicPolicies(for: topic)?.maxConsumersPerTopic
      }
      // Set while the regions do not reach each other: the later one counts, and a region's own goes before both.
      try await pair.toEU.setRefusing(true)
      try await pair.toEU.reset()
      try await pair.us.policies.updateTopicPolicies(topic, isGlobal: true) { $0.maxConsumersPerTopic = 5 }
      await eventually { maximum(pair.us) == 5 }
      #expect(maximum(pair.eu) == nil)
      try await pair.toEU.setRefusing(false)
      await eventually { maximum(pair.eu) == 5 }
      try await pair.eu.policies.updateTopicPolicies(topic, isGlobal: true) { $0.maxConsumersPerTopic = 6 }
      await eventually { maximum(pair.us) == 6 }
      try await pair.us.policies.updateTopicPolicies(topic) { $0.maxConsumersPerTopic = 7 }
      try await pair.us.policies.updateTopicPolicies(topic, isGlobal: true) { $0.maxConsumersPerTopic = nil }
      await eventually { maximum(pair.eu) == nil }
      #expect(maximum(pair.us) == 7)
    }
  }

  @Test func clustersThatAreNamedForAllAndLeaveARegionOutEndReplicationThere() async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("at-home")
      try await TestProducer("app", to: topic, in: pair.us).send(1)
      await eventually { try await pair.eu.stored(topic).count == 1 }
      try await pair.us.policies.updateTopicPolicies(topic, isGlobal: true) { $0.replicationClusters = ["us"] }
      for region in [pair.us, pair.eu] {
        let loaded = try #require(region.broker.topics.loadedTopic(topic))
        await eventually(on: loaded.eventLoop) { loaded.policies.plan.remoteClusters.isEmpty }
      }
    }
  }
  @Test func messagesThatAreNotStoredReachTheOtherRegionWhileTheLinkIsUp() async throws {
    try await GeoPair.with { pair in
      let topic = try TopicName("non-persistent://\(GeoPair.namespace)/live")
      await eventually { await pair.link(from: pair.us)?.connected == true }
      try await TestProducer("app", to: topic, in: pair.us).send(5)
      await eventually {
        let stats = try await pair.eu.broker.statistics.topicStats(topic, StatsOptions())
        return stats.msgInCounter == 5 && stats.replication["us"]?.msgInCount == 5 && stats.publishers.isEmpty
      }
      let sent = try await pair.us.broker.statistics.topicStats(topic, StatsOptions()).replication["eu"]
      #expect(sent?.msgOutCount == 5 && sent?.msgDropCount == 0)
      // They do not come back.
      #expect(try await pair.us.broker.statistics.topicStats(topic, StatsOptions()).msgInCounter == 5)
      try await pair.toEU.setRefusing(true)
      try await pair.toEU.reset()
      await eventually { await pair.link(from: pair.us)?.connected == false }
      try await TestProducer("other", to: topic, in: pair.us).send(3)
      await eventually {
        try await pair.us.broker.statistics.topicStats(topic, StatsOptions()).replication["eu"]?.msgDropCount == 3
      }
      #expect(try await pair.eu.broker.statistics.topicStats(topic, StatsOptions()).msgInCounter == 5)
    }
  }
}
