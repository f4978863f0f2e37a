import Catalog
import EventLoops
import Statistics
import Subscriptions
import TopicLog

/// What the broker, the replicators and the rest of the topic ask of ``ReplicatedSubscriptions``.
extension Topic {
  func requireReplicatedSubscriptions() -> ReplicatedSubscriptions {
    eventLoop.assertInEventLoop()
    let host = replicatedSubscriptions ?? ReplicatedSubscriptions(self)
    replicatedSubscriptions = host
    return host
  }

  func subscriptionTransport(to region: String) -> (any SubscriptionTransport)? {
    guard sharedPolicies.value.plan.remoteClusters.contains(region) else { return nil }
    return replicators.running[region] as? any SubscriptionTransport
  }

  /// The regions that get reports.
  var reportRegions: Set<String> {
    sharedPolicies.value.plan.remoteClusters.filter { reportRoute(to: $0) != .pulsar }
  }

  // MARK: Turning it on and off

  /// Applies the policies and the subscription's own flag.
  func applyReplication(to subscription: Subscription) {
    guard subscription.isDurable else { return }
    let (regions, isDefault) = (
      sharedPolicies.value.plan.remoteClusters, sharedPolicies.value.applied.replicateSubscriptions
    )
    subscription.isReplicated = subscription.isFlaggedReplicated || isDefault && !subscription.isReplicationTurnedOff
    if subscription.isReplicated && !regions.isEmpty || subscription.cursor.replication != nil {
      requireReplicatedSubscriptions().track(subscription)
    }
    subscription.replica?.reporter.setRegions(subscription.isReplicated ? regions : [])
    // Reports that wait for a stream may now have a path.
    if sharedPolicies.value.plan.relay != nil { replicatedSubscriptions?.schedule() }
  }

  /// What the cursor of a subscription that starts in this region is created with.
  func initialReplication(of name: String, isFlagged: Bool) -> CursorReplication? {
    guard isFlagged || sharedPolicies.value.applied.replicateSubscriptions,
      !sharedPolicies.value.plan.remoteClusters.isEmpty
    else { return nil }
    let deletion = requireReplicatedSubscriptions().tombstones[name]
    return SubscriptionReplica.initial(
      SubscriptionGeneration(in: localCluster, startedAtMs: WallClock.nowMs(), after: deletion))
  }

  /// Sets a subscription's own flag, which overrides the namespace policy. Durable when it returns. Throws ``BrokerError``.
  package func setReplicated(_ isOn: Bool, subscription name: String) async throws {
    let subscription = try await existingSubscription(name)
    guard subscription.isDurable else {
      throw BrokerError(.notAllowed, "Subscription \(name) is not durable, so it cannot be replicated")
    }
    await perform { topic in
      subscription.setReplicationFlag(isOn)
      topic.applyReplication(to: subscription)
    }
    do {
      try await subscription.cursor.flush()
    } catch {
      throw BrokerError(.persistence, "Failed to save subscription \(name): \(error)")
    }
  }

  /// The replica that another region's acknowledgements are applied to.
  func replica(of subscription: Subscription, flags: Bool) throws(BrokerError) -> SubscriptionReplica {
    if subscription.isDurable, !subscription.isReplicationTurnedOff {
      if flags, !subscription.isFlaggedReplicated { subscription.setReplicationFlag(true) }
      requireReplicatedSubscriptions().track(subscription)
      applyReplication(to: subscription)
      if let replica = subscription.replica { return replica }
    }
    let reason =
      subscription.isDurable ? "replication of the subscription is turned off" : "a reader uses the subscription's name"
    throw BrokerError(.notAllowed, "\(reason) in \(localCluster)")
  }

  /// Runs a deletion, and gives it the step that saves the tombstone.
  func recordingDeletion(
    of subscription: Subscription, _ delete: (@escaping @Sendable () async throws -> Void) async throws -> Void
  ) async throws {
    do {
      try await delete { try await self.recordDeletion(of: subscription) }
    } catch {
      await perform { $0.replicatedSubscriptions?.revokeDeletion(of: subscription) }
      throw error
    }
  }

  private func recordDeletion(of subscription: Subscription) async throws {
    try await inTask { topic in
      guard subscription.isReplicated, let generation = subscription.replica?.generation else { return }
      try await topic.requireReplicatedSubscriptions().recordDeletion(
        of: subscription.name, epoch: generation.nextEpoch(nowMs: WallClock.nowMs()))
    }
  }

  // MARK: Other regions

  /// A replicator has opened a stream. On the loop.
  package func replicationStreamOpened(to region: String) {
    guard replicatedSubscriptions != nil || progressCursor.replication != nil else { return }
    requireReplicatedSubscriptions().streamOpened(to: region)
  }

  /// Applies the reports of another region, and returns a reply for each.
  package func receive(_ reports: [SubscriptionReport], from region: String) async throws -> [SubscriptionReply] {
    let futures = try await onLoop { topic in
      try topic.policies.plan.requireAccepted(region, topic.name)
      let inbox = topic.requireReplicatedSubscriptions().inbox
      return reports.map { inbox.receive($0, from: region, in: topic) }
    }
    var replies: [SubscriptionReply] = []
    for future in futures { replies.append(try await future.get()) }
    return replies
  }

  /// Applies an update of an Apache Pulsar cluster, and creates the subscription if there is none.
  package func acknowledge(
    subscription name: String, through position: Position, reportedBy cluster: String, origins: Set<String>,
    unsent: [ClosedRange<Position>]
  ) async throws {
    let subscription = try await openSubscription(name, initial: .earliest, properties: [:], isReplicated: true)
    try await inTask {
      try await $0.replica(of: subscription, flags: true).acknowledge(
        through: position, reportedBy: cluster, origins: origins, unsent: unsent)
    }
  }

  /// Returns when a region has applied and saved every acknowledgement made so far. Throws ``BrokerError`` after ten seconds.
  package func flushSubscriptions(to region: String) async throws {
    try await inTask { topic in
      guard let host = topic.replicatedSubscriptions, topic.reportRegions.contains(region) else { return }
      for (_, replica) in host.replicas { replica.reporter.requestSave(in: region) }
      host.schedule(in: .zero)
      let deadline = NIODeadline.now() + .seconds(10)
      while let waiting = host.replicas.first(where: { $0.replica.reporter.awaitsSave(in: region) })?.subscription {
        guard .now() < deadline else {
          let reason = topic.copy(of: waiting, in: region)?.problem ?? "it is still catching up"
          throw BrokerError.notReady(
            "Subscription \(waiting.name) of \(topic.name) has not reached \(region): \(reason)")
        }
        try await pause(for: .milliseconds(10))
      }
      // A topic that was closed has no subscriptions left to wait for.
      try topic.requireOpen()
    }
  }

  /// The copies of the topic's subscriptions in one region. On the loop.
  package func subscriptionCopies(in region: String) -> [SubscriptionCopyStats] {
    replicatedSubscriptions?.replicas.compactMap { copy(of: $0.subscription, in: region) } ?? []
  }

  func copies(of subscription: Subscription) -> [SubscriptionCopyStats]? {
    guard subscription.isReplicated else { return nil }
    return sharedPolicies.value.plan.remoteClusters.sorted().compactMap { copy(of: subscription, in: $0) }
  }

  private func copy(of subscription: Subscription, in region: String) -> SubscriptionCopyStats? {
    guard var stats = subscription.replica?.reporter.stats(of: subscription, in: region) else { return nil }
    if let copy = markers?.copy(of: subscription.name, in: region) { return copy }
    switch reportRoute(to: region) {
    case .pulsar: return SubscriptionCopyStats(subscription: subscription.name, region: region)
    case .unsupported: stats.problem = "\(region) runs a release without replicated subscriptions"
    case .closed(let reason?) where stats.staleSeconds != 0 && !stats.wouldSkip: stats.problem = reason
    case .open, .closed, nil: break
    }
    return stats
  }

  /// Runs `body` in a task on the topic's loop, so that it can use the topic between its suspensions.
  func inTask<Value: Sendable>(_ body: @escaping @Sendable (Topic) async throws -> Value) async throws -> Value {
    try await Task(on: eventLoop) { try await body(self) }.value
  }
}
