import Catalog
import Topics

extension IdleTopics.Record {
  /// What is stored of a topic, apart from the state of its replication. It is due at once.
  init(_ name: TopicName, _ topic: IdleTopic, _ policies: EffectivePolicies) {
    let inventory: TopicInventory = topic.inventory(
      name, plan: policies.plan, hasRetention: policies.retentionTimeMinutes != 0)
    self.init(
      profile: IdleProfile(
        subscriptions: topic.subscriptions.count, replicatedSubscriptions: topic.replicatedSubscriptions(policies),
        keepsMessages: inventory.keepsMessages, destinations: policies.plan.remoteClusters, quorum: topic.quorum),
      summary: topic.log.needsOpening ? nil : IdleSummary(topic), unservedCursors: inventory.unservedCursors,
      inboundGaps: inventory.inboundGaps)
    profile.keys = topic.keys
    if topic.log.hasBackupMark { profile.backup = BackupStanding(topic.log) }
  }
}

extension IdleProfile {
  /// Notes that these regions store all entries of the topic.
  mutating func settle(_ topic: IdleTopic, with replicas: [String: UInt64], _ policies: EffectivePolicies) {
    self.replicas = replicas
    isReadyForFailover = !topic.mustEnterEpoch(policies)
    sleepsThroughEpochs = topic.sleepsThroughEpochs(policies)
  }
}
