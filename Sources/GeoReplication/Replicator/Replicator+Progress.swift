import Statistics
import TopicLog
import Topics

extension Replicator {
  var progress: ReplicatorProgress? {
    // A replicator that has violated an invariant is stopped, and its state proves nothing.
    guard state.stage != .stopped else { return nil }
    return ReplicatorProgress(
      region: link.remote, passed: state.acknowledged, watermark: state.lastStored, gaps: state.remote.gaps.records,
      reason: pauseWatch.isPaused ? "replication is paused" : state.reason)
  }
}
