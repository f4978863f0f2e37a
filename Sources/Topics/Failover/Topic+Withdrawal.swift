import Catalog
import Compaction
import EventLoops
import Telemetry
import TopicLog

/// Carries out the ``WithdrawalRule``. On the topic's loop.
extension Topic {
  /// Until the withdrawal is durable, its messages are neither sent nor skipped.
  package var isSavingWithdrawal: Bool { fence?.isSavingWithdrawal == true }

  /// Withdraws the late messages if that is due. Returns whether the stream to `region` should wait for the decision.
  /// - Parameters:
  ///   - promised: the election term that the region has reported on that stream.
  ///   - backlogSeconds: the age of the oldest message that a region lacks; nil if it is unknown.
  package func reviewLateMessages(
    for region: String, promised: Int64?, destination: (String) -> WithdrawalRule.Destination,
    backlogSeconds: (String) -> Double?
  ) -> Bool {
    guard let fence, let quorum, let unsettled = quorum.unsettled else { return false }
    guard fence.home.region != localCluster else {
      // A stream can open before the news of the election arrives. A drain must not wait for that news.
      return fence.home.transition == nil && quorum.mayHaveLostElection(to: region, promised: promised)
    }
    guard fence.home.isLosslessElection(from: localCluster), destination(region) != .doubtful else { return false }
    let compaction: TopicCompaction? = compactor.current
    let isCompacting: Bool = compaction?.isRunning == true || compaction?.isUnfinished == true
    let rule = WithdrawalRule(
      home: fence.home, local: localCluster, unsettled: unsettled,
      destinations: Dictionary(uniqueKeysWithValues: policies.plan.remoteClusters.map { ($0, destination($0)) }),
      hasEnteredEpoch: fence.hasEntered, compactedThrough: isCompacting ? nil : compaction?.view.horizon ?? .earliest)
    switch rule.verdict {
    case .deliver: return false
    case .wait: return true
    case .withdraw(let start):
      guard start < writer.position, state != .closed else { return false }
      // Only the winner's watermark says which messages got no receipt, and a restore to the last seconds looks like a restart.
      let age: Double? = unsettled.isExact ? nil : fence.home.region.flatMap(backlogSeconds) ?? .infinity
      guard let wasRestored = wasWinnerRestored(fence, orRestartedWithin: age) else { return true }
      guard !wasRestored else { return false }
      withdraw(after: start, fence)
      quorum.forgetUnsettled(through: writer.position)
      return true
    }
  }

  /// Its watermark would then be below messages that got a receipt. Nil until it has answered.
  private func wasWinnerRestored(_ fence: TopicFence, orRestartedWithin seconds: Double?) -> Bool? {
    let home: NamespaceHome = fence.home
    guard let inquiry = restoreInquiry, let winner = home.region else { return false }
    if let check = fence.winnerCheck, check.epoch == home.epoch { return check.wasRestored }
    fence.winnerCheck = (home.epoch, nil)
    Task(on: eventLoop) {
      // After a failure, the next review asks again.
      let answer: Bool? = try? await inquiry.wasRestored(
        winner, in: name.namespace, sinceMs: home.sinceMs, orRestartedWithin: seconds)
      fence.winnerCheck = answer.map { (home.epoch, $0) }
    }
    return nil
  }

  private func withdraw(after start: Position, _ fence: TopicFence) {
    logger.info(
      "withdrawing the messages that got no receipt before the election",
      metadata: ["after": "\(start)", "through": "\(writer.position)"])
    WithdrawnMessages.write(
      after: start, through: writer.position, epoch: fence.home.epoch, trimmedThrough: log.trimmedThrough,
      into: &progressCursor.properties)
    // At once, so that no compaction takes the messages meanwhile.
    log.withdraw(WithdrawnMessages(properties: progressCursor.properties, trimmedThrough: log.trimmedThrough))
    fence.isSavingWithdrawal = true
    Task(on: eventLoop) {
      while fence.isSavingWithdrawal, state != .closed {
        do {
          try await progressCursor.flush()
          fence.isSavingWithdrawal = false
        } catch {
          logger.warning("failed to save the withdrawal of late messages", metadata: ["reason": "\(error)"])
          await pauseUnlessCancelled(for: .seconds(1))
        }
      }
    }
  }
}
