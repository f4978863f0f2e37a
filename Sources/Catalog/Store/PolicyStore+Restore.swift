extension PolicyStore {
  /// The unfinished restore that covers a topic, as last seen.
  package func restoreOrder(of topic: TopicName) -> RestoreOrder? {
    guard let order = cachedPolicies(for: topic.namespace)?[PolicyTable.shared.restore, in: localCluster] else {
      return nil
    }
    return order.covers(topic) ? order : nil
  }

  package func requireNoRestore(of topic: TopicName, forReplication: Bool = false) throws(BrokerError) {
    if let order = restoreOrder(of: topic), !(forReplication && order.admitsReplication) {
      throw RestoreOrder.refusal(of: topic)
    }
  }
}

extension TopicPolicies {
  /// What applies until the topic is restored: nothing is deleted, compacted or replicated.
  func duringRestore(in region: String) -> TopicPolicies {
    var held: TopicPolicies = self
    held.replicationClusters = [region]
    held.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
    held.messageTTLInSeconds = 0
    held.subscriptionExpirationTimeMinutes = 0
    held.compactionThreshold = 0
    held.inactiveTopicPolicies = .afterAMinute
    held.inactiveTopicPolicies?.deleteWhileInactive = false
    let unlimited: BacklogQuota = BacklogQuota(policy: .producerRequestHold)
    held.backlogQuotaMap = [BacklogQuota.destinationStorage: unlimited, BacklogQuota.messageAge: unlimited]
    // A replay of the log must not learn the old sequence IDs, or new messages would be dropped (R15).
    held.deduplicationEnabled = false
    return held
  }
}
