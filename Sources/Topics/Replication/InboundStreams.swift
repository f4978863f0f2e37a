import Access
import Bytes
import Catalog
import PulsarWire
import Statistics
import Telemetry

/// The part of a topic that decides which stream may deliver an origin's entries. On the topic's loop.
package struct InboundStreams: Sendable {
  struct State {
    fileprivate var regions: [String: InboundReplication] = [:]
    fileprivate var streams: [OriginKey: TopicProducer] = [:]
    fileprivate var relayStreams: [OriginKey: TopicProducer] = [:]
    fileprivate var turns: OriginTurns = OriginTurns()
    /// Regions that had nothing more for the topic when they closed their streams, and over which connections.
    fileprivate var complete: [String: SessionPort] = [:]
  }

  private let topic: Topic
  private var state: State {
    get { topic.inboundState }
    @inline(__always) nonmutating _modify { yield &topic.inboundState }
  }

  init(_ topic: Topic) { self.topic = topic }

  /// The regions with a stream or a Pulsar replicator connected.
  var connectedRegions: Set<String> { Set(state.regions.filter { !$0.value.producers.isEmpty }.keys) }
  /// Whether a relay has been among the streams, so that each needs ``takeTurn(_:of:)`` before it appends.
  var takesTurns: Bool { !topic.inboundState.turns.isEmpty }

  func stream(of origin: OriginKey) -> TopicProducer? { topic.inboundState.streams[origin] }

  func relayStream(of origin: OriginKey) -> TopicProducer? { topic.inboundState.relayStreams[origin] }

  /// Attaches a stream or a Pulsar replicator, and disconnects those that it replaces.
  func attach(_ grant: inout ProducerGrant) throws {
    let producer: TopicProducer = grant.producer
    try requireWatermark(for: producer)
    if case .stream(let key, let epoch) = producer.kind {
      if producer.isRelay {
        try attachRelayStream(producer, of: key)
      } else {
        try takeOver(producer, key, epoch: epoch)
        try requireFinalWatermark(of: key)
      }
      if !producer.isRelay, let restored = producer.spec.metadata[ReplicatorStreamProperty.restored] {
        producer.hasUnsavedRecord = RestoredKeys.noteMissing(restored, from: key.region, in: topic)
      }
      // This copy may have missed that refill, or be younger.
      if !producer.isRelay, producer.spec.metadata[ReplicatorStreamProperty.refilled] != nil,
        topic.epochStarts.noteRefill(of: key)
      {
        producer.hasUnsavedRecord = true
      }
      producer.resume = topic.writer.origins.watermark(key)
      grant.resume = topic.writer.origins.stamp(key)
      grant.resume?.publishEpoch = topic.order.admittedEpoch(of: key)
    } else {
      for old in topic.producers.values where old.kind.isReplicator && Name(old.name) == Name(producer.name) {
        topic.producers.disconnect(old)
      }
    }
    connect(producer)
    if let region = producer.spec.relayedOrigin?.region ?? producer.spec.sendingRegion { state.complete[region] = nil }
  }

  /// Watermarks are kept for as long as the topic, so a sender must not be able to add them without limit.
  private func requireWatermark(for producer: TopicProducer) throws(BrokerError) {
    guard let origin = Self.origin(of: producer) else { return }
    let connected: [OriginKey] = topic.producers.values.compactMap { Self.origin(of: $0) }
    guard let reason = topic.writer.origins.refusal(of: origin, beside: connected) else { return }
    throw BrokerError(.notAllowed, "Topic \(topic.name) does not accept messages from \(origin): \(reason)")
  }

  private static func origin(of producer: TopicProducer) -> OriginKey? {
    switch producer.kind {
    case .client: nil
    case .stream(let origin, _): origin
    case .pulsarReplicator(let cluster, _): OriginKey(region: cluster, incarnation: 0)
    }
  }

  /// Registers a stream or a Pulsar replicator. A stream replaces the previous one of its origin.
  private func connect(_ producer: TopicProducer) {
    if case .stream(let origin, _) = producer.kind {
      if producer.isRelay { state.relayStreams[origin] = producer } else { state.streams[origin] = producer }
    }
    guard let region = Self.region(of: producer) else { return }
    state.regions[region, default: InboundReplication()].producers[producer.id] = producer
  }

  func detach(_ producer: TopicProducer) {
    if case .stream(let origin, _) = producer.kind, state.streams[origin] === producer { state.streams[origin] = nil }
    if case .stream(let origin, _) = producer.kind, state.relayStreams[origin] === producer {
      state.relayStreams[origin] = nil
    }
    if let region = Self.region(of: producer) { state.regions[region]?.producers[producer.id] = nil }
  }

  private static func region(of producer: TopicProducer) -> String? {
    switch producer.kind {
    case .client: nil
    case .stream(let origin, _): origin.region
    case .pulsarReplicator(let cluster, _): cluster
    }
  }

  /// One stream per region's incarnation: a later one has the right, the earlier one is closed.
  private func takeOver(_ producer: TopicProducer, _ key: OriginKey, epoch: UInt64) throws {
    if let old = stream(of: key), case .stream(_, let oldEpoch) = old.kind {
      guard epoch >= oldEpoch else {
        throw BrokerError(
          .producerFenced, "Replication stream epoch \(epoch) of \(key) is older than the current epoch \(oldEpoch)")
      }
      topic.producers.disconnect(old)
    }
    dismissRelay(of: key)
  }

  /// A region that has lost an election withdraws the messages after the watermark, so none may be on its way to the log.
  private func requireFinalWatermark(of key: OriginKey) throws(BrokerError) {
    guard topic.writer.origins.pushed(key) > topic.writer.origins.watermark(key), let home = topic.fence?.home,
      home.transition != nil || home.region != key.region, topic.lease.terms.needsLease
    else { return }
    throw .notReady("Topic \(topic.name) is still storing the messages of an earlier stream from \(key.region)")
  }

  func closeStreams(from region: String) {
    for (origin, stream) in state.streams where origin.region == region { topic.producers.disconnect(stream) }
  }

  /// The region of this stream has nothing more for the topic.
  package func noteComplete(_ producer: TopicProducer) {
    guard topic.producers.contains(producer), let region = producer.spec.sendingRegion else { return }
    state.complete[region] = producer.port
  }

  /// Whether `region` reported that it has nothing more to send, over a connection that is still open.
  func isComplete(_ region: String) -> Bool { state.complete[region]?.isEnded == false }

  func vouch(_ new: Vouch) {
    guard exchange(&topic.replicators.vouch, with: new) != new, new != .withheld,
      topic.configuration.transactionCoordinatorEnabled
    else { return }
    repeatWatermarks()
  }

  /// Receipts carry the vouch and the promised term. A sender that waits for a change of those may have nothing more to send.
  func repeatWatermarks() {
    for (origin, stream) in state.streams.sorted(by: { $0.value.id < $1.value.id }) where !stream.isClosed {
      let stamp: OriginStamp = topic.writer.origins.stamp(origin)
      if stamp.ledgerID >= 0 { stream.announce(.watermark(sequenceID: 0, stamp)) }
    }
  }

  /// Closes the streams of the regions that the policies no longer accept.
  func closeUnaccepted() {
    for producer in topic.producers.values {
      guard let region = producer.spec.sendingRegion else { continue }
      do {
        try topic.policies.plan.requireAccepted(region, topic.name)
      } catch {
        topic.logger.warning("closed replication stream from another region", metadata: ["reason": "\(error)"])
        topic.producers.disconnect(producer)
      }
    }
  }

  // MARK: Relays

  func closeUnacceptedRelays() {
    for producer in topic.producers.values {
      guard let origin = producer.spec.relayedOrigin else { continue }
      do { try requireRelay(producer, of: origin) } catch { topic.producers.disconnect(producer) }
    }
  }

  /// Attaches a relay's stream in place of the previous relay's. The origin's own stream stays, as it may only be slow.
  private func attachRelayStream(_ producer: TopicProducer, of origin: OriginKey) throws(BrokerError) {
    try requireRelay(producer, of: origin)
    if let gap = try topic.relay?.relayOpened(producer.spec.sendingRegion ?? "", of: origin) {
      topic.noteGaps([gap], from: origin.region)
      producer.hasUnsavedRecord = true
    }
    if let old = relayStream(of: origin) { topic.producers.disconnect(old) }
    topic.inboundState.turns.relayOpened(of: origin, beside: stream(of: origin)?.id)
  }

  /// The origin's own stream has opened or has delivered, so no relay is needed.
  private func dismissRelay(of origin: OriginKey) {
    topic.relay?.originReturned(origin)
    if let old = relayStream(of: origin) { topic.producers.disconnect(old) }
  }

  /// Closes the stream unless it may append now.
  func takeTurn(_ producer: TopicProducer, of origin: OriginKey) {
    guard !producer.isClosed else { return }
    if !producer.isRelay { dismissRelay(of: origin) }
    let pushed: OriginPosition = topic.writer.origins.pushed(origin)
    if isBehindLocalEntries(origin)
      || !topic.inboundState.turns.take(origin, by: producer.id, isCurrent: producer.resume == pushed)
    {
      topic.producers.disconnect(producer)
    }
  }

  private func requireRelay(_ producer: TopicProducer, of origin: OriginKey) throws(BrokerError) {
    let carrier: String = producer.spec.sendingRegion ?? ""
    guard topic.relay?.accepts(origin, from: carrier) == true else {
      throw BrokerError(.notAllowed, "Region \(topic.localCluster) does not accept \(carrier) as a relay for \(origin)")
    }
    // An order names regions that may have left the policies long ago.
    if topic.refillOrder?.region != topic.localCluster {
      try topic.policies.plan.requireAccepted(origin.region, topic.name)
    }
    guard !isBehindLocalEntries(origin) else {
      throw BrokerError(
        .notAllowed,
        "Topic \(topic.name) has new messages of \(topic.localCluster), so its earlier ones cannot be restored in order"
      )
    }
  }

  private func isBehindLocalEntries(_ origin: OriginKey) -> Bool {
    origin.incarnation == topic.incarnation && origin.region == topic.localCluster
      && topic.writer.pushedCounters.localMessages > 0
  }

  // MARK: Statistics

  func stored(_ sum: PublishCounters, from region: String) {
    // Changing the value in place would allocate the frames of the dictionary's accessors.
    guard var inbound: InboundReplication = topic.inboundState.regions[region] else { return }
    inbound.counters.add(sum)
    topic.inboundState.regions.updateValue(inbound, forKey: region)
  }

  /// Takes back stored entries that are not messages.
  func omit(_ sum: PublishCounters, from region: String) {
    stored(PublishCounters(messages: -sum.messages, bytes: -sum.bytes), from: region)
  }

  func stored(_ sum: PublishCounters, fromPulsar cluster: String, atMs nowMs: Int64) {
    topic.inboundState.regions[cluster]?.counters.add(sum)
    topic.inboundState.regions[cluster]?.duplicates.stored(atMs: nowMs)
  }

  /// Counts what is taken for a duplicate, and says so when it can hardly be one.
  func noteDuplicate(of cluster: String, _ position: OriginPosition, publishedAtMs: Int64, messages: Int) {
    let isSuspect: Bool? = state.regions[cluster]?.duplicates.note(
      publishedAtMs: publishedAtMs, messages: messages, loadedAtMs: topic.createdAtMs)
    guard isSuspect == true else { return }
    topic.logger.warning(
      """
      messages from a Pulsar cluster are being dropped as duplicates, although they are newer than all \
      earlier messages from that cluster; if that cluster was rebuilt, disable and re-enable deduplication on \
      the namespace, then have the cluster resend from the beginning
      """,
      metadata: [
        "cluster": "\(cluster)", "position": "\(position)",
        "known": "\(topic.writer.origins.watermark(OriginKey(region: cluster, incarnation: 0)))",
      ])
  }

  func sampleRates(nowMs: Int64) {
    for (region, replication) in state.regions {
      state.regions[region]?.rates.sample(replication.counters, nowMs: nowMs)
    }
  }

  func write(to all: inout [String: ReplicatorStats]) {
    for (region, replication) in state.regions {
      var stats: ReplicatorStats = all[region] ?? .withoutReplicator
      replication.write(to: &stats)
      if replication.duplicates.count > 0 { stats.msgDuplicateCount = replication.duplicates.count }
      all[region] = stats
    }
  }
}

/// What comes in from another region.
struct InboundReplication {
  var producers: [ProducerAdmission.ID: TopicProducer] = [:]
  var counters: PublishCounters = PublishCounters()
  var rates: SampledRates = SampledRates()
  var duplicates: SourceDuplicates = SourceDuplicates()
}
