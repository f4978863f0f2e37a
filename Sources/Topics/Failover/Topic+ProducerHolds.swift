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
    subscriptions.compactMap { one -> ProducerHolds.Hold? in
      guard one.cursor.messageBacklog.entries > 0, let next: Position = one.cursor.next else { return nil }
      let seconds: Int64 = (nowMs - (log.closedAtMs(next) ?? nowMs)) / 1000
      guard let quota = policies.holdingQuota(bytes: one.cursor.messageBacklog.bytes, seconds: seconds) else {
        return nil
      }
      return ProducerHolds.Hold(
        on: name, subscription: one.name, isReplicated: policies.replicates(one.cursor.properties),
        quota: quota)
    }
  }
}

extension EffectivePolicies {
  /// The type of the quota under which a backlog of this size and age keeps producers out.
  package func holdingQuota(bytes: Int64, seconds: Int64) -> String? {
    for (type, amount) in [(BacklogQuota.destinationStorage, bytes), (BacklogQuota.messageAge, seconds)] {
      if let limit = backlogQuotas[type]?.holdingLimit(as: type), amount >= limit { return type }
    }
    return nil
  }
}
