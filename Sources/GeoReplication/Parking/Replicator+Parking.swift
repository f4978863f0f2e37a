import EventLoops
import TopicLog
import Topics

extension Replicator: ParkableReplicator {
  var obstacle: ReplicationObstacle? { link.obstacle(for: topic.name) }

  var parkedBacklog: ParkedBacklog? {
    guard let obstacle, isWaiting(behind: obstacle), let lag = reportedLag(now: .now()),
      obstacle == .unreachable || lag.messages > 0
    else { return nil }
    return ParkedBacklog(
      messages: lag.messages, bytes: lag.bytes, ageMs: Int64(min(lag.seconds * 1000, 1e15).rounded(.up)),
      measuredAtMs: WallClock.nowMs())
  }

  var sendableEntries: Int64 {
    obstacle != nil || state.isStuck || state.refusals >= configuration.failuresUntilBlocked ? 0 : cursor.backlogEntries
  }

  /// Only a loaded topic reports gaps and faults, and compares its log with that of Apache Pulsar.
  private func isWaiting(behind obstacle: ReplicationObstacle) -> Bool {
    guard state.stage != .notStarted, state.stage != .stopped, state.inFlightCount == 0, state.skipOrder == nil,
      !state.isStuck, state.remote.gaps.count == 0, !drops.isRunning, !isSavedInView, relay == nil,
      state.remote.incarnation != nil || state.lastStored == nil
    else { return false }
    if state.remote.incarnation != nil, state.remote.isNew(link.remoteIncarnation) { return false }
    return obstacle == .unreachable ? state.stage.flow == nil : state.refusals < configuration.failuresUntilBlocked
  }

  func park() {
    guard case .paused? = obstacle, !isParked else { return }
    isParked = true
    abandonStream()
  }

  /// Called every second.
  func unparkIfNeeded() {
    guard isParked else { return }
    if case .paused? = obstacle, topic.usage.idleSinceMs != nil, !topic.owesReports(to: link.remote) { return }
    isParked = false
    if state.stage.isConnecting { abandonStream() }
    retryNow()
  }
}
