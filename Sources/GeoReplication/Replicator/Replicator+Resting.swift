import EventLoops
import TopicLog
import Topics

/// Closes the stream of a topic without clients, and opens it again when the topic is used.
extension Replicator {
  var isResting: Bool {
    state.stage.isIdle && (link.status.isUp || following.isIndirect) && !state.remote.isNew(link.remoteIncarnation)
  }

  func rest() { rest(expectsCopy: false) }

  private func rest(expectsCopy: Bool) {
    eventLoop.assertInEventLoop()
    let actions = state.rest(head: topic.log.lastConfirmed, needsStream: !following.isIndirect)
    guard !actions.isEmpty else { return }
    state.expectCopy(expectsCopy)
    perform(actions)
    saveProperties()
  }

  func settle() { if canSettle { rest(expectsCopy: topic.usage.needsCopies) } }

  func allowDeletion() {
    guard state.remote.expectsCopy else { return }
    state.expectCopy(false)
    saveProperties()
  }

  var isSettled: Bool { state.stage.isIdle && canSettle }

  /// Apache Pulsar cannot tell that a topic without a stream is still needed, and only a loaded topic reports its gaps.
  private var canSettle: Bool {
    state.remote.incarnation != nil && !state.remote.isNew(link.remoteIncarnation) && state.remote.gaps.count == 0
  }

  func wake() {
    guard state.stage.isIdle || state.stage.isReportingIdle else { return }
    guard
      !state.isCopyDeleted || needsCopy(in: link.remoteIncarnation ?? state.remote.incarnation)
        || RemoteCopy(of: topic, in: link.remote).isSending
    else { return }
    // The topic's maintenance lets the replicator rest again.
    topic.maintenance.wake()
    if cursor.properties[.settled] != nil { saveProperties() }
    perform(state.wake())
  }

  /// The remote region trusts the report that no more entries will come only while its connection lasts. The report matters
  /// only where a topic may be deleted with its subscriptions.
  func reportIdle() {
    guard state.stage.isIdle, !following.isIndirect, topic.policies.deletesCaughtUp, link.status.isUp,
      link.remoteIncarnation != nil
    else {
      return
    }
    topic.maintenance.wake()
    perform(state.reportIdle())
  }

  func repeatIdleReport(now: NIODeadline) {
    guard state.stage.isIdle else { return }
    let pause = TimeAmount.seconds(4 * Int64(min(max(1, topic.policies.inactiveSeconds), 86_400)))
    if state.isIdleReportDue(now: now, firstPause: topic.policies.deletesCaughtUp ? pause : nil) { reportIdle() }
  }
}
