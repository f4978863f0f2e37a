import EventLoops
import Statistics
import TopicLog

/// Compares a topic of the active region with a standby's copy, to tell whether the standby may be elected.
/// Synchronous members are used on the topic's loop.
package struct StandbyCopy: Sendable {
  /// Producers can be made to wait for a standby that is less than this many seconds behind.
  private static let closeLag: Double = 2
  private static let farLag: Double = 5
  private static let catchUpTimeout: TimeAmount = .seconds(3)

  private let topic: Topic
  private let region: String

  package init(of topic: Topic, in region: String) { (self.topic, self.region) = (topic, region) }

  /// The regions that keep the topic's receipts waiting for too long.
  package static func stalledRegions(of topic: Topic) -> [String] { topic.quorum?.stalledRegions ?? [] }

  /// The regions that receipts have waited for longer than a round trip takes.
  package static func slowRegions(of topic: Topic) -> [String] { topic.quorum?.slowRegions ?? [] }

  /// The destination that is far behind while the only other one keeps up.
  package static func straggler(of topic: Topic) -> String? {
    guard topic.runningReplicators.count == 2, TopicRestore(topic).tag == nil else { return nil }
    let lags: [String: Double] = topic.runningReplicators.compactMapValues {
      ($0 as? any DrainableReplicator)?.unconfirmedBacklog?.seconds
    }
    // A quorum that waits for the region keeps it from missing an acknowledged message.
    guard lags.values.contains(where: { $0 < closeLag }), topic.sharedPolicies.value.replicationQuorum?.regions ?? 0 < 3
    else { return nil }
    return lags.first { $0.value >= farLag }?.key
  }

  /// The regions that lack messages which their cursors have passed, and why.
  package static func losses(of topic: Topic) -> [(region: String, reason: String)] {
    topic.replicators.all.compactMap { replicator in
      guard let progress = replicator.progress, let reason = loss(progress, of: topic) else { return nil }
      return (progress.region, reason)
    }
  }

  private static func loss(_ progress: ReplicatorProgress, of topic: Topic) -> String? {
    guard TopicRestore(topic).tag == nil else { return nil }
    if progress.hasLostEntries { return "it has lost messages, which are being sent again" }
    if let order = topic.refillOrder, order.purpose == .refill, order.region == progress.region {
      return "it is being refilled"
    }
    // Once this region has deleted the messages too, a failover cannot lose them. What an operator has skipped is
    // not owed to the standby, and no refill would bring it.
    let hasGap: Bool = progress.gaps.contains { gap in
      !gap.isIntended && topic.history.first(after: gap.from).map(gap.contains) == true
    }
    return hasGap ? "it has a replication gap" : nil
  }

  /// Why producers cannot be made to wait for the standby yet; nil if they can.
  package var obstacle: String? {
    guard isDestination else { return nil }
    guard let replicator = topic.runningReplicators[region], let progress = replicator.progress,
      let drainable = replicator as? any DrainableReplicator
    else { return "replication has not started" }
    if let reason = Self.loss(progress, of: topic) ?? drainable.stallReason { return reason }
    guard drainable.knowsDestination || replicator.isResting, let backlog = drainable.unconfirmedBacklog else {
      return "the backlog is not known yet"
    }
    return backlog.seconds < Self.closeLag ? nil : "\(backlog.messages) messages have not been replicated"
  }

  /// Waits until the standby has all that the topic stores now. Returns nil then, or else what is missing.
  package func catchUp() async -> String? {
    let mark: Position = await topic.eventLoop.perform { topic.log.lastConfirmed }
    let deadline: NIODeadline = .now() + Self.catchUpTimeout
    while let missing = await topic.eventLoop.perform({ shortfall(through: mark) }) {
      guard .now() < deadline, !Task.isCancelled else { return missing }
      await pauseUnlessCancelled(for: .milliseconds(25))
    }
    return nil
  }

  private var isDestination: Bool {
    topic.sharedPolicies.value.plan.remoteClusters.contains(region) && TopicRestore(topic).tag == nil
  }

  private func shortfall(through mark: Position) -> String? {
    // The next owner may already have messages that this one does not know.
    guard topic.state != .closed, !topic.log.isTakenOver else { return "the topic is being unloaded" }
    guard isDestination else { return nil }
    if let obstacle { return obstacle }
    guard topic.quorum?.survivesReload != false else { return "the replication quorum is not in force yet" }
    let passed: Position = topic.runningReplicators[region]?.progress?.passed ?? .earliest
    return topic.history.first(after: passed) ?? .latest > mark ? nil : "messages have not been confirmed"
  }
}
