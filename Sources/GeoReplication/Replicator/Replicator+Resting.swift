import EventLoops
import TopicLog

/// A stream to a topic that nobody uses here, and of which the region has everything, would only keep the region from deleting
/// its own.
extension Replicator {
  /// Kept with the cursor until the next stream is open: the region may have deleted the topic since.
  private static let restedProperty = "meridian.rested"

  var isResting: Bool { isAtRest && link.status.isUp }

  /// Whether the region has been left alone since the last stream: what it had then, it may have forgotten.
  var hasRested: Bool { cursor.properties[Self.restedProperty] != nil }

  /// Whether the link leads to another life of the region than the last stream did: that has nothing of the topic.
  private var isRegionNew: Bool { link.remoteIncarnation.map { $0 != remoteIncarnation } ?? false }

  /// Goes on resting after the topic was loaded again, if nothing has come since.
  func beginsAtRest() -> Bool {
    guard hasRested, cursor.markDelete >= topic.log.lastConfirmed else { return false }
    // Before the look: a link that comes up after it says so.
    link.register(self)
    guard !isRegionNew else { return false }
    isAtRest = true
    cursor.readPosition = cursor.markDelete
    reportRest()
    return true
  }

  func rest() {
    eventLoop.assertInEventLoop()
    guard !isAtRest, state.phase == .streaming, state.inFlightCount == 0, pendingSkip == nil,
      state.acknowledged >= topic.log.lastConfirmed
    else { return }
    isAtRest = true
    perform(state.stop(reason: ""))
    cursor.properties[Self.restedProperty] = 1
  }

  /// That nothing more comes counts in the other region as long as the connection over which it was said. Where a topic with
  /// subscriptions may end, it is said again.
  func reportRest() {
    guard isAtRest, topic.policies.deletesCaughtUp, link.status.isUp, link.remoteIncarnation != nil else { return }
    isReporting = true
    wake()
  }

  /// A region that loads its topic again forgets what it was told. Each report counts as a use there, so the pauses double until
  /// one is long enough for the topic to end.
  func repeatReport(now: NIODeadline) {
    guard isAtRest, topic.policies.deletesCaughtUp else {
      if !isReporting { nextReport = nil }
      return
    }
    guard let last = nextReport else {
      let pause = TimeAmount.seconds(4 * Int64(min(max(1, topic.policies.inactiveSeconds), 86_400)))
      nextReport = (now + pause, pause)
      return
    }
    guard now >= last.due else { return }
    nextReport = (now + last.pause + last.pause, last.pause + last.pause)
    reportRest()
  }

  /// The region has no such topic any more. Returns false if it is needed again.
  func restAgain() -> Bool {
    isReporting = false
    guard state.acknowledged >= topic.log.lastConfirmed else { return false }
    isAtRest = true
    perform(state.stop(reason: ""))
    return true
  }

  /// A region that was set up anew is given what it had.
  func wakeIfRegionIsNew() {
    if isRegionNew { wake() }
  }

  func wake() {
    guard isAtRest else { return }
    isAtRest = false
    // It is the topic that lets it rest again.
    topic.wakeMaintenance()
    perform(state.start(now: .now()))
  }
}
