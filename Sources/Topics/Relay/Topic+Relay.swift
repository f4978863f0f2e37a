import Access
import Catalog
import EventLoops
import PulsarWire
import Statistics
import TopicLog

/// The topic's side of relaying. Synchronous members are used on its loop.
extension Topic {
  package var relay: (any TopicRelay)? { replicators.relay }
  /// What the topic forwards, for each origin and destination.
  package var relayStats: [RelayStats] { relay?.stats ?? [] }
  /// The order that covers this topic.
  package var refillOrder: RefillOrder? { replicators.refillOrder }
  /// The cursor that the relay's state is saved with.
  package var relayCursor: TopicCursor { progressCursor }

  /// The last entry of the log, and the origin's watermark at that entry.
  package func end(of origin: OriginKey) -> (local: Position, stamp: OriginStamp) {
    (progress.position, progress.judge.origins.stamp(origin))
  }

  package func streams(of origin: OriginKey) -> (hasDirect: Bool, relay: String?) {
    (inbound.stream(of: origin) != nil, inbound.relayStream(of: origin)?.spec.sendingRegion)
  }

  /// Starts, updates or ends the relay as the policies say.
  func applyRelayPolicies() {
    let order: RefillOrder? = sharedPolicies.value.applied[PolicyTable.shared.refill]
    replicators.refillOrder = order?.covers(name) == true ? order : nil
    if sharedPolicies.value.plan.relay != nil || refillOrder != nil {
      replicators.relay = relay ?? (replicators.factory as? any TopicRelayFactory)?.makeRelay(topic: self)
      relay?.policyChanged()
    } else {
      replicators.relay.take()?.stop()
      if progressCursor.relay != nil { (progressCursor.relay, progressCursor.isActive) = (nil, false) }
    }
    for producer in producers.values {
      guard let origin = producer.spec.relayedOrigin else { continue }
      do { try requireRelay(producer, of: origin) } catch { disconnect(producer) }
    }
  }

  // MARK: Inbound streams

  /// Attaches a relay's stream in place of the previous relay's. The origin's own stream stays, as it may only be slow.
  func attachRelayStream(_ producer: TopicProducer, of origin: OriginKey) throws(BrokerError) {
    try requireRelay(producer, of: origin)
    if let gap = try relay?.relayOpened(producer.spec.sendingRegion ?? "", of: origin) {
      noteGaps([gap], from: origin.region)
      producer.hasUnsavedGap = true
    }
    if let old = inbound.relayStream(of: origin) { disconnect(old) }
    inbound.turns.relayOpened(of: origin, beside: inbound.stream(of: origin)?.id)
    inbound.connect(producer)
  }

  /// The origin's own stream has opened or has delivered, so no relay is needed.
  func dismissRelay(of origin: OriginKey) {
    relay?.originReturned(origin)
    if let stream = inbound.relayStream(of: origin) { disconnect(stream) }
  }

  /// Closes the stream unless it may append now.
  func takeTurn(_ producer: TopicProducer, of origin: OriginKey) {
    guard !producer.isClosed else { return }
    if !producer.isRelay { dismissRelay(of: origin) }
    let pushed: OriginPosition = progress.judge.origins.pushed(origin)
    if isBehindLocalEntries(origin)
      || !inbound.turns.take(origin, by: producer.id, isCurrent: producer.resume == pushed)
    {
      disconnect(producer)
    }
  }

  private func requireRelay(_ producer: TopicProducer, of origin: OriginKey) throws(BrokerError) {
    let carrier: String = producer.spec.sendingRegion ?? ""
    guard relay?.accepts(origin, from: carrier) == true else {
      throw BrokerError(.notAllowed, "Region \(localCluster) does not accept \(carrier) as a relay for \(origin)")
    }
    // An order names regions that may have left the policies long ago.
    if refillOrder?.region != localCluster { try policies.plan.requireAccepted(origin.region, name) }
    guard !isBehindLocalEntries(origin) else {
      throw BrokerError(
        .notAllowed,
        "Topic \(name) has new messages of \(localCluster), so its earlier ones cannot be restored in order")
    }
  }

  private func isBehindLocalEntries(_ origin: OriginKey) -> Bool {
    origin.incarnation == incarnation && origin.region == localCluster && progress.pushedCounters.localMessages > 0
  }
}
