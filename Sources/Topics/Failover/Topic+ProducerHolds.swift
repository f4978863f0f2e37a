import Catalog
import EventLoops
import Failover
import Subscriptions
import TopicLog

extension Topic {
  /// The backlogs for which a producer that comes now is refused. On the loop.
  package var producerHolds: [ProducerHolds.Hold] {
    var holds: [ProducerHolds.Hold] = backlog.blockingSubscriptions(nowMs: WallClock.nowMs()).map {
      ProducerHolds.Hold(
        on: name, subscription: $0.subscription.name, isReplicated: $0.subscription.isReplicated, quota: $0.quota)
    }
    if let region = producers.regionAtBacklogLimit { holds.append(ProducerHolds.Hold(on: name, backlogTo: region)) }
    return holds
  }
}

extension IdleTopic {
  /// The backlogs for which the loaded topic would refuse a producer. A message is at least as old as the end of its ledger.
  package func producerHolds(of name: TopicName, _ policies: EffectivePolicies, nowMs: Int64) -> [ProducerHolds
    .Hold]
  {
    let (bySize, byAge): (String, String) = (BacklogQuota.destinationStorage, BacklogQuota.messageAge)
    return subscriptions.compactMap { one -> ProducerHolds.Hold? in
      guard one.cursor.messageBacklog.entries > 0, let next: Position = one.cursor.next else { return nil }
      let seconds: Int64 = (nowMs - (log.closedAtMs(next) ?? nowMs)) / 1000
      let isLarge: Bool = policies.holdingLimit(bySize).map { one.cursor.messageBacklog.bytes >= $0 } ?? false
      let isOld: Bool = policies.holdingLimit(byAge).map { seconds >= $0 } ?? false
      guard isLarge || isOld else { return nil }
      return ProducerHolds.Hold(
        on: name, subscription: one.name, isReplicated: policies.replicates(one.cursor.properties),
        quota: isLarge ? bySize : byAge)
    }
  }
}

extension EffectivePolicies {
  package var hasHoldingQuota: Bool { backlogQuotas.keys.contains { holdingLimit($0) != nil } }

  fileprivate func holdingLimit(_ type: String) -> Int64? { backlogQuotas[type]?.holdingLimit(as: type) }
}
