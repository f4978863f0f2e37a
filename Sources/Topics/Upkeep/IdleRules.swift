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
  private let isBackedUp: Bool
  private let compactionThreshold: Int64?
  private let quorum: ReplicationQuorum?
  private let restore: RestoreOrder?
  private var limits: [Int64]
  private let quotas: [String: BacklogQuota]
  /// The failover epoch and its start.
  private var epoch: [Int64]
  /// Whether the region's ``EpochTrail`` leads to that epoch.
  private var hasTrail: Bool

  package init(_ policies: EffectivePolicies, namespace: NamespacePolicies) {
    plan = policies.plan
    regionLimits = policies.limits
    regionRules = [Set(namespace.residencyDeny), Set(namespace.allowedClusters)]
    offload = policies.offload
    isBackedUp = policies.common.isBackedUp
    compactionThreshold = policies.compactionThreshold
    quorum = policies.replicationQuorum
    restore = policies.common.restore
    limits = [
      Int64(policies.messageTTLSeconds), Int64(policies.retentionTimeMinutes), policies.retentionSizeMB,
      Int64(policies.subscriptionExpirationMinutes), policies.deletesInactive ? policies.inactiveMs : -1,
      policies.deletesCaughtUp ? 1 : 0, policies.isDeduplicationEnabled ? 1 : 0,
      policies.allowsParking(regions: 1) ? 1 : 0,
      policies.settledMark(hasReplicatedSubscriptions: false) & EffectivePolicies.settledFlags,
    ]
    // Only if it is set, so that the stored pages of other namespaces stay valid.
    if let keepMs: Int64 = policies.protectionMs { limits.append(keepMs) }
    quotas = policies.backlogQuotas
    let home: NamespaceHome? = policies.common.home
    epoch = [policies.failoverEpoch, home?.sinceMs ?? 0]
    hasTrail = home.flatMap { policies.common.epochTrail?.leading(to: $0) } != nil
  }

  /// Whether the change from `earlier` means nothing to a topic that ``IdleTopic/sleepsThroughEpochs(_:)``.
  package func onlyBeginsEpoch(after earlier: IdleRules) -> Bool {
    var moved: IdleRules = earlier
    (moved.epoch, moved.hasTrail) = (epoch, true)
    return moved == self
  }
}
