import Catalog
import EventLoops
import Subscriptions
import TopicLog

/// Replicated subscriptions with Apache Pulsar. A topic has a ``MarkerExchange`` only once it needs one.
extension Topic {
  /// Called once per second by each replicator towards a Pulsar cluster.
  package func tickMarkers() {
    guard markers != nil || subscriptions.values.contains(where: \.isReplicated) else { return }
    markerExchange().tick(self)
  }

  /// Called by the replicator towards a Pulsar cluster when entries were stored, here or there.
  package func advanceMarkers(stored: Position, in region: String) {
    markers?.advanced(to: stored, in: region, self)
  }

  /// Returns when `region` has stored the entries that this region has for it now. Throws ``BrokerError``.
  package func awaitReplication(to region: String) async throws {
    let head = await perform { $0.log.lastConfirmed }
    // About four seconds in all, which is less than the sender's timeout.
    for attempt in Int64(1)...40 {
      guard let stored = await perform({ $0.markerCarrier(region)?.markerPeer.stored }) else {
        throw BrokerError(.preconditionFailed, "Topic \(name) is not replicated to \(region)")
      }
      if stored >= head { return }
      try await pause(for: TimeAmount.milliseconds(5 * attempt))
    }
    throw BrokerError.notReady("Topic \(name) has a replication backlog for \(region)")
  }

  func receiveMarker(_ send: PublishRun.Send, of run: PublishRun, from producer: TopicProducer) {
    guard case .pulsarReplicator(let cluster, _) = producer.kind, markerCarrier(cluster) != nil else { return }
    markerExchange().receive(send, of: run, from: producer, cluster: cluster, self)
  }

  func markerCarrier(_ region: String) -> (any MarkerCarrier)? {
    policies.plan.remoteClusters.contains(region) ? replicators.running[region] as? any MarkerCarrier : nil
  }

  private func markerExchange() -> MarkerExchange {
    let exchange = markers ?? MarkerExchange(self)
    markers = exchange
    return exchange
  }
}
