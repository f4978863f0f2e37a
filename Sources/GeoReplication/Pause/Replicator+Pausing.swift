import Catalog
import Statistics
import Topics

/// A paused replicator keeps its stream, and stops at the first entry that it would send. Entries in flight are therefore
/// confirmed instead of resent, and skipping, gap reports and idle unloading work as usual.
extension Replicator {
  /// The pause that keeps the topic's messages from the region.
  var obstructingPause: ReplicationPause? {
    guard pauseWatch.isPaused || following.isIndirect else { return nil }
    return link.policies.cachedPauses.obstacle(
      for: ReplicationPause.Scope(topic: topic.name.partitionedTopic), to: link.remote, plan: topic.policies.plan)
  }

  func refreshPause() {
    guard pauseWatch.refresh(topic.name, on: link) else { return }
    pausedAfter = nil
    // Even if another region was paused: this one must not get entries under a grant that lets it relay them there.
    relay?.renewGrant()
  }

  func describePause(in sample: inout ReplicatorSample) {
    guard sample.lag?.messages != 0, let pause = obstructingPause else { return }
    sample.isPaused = true
    // Relays confirm nothing during a pause, which is not a fault.
    if following.isIndirect, following.contradicted == nil { sample.isBlocked = false }
    if !sample.isBlocked { sample.reason = "replication \(pause.scope) is paused" }
  }
}
