import Compaction
import Access
import Catalog
import EventLoops
import Failover
import Statistics
import Subscriptions
import TopicLog
import Transactions

/// What a failover needs from a replicator. On the topic's loop.
package protocol DrainableReplicator: AnyObject {
  /// The local messages that the destination has not confirmed; nil while that is unknown.
  var unconfirmedBacklog: FailoverFacts.Backlog? { get }
  /// False while the cursor may only show what the destination had before it lost the topic.
  var knowsDestination: Bool { get }
  /// Why the stream is closed, if it has failed.
  var stallReason: String? { get }
  /// Whether the destination has local entries that this log lacks.
  var isContradicted: Bool { get }
  /// Whether it has every local entry of this log as well.
  var isBehindDestination: Bool { get }
  /// Whether newer messages have the positions of those entries, so that no stream can send them.
  var hasUnsendableMessages: Bool { get }
  /// Ends the pause after a failure.
  func retryNow()
}

/// A topic's part in the steps of a failover.
extension Topic {
  /// Waits for what must happen before a producer attaches.
  func awaitFence(isClient: Bool) async throws {
    guard let fence = await eventLoop.perform({ self.fence }) else { return }
    // Sessions learn of an activation a moment before topics do, and an error would make the client back off.
    for _ in 0..<100 where isClient {
      guard case .wait = await perform({ fence.home.access(for: .producer, in: $0.localCluster) }) else { break }
      try await pause(for: .milliseconds(20))
    }
    try await perform { fence.entry(of: $0) }?.value
  }

  /// Returns when the topic has done what `home` asks of this region. Throws what is missing at the deadline.
  package func settle(_ home: NamespaceHome, until deadline: NIODeadline) async throws {
    try await awaitFence(isClient: false)
    // Its restore starts again in the next region.
    guard await perform({ TopicRestore($0).tag }) == nil else { return }
    let target = home.transition.flatMap { $0.to == localCluster ? nil : $0.to }
    if let target { await perform { $0.drainable(to: target)?.retryNow() } }
    while let obstacle = try await onLoop({ try $0.obstacle(to: home, drainingTo: target) }) {
      guard .now() < deadline else { throw BrokerError.notReady(obstacle) }
      try await pause(for: .milliseconds(15))
    }
    guard home.isActive(localCluster), home.access(for: .consumer, in: localCluster) != .serve else { return }
    await perform { for subscription in $0.subscriptions.durable { subscription.disconnectConsumers() } }
    if let target { try await subscriptionSync.flush(to: target) }
  }

  private func obstacle(to home: NamespaceHome, drainingTo target: String?) throws -> String? {
    try requireOpen()
    guard fence?.home ?? NamespaceHome() >= home else { return "the step has not reached the topic" }
    if home.transition?.to == localCluster,
      let reason = failoverTransactions(to: localCluster)?.targetObstacle(active: home.region)
    {
      return reason
    }
    guard home.access(for: .producer, in: localCluster) != .serve else { return nil }
    guard writer.pushedCounters.localMessages == writer.counters.localMessages else {
      return "messages are being stored"
    }
    guard let target, sharedPolicies.value.plan.remoteClusters.contains(target) else { return nil }
    guard let replicator = drainable(to: target) else { return "replication to \(target) has not started" }
    // The replicator also names an open transaction, but not what a failover needs done about it.
    let causes: [String] = [replicator.stallReason, failoverTransactions(to: target)?.drainObstacle].compactMap { $0 }
    let reason: String = causes.isEmpty ? "" : " (\(causes.joined(separator: "; ")))"
    guard let backlog = replicator.unconfirmedBacklog else { return "the backlog to \(target) is unknown\(reason)" }
    return backlog.messages == 0 ? nil : "\(backlog.messages) messages have not reached \(target)\(reason)"
  }

  /// A failover may have made the transactions of earlier epochs void in only some regions.
  var lastUndrainedEpoch: Int {
    let common: CommonPolicies = sharedPolicies.value.common
    return EpochTrail.lastUndrainedEpoch(of: common.home ?? NamespaceHome(), common.epochTrail)
  }

  /// Nil if the topic has had no transactions.
  private func failoverTransactions(to target: String) -> FailoverTransactions? {
    guard transactions.isUsed else { return nil }
    return FailoverTransactions(
      parts: transactions.parts,
      lastUndrainedEpoch: lastUndrainedEpoch,
      targetHasTransactions: !sharedPolicies.value.plan.remoteClusters.contains(target) || peerHasTransactions(target))
  }

  /// Throws if the topic has closed, or an entry from before `epoch` is still on its way to the log.
  package func undecidedTransactions(in epoch: Int) async throws -> [TransactionPart] {
    try await onLoop { topic in
      try topic.requireOpen()
      guard topic.transactions.enteredEpoch == topic.fence?.home.epoch ?? 0 else {
        throw BrokerError.notReady("Topic \(topic.name) is still storing entries of an earlier failover epoch")
      }
      guard topic.transactions.enteredEpoch >= epoch else {
        throw BrokerError.notReady("the topic has not entered epoch \(epoch)")
      }
      return topic.transactions.parts
    }
  }

  private func drainable(to region: String) -> (any DrainableReplicator)? {
    runningReplicators[region] as? any DrainableReplicator
  }

  /// On the loop.
  package func failoverFacts(to target: String) -> FailoverFacts.Topic {
    var facts = FailoverFacts.Topic(name: name.description)
    facts.isReplicated = sharedPolicies.value.plan.remoteClusters.contains(target)
    // The age is infinite if a wrong clock has made it unknown.
    if let backlog = drainable(to: target)?.unconfirmedBacklog, backlog.seconds.isFinite { facts.backlog = backlog }
    facts.hasRetention = sharedPolicies.value.retentionTimeMinutes != 0
    facts.keys = .init(compaction: log.cursors[CompactionCursor.name]?.properties, trimmedThrough: log.trimmedThrough)
    let copies = facts.isReplicated ? subscriptionSync.copies(in: target) : []
    facts.subscriptions = subscriptions.durable.sorted { $0.name < $1.name }.map { subscription in
      var copy: SubscriptionCopyStats? = copies.first { $0.subscription.utf8.elementsEqual(subscription.name.utf8) }
      if let reason: String = subscriptionSync.disabledReason {
        copy = SubscriptionCopyStats(subscription: subscription.name, region: target, problem: reason)
      }
      var one: FailoverFacts.Subscription = .init(
        name: subscription.name, isReplicated: subscription.isReplicated, copy: copy)
      if subscription.isReplicationTurnedOff { one.isExempt = true }
      return one
    }
    if runningReplicators.keys.contains(where: { drainable(to: $0)?.isContradicted == true }) {
      facts.isRolledBack = true
    }
    for gap in runningReplicators[target]?.progress?.gaps ?? []
    where gap.reason == .deleted && history.first(after: gap.from).map(gap.contains) == true {
      facts.deletedInTarget = gap
    }
    facts.transactions = failoverTransactions(to: target)?.facts
    facts.readers = subscriptions.count - facts.subscriptions.count
    return facts
  }

  /// The cuts of the current epoch, once the topic has settled. On the loop.
  package var failoverCuts: [FailoverCut] {
    watermarks.keys.sorted { $0.description < $1.description }.compactMap { origin in
      EpochEntry.cut(of: origin, in: progressCursor.properties).map {
        FailoverCut(topic: name.description, region: origin.region, incarnation: origin.incarnation, position: $0)
      }
    }
  }

  /// Skips every message that some destination has not confirmed.
  package func discardReplicationBacklog() async throws {
    let owed = await perform { topic in
      topic.policies.plan.remoteClusters.sorted().filter { topic.drainable(to: $0)?.unconfirmedBacklog?.messages != 0 }
    }
    for region in owed { try await skipReplication(before: nil, to: region) }
  }
}
