import EventLoops
import TopicLog
import Topics

/// A topic that the remote region has deleted stays deleted there until this region has a use for the copy. Two regions would
/// otherwise keep creating it for each other.
extension Replicator {
  /// Whether a stream to this incarnation must create the topic if it is missing.
  func needsCopy(in incarnation: UInt64?) -> Bool {
    guard state.owesNothing(to: incarnation, head: topic.log.lastConfirmed), refillID == nil, !recreatesCopy else {
      return true
    }
    return RemoteCopy(of: topic, in: link.remote).isNeeded(wasUnused: state.remote.wasIdle && !state.remote.expectsCopy)
  }

  /// Records the gap here. The remote gets the record from the stream that next finds or creates the topic.
  func acceptDeletion(found stream: OutboundStream) {
    let incarnation: UInt64? = state.remote.incarnation
    findOwed(by: incarnation, hasEntries: false).whenComplete { [weak self] result in
      guard let self, isOpening(stream.epoch), self.stream === stream else { return stream.close() }
      if case .success(.history?) = result { recreatesCopy = true }
      guard case .success(let owed) = result, !needsCopy(in: incarnation) else { return abandonStream() }
      prepareResuming(at: nil, owed: owed, of: incarnation)
      confirmations.note(.withheld, through: .earliest)
      perform(
        state.copyWasDeleted(
          epoch: stream.epoch, firstAvailable: firstAvailable, head: topic.log.lastConfirmed,
          owed: owed ?? .backlog(.deleted), nowMs: WallClock.nowMs()))
      saveProperties()
      relay?.renewGrant()
    }
  }
}
