import Catalog
import TopicLog
import Topics

/// The gaps of a region that lacks this one's restored entries, which no stream carries.
extension Replicator {
  /// A refill compares only its sources, and a stream that opened before its end has found nothing missing.
  func checkOmittedRegion() {
    let isOmitted: Bool = topic.inboundRefill?.sources.contains(link.remote) == false
    guard exchange(&following.isOmittedFromRefill, with: isOmitted), !isOmitted, topic.inboundRefill == nil,
      state.remote.incarnation != nil, lacksRestored, let restored: Position = topic.restoredThrough,
      state.lastStored != nil || topic.policies.applied.replicationStartPoint == .earliest,
      stream != nil || topic.policies.plan.relay == nil,
      !state.remote.gaps.records.contains(where: { $0.contains(restored) })
    else { return }
    if state.stage.flow != nil { fail(state.epoch, ReplicatorState.Reason.reportingGap, isOfTopic: false) }
    noteGap(after: Position(ledgerID: state.lastStored?.ledgerID ?? 0, entryID: -1), through: restored)
  }

  /// A stream withdraws the gaps of a copy that it finds empty in a refill. With restored entries, lanes fill the copy first.
  func withdrawGapsOfEmptyCopy() {
    guard owesHistory, topic.restoredThrough != nil,
      relay?.table.marks[link.remote]?.watermark(of: localOrigin).position == .earliest, state.withdrawGaps()
    else { return }
    saveProperties()
    relay?.renewGrant()
  }
}
