import Catalog
import EventLoops
import FoundationEssentials
import Statistics
import Subscriptions
import TopicLog

/// The part of a topic that keeps its subscriptions in step with other regions: by reports with Meridian, and by markers
/// with Apache Pulsar. Synchronous members are used on the topic's loop.
package struct SubscriptionSync: Sendable {
  struct State {
    // Both are created on first use.
    fileprivate var host: ReplicatedSubscriptions?
    fileprivate var markers: MarkerExchange?
  }

  private let topic: Topic
  private var state: State {
    get { topic.syncState }
    @inline(__always) nonmutating _modify { yield &topic.syncState }
  }

  init(_ topic: Topic) { self.topic = topic }

  /// Whether nothing depends on the topic staying loaded, apart from the copies in the `excused` regions.
  func isQuiet(except excused: Set<String>) -> Bool {
    state.markers == nil && state.host?.isQuiet(except: excused) != false
  }

  func owesReports(to region: String) -> Bool {
    state.host?.isSettled(in: region) == false && reportRegions.contains(region)
  }

  func entriesAppended() { topic.syncState.host?.entriesAppended() }

  func reportNow() { state.host?.schedule(in: .zero) }

  func requestFinalSaves() {
    for (_, replica) in state.host?.replicas ?? [] { replica.reporter.requestFinalSaves() }
  }

  func requireHost() -> ReplicatedSubscriptions {
    topic.eventLoop.assertInEventLoop()
    let host = state.host ?? ReplicatedSubscriptions(topic)
    state.host = host
    return host
  }

  func transport(to region: String) -> (any SubscriptionTransport)? {
    guard topic.sharedPolicies.value.plan.remoteClusters.contains(region) else { return nil }
    return topic.replicators.running[region] as? any SubscriptionTransport
  }

  /// The regions that get reports.
  var reportRegions: Set<String> {
    topic.sharedPolicies.value.plan.remoteClusters.filter { reportRoute(to: $0) != .pulsar }
  }

  var failoverEpoch: Int { topic.sharedPolicies.value.common.home?.epoch ?? 0 }

  /// Protects a subscription that has consumers from what a replaced region has done to its copy.
  func noteConsumers(of subscription: Subscription) {
    guard !subscription.consumers.isEmpty, topic.sharedPolicies.value.common.home?.isActive(topic.localCluster) == true
    else { return }
    subscription.replica?.used(afterTakeover: topic.lastUndrainedEpoch)
  }

  // MARK: Turning it on and off

  /// Why this broker replicates no subscription; nil if it does. Their flags stay stored.
  var disabledReason: String? {
    topic.sharedPolicies.value.allowsReplicatedSubscriptions
      ? nil : "enableReplicatedSubscriptions is false in \(topic.localCluster)"
  }

  /// Applies the policies and the subscription's own flag.
  func apply(to subscription: Subscription) {
    guard subscription.isDurable else { return }
    let (regions, isDefault) = (
      topic.sharedPolicies.value.plan.remoteClusters, topic.sharedPolicies.value.common.replicateSubscriptions
    )
    let isRequested: Bool = subscription.isFlaggedReplicated || isDefault && !subscription.isReplicationTurnedOff
    subscription.isReplicated = isRequested && disabledReason == nil
    if !subscription.isReplicated { topic.marks.note(.unreplicatedSubscription) }
    if subscription.isReplicated && !regions.isEmpty || subscription.cursor.replication != nil {
      requireHost().track(subscription)
    }
    subscription.replica?.reporter.setRegions(subscription.isReplicated ? regions : [])
    noteConsumers(of: subscription)
    // Reports that wait for a stream may now have a path.
    if topic.sharedPolicies.value.plan.relay != nil { state.host?.schedule() }
  }

  /// What the cursor of a subscription that starts in this region is created with.
  func initialReplication(of name: String, isFlagged: Bool, isAtEnd: Bool) -> CursorReplication? {
    let isSeparated: Bool = topic.sharedPolicies.value.plan.remoteClusters.isEmpty
    let isRequested: Bool = isFlagged || topic.sharedPolicies.value.common.replicateSubscriptions
    guard disabledReason == nil else { return nil }
    if isSeparated || isRequested && !isAtEnd, topic.progressCursor.replication != nil,
      let deletion = requireHost().tombstones.localDeletion(of: name)
    {
      let generation = SubscriptionGeneration(
        in: topic.localCluster, startedAtMs: WallClock.nowMs(), after: isAtEnd ? nil : deletion,
        failoverEpoch: failoverEpoch)
      return SubscriptionReplica.initial(recreated: generation, isReplay: !isAtEnd)
    }
    guard isRequested, !isSeparated else { return nil }
    let deletion = requireHost().tombstones[name]
    return SubscriptionReplica.initial(
      SubscriptionGeneration(
        in: topic.localCluster, startedAtMs: WallClock.nowMs(), after: deletion, failoverEpoch: failoverEpoch))
  }

  /// Sets a subscription's own flag, which overrides the namespace policy. Durable when it returns. Throws ``BrokerError``.
  package func setReplicated(_ isOn: Bool, subscription name: String) async throws {
    let subscription = try await topic.subscriptions.existing(name)
    guard subscription.isDurable else {
      throw BrokerError(.notAllowed, "Subscription \(name) is not durable, so it cannot be replicated")
    }
    if !isOn { try await topic.marks.save(.unreplicatedSubscription) }
    await topic.perform { _ in
      subscription.setReplicationFlag(isOn)
      apply(to: subscription)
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
      requireHost().track(subscription)
      apply(to: subscription)
      if let replica = subscription.replica { return replica }
    }
    let reason =
      subscription.isDurable ? "replication of the subscription is turned off" : "a reader uses the subscription's name"
    throw BrokerError(.notAllowed, "\(reason) in \(topic.localCluster)")
  }

  /// Runs a deletion, and gives it the step that saves the tombstone.
  func recordingDeletion(
    of subscription: Subscription, _ delete: (@escaping @Sendable () async throws -> Void) async throws -> Void
  ) async throws {
    do {
      try await delete { try await self.recordDeletion(of: subscription) }
    } catch {
      await topic.perform { _ in state.host?.revokeDeletion(of: subscription) }
      throw error
    }
  }

  private func recordDeletion(of subscription: Subscription) async throws {
    try await topic.inTask { _ in
      guard let replica = subscription.replica else { return }
      let epoch: Int64 = replica.generation.nextEpoch(nowMs: WallClock.nowMs())
      guard replica.reporter.hasRegions else {
        // A tombstone would wait for a region that is added later, and delete its subscription.
        requireHost().updateTombstones { $0.setLocalDeletion(of: subscription.name, epoch: epoch) }
        try await topic.progressCursor.flush()
        return
      }
      try await requireHost().recordDeletion(of: subscription.name, epoch: epoch, failoverEpoch: failoverEpoch)
    }
  }

  // MARK: Other regions

  /// A replicator has opened a stream. On the loop.
  package func streamOpened(to region: String) {
    guard state.host != nil || topic.progressCursor.replication != nil else { return }
    requireHost().streamOpened(to: region)
  }

  /// `maxSubscriptionsPerTopic` is unlimited by default, and another region can change it.
  static func requireRoomForCopy(among count: Int, in region: String) throws(BrokerError) {
    guard count >= 10_000 else { return }
    throw BrokerError(
      .notAllowed, "the topic has \(count) subscriptions in \(region); other regions cannot add any beyond 10000")
  }

  /// Applies the reports of another region, and returns a reply for each.
  package func receive(_ reports: [SubscriptionReport], from region: String) async throws -> [SubscriptionReply] {
    let futures = try await topic.onLoop { topic in
      try topic.policies.plan.requireAccepted(region, topic.name)
      let inbox = requireHost().inbox
      return reports.map { inbox.receive($0, from: region, in: topic) }
    }
    var replies: [SubscriptionReply] = []
    for future in futures { replies.append(try await future.get()) }
    return replies
  }

  /// Applies an update of an Apache Pulsar cluster, and creates the subscription if there is none.
  func acknowledge(
    subscription name: String, through position: Position, reportedBy cluster: String, origins: Set<String>,
    unsent: [ClosedRange<Position>]
  ) async throws {
    try await topic.onLoop { (topic: Topic) throws -> Void in
      guard topic.subscriptions[name] == nil else { return }
      try Self.requireRoomForCopy(among: topic.subscriptions.values.count, in: topic.localCluster)
    }
    let subscription = try await topic.subscriptions.open(name, initial: .earliest, properties: [:], isReplicated: true)
    try await topic.inTask {
      try await $0.subscriptionSync.replica(of: subscription, flags: true).acknowledge(
        through: position, reportedBy: cluster, origins: origins, unsent: unsent)
    }
  }

  /// Returns when a region has applied and saved every acknowledgement made so far. Throws ``BrokerError`` after ten seconds.
  package func flush(to region: String) async throws {
    try await topic.inTask { topic in
      guard let host = state.host, reportRegions.contains(region) else { return }
      for (_, replica) in host.replicas { replica.reporter.requestSave(in: region) }
      host.schedule(in: .zero)
      let deadline = NIODeadline.now() + .seconds(10)
      while let waiting = host.replicas.first(where: { $0.replica.reporter.awaitsSave(in: region) })?.subscription {
        guard .now() < deadline else {
          let reason = copy(of: waiting, in: region)?.problem ?? "it is still catching up"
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
  func copies(in region: String) -> [SubscriptionCopyStats] {
    state.host?.replicas.compactMap { copy(of: $0.subscription, in: region) } ?? []
  }

  func copies(of subscription: Subscription) -> [SubscriptionCopyStats]? {
    guard subscription.isReplicated else { return nil }
    return topic.sharedPolicies.value.plan.remoteClusters.sorted().compactMap { copy(of: subscription, in: $0) }
  }

  private func copy(of subscription: Subscription, in region: String) -> SubscriptionCopyStats? {
    guard var stats = subscription.replica?.reporter.stats(of: subscription, in: region) else { return nil }
    if let copy = state.markers?.copy(of: subscription.name, in: region) { return copy }
    switch reportRoute(to: region) {
    case .pulsar: return SubscriptionCopyStats(subscription: subscription.name, region: region)
    case .deleted:
      // Waiting would not help, so the staleness must not grow.
      stats.staleSeconds = 0
      stats.problem =
        "\(region) no longer has the topic. Connect a client to create it again, or delete it in \(topic.localCluster) too"
    case .unsupported: stats.problem = "\(region) runs a release without replicated subscriptions"
    case .closed(let reason?) where stats.staleSeconds != 0 && !stats.wouldSkip: stats.problem = reason
    case .open, .closed, nil: break
    }
    return stats
  }

  // MARK: Routes

  private static let relayedReportBytes: Int = 256 << 10

  /// Chooses between a region's stream and the relays. Either way the destination itself confirms each report.
  func reportRoute(to region: String) -> ReportRoute? {
    guard relays(to: region) != nil else { return transport(to: region)?.reportRoute }
    if topic.awaitsDeletion(in: region) {
      return .closed(reason: "waiting for \(region) to delete its copy of the topic")
    }
    return .open(maxBytes: min(Self.relayedReportBytes, topic.sharedPolicies.value.maxMessageSize))
  }

  func send(reports: [[UInt8]], to region: String) -> EventLoopFuture<[[UInt8]]> {
    guard let relays = relays(to: region) else {
      state.host?.sendsDirectly(to: region)
      return transport(to: region)?.send(reports: reports)
        ?? topic.eventLoop.makeFailedFuture(BrokerError.notReady("Topic \(topic.name) is not replicated to \(region)"))
    }
    let host: ReplicatedSubscriptions = requireHost()
    let promise: EventLoopPromise<[[UInt8]]> = topic.eventLoop.makePromise()
    Task(on: topic.eventLoop) { [name = topic.name] in
      do {
        let replies: RelayedReports = try await relays.send(
          RelayedReports(items: reports.map { Data($0) }, loadID: host.loadID), of: name, to: region)
        host.heard(loadID: replies.loadID, from: region)
        promise.succeed(replies.items.map { Array($0) })
      } catch {
        promise.fail(error)
      }
    }
    return promise.futureResult
  }

  /// Takes the load ID of a region's relayed reports, and returns this topic's. On the loop.
  package func exchange(loadID: Int64, with region: String) -> Int64 {
    let host: ReplicatedSubscriptions = requireHost()
    host.heard(loadID: loadID, from: region)
    return host.loadID
  }

  private func relays(to region: String) -> (any RelayedTransport)? {
    guard topic.sharedPolicies.value.plan.relay != nil, topic.sharedPolicies.value.plan.remoteClusters.contains(region),
      let relays = topic.replicators.factory as? any RelayedTransport,
      relays.needsRelays(to: region, in: topic.name.namespace)
    else { return nil }
    return relays
  }

  // MARK: Apache Pulsar

  /// Called once per second by each replicator towards a Pulsar cluster.
  package func tickMarkers() {
    guard state.markers != nil || topic.subscriptions.values.contains(where: \.isReplicated) else { return }
    markerExchange().tick(topic)
  }

  /// Called by the replicator towards a Pulsar cluster when entries were stored, here or there.
  package func advanceMarkers(stored: Position, in region: String) {
    topic.syncState.markers?.advanced(to: stored, in: region, topic)
  }

  func receiveMarker(_ send: PublishRun.Send, of run: PublishRun, from producer: TopicProducer) {
    guard case .pulsarReplicator(let cluster, _) = producer.kind, markerCarrier(cluster) != nil, disabledReason == nil
    else { return }
    markerExchange().receive(send, of: run, from: producer, cluster: cluster, topic)
  }

  func markerCarrier(_ region: String) -> (any MarkerCarrier)? {
    topic.policies.plan.remoteClusters.contains(region) ? topic.replicators.running[region] as? any MarkerCarrier : nil
  }

  private func markerExchange() -> MarkerExchange {
    let exchange = state.markers ?? MarkerExchange(topic)
    state.markers = exchange
    return exchange
  }
}
