@testable import Topics
@testable import Catalog
import EventLoops
import GeoReplication
import TestSupport
import Testing

@testable import Broker

/// Deleting a topic in all regions.
@Suite(.oneCore, .virtualTime) struct GlobalDeletionTests {
  private func cut(_ pair: GeoPair, _ isCut: Bool) async throws {
    for relay in [pair.toEU, pair.toUS] {
      try await relay.setRefusing(isCut)
      if isCut { try await relay.reset() }
    }
  }

  private func fill(_ topic: TopicName, _ pair: GeoPair) async throws {
    try await TestProducer("old-us", to: topic, in: pair.us).send(5)
    try await TestProducer("old-eu", to: topic, in: pair.eu).send(5)
    for region in [pair.us, pair.eu] { await eventually { try await region.stored(topic).count == 10 } }
  }

  private func delete(_ topic: TopicName, in region: GeoRegion, isPartitioned: Bool = false) async throws
    -> [GlobalDeletion.Outcome?]
  {
    let progress = try await region.broker.globalDeleter.deleteInAllRegions(
      topic, isPartitioned: isPartitioned, force: true)
    return [progress.deletion.local] + progress.deletion.targets.map(\.outcome)
  }

  @Test(arguments: [false, true])
  func aReturningRegionDeletesItsCopyAndItsBacklog(isPartitioned: Bool) async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("doomed")
      let part = isPartitioned ? topic.partition(1) : topic
      if isPartitioned {
        try await pair.us.broker.creator.createPartitionedTopic(topic, partitions: 2)
        await eventually { try await pair.eu.broker.catalog.exists(part) }
      }
      try await fill(part, pair)
      try await cut(pair, true)
      try await TestProducer("backlog", to: part, in: pair.eu).send(5)
      #expect(try await delete(topic, in: pair.us, isPartitioned: isPartitioned) == [.deleted, nil])
      for region in [pair.us, pair.eu] {
        try await region.stop()
        try await region.start()
      }
      // The backlog's link returns first.
      try await pair.toUS.setRefusing(false)
      try await pause(for: .seconds(4))
      #expect(try await pair.us.broker.catalog.listTopics(in: topic.namespace).isEmpty)
      try await cut(pair, false)
      await eventually { try await !pair.eu.broker.catalog.exists(part) }
      try await pause(for: .seconds(4))
      for region in [pair.us, pair.eu] {
        #expect(try await region.broker.catalog.listTopics(in: topic.namespace).isEmpty)
        #expect(try await region.broker.resolver.partitionedMetadata(of: topic) == nil)
      }
      #expect(try await delete(topic, in: pair.us, isPartitioned: isPartitioned) == [.deleted, .deleted])
    }
  }

  @Test(arguments: ["us", "eu"])
  func aTopicThatWasCreatedAgainSurvivesWithoutAGap(creator: String) async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("again")
      try await fill(topic, pair)
      try await cut(pair, true)
      _ = try await delete(topic, in: pair.us)
      try await pause(for: .seconds(1))
      if creator == "eu" { try await pair.eu.broker.deleter.deleteTopic(topic, force: true) }
      try await TestProducer("new", to: topic, in: creator == "us" ? pair.us : pair.eu).send(3)
      try await cut(pair, false)
      for region in [pair.us, pair.eu] {
        await eventually { try await sequences(region.stored(topic)) == ["new": [0, 1, 2]] }
      }
      try await pause(for: .seconds(3))
      for region in [pair.us, pair.eu] {
        #expect(try await sequences(region.stored(topic)) == ["new": [0, 1, 2]])
        #expect(await pair.link(from: region)?.gaps == 0)
      }
    }
  }

  @Test func aSubscriptionRefusesItWithoutForce() async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("used")
      try await fill(topic, pair)
      try await pair.us.broker.subscriptions.createSubscription("s", on: topic, at: .earliest)
      await #expect(throws: BrokerError.self) {
        try await pair.us.broker.globalDeleter.deleteInAllRegions(topic, isPartitioned: false, force: false)
      }
      #expect(pair.us.broker.context.loader.deletions.all.isEmpty)
      try await pair.us.broker.subscriptions.deleteSubscription("s", on: topic, force: false)
      await eventually {
        try await pair.us.broker.globalDeleter.deleteInAllRegions(topic, isPartitioned: false, force: false).deletion
          .isFinished
      }
      #expect(try await !pair.eu.broker.catalog.exists(topic))
    }
  }

  @Test func aRegionThatAResidencyRuleDeniesMayNotDeleteATopic() async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("denied")
      try await pair.eu.policies.updateNamespace(topic.namespace) { $0.residencyDeny = ["us"] }
      try await TestProducer("local", to: topic, in: pair.eu).send(1)
      try await TestProducer("app", to: topic, in: pair.us).send(1)
      await eventually { try await pair.eu.stored(topic).count == 2 }
      await eventually { try await delete(topic, in: pair.us) == [.deleted, .notReplicated] }
      #expect(try await pair.eu.stored(topic).count == 2)
    }
  }

  @Test(arguments: [false, true])
  func onlyARegionThatFeedsATopicMayDeleteIt(isFed: Bool) async throws {
    try await GeoPair.with { pair in
      let topic = try GeoPair.topic("one-way")
      try await pair.eu.policies.updateNamespace(topic.namespace) { $0.replicationClusters = ["eu"] }
      try await TestProducer("local", to: topic, in: pair.eu).send(1)
      if !isFed { try await cut(pair, true) }
      try await TestProducer("app", to: topic, in: pair.us).send(1)
      if isFed { await eventually { try await pair.eu.stored(topic).count == 2 } }
      _ = try await delete(topic, in: pair.us)
      try await cut(pair, false)
      await eventually { try await delete(topic, in: pair.us) == [.deleted, isFed ? .deleted : .notReplicated] }
      #expect(try await pair.eu.broker.catalog.exists(topic) == !isFed)
    }
  }
}
