import Catalog
import EventLoops
import Statistics
import Telemetry
import TopicLog
import Topics

/// Drops the oldest part of the backlog, with or without a stream. The dropped entries are not read: the gap record tells
/// ``ChainNotes`` that they are missing for every region.
extension Replicator {
  /// Smaller ledgers are not worth their metadata.
  private static let smallestLedger: Int64 = 256 << 10

  var backlogRoute: BacklogShare.Route { BacklogShare.Route(namespace: topic.name.namespace, destination: link.remote) }

  func countBacklog(in share: inout BacklogShare) {
    // The history that a refill resends would exceed the limit at once.
    guard refillID == nil else { return }
    guard state.stage != .stopped, let lag = state.figures(head: head, now: .now()) else {
      share.isComplete = false
      return
    }
    share.addTopic(bytes: backlogBytes(lag) - drops.claimedBytes, seconds: lag.seconds)
  }

  /// The cursor also retains the entries of other origins. Their size is known only for whole ledgers, and an estimate must
  /// not cause a drop.
  private func backlogBytes(_ lag: LagState.Figures) -> Int64 {
    backlogBytes(after: state.acknowledged, local: lag.bytes)
  }

  private func backlogBytes(after position: Position, local: UInt64) -> Int64 {
    let log: TopicLog = topic.log
    guard let first = log.firstPosition(atOrAfter: log.position(after: position)) else { return 0 }
    return max(Int64(clamping: local), log.sizeOfLedgers(after: first))
  }

  private var canDrop: Bool {
    refillID == nil && state.skipOrder == nil && (state.stage.flow != nil || state.stage.purpose != nil)
  }

  /// A relay that lacks entries would block the regions behind it. They have at least its backlog, and drop theirs first.
  /// Only shortest paths count, so two regions never wait for each other.
  private var furthestDrop: Position {
    let plan: ReplicationPlan = topic.policies.plan
    return plan.indirectClusters.filter {
      plan.relay?.path(from: link.region, to: $0, through: plan.remoteClusters.contains)?.contains(link.remote) == true
    }.compactMap { topic.runningReplicators[$0]?.progress?.passed }.min() ?? .latest
  }

  func dropBacklog(_ cut: BacklogLimitState.Cut, within budget: DropBudget) {
    eventLoop.assertInEventLoop()
    guard canDrop, !drops.isRunning, let lag = state.figures(head: head, now: .now()) else { return }
    let maxBytes: Int64 = cut.bytes ?? .max
    let cutoffMs: Int64? = cut.seconds.flatMap { lag.seconds > $0 ? WallClock.nowMs() - Int64($0 * 1000) : nil }
    guard cutoffMs != nil || backlogBytes(lag) > maxBytes else { return }
    let furthest: Position = furthestDrop
    guard furthest > state.lastRead else { return }
    drops.begin()
    let (log, start, end): (TopicLog, Position, UInt64) = (topic.log, state.lastRead, head.localBytes)
    eventLoop.makeFutureWithTask {
      try await log.lastEntry(after: start) { entry in
        guard entry.position <= furthest else { return false }
        if log.sizeOfLedgers(after: entry.position) > maxBytes { return true }
        guard let before = EntryFilter.countersBefore(entry) else { return false }
        return end - min(end, before.bytes) > maxBytes || before.storedAtMs < cutoffMs ?? .min
      }.map(EntryFilter.place)
    }
    .flatMap { [self] last -> EventLoopFuture<Void> in
      guard let last else { return eventLoop.makeSucceededFuture(()) }
      let freed: Int64 = max(
        0, backlogBytes(lag) - backlogBytes(after: last.position, local: end - min(end, last.localBytes)))
      guard budget.spend(freed) || last.storedAtMs < cutoffMs ?? .min else { return eventLoop.makeSucceededFuture(()) }
      drops.claim(freed)
      return drop(through: last, since: cut.since)
    }
    .whenComplete { [self] result in
      guard state.stage != .stopped else { return }
      if case .failure(let error) = result {
        if drops.end(hasFailed: true) {
          logger.warning("failed to drop replication backlog; retrying", metadata: ["reason": "\(error)"])
        }
      } else {
        _ = drops.end(hasFailed: false)
      }
      saveProperties()
    }
  }

  private func drop(through last: ReplicatorState.EntryFacts, since: NIODeadline) -> EventLoopFuture<Void> {
    guard canDrop, last.position > state.lastRead, let lag = state.figures(head: head, now: .now()) else {
      return eventLoop.makeSucceededFuture(())
    }
    // The destination is owed none of the entries if all came from other regions.
    if last.storedAtMs != 0, last.localMessages == head.localMessages - lag.messages {
      pass(last, recording: nil)
      return eventLoop.makeSucceededFuture(())
    }
    topic.marks.note(.gap, towards: link.remote)
    let gap: ReplicationGap = drops.prepare(
      after: state.acknowledged, through: last.position, lastStored: state.lastStored, gaps: state.remote.gaps,
      since: since, nowMs: WallClock.nowMs())
    saveProperties()
    return eventLoop.makeFutureWithTask { [cursor] in try await cursor.flush() }.map { [self] in
      // Meanwhile a stream may have sent the entries, or moved the cursor back.
      guard canDrop, last.position > state.lastRead, gap.from <= state.acknowledged else { return }
      drops.commit(since: since)
      let known: Int64 = state.remote.gaps.count
      pass(last, recording: gap)
      guard state.remote.gaps.count > known else { return }
      logger.error(
        "replication gap: the backlog limit is dropping messages that will never reach the remote region",
        metadata: ["after": "\(gap.from)"])
    }
  }

  private func pass(_ last: ReplicatorState.EntryFacts, recording gap: ReplicationGap?) {
    // A read in progress could find its ledger trimmed, and Meridian 0.1 learns of gaps only when a stream opens.
    let reopens: Bool = state.isReading || (gap != nil && stream?.gapDelivery == .onOpen)
    if reopens { fail(state.epoch, "reopening the stream to drop backlog", isOfTopic: false) }
    audit.passed(last.position)
    perform(state.drop(through: last, recording: gap))
    if reopens { retryNow() }
    // Only closed ledgers are deleted.
    topic.log.rollOver(ifAtLeast: max(Self.smallestLedger, topic.log.sizeInBytes(from: last.position) / 4))
  }
}
