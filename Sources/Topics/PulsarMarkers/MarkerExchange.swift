import Bytes
import Catalog
import EventLoops
import PulsarWire
import Queues
import Statistics
import Subscriptions
import Telemetry
import TopicLog

/// Carries out what ``MarkerRounds`` decides for one topic. Confined to the topic's loop.
final class MarkerExchange: @unchecked Sendable {
  /// A request or response that waits for the entries before it to be stored.
  private struct Arrival {
    let marker: SubscriptionMarker
    let fingerprint: Int
    let cluster: String
    let producer: TopicProducer
    /// The topic's message index after those entries.
    let index: UInt64
  }

  private struct Update {
    let subscription: String
    let cluster: String
    let through: Position
    let origins: Set<String>
    let unsent: [ClosedRange<Position>]
  }

  private static let mostArrivals: Int = 256
  private static let mostUpdates: Int = 10_000

  private weak var topic: Topic?
  private var rounds: MarkerRounds
  private var arrivals: Deque<Arrival> = []
  /// The newest update of each subscription that is not applied yet.
  private var updates: NameMap<Update> = [:]
  private var isApplying: Bool = false
  private var nextWarning: NIODeadline = .now()

  init(_ topic: Topic) {
    self.topic = topic
    rounds = MarkerRounds(idPrefix: String(Chance.number(in: 0...Int64.max), radix: 16), now: .now())
  }

  /// Nil unless the region is a Pulsar cluster.
  func copy(of subscription: String, in region: String) -> SubscriptionCopyStats? {
    let lastMs = topic?.subscriptions[subscription]?.lastAcknowledgedMs ?? 0
    return rounds.copy(of: subscription, in: region, lastAcknowledgedMs: lastMs, now: .now())
  }

  func tick(_ topic: Topic) {
    observePeers(of: topic)
    takeArrivals(topic)
    let head = topic.log.lastConfirmed
    let samples = topic.subscriptions.values.filter(\.isReplicated).map {
      MarkerCopy.Sample(
        name: $0.name, markDelete: min($0.cursor.markDelete, head), acknowledged: $0.replica?.acknowledgedThrough,
        lastAcknowledgedMs: $0.lastAcknowledgedMs)
    }
    perform(rounds.tick(samples, head: head, now: .now()), topic)
  }

  /// Entries were stored here or in `region`.
  func advanced(to stored: Position, in region: String, _ topic: Topic) {
    takeArrivals(topic)
    if rounds.isReleased(by: stored, in: region) { observePeers(of: topic) }
  }

  func receive(
    _ send: PublishRun.Send, of run: PublishRun, from producer: TopicProducer, cluster: String, _ topic: Topic
  ) {
    let marker: SubscriptionMarker
    do {
      guard let decoded = try SubscriptionMarker(entry: run.bytes.subslice(send.body), from: cluster) else { return }
      marker = decoded
    } catch {
      return warn("\(error)", cluster, topic)
    }
    switch marker {
    case .update(let subscription, let positions): return enqueue(subscription, positions, from: cluster, topic)
    case .response: break
    case .request:
      // The topic's previous owner may have answered it, and with a second round Pulsar would count both responses.
      let isOld = run.metadata(of: send).publishTimeMs < topic.createdAtMs
      if isOld, topic.policies.plan.remoteClusters.count > 1 { return }
      topic.maintenance.wake()
      topic.subscriptionSync.markerCarrier(cluster)?.wake()
    }
    if arrivals.count >= Self.mostArrivals { arrivals.removeFirst() }
    arrivals.append(
      Arrival(
        marker: marker, fingerprint: run.fingerprint(of: send), cluster: cluster, producer: producer,
        index: topic.writer.pushedCounters.nextIndex))
    takeArrivals(topic)
  }

  private func takeArrivals(_ topic: Topic) {
    while let next = arrivals.first, next.producer.isClosed || next.index <= topic.writer.counters.nextIndex {
      arrivals.removeFirst()
      // A failed append closes the producer, and other entries take its indexes.
      guard !next.producer.isClosed else { continue }
      observePeers(of: topic)
      let head = topic.log.lastConfirmed
      if case .request(let id) = next.marker {
        perform(rounds.requested(id: id, fingerprint: next.fingerprint, by: next.cluster, head: head), topic)
      } else if case .response(let id, let end) = next.marker {
        perform(rounds.responded(id: id, end: end, by: next.cluster, head: head), topic)
      }
    }
  }

  private func observePeers(of topic: Topic) {
    let plan = topic.policies.plan
    let senders = topic.inbound.connectedRegions
    var peers: [String: MarkerPeer] = [:]
    // Pulsar may hold entries of any of these regions.
    for region in plan.remoteClusters.union(plan.withheldClusters).union(senders) {
      var peer =
        topic.subscriptionSync.markerCarrier(region)?.markerPeer
        ?? MarkerPeer(
          isPulsar: false, stream: nil, stored: .earliest, obstacle: "the topic is not replicated to \(region)")
      // Pulsar reads markers only in its replicator towards their sender.
      if peer.isPulsar, peer.isReady, !senders.contains(region) {
        peer.obstacle = "\(region) is not replicating the topic to \(topic.localCluster)"
      }
      peers[region] = peer
    }
    perform(rounds.observe(peers), topic)
  }

  private func perform(_ actions: [MarkerRounds.Action], _ topic: Topic) {
    for action in actions {
      switch action {
      case .send(let marker, let region):
        topic.subscriptionSync.markerCarrier(region)?.send(marker) { [weak self] in
          if case .update(let subscription, _) = marker { self?.rounds.updateStored(of: subscription, in: region) }
        }
      case .barrier(let id, let region):
        topic.subscriptionSync.markerCarrier(region)?.requestBarrier().whenComplete { [self] result in
          if case .failure(let error) = result { return rounds.barrierFailed(id: id, reason: "\(region): \(error)") }
          observePeers(of: topic)
          perform(rounds.responded(id: id, end: nil, by: region, head: topic.log.lastConfirmed), topic)
        }
      }
    }
  }

  // MARK: Pulsar's acknowledgements

  private func enqueue(_ name: String, _ positions: [String: Position], from cluster: String, _ topic: Topic) {
    guard let through = positions[topic.localCluster], let carrier = topic.subscriptionSync.markerCarrier(cluster)
    else { return }
    guard updates.count < Self.mostUpdates else { return warn("too many updates are waiting", cluster, topic) }
    observePeers(of: topic)
    let head = topic.log.lastConfirmed
    guard let origins = rounds.updated(name, through: through, listing: Set(positions.keys), by: cluster, head: head)
    else { return warn("position \(through) was never reported to that cluster", cluster, topic) }
    if let waiting = updates[name], waiting.through > through { return }
    updates[name] = Update(
      subscription: name, cluster: cluster, through: through, origins: origins, unsent: carrier.unsentEntries)
    if !isApplying { applyUpdates(topic) }
  }

  private func applyUpdates(_ topic: Topic) {
    let batch = Array(updates.values)
    (updates, isApplying) = ([:], !batch.isEmpty)
    guard isApplying else { return }
    Task(on: topic.eventLoop) { [self] in
      for update in batch {
        do {
          try await topic.subscriptionSync.acknowledge(
            subscription: update.subscription, through: update.through, reportedBy: update.cluster,
            origins: update.origins, unsent: update.unsent)
        } catch {
          // Updates are cumulative, so the next one makes up for it.
          await topic.perform { self.warn("\(error)", update.cluster, $0) }
        }
      }
      await topic.perform { self.applyUpdates($0) }
    }
  }

  private func warn(_ reason: String, _ cluster: String, _ topic: Topic) {
    guard NIODeadline.now() >= nextWarning else { return }
    nextWarning = .now() + .seconds(60)
    topic.logger.warning(
      "ignored a replicated subscription marker", metadata: ["cluster": "\(cluster)", "reason": "\(reason)"])
  }
}
