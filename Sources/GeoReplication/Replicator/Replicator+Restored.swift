import Catalog
import TopicLog
import Topics

/// The gaps of a region that lacks this one's restored entries, which no stream carries.
extension Replicator {
  /// Whether the cursor must look as if no stream had been opened, so that the check also follows a crash or an unloading.
  var awaitsRestoredCheck: Bool { following.isOmittedFromRefill && topic.restoredThrough != nil }

  /// A refill compares only its sources. Any other region is checked by the first stream, so one that was earlier must not count.
  func checkOmittedRegion() {
    let wasAwaiting: Bool = awaitsRestoredCheck
    following.isOmittedFromRefill =
      topic.inboundRefill?.sources.contains(link.remote) == false && topic.localCounters.messages == 0
    guard awaitsRestoredCheck ? cursor.properties[.incarnation] != nil : wasAwaiting else { return }
    // Relays deliver restored entries to a region without a stream.
    if !awaitsRestoredCheck, lacksRestored, state.remote.incarnation != nil,
      stream != nil || topic.policies.plan.relay == nil
    {
      if stream != nil { fail(state.epoch, "reopening the stream after a refill", isOfTopic: false) }
      state.forgetRemote()
      wake()
    }
    saveProperties()
    flushProperties()
  }

  /// A stream withdraws the gaps of a copy that it finds empty in a refill. With restored entries, lanes fill the copy first.
  func withdrawGapsOfEmptyCopy() {
    guard refillID != nil, refillID != following.resumedOrderID, let restored: Position = topic.restoredThrough,
      relay?.table.marks[link.remote]?.watermark(of: localOrigin).position == .earliest,
      state.withdrawGaps(owing: topic.localCounters.messages > 0 ? max(state.acknowledged, restored) : restored)
    else { return }
    saveProperties()
    relay?.renewGrant()
  }
}
