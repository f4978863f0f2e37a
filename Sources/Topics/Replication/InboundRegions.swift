import Access
import Statistics

/// What comes in from another region.
struct InboundReplication {
  var producers: [ProducerAdmission.ID: TopicProducer] = [:]
  var counters: PublishCounters = PublishCounters()
  var rates: SampledRates = SampledRates()
  var duplicates: SourceDuplicates = SourceDuplicates()
}

/// The regions that replicate to a topic: their open streams and their statistics.
struct InboundRegions {
  private var regions: [String: InboundReplication] = [:]
  private var streams: [OriginKey: TopicProducer] = [:]
  private var relayStreams: [OriginKey: TopicProducer] = [:]
  var turns: OriginTurns = OriginTurns()
  /// Regions that had nothing more for the topic when they closed their streams, and over which connections.
  private var complete: [String: SessionPort] = [:]

  // MARK: Connections

  /// The regions with a stream or a Pulsar replicator connected.
  var connectedRegions: Set<String> { Set(regions.filter { !$0.value.producers.isEmpty }.keys) }

  func stream(of origin: OriginKey) -> TopicProducer? { streams[origin] }

  func relayStream(of origin: OriginKey) -> TopicProducer? { relayStreams[origin] }

  /// Registers a stream or a Pulsar replicator. A stream replaces the previous one of its origin.
  mutating func connect(_ producer: TopicProducer) {
    if case .stream(let origin, _) = producer.kind {
      if producer.isRelay { relayStreams[origin] = producer } else { streams[origin] = producer }
    }
    guard let region = Self.region(of: producer) else { return }
    regions[region, default: InboundReplication()].producers[producer.id] = producer
  }

  mutating func disconnect(_ producer: TopicProducer) {
    if case .stream(let origin, _) = producer.kind, streams[origin] === producer { streams[origin] = nil }
    if case .stream(let origin, _) = producer.kind, relayStreams[origin] === producer { relayStreams[origin] = nil }
    if let region = Self.region(of: producer) { regions[region]?.producers[producer.id] = nil }
  }

  private static func region(of producer: TopicProducer) -> String? {
    switch producer.kind {
    case .client: nil
    case .stream(let origin, _): origin.region
    case .pulsarReplicator(let cluster, _): cluster
    }
  }

  // MARK: Completeness

  /// Whether `region` reported that it has nothing more to send, over a connection that is still open.
  func isComplete(_ region: String) -> Bool { complete[region]?.isEnded == false }

  mutating func markComplete(_ region: String, over port: SessionPort) { complete[region] = port }

  mutating func markIncomplete(_ region: String) { complete[region] = nil }

  // MARK: Statistics

  mutating func stored(_ sum: PublishCounters, from region: String) { regions[region]?.counters.add(sum) }

  mutating func stored(_ sum: PublishCounters, fromPulsar cluster: String, atMs nowMs: Int64) {
    regions[cluster]?.counters.add(sum)
    regions[cluster]?.duplicates.stored(atMs: nowMs)
  }

  /// Counts messages of a Pulsar cluster that were dropped as duplicates. Returns whether to warn about them.
  mutating func noteDuplicate(of cluster: String, publishedAtMs: Int64, messages: Int, loadedAtMs: Int64) -> Bool {
    regions[cluster]?.duplicates.note(publishedAtMs: publishedAtMs, messages: messages, loadedAtMs: loadedAtMs) == true
  }

  mutating func sampleRates(nowMs: Int64) {
    for (region, replication) in regions { regions[region]?.rates.sample(replication.counters, nowMs: nowMs) }
  }

  func write(to all: inout [String: ReplicatorStats]) {
    for (region, replication) in regions {
      var stats: ReplicatorStats = all[region] ?? .withoutReplicator
      replication.write(to: &stats)
      if replication.duplicates.count > 0 { stats.msgDuplicateCount = replication.duplicates.count }
      all[region] = stats
    }
  }
}
