import Bytes
import Catalog
import EventLoops
import Subscriptions

/// Applies the reports of other regions to one topic, one at a time for each subscription. Confined to the topic's loop.
final class ReportInbox: @unchecked Sendable {
  /// A report that needs a longer search of the log is answered with `busy`, and the search goes on.
  private static let timeout: TimeAmount = .seconds(3)

  /// The last report of each subscription that is being applied, and the regions that have one in line.
  private var turns: NameMap<(last: Task<Void, Never>, regions: Set<String>)> = [:]

  func receive(_ report: SubscriptionReport, from region: String, in topic: Topic) -> EventLoopFuture<SubscriptionReply>
  {
    let (name, loop) = (report.subscription, topic.eventLoop)
    let earlier = turns[name]
    guard earlier?.regions.contains(region) != true else { return loop.makeSucceededFuture(.busy) }
    let promise = loop.makePromise(of: SubscriptionReply.self)
    let open = NIOLockedValueBox<EventLoopPromise<SubscriptionReply>?>(promise)
    let timer = loop.scheduleTask(in: Self.timeout) { () -> Void in open.withLockedValue { $0.take() }?.succeed(.busy) }
    let task = Task(on: loop) { [self] in
      await earlier?.last.value
      let reply = await Self.apply(report, from: region, in: topic)
      turns[name]?.regions.remove(region)
      if turns[name]?.regions.isEmpty == true { turns[name] = nil }
      timer.cancel()
      open.withLockedValue { $0.take() }?.succeed(reply)
    }
    turns[name] = (task, (earlier?.regions ?? []).union([region]))
    return promise.futureResult
  }

  private static func apply(_ report: SubscriptionReport, from region: String, in topic: Topic) async
    -> SubscriptionReply
  {
    do {
      try topic.requireOpen()
      if topic.policies.plan.residencyDenied.contains(region), !report.isLimited(toMessagesOf: region) {
        return .refused(
          "a residency rule of \(topic.localCluster) denies \(region), which can therefore acknowledge only its own "
            + "messages there, and cannot delete subscriptions")
      }
      switch report.content {
      case .progress(let progress): return try await apply(progress, to: report.subscription, from: region, in: topic)
      case .deleted(let epoch):
        try await delete(report.subscription, epoch: epoch, from: region, in: topic)
        return .applied(backlogEntries: 0, excluded: [:])
      }
    } catch is SubscriptionError {
      return .busy
    } catch {
      return .refused(BrokerError.wrap(error).message)
    }
  }

  private static func apply(
    _ progress: SubscriptionReport.Progress, to name: String, from region: String, in topic: Topic
  ) async throws -> SubscriptionReply {
    if let reason: String = topic.subscriptionSync.disabledReason { return .refused(reason) }
    let (host, here) = (topic.subscriptionSync.requireHost(), topic.localCluster)
    if let deletion = host.tombstones[name], progress.generation.isDeleted(by: deletion) {
      return .refused("the subscription was deleted in \(here)")
    }
    let existing = topic.subscriptions[name].flatMap { $0.isClosed ? nil : $0 }
    guard progress.isFlagged || existing?.isReplicated == true || topic.policies.common.replicateSubscriptions else {
      return .refused("the namespace policy replicateSubscriptions is off in \(here)")
    }
    let subscription: Subscription
    if let existing {
      subscription = existing
    } else {
      try SubscriptionSync.requireRoomForCopy(among: topic.subscriptions.values.count, in: here)
      let (initial, replication) = try await SubscriptionReplica.initial(for: progress, in: host.index)
      subscription = try await topic.subscriptions.open(
        name, initial: initial, properties: SubscriptionProperties.decode(progress.properties),
        isReplicated: progress.isFlagged, replication: replication)
    }
    let replica = try topic.subscriptionSync.replica(of: subscription, flags: progress.isFlagged)
    let reply = try await replica.receive(progress, from: region, epoch: Int(topic.policies.failoverEpoch))
    return existing == nil && !progress.isResync ? .resync : reply
  }

  private static func delete(_ name: String, epoch: Int64, from region: String, in topic: Topic) async throws {
    let host = topic.subscriptionSync.requireHost()
    guard let subscription = topic.subscriptions[name], !subscription.isClosed, subscription.isReplicated,
      let replica = subscription.replica
    else {
      // Three regions that each stored an old tombstone again would pass it round forever.
      guard epoch > WallClock.nowMs() - SubscriptionTombstones.lifetimeMs else { return }
      return try await host.recordDeletion(of: name, epoch: epoch, knownBy: region)
    }
    guard replica.generation.isDeleted(by: epoch) else { return }
    // A consumer that is disconnected would create the subscription again at the end of the topic, and skip its backlog.
    guard subscription.consumers.isEmpty else {
      replica.outlive(deletion: epoch)
      return try await subscription.cursor.flush()
    }
    // The cursor goes first: the sender repeats its report until the tombstone is saved too.
    try await subscription.delete(force: false)
    try await host.recordDeletion(of: name, epoch: epoch, knownBy: region)
    try await topic.subscriptions.forget(subscription)
    topic.logger.info(
      "deleted a subscription that was deleted in another region",
      metadata: ["subscription": "\(name)", "region": "\(region)"])
  }
}
