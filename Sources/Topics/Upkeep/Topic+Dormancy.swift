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
    guard state == .open, !hasClients, !isWorking else { return .busy }
    // An unloaded topic would not repeat the acknowledgements that another region loses in a crash.
    for (_, replica) in replicatedSubscriptions?.replicas ?? [] { replica.reporter.requestFinalSaves() }
    guard !mustStayLoaded else { return .busy }
    let sinceMs: Int64 = dormancy.sinceMs ?? nowMs
    dormancy.sinceMs = sinceMs
    for replicator in replicators.all { replicator.settle() }
    relay?.rest()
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
    if relay?.isQuiet == false { return true }
    let policies: EffectivePolicies = sharedPolicies.value
    guard !policies.plan.remoteClusters.isEmpty || !sendingRegions.isEmpty else { return false }
    return markers != nil || replicatedSubscriptions?.isQuiet == false || quorumStats?.isInForce == false
      || policies.needsLoadedReplica(isCaughtUp: durableSubscriptions.allSatisfy { $0.backlogEntries == 0 })
  }

  /// Records in the cursors of the stopped replicators whether the topic may stay unloaded.
  func markReplicatorCursors(isSettled: Bool) {
    let settled: Int64 = sharedPolicies.value.settledMark(hasReplicatedSubscriptions: hasReplicatedCursors)
    for region in sharedPolicies.value.plan.remoteClusters {
      guard let cursor = log.cursors[Self.replicatorCursorName(region)] else { continue }
      let mark: Int64? = isSettled && replicators.factory != nil ? settled : nil
      if cursor.properties[.settled] != mark { cursor.properties[.settled] = mark }
    }
  }

  /// Durably removes the settled marks of a topic with replicated subscriptions, before it serves. After a crash, nothing else
  /// would show that a subscription has changed. Other topics need no write: a new entry or a first replicated subscription
  /// invalidates their marks.
  func clearSettledMarks() async throws {
    let cleared: [TopicCursor] = await perform { topic in
      guard topic.hasReplicatedCursors else { return [] }
      let marked: [TopicCursor] = topic.sharedPolicies.value.plan.remoteClusters.sorted()
        .compactMap { topic.log.cursors[Self.replicatorCursorName($0)] }
        .filter { $0.properties[.settled] != nil }
      topic.markReplicatorCursors(isSettled: false)
      return marked
    }
    do {
      for cursor in cleared { try await cursor.flush() }
    } catch {
      throw BrokerError.notReady("Failed to save a replication cursor of topic \(name): \(error)")
    }
  }

  private var hasReplicatedCursors: Bool {
    log.cursors.contains { name, cursor in
      cursor.isDurable && IdleTopic.isSubscription(name) && sharedPolicies.value.replicates(cursor.properties)
    }
  }

  /// Deletes the cursors of the regions that were removed from the policy while the topic was unloaded. They have no backlog.
  func removeSettledCursors() async {
    let removed: [String] = await perform { topic in
      topic.log.cursors.compactMap { name, cursor in
        guard let region = Self.cluster(ofCursor: name), cursor.properties[.settled] != nil,
          cursor.backlogEntries == 0, !topic.sharedPolicies.value.plan.remoteClusters.contains(region)
        else { return nil }
        return region
      }
    }
    for region in removed { await replicators.remove(region, of: self) }
  }
}

extension EffectivePolicies {
  var failoverEpoch: Int64 { Int64(applied[PolicyTable.shared.home]?.epoch ?? 0) }

  /// The value of `CursorKey.settled`. It changes when a settled topic has new work. A failover counts only with
  /// deduplication, where ``TopicFence`` must see every epoch to know whether the sequence IDs are still valid.
  func settledMark(hasReplicatedSubscriptions: Bool) -> Int64 {
    (isDeduplicationEnabled ? failoverEpoch : 0) &* 4 &+ (hasReplicatedSubscriptions ? 2 : 0)
      &+ (applied.replicateSubscriptions ? 1 : 0)
  }

  /// Whether the subscription with these cursor properties is replicated.
  func replicates(_ properties: [String: Int64]) -> Bool {
    properties[.replicated] == 1
      || applied.replicateSubscriptions && properties[.replicationOff] == nil
  }

  /// Whether a replicated topic must be loaded, so that the regions can agree on deleting it together with its subscriptions.
  func needsLoadedReplica(isCaughtUp: @autoclosure () -> Bool) -> Bool {
    deletesCaughtUp && givesUp(idleSinceMs: 0, nowMs: .max) && isCaughtUp()
  }
}
