import EventLoops
import Failover
import TopicLog
import Topics

extension Replicator: OwingSender {
  func holdings(for destination: OwedEntries.Origin) -> [OwedEntries.Holding] {
    // A direct stream rewinds only when it opens, which it does after the lanes with the restored entries.
    let awaitsStream: Bool =
      refillID != nil && following.resumedOrderID != refillID && !following.isIndirect && obstructingPause == nil
      && topic.restoredThrough != nil
    let mayRewind: Bool =
      owesHistory || awaitsStream || state.lastStored != nil && state.remote.isNew(destination.incarnation)
    guard mayRewind || unconfirmedBacklog?.messages != 0 else { return [] }
    wake()
    let isStalled: Bool =
      obstructingPause != nil || transactionObstacle != nil
      || (following.isIndirect ? sample(now: .now()).isBlocked : state.stage.flow == nil || state.refusals > 0)
    var holding: OwedEntries.Holding = OwedEntries.Holding(
      .init(region: link.region, incarnation: link.incarnation), last: topic.log.lastConfirmed,
      isStalled ? .stalled : .sending)
    // In a refill, the cursor can still move back. Only a request for a turn then shows which epoch is next.
    if !mayRewind, !lacksRestored, refillID == nil || obstructingPause != nil, let oldestEpoch,
      oldestEpoch.after <= state.acknowledged
    {
      holding.fromEpoch = Int(oldestEpoch.epoch)
    }
    return [holding]
  }
}
