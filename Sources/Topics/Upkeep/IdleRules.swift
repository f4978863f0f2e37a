import Catalog
import TopicLog

/// The policies that decide what an unloaded topic needs. The broker rereads the unloaded topics of a namespace only when
/// these change, so every policy that ``IdleTopic`` reads must be listed here.
package struct IdleRules: Equatable, Sendable {
  private let plan: ReplicationPlan
  /// These can change the plan of a topic with its own replication clusters, and leave that of the namespace as it is.
  private let regionLimits: RegionLimits
  private let regionRules: [Set<String>]
  private let offload: OffloadRules
  private let compactionThreshold: Int64?
  private let quorum: ReplicationQuorum?
  private let limits: [Int64]
  private let quotas: [String: BacklogQuota]

  package init(_ policies: EffectivePolicies, namespace: NamespacePolicies) {
    plan = policies.plan
    regionLimits = policies.limits
    regionRules = [Set(namespace.residencyDeny), Set(namespace.allowedClusters)]
    offload = policies.offload
    compactionThreshold = policies.applied.compactionThreshold
    quorum = policies.replicationQuorum
    limits = [
      Int64(policies.messageTTLSeconds), Int64(policies.retentionTimeMinutes), policies.retentionSizeMB,
      Int64(policies.subscriptionExpirationMinutes), policies.deletesInactive ? policies.inactiveMs : -1,
      policies.deletesCaughtUp ? 1 : 0, policies.failoverEpoch, policies.applied[PolicyTable.shared.home]?.sinceMs ?? 0,
      policies.settledMark(hasReplicatedSubscriptions: false),
    ]
    quotas = policies.backlogQuotas
  }
}
