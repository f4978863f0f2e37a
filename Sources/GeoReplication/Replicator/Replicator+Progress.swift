import EventLoops
import Statistics
import TopicLog
import Topics

extension Replicator {
  var progress: ReplicatorProgress? {
    // A replicator that has violated an invariant is stopped, and its state proves nothing.
    guard state.stage != .stopped else { return nil }
    var progress: ReplicatorProgress = ReplicatorProgress(
      region: link.remote, passed: state.acknowledged, watermark: state.lastStored, gaps: state.remote.gaps.records,
      reason: pauseWatch.isPaused ? "replication is paused" : state.reason)
    progress.promised = confirmations.promised(for: state.lastStored)
    progress.hasLostEntries =
      confirmations.areOwedAgain(after: state.acknowledged) && topic.history.first(after: state.acknowledged) != nil
    progress.vouched = vouchedRange
    return progress
  }
}

extension Replicator: PacingReplicator {
  func flow(now: NIODeadline) -> ReplicationFlow? {
    let status: LinkStatus = link.status
    // A stream that is being opened counts, or a new topic would start with an unpaced burst.
    guard following.isIndirect || status.isUp && !state.stage.isBackingOff, !pauseWatch.isPaused,
      transactionObstacle == nil
    else { return nil }
    let lag: LagState.Figures? = lag(now: now)
    guard lag != nil || state.lastStored == nil else { return nil }
    return ReplicationFlow(
      confirmedBytes: Int(clamping: head.localBytes - min(head.localBytes, lag?.bytes ?? .max)),
      lag: .milliseconds(Int64(min(lag?.seconds ?? 0, 1e6) * 1000)),
      // Relays pass confirmations on at intervals.
      roundTrip: following.isIndirect ? .seconds(3) : status.pathRoundTrip + .milliseconds(20))
  }
}
