import Catalog
import Failover
import Subscriptions
import TopicLog

/// When an unloaded topic needs the broker again.
extension IdleTopic {
  /// About 34 years. Anything later never becomes due.
  private static let horizonMs: Int64 = 1 << 40

  /// Whether ``dueMs(_:_:nowMs:)`` has a result.
  package func isEverDue(_ policies: EffectivePolicies, _ configuration: BrokerConfiguration, nowMs: Int64) -> Bool {
    need(policies, configuration, nowMs: nowMs + Self.horizonMs) != .nothing
  }

  /// The earliest time, to the second, at which the topic needs something; nil for never.
  ///
  /// A need lasts until it is met, so a search over ``need(_:_:nowMs:)`` finds the time without repeating its rules.
  package func dueMs(_ policies: EffectivePolicies, _ configuration: BrokerConfiguration, nowMs: Int64) -> Int64? {
    func isDue(in delayMs: Int64) -> Bool { need(policies, configuration, nowMs: nowMs + delayMs) != .nothing }
    guard isDue(in: Self.horizonMs) else { return nil }
    guard !isDue(in: 0) else { return nowMs }
    var (early, late): (Int64, Int64) = (0, 1000)
    while late < Self.horizonMs, !isDue(in: late) { (early, late) = (late, late * 4) }
    while late - early > 1000 {
      let middle: Int64 = (early + late) / 2
      if isDue(in: middle) { late = middle } else { early = middle }
    }
    return nowMs + late
  }

  /// A backlog, and the incarnation that it was measured against; nil if nothing has been sent to the region.
  package typealias Parked = (backlog: ParkedBacklog, incarnation: UInt64?)

  /// For each region that the topic is replicated to, the incarnation that stores all its entries. It is nil if some region
  /// may lack something.
  package func settledReplicas(_ policies: EffectivePolicies) -> [String: UInt64]? {
    replicas(policies).flatMap { $0.parked.isEmpty ? $0.settled : nil }
  }

  /// Each destination is either settled with an incarnation, or has a known backlog. Nil if the topic must be loaded to know.
  package func replicas(_ policies: EffectivePolicies) -> (settled: [String: UInt64], parked: [String: Parked])? {
    guard !mayHaveTransactionWork else { return nil }
    guard !policies.plan.remoteClusters.isEmpty else { return ([:], [:]) }
    guard !log.needsOpening,
      !policies.needsLoadedReplica(isCaughtUp: subscriptions.allSatisfy { $0.cursor.backlogEntries == 0 })
    else { return nil }
    // Only a loaded topic brings a quorum into force.
    if let wanted = policies.replicationQuorum, wanted.regions <= policies.plan.remoteClusters.count + 1,
      quorum?.weakened(to: wanted) != wanted
    {
      return nil
    }
    let mark: Int64 = policies.settledMark(hasReplicatedSubscriptions: replicatedSubscriptions(policies) > 0)
    let compared: Int64 = canEnterEpochLater(policies) ? EffectivePolicies.settledFlags : ~0
    var replicas: [String: UInt64] = [:]
    var parked: [String: Parked] = [:]
    for region in policies.plan.remoteClusters {
      guard let cursor = log.cursors[Topic.replicatorCursorName(region)] else { return nil }
      let incarnation: UInt64? = cursor.properties[.incarnation].map { UInt64(bitPattern: $0) }
      if let settled = cursor.properties[.settled], cursor.backlogEntries == 0, let incarnation {
        guard settled & compared == mark & compared else { return nil }
        replicas[region] = incarnation
        continue
      }
      guard var saved = ParkedBacklog.read(from: cursor.properties, digest: ParkedBacklog.digest(of: log, to: region)),
        saved.mark & compared == mark & compared
      else { return nil }
      saved.backlog.entries = cursor.backlogEntries
      parked[region] = (saved.backlog, incarnation)
    }
    return policies.allowsParking(regions: parked.count) ? (replicas, parked) : nil
  }

  /// The number of durable subscriptions that are replicated.
  package func replicatedSubscriptions(_ policies: EffectivePolicies) -> Int {
    subscriptions.count { policies.replicates($0.cursor.properties) }
  }

  package func unreplicatedSubscriptions(_ policies: EffectivePolicies) -> [FailoverFacts.Subscription] {
    subscriptions.filter { !policies.replicates($0.cursor.properties) }.map { stored in
      var facts: FailoverFacts.Subscription = .init(name: stored.name, isReplicated: false, copy: nil)
      if stored.cursor.properties[.replicationOff] != nil { facts.isExempt = true }
      return facts
    }
  }

  /// The replication quorum that is in force; nil if there is none, or the topic must be recovered to know it.
  package var quorum: ReplicationQuorum? { log.needsOpening ? nil : QuorumRecord(properties: progress)?.quorum }

  /// Whether the topic must be loaded before the next failover epoch begins, to bring its sequence IDs up to date.
  package func mustEnterEpoch(_ policies: EffectivePolicies) -> Bool {
    guard policies.isDeduplicationEnabled, let home = policies.common.home, home.epoch > 0 else {
      return false
    }
    return log.needsOpening || !EpochEntry.isSaved(for: home, in: progress) && !canEnterEpochLater(policies)
  }

  /// Whether its snapshot and the region's ``EpochTrail`` will give it the same sequence IDs as entering each epoch would.
  private func canEnterEpochLater(_ policies: EffectivePolicies) -> Bool {
    guard policies.isDeduplicationEnabled, let home = policies.common.home,
      policies.common.epochTrail?.leading(to: home) != nil
    else { return false }
    return sleepsThroughEpochs(policies)
  }

  /// Whether a settled topic stays settled in every later epoch that the region's ``EpochTrail`` leads to.
  package func sleepsThroughEpochs(_ policies: EffectivePolicies) -> Bool {
    !policies.isDeduplicationEnabled
      || log.cursors[Topic.progressCursorName]?.backlogEntries == 0 && EpochEntry.hasSlept(progress)
  }

  private var progress: [String: Int64] { log.cursors[Topic.progressCursorName]?.properties ?? [:] }

  /// Whether a region was removed from the policy after it had received everything, or while its backlog was parked.
  func hasObsoleteCursor(_ policies: EffectivePolicies) -> Bool {
    log.cursors.contains { name, cursor in
      (cursor.properties[.settled] != nil && cursor.backlogEntries == 0
        || ParkedBacklog.isPresent(in: cursor.properties))
        && Topic.cluster(ofCursor: name).map(policies.plan.remoteClusters.contains) == false
    }
  }

  /// Whether to try again to delete a topic that had to stay. Another region may stop needing it at any time, so the
  /// regions are asked again, each time after twice as long.
  func retriesDeletion(_ policies: EffectivePolicies, nowMs: Int64) -> Bool {
    guard let visitedMs, !policies.plan.remoteClusters.isEmpty else { return false }
    return nowMs - visitedMs >= max(policies.inactiveMs, visitedMs - idleSinceMs)
  }
}
