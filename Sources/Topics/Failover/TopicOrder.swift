import Access
import Bytes
import Catalog
import EventLoops
import Failover
import TopicLog

/// A replicator or a relay, as the destination's ``EpochMerge`` sees it. On the topic's loop.
package protocol OwingSender {
  /// The entries that it has yet to send.
  func holdings(for destination: OwedEntries.Origin) -> [OwedEntries.Holding]
}

/// The part of a topic that gives inbound streams their turns, and tells other regions what it owes them. On the topic's loop.
package struct TopicOrder: Sendable {
  struct State {
    fileprivate var merge: Boxed<EpochMerge>?
  }

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  // MARK: In a sender

  package func owed(to destination: OwedEntries.Origin) throws(BrokerError) -> OwedEntries {
    try topic.requireOpen()
    var holdings: [OwedEntries.Holding] = watermarks.map { OwedEntries.Holding($0.origin, last: $0.last, .none) }
    holdings += (topic.relay as? any OwingSender)?.holdings(for: destination) ?? []
    let plan: ReplicationPlan = topic.sharedPolicies.value.plan
    if topic.localCounters.messages > 0, !plan.deniedClusters.contains(destination.region) {
      let unstarted: OwedEntries.Holding = OwedEntries.Holding(
        local, last: topic.log.lastConfirmed, plan.remoteClusters.contains(destination.region) ? .sending : .unlisted)
      holdings +=
        (topic.runningReplicators[destination.region] as? any OwingSender)?.holdings(for: destination) ?? [unstarted]
    }
    var owed: OwedEntries = OwedEntries(incarnation: topic.incarnation, holdings: holdings)
    owed.orderID = topic.refillOrder?.id
    return owed
  }

  // MARK: In a destination

  package var copy: EpochMerge.Copy {
    var copy: EpochMerge.Copy = EpochMerge.Copy()
    copy.home = topic.fence?.home ?? NamespaceHome()
    copy.order = topic.refillOrder.flatMap { $0.region == topic.localCluster ? $0 : nil }
    for (origin, last) in watermarks {
      (copy.watermarks[origin], copy.admitted[origin]) = (last, Int(admittedEpoch(of: OriginKey(origin))))
    }
    return copy
  }

  /// The regions that may owe entries which precede the request's. Throws unless `sender` has a stream of that origin.
  package func regionsToAsk(about request: TurnRequest, from sender: String) throws(BrokerError) -> [String] {
    let key: OriginKey = OriginKey(request.origin)
    guard
      [topic.inbound.stream(of: key), topic.inbound.relayStream(of: key)].contains(where: {
        $0?.spec.sendingRegion == sender
      })
    else { throw .notReady("Topic \(topic.name) has no such stream from \(sender): reopen the replication stream") }
    let (copy, plan): (EpochMerge.Copy, ReplicationPlan) = (copy, topic.sharedPolicies.value.plan)
    guard !copy.isExempt(request) else { return [] }
    let named: [String] = request.regions.prefix(ReplicationQuorum.maximumRegions).filter(NamespaceName.isValidPart)
    return plan.remoteClusters.union(named + plan.relayNeighbors).union(topic.inbound.connectedRegions)
      .filter { plan.acceptedClusters?.contains($0) != false }.union(copy.order?.sources ?? [])
      .subtracting([topic.localCluster, sender] + (copy.order?.lostRegions ?? [])).sorted()
  }

  /// What the stream must wait for; nil if it may send.
  package func obstacle(to request: TurnRequest, _ survey: EpochMerge.Survey) throws(BrokerError) -> String? {
    try topic.requireOpen()
    var (merge, survey): (EpochMerge, EpochMerge.Survey) = (topic.orderState.merge?.value ?? EpochMerge(), survey)
    survey.answers[local.region] = OwedEntries(incarnation: local.incarnation)
    let copy: EpochMerge.Copy = copy
    let obstacle: String? = merge.obstacle(
      to: request, copy, survey, patience: TimeAmount(topic.configuration.failoverOrderWait), now: .now())
    topic.orderState.merge = Boxed(merge)
    // If a crash loses this, the stream only asks again.
    if obstacle == nil, request.epoch > copy.admitted[request.origin] ?? -1 {
      topic.progressCursor.properties[.admittedEpoch, for: Self.part(OriginKey(request.origin))] =
        request.epoch > 0 ? Int64(request.epoch) : nil
    }
    return obstacle
  }

  func admittedEpoch(of origin: OriginKey) -> UInt32 {
    UInt32(clamping: topic.progressCursor.properties[.admittedEpoch, for: Self.part(origin)] ?? 0)
  }

  private var local: OwedEntries.Origin {
    OwedEntries.Origin(region: topic.localCluster, incarnation: topic.incarnation)
  }

  private var watermarks: [(origin: OwedEntries.Origin, last: Position)] {
    topic.watermarks.filter { !$0.key.isPulsar && $0.value > .none }.sorted { $0.key.description < $1.key.description }
      .map {
        (OwedEntries.Origin($0), Position(ledgerID: $1.ledgerID, entryID: $1.entryID))
      }
  }

  private static func part(_ origin: OriginKey) -> String { "\(origin.region)/\(origin.incarnation)" }
}

extension OwedEntries.Origin {
  package init(_ key: OriginKey) { self.init(region: key.region, incarnation: key.incarnation) }
}

extension OriginKey {
  init(_ origin: OwedEntries.Origin) { self.init(region: origin.region, incarnation: origin.incarnation) }
}
