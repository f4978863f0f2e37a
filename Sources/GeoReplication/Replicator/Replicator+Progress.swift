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
