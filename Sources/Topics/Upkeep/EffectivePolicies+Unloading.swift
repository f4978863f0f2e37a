import Catalog
import Subscriptions
import TopicLog

extension EffectivePolicies {
  var failoverEpoch: Int64 { Int64(common.home?.epoch ?? 0) }

  /// The bits of a settled mark that do not depend on the epoch.
  static let settledFlags: Int64 = 3

  /// The value of `CursorKey.settled`. It changes when a settled topic has new work. A failover counts only with
  /// deduplication, for the topics that cannot enter the epoch later.
  func settledMark(hasReplicatedSubscriptions: Bool) -> Int64 {
    (isDeduplicationEnabled ? failoverEpoch : 0) &* 4 &+ (hasReplicatedSubscriptions ? 2 : 0)
      &+ (common.replicateSubscriptions ? 1 : 0)
  }

  /// Whether the subscription with these cursor properties is replicated.
  func replicates(_ properties: [String: Int64]) -> Bool {
    allowsReplicatedSubscriptions && requestsReplication(properties)
  }

  /// Whether its own flag or the namespace policy asks for replication, even if the broker does not allow it.
  func requestsReplication(_ properties: [String: Int64]) -> Bool {
    properties[.replicated] == 1
      || common.replicateSubscriptions && properties[.replicationOff] == nil
  }

  /// Whether a replicated topic must be loaded, so that the regions can agree on deleting it together with its subscriptions.
  func needsLoadedReplica(isCaughtUp: @autoclosure () -> Bool) -> Bool {
    deletesCaughtUp && givesUp(idleSinceMs: 0, nowMs: .max) && isCaughtUp()
  }
}
