import Statistics
import Schemas
import Catalog
import EventLoops
import PulsarWire
import Telemetry

/// What a topic that stores nothing exchanges with other regions. Confined to the topic's loop.
final class NonPersistentReplication {
  private let topic: TopicName
  private let eventLoop: any EventLoop
  private let factory: (any TopicReplicatorFactory)?
  private let schemas: SchemaRegistry
  private var forwarders: [String: any MessageForwarder] = [:]
  private var inbound: [String: InboundReplication] = [:]

  /// - Parameter factory: makes what sends messages to other regions; nil: nothing is sent.
  init(_ topic: TopicName, factory: (any TopicReplicatorFactory)?, schemas: SchemaRegistry, on eventLoop: any EventLoop)
  {
    self.topic = topic
    self.factory = factory
    self.schemas = schemas
    self.eventLoop = eventLoop
  }

  /// Sends to the regions that the policies name, if they have a direct link: relays forward only stored messages.
  func apply(_ policies: EffectivePolicies) {
    for (cluster, forwarder) in forwarders where !policies.plan.linkedClusters.contains(cluster) {
      forwarder.stop()
      forwarders[cluster] = nil
    }
    guard let factory else { return }
    let lookup: SchemaLookup = { [schemas, topic] version in
      guard let number = SchemaRecord.version(of: version) else { return nil }
      return try await schemas.get(topic, version: number)?.schema
    }
    for cluster in policies.plan.linkedClusters where forwarders[cluster] == nil {
      forwarders[cluster] = factory.makeForwarder(topic: topic, schemas: lookup, on: eventLoop, remoteCluster: cluster)
    }
    for forwarder in forwarders.values { forwarder.apply(policies) }
  }

  /// A client published a message: it goes to the regions that its producer means.
  func published(_ request: PublishRequest) {
    guard !forwarders.isEmpty else { return }
    let metadata = request.metadata
    let regions = metadata.replicateTo ?? []
    let message = ForwardedMessage(body: request.body, metadata: metadata, messages: request.messages)
    for (cluster, forwarder) in forwarders where regions.isEmpty || regions.contains(cluster) {
      forwarder.forward(message)
    }
  }

  // MARK: Inbound

  func connected(_ producer: TopicProducer, from region: String) {
    inbound[region, default: InboundReplication()].producers[producer.id] = producer
  }

  func disconnected(_ producer: TopicProducer, from region: String) {
    inbound[region]?.producers[producer.id] = nil
  }

  func received(_ request: PublishRequest, from region: String) {
    inbound[region]?.counters.add(
      messages: request.messages, bytes: request.body.readableBytes, isChunk: request.command.isChunk)
  }

  // MARK: Upkeep

  func tick(nowMs: Int64) {
    for forwarder in forwarders.values { forwarder.tick() }
    for (region, replication) in inbound { inbound[region]?.rates.sample(replication.counters, nowMs: nowMs) }
  }

  func stop() {
    for forwarder in forwarders.values { forwarder.stop() }
    forwarders = [:]
  }

  func stats() -> [String: ReplicatorStats] {
    var all = forwarders.mapValues { $0.stats() }
    for (region, replication) in inbound { replication.write(to: &all[region, default: .withoutReplicator]) }
    return all
  }
}

extension InboundReplication {
  /// Fills in what the admin API reports of the way in.
  func write(to stats: inout ReplicatorStats) {
    stats.msgRateIn = rates.messagesPerSecond
    stats.msgThroughputIn = rates.bytesPerSecond
    stats.msgInCount = counters.messages
    stats.bytesInCount = counters.bytes
    if let producer = producers.values.first {
      stats.inboundConnection = producer.spec.address
      stats.inboundConnectedSince = ISO8601.string(ms: producer.connectedSinceMs)
    }
  }
}
