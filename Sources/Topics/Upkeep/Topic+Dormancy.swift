import Catalog
import EventLoops
import Subscriptions
import TopicLog

/// How far a topic is on its way to being unloaded.
package struct Dormancy: Sendable {
  /// Since when the topic lets its replicators rest although it may have subscriptions; nil while it is in use.
  var sinceMs: Int64?
  /// When the broker loaded the topic for maintenance; nil if it was loaded for another reason.
  package internal(set) var visitedMs: Int64?
  /// Whether that maintenance found the topic inactive.
  package internal(set) var isKept: Bool = false
}

/// Prepares an idle topic for unloading.
///
/// A replicated topic is unloaded in two steps. It first becomes dormant, and closes its own streams. It is ready once the
/// other regions have closed theirs, because a stream that the receiver closes is reopened at once.
extension Topic {
  /// The outcome of ``prepareUnloading(nowMs:)``.
  package enum Readiness: Hashable, Sendable {
    case ready
    /// Another region still has a stream open.
    case waiting(sinceMs: Int64)
    case busy
  }

  /// When the topic was last used; nil while it has clients. On the topic's loop.
  package var idleSinceMs: Int64? {
    guard state == .open, !hasClients else { return nil }
    // The closing of another region's stream must not restart the wait.
    return max(min(lastUseMs, dormancy.sinceMs ?? .max), traffic.lastPublishMs)
  }

  var hasClients: Bool {
    hasProducers || !openingSubscriptions.isEmpty || subscriptions.values.contains { !$0.consumers.isEmpty }
  }

  /// Closes the streams to the regions that have every entry, and says whether the topic can be closed. On the topic's loop.
  package func prepareUnloading(nowMs: Int64) -> Readiness {
    guard state == .open, !hasClients, !isWorking, !mustStayLoaded else { return .busy }
    let sinceMs: Int64 = dormancy.sinceMs ?? nowMs
    dormancy.sinceMs = sinceMs
    for replicator in replicators.all { replicator.settle() }
    guard isSettled else { return .busy }
    return producers.isEmpty ? .ready : .waiting(sinceMs: sinceMs)
  }

  /// Whether the topic can stay unloaded without withholding anything from another region.
  var isSettled: Bool {
    !mustStayLoaded && lifecycle.pendingAppends == 0
      && sharedPolicies.value.plan.remoteClusters.allSatisfy {
        replicators.factory == nil || replicators.running[$0]?.isSettled == true
      }
  }

  private var isWorking: Bool {
    lifecycle.isReserved || maintenance.hasRunningJob || log.offloadStatus == .running || compaction?.isRunning == true
  }

  /// Whether replication depends on state that only the loaded topic has.
  private var mustStayLoaded: Bool {
    let policies: EffectivePolicies = sharedPolicies.value
    guard !policies.plan.remoteClusters.isEmpty || !sendingRegions.isEmpty else { return false }
    return markers != nil || replicatedSubscriptions?.isQuiet == false || quorumStats?.isInForce == false
      || policies.needsLoadedReplica(isCaughtUp: durableSubscriptions.allSatisfy { $0.backlogEntries == 0 })
  }

  /// Records in the cursors of the stopped replicators whether the topic may stay unloaded.
  func markReplicatorCursors(isSettled: Bool) {
    for region in sharedPolicies.value.plan.remoteClusters {
      guard let cursor = log.cursors[Self.replicatorCursorName(region)] else { continue }
      let mark: Int64? = isSettled && replicators.factory != nil ? sharedPolicies.value.settledMark : nil
      if cursor.properties[ReplicatorProperty.settled] != mark { cursor.properties[ReplicatorProperty.settled] = mark }
    }
  }

  /// Deletes the cursors of the regions that were removed from the policy while the topic was unloaded. They have no backlog.
  func removeSettledCursors() async {
    let removed: [String] = await perform { topic in
      topic.log.cursors.compactMap { name, cursor in
        guard let region = Self.cluster(ofCursor: name), cursor.properties[ReplicatorProperty.settled] != nil,
          cursor.backlogEntries == 0, !topic.sharedPolicies.value.plan.remoteClusters.contains(region)
        else { return nil }
        return region
      }
    }
    for region in removed { await replicators.remove(region, of: self) }
  }
}

extension EffectivePolicies {
  /// The value of ``ReplicatorProperty/settled``. It changes with the policies that give a settled replicator new work.
  var settledMark: Int64 {
    Int64(truncatingIfNeeded: applied[PolicyTable.shared.home]?.epoch ?? 0) &* 2
      &+ (applied.replicateSubscriptions ? 1 : 0)
  }

  /// Whether a replicated topic must be loaded: during a failover, and while the regions agree on deleting it together with its
  /// subscriptions.
  func needsLoadedReplica(isCaughtUp: @autoclosure () -> Bool) -> Bool {
    applied[PolicyTable.shared.home]?.transition != nil || deletesCaughtUp && isCaughtUp()
  }
}
