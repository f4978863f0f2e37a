import Broker
import Catalog

extension AdminServices {
  /// The broker's defaults as `applied=true` shows them: Pulsar also lists the quotas and filters that are turned off.
  func shownDefaults(for topic: TopicPolicies, in namespace: NamespacePolicies) -> PolicyDefaults {
    var defaults: PolicyDefaults = configuration.defaults
    defaults.entryFilters = EntryFilters(entryFilterNames: "")
    guard (topic.backlogQuotaMap ?? namespace.backlogQuotaMap).isEmpty else { return defaults }
    let action: BacklogQuota.Policy? = sources.member?.configuration.backlogQuotaDefaultRetentionPolicy
    for type in [BacklogQuota.destinationStorage, BacklogQuota.messageAge] where defaults.backlogQuotaMap[type] == nil {
      defaults.backlogQuotaMap[type] = BacklogQuota(policy: action ?? .producerRequestHold)
    }
    return defaults
  }

  /// The answer to a change of a backlog quota or the retention. It warns of a combination that Pulsar refuses.
  func quotaOrRetentionChanged(in namespace: NamespaceName, topic: TopicName? = nil) async throws -> AdminResponse {
    var own: TopicPolicies = TopicPolicies()
    if let topic { own = try await policies.topicPolicies(for: topic).effective }
    let applied: AppliedPolicies = AppliedPolicies(
      topic: own, namespace: try await policies.policies(for: namespace), defaults: configuration.defaults,
      cluster: localCluster)
    let retention: RetentionPolicies = applied.retentionPolicies
    let mebibytes: Int64 = (applied.backlogQuotaMap[BacklogQuota.destinationStorage]?.limitSize ?? 0) >> 20
    let minutes: Int = (applied.backlogQuotaMap[BacklogQuota.messageAge]?.limitTime ?? 0) / 60
    let limit: String
    if retention.retentionSizeInMB > 0, mebibytes >= retention.retentionSizeInMB {
      limit = "\(retention.retentionSizeInMB) MB"
    } else if retention.retentionTimeInMinutes > 0, minutes >= retention.retentionTimeInMinutes {
      limit = "\(retention.retentionTimeInMinutes) minutes"
    } else {
      return .noContent
    }
    return .noContent(
      warning:
        "The backlog quota is not below the retention of \(limit). Both apply, but Pulsar refuses this combination")
  }
}

extension AdminRequest {
  /// The quota in the body. As in Pulsar, every negative limit means "unlimited"; it is stored as -1.
  func backlogQuota() throws -> BacklogQuota {
    let quota: BacklogQuota = try json(BacklogQuota.self, "backlog quota")
    return BacklogQuota(limitSize: max(-1, quota.limitSize), limitTime: max(-1, quota.limitTime), policy: quota.policy)
  }
}
