import Access
import Catalog
import Statistics
import TopicLog

/// Keeps clients and streams out of a topic while its region is being refilled. On the topic's loop.
extension Topic {
  /// The order that refills this copy.
  package var inboundRefill: RefillOrder? {
    guard sharedPolicies.value.hasRefill, let order = sharedPolicies.value.applied[PolicyTable.shared.refill],
      order.purpose == .refill, order.region == localCluster, order.covers(name)
    else { return nil }
    return order
  }

  func requireNoRefillHold(of kind: TopicProducer.Kind) throws(BrokerError) {
    guard let order = inboundRefill else { return }
    switch kind {
    case .client: if order.holdsProducers { throw refusal(of: "producers", by: order) }
    case .stream(let origin, _) where order.stage == .history && order.isHistory(of: origin.region): return
    case .stream, .pulsarReplicator: if order.stage != nil { throw refusal(of: "this replication stream", by: order) }
    }
  }

  /// A consumer would register its schema and create its subscription before the refill does.
  func requireNoRefillHoldOfConsumers() throws(BrokerError) {
    if let order = inboundRefill, order.isPreparing, order.holdsProducers { throw refusal(of: "consumers", by: order) }
  }

  /// Follows the topic's policies.
  func applyRefillHold() {
    guard let order = inboundRefill else { return }
    if order.holdsProducers { producers.disconnectClients(reason: refusal(of: "producers", by: order).message) }
    guard order.isPreparing else { return }
    forgetGapsToBeRefilled(by: order)
    // The first entry of such a stream would set a watermark, and no history can be inserted before that.
    for producer in producers.values {
      if case .stream(let origin, _) = producer.kind, writer.origins.watermark(origin) == .none {
        producers.disconnect(producer)
      }
    }
  }

  /// A source sends its history to a copy that has none of it, and reports again what is still missing.
  private func forgetGapsToBeRefilled(by order: RefillOrder) {
    for (region, gaps) in inboundGaps
    where order.sources.contains(region) && !watermarks.keys.contains(where: { $0.region == region }) {
      var kept: ReplicationGaps = gaps
      kept.keepSkipped()
      kept.forgetDrops()
      kept.write(into: &progressCursor.properties, region: region)
    }
  }

  private func refusal(of whom: String, by order: RefillOrder) -> BrokerError {
    .notReady("Topic \(name) is not accepting \(whom) while \(order.conflict(in: name.namespace))")
  }
}
