import Catalog
import TestSupport
import Testing
import Topics

@testable import Broker

@Suite(.oneCore) struct IdleIndexTests {
  private let index = IdleTopics(on: testLoops.next())
  private let topic: TopicName
  private let other: TopicName

  init() throws { (topic, other) = (try TopicName("persistent://a/one/t"), try TopicName("persistent://a/two/t")) }

  private func settled(_ replicas: [String: UInt64] = ["eu": 1]) -> IdleTopics.Record {
    IdleTopics.Record(profile: IdleProfile(replicas: replicas), summary: IdleSummary(storageSize: 10), dueMs: nil)
  }

  private func due(_ job: IdleProfile.Job) -> [TopicName] {
    index.dueShards(job, nowMs: 1000).flatMap {
      index.takeDue(job, in: $0.namespace, shard: $0.shard, nowMs: 1000, retryMs: 6000)
    }
  }

  private func rules(retentionMinutes: Int) -> IdleRules {
    var namespace = NamespacePolicies()
    namespace.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: retentionMinutes, retentionSizeInMB: -1)
    return IdleRules(
      EffectivePolicies(
        configuration: BrokerConfiguration(clusterName: "us"), namespace: namespace, topic: TopicPolicies()),
      namespace: namespace)
  }

  @Test func lagIsUnknownUntilEveryReplicatedTopicIsExamined() {
    #expect(BrokerInventory.replicas(in: index).unknown == nil)
    index.discover(topic, isReplicated: true)
    index.discover(other, isReplicated: false)
    index.searchEnded()
    #expect(BrokerInventory.replicas(in: index).unknown == 1)
    #expect(due(.examine) == [topic, other])

    index.set(topic, settled())
    index.discover(topic, isReplicated: true)
    #expect(BrokerInventory.replicas(in: index).unknown == 0)
    #expect(
      BrokerInventory.replicas(in: index).settled == [
        .init(namespace: topic.namespace, region: "eu", incarnation: 1, topics: 1)
      ]
    )
  }

  @Test func anyChangeDiscardsAReadInProgress() {
    let changes: [() -> Void] = [
      { index.forget(topic) }, { index.set(topic, settled()) }, { index.recheck(topic, regions: []) },
      { _ = index.beginLook(at: topic) }, { index.apply(rules(retentionMinutes: 1), regions: [], to: topic.namespace) },
    ]
    for change in changes {
      index.set(topic, settled())
      let look = index.beginLook(at: topic)
      change()
      #expect(!index.set(topic, settled(["stale": 1]), look: look))
      #expect(index[topic]?.profile.replicas["stale"] == nil)
    }
    #expect(index.set(topic, settled(), look: index.beginLook(at: topic)))
  }

  @Test func onlyChangedRulesHaveANamespaceExaminedAgain() {
    index.apply(rules(retentionMinutes: 1), regions: ["eu"], to: topic.namespace)
    for name in [topic, other] { index.set(name, settled()) }
    index.apply(rules(retentionMinutes: 1), regions: ["eu"], to: topic.namespace)
    #expect(due(.examine).isEmpty)
    index.apply(rules(retentionMinutes: 2), regions: ["eu"], to: topic.namespace)
    #expect(due(.examine) == [topic])
    #expect(index[topic]?.profile == settled().profile && index[topic]?.summary == settled().summary)
  }

  @Test func aNewRegionMakesTheLagUnknownAtOnce() {
    for name in [topic, other] { index.set(name, settled()) }
    index.searchEnded()
    index.recheck(topic, regions: ["eu", "ap"])
    index.apply(rules(retentionMinutes: 1), regions: ["eu", "ap"], to: other.namespace)
    #expect(BrokerInventory.replicas(in: index).unknown == 2)
    #expect(BrokerInventory.replicas(in: index).settled.isEmpty)
  }

  @Test func aRebuiltRegionHasOnlyItsTopicsLoaded() {
    index.set(topic, settled(["eu": 1, "ap": 5]))
    index.set(other, settled(["ap": 5]))
    index.searchEnded()
    // A link that has not been up says nothing about its region.
    index.refill(["eu": 1])
    #expect(due(.replicate).isEmpty)
    index.refill(["eu": 2, "ap": 5])
    #expect(due(.replicate) == [topic])
    #expect(BrokerInventory.replicas(in: index).unknown == 1)
  }

  @Test func aDeletedNamespaceLeavesNothing() {
    var record = settled()
    record.unservedCursors = ["ap"]
    for name in [topic, other] { index.set(name, record) }
    index.keep([other.namespace])
    #expect(index.totals == [other.namespace: IdleNamespace.Totals(topics: 1, storageSize: 10)])
    #expect(index.unservedCursors == [other: ["ap"]])
    index.forget(other)
    #expect(index.unservedCursors.isEmpty && Array(index.names(in: other.namespace)).isEmpty)
  }
}
