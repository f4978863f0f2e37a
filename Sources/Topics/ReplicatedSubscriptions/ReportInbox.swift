import Access
import Bytes
import Catalog
import EventLoops
import Subscriptions
import TopicLog

/// Applies the reports of other regions to one topic, one at a time for each subscription. Confined to the topic's loop.
final class ReportInbox: @unchecked Sendable {
  /// A report that needs a longer search of the log is answered with `busy`, and the search goes on.
  private static let timeout: TimeAmount = .seconds(3)

  /// How long a report waits for its barrier. A stream that lags by less never keeps reports from being applied.
  private static let barrierTimeout: TimeAmount = .seconds(60)
  /// Takes the place of a region in `turns`. No region has this name.
  private static let intents: String = ""

  /// The last report of each subscription that is being applied, and the regions that have one in line.
  private var turns: NameMap<(last: Task<Void, Never>, regions: Set<String>)> = [:]
  /// By subscription, the regions that have a report waiting for its barrier.
  private var early: NameMap<Set<String>> = [:]

  func receive(_ report: SubscriptionReport, from region: String, in topic: Topic) -> EventLoopFuture<SubscriptionReply>
  {
    if case .progress(let progress) = report.content, let barrier: ReportBarrier = progress.barrier {
      topic.transactionAcknowledgements.hear(barrier, from: region)
      guard topic.transactionAcknowledgements.hasArrived(barrier, from: region) else {
        return receive(report, after: barrier, from: region, in: topic)
      }
    }
    return enqueue(report, from: region, in: topic)
  }

  /// Waits outside the subscription's line, so that intents and other reports pass.
  private func receive(_ report: SubscriptionReport, after barrier: ReportBarrier, from region: String, in topic: Topic)
    -> EventLoopFuture<SubscriptionReply>
  {
    let (name, loop): (String, any EventLoop) = (report.subscription, topic.eventLoop)
    guard early[name]?.contains(region) != true else { return loop.makeSucceededFuture(.busy) }
    early[name] = (early[name] ?? []).union([region])
    let promise: EventLoopPromise<SubscriptionReply> = loop.makePromise()
    Task(on: loop) { [self] in
      let begun: NIODeadline = .now()
      var (open, delayMs): (EventLoopPromise<SubscriptionReply>?, Int64) = (promise, 2)
      while !topic.transactionAcknowledgements.hasArrived(barrier, from: region), topic.state != .closed,
        .now() < begun + Self.barrierTimeout
      {
        if .now() > begun + .milliseconds(500) { open.take()?.succeed(.busy) }
        await pauseUnlessCancelled(for: .milliseconds(delayMs))
        delayMs = min(2 * delayMs, 250)
      }
      early[name]?.remove(region)
      if early[name]?.isEmpty == true { early[name] = nil }
      guard topic.transactionAcknowledgements.hasArrived(barrier, from: region) else {
        open?.succeed(.busy)
        return
      }
      enqueue(report, from: region, in: topic).whenComplete { [open] in open?.completeWith($0) }
    }
    return promise.futureResult
  }

  /// Applies committed intents. Returns false if that must be tried again. One call at a time, in a task on the loop.
  func apply(_ batch: ReplicatedIntents.Batch, to name: String, in topic: Topic) async -> Bool {
    let earlier = turns[name]
    let task: Task<Bool, Never> = Task(on: topic.eventLoop) { [self] in
      await earlier?.last.value
      defer { leave(name, Self.intents) }
      return await Self.apply(batch, to: name, in: topic)
    }
    turns[name] = (Task(on: topic.eventLoop) { _ = await task.value }, (earlier?.regions ?? []).union([Self.intents]))
    return await task.value
  }

  private static func apply(_ batch: ReplicatedIntents.Batch, to name: String, in topic: Topic) async -> Bool {
    guard
      !topic.policies.plan.residencyDenied.contains(batch.region)
        || SubscriptionReport(name, .progress(batch.progress)).isLimited(toMessagesOf: batch.region)
    else { return true }
    do {
      switch try await apply(batch.progress, to: name, from: batch.region, in: topic) {
      // It is refused if the subscription was deleted or reset since, or is not replicated to this region.
      case .applied, .provisional, .refused: return true
      case .busy, .resync: return false
      }
    } catch {
      topic.logger.debug(
        "failed to apply the acknowledgements of transactions",
        metadata: ["subscription": "\(name)", "reason": "\(error)"])
      return (error as? BrokerError).map { [.notAllowed, .badRequest].contains($0.kind) } ?? false
    }
  }

  private func leave(_ name: String, _ region: String) {
    turns[name]?.regions.remove(region)
    if turns[name]?.regions.isEmpty == true { turns[name] = nil }
  }

  private func enqueue(_ report: SubscriptionReport, from region: String, in topic: Topic)
    -> EventLoopFuture<SubscriptionReply>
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
      leave(name, region)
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
      case .progress(var progress):
        var isHeld: Bool = false
        if topic.inboundRefill == nil, let transport = topic.runningReplicators[region] as? any SubscriptionTransport {
          let local: OriginKey = OriginKey(region: topic.localCluster, incarnation: topic.incarnation)
          // Beyond that, the region means messages that this one has lost in a restore, and new ones may have their positions.
          progress.removeAcknowledgements(
            of: local, after: max(transport.lastShared, topic.restoredThrough ?? .earliest))
          if let last = transport.unverifiedAfter { isHeld = progress.removeAcknowledgements(of: local, after: last) }
        }
        if progress.isResync { topic.subscriptions[report.subscription]?.replica?.forgetWithheld(of: region) }
        let reply: SubscriptionReply = try await apply(progress, to: report.subscription, from: region, in: topic)
        switch reply {
        case .applied, .provisional:
          // The sender asks again while anything is withheld.
          let isActive: Bool = topic.sharedPolicies.value.common.home?.region == topic.localCluster
          topic.subscriptions[report.subscription]?.replica?.reporter.consumed(
            through: isActive && reply.withholds ? topic.log.lastConfirmed : nil, by: region)
          return isHeld ? .busy : reply
        case .busy, .resync, .refused: return reply
        }
      case .deleted(let epoch, let failoverEpoch):
        try await delete(report.subscription, epoch: epoch, failoverEpoch: failoverEpoch, from: region, in: topic)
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
    let reply = try await topic.transactionAcknowledgements.apply(progress, from: region, to: replica, of: subscription)
    return existing == nil && !progress.isResync ? .resync : reply
  }

  private static func delete(_ name: String, epoch: Int64, failoverEpoch: Int?, from region: String, in topic: Topic)
    async throws
  {
    let host = topic.subscriptionSync.requireHost()
    guard let subscription = topic.subscriptions[name], !subscription.isClosed, subscription.isReplicated,
      let replica = subscription.replica
    else {
      // Three regions that each stored an old tombstone again would pass it round forever.
      guard epoch > WallClock.nowMs() - SubscriptionTombstones.lifetimeMs else { return }
      return try await host.recordDeletion(of: name, epoch: epoch, failoverEpoch: failoverEpoch, knownBy: region)
    }
    guard replica.generation.isDeleted(by: epoch) else { return }
    // A consumer that is disconnected would create the subscription again at the end of the topic, and skip its backlog.
    // So would one that has used it since the deleting region was replaced.
    guard subscription.consumers.isEmpty, (failoverEpoch ?? .max) >= replica.usedInEpoch else {
      replica.outlive(deletion: epoch)
      return try await subscription.cursor.flush()
    }
    // The cursor goes first: the sender repeats its report until the tombstone is saved too.
    try await subscription.delete(force: false)
    try await host.recordDeletion(of: name, epoch: epoch, failoverEpoch: failoverEpoch, knownBy: region)
    try await topic.subscriptions.forget(subscription)
    topic.logger.info(
      "deleted a subscription that was deleted in another region",
      metadata: ["subscription": "\(name)", "region": "\(region)"])
  }
}
