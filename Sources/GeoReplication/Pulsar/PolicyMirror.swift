import AdminClient
import Bytes
import Catalog
import EventLoops
import JSONCoding
import PulsarClient
import PulsarWire
import Schemas
import Telemetry
import Topics
import Transport

/// Reads a namespace's `__change_events` topic in a Pulsar cluster once, and carries out the steps of ``PulsarPolicyLog``.
struct PolicyMirror {
  /// Marks the events that Meridian has written: `timeMs:region`.
  private static let stampProperty: String = "meridian.stamp"

  let cluster: PulsarCluster
  let namespace: NamespaceName
  /// Without a feed nothing is adopted: a cluster that only receives messages has no say in this region's policies.
  let feed: (any PulsarPolicyFeed)?

  /// Returns what has failed, if anything.
  func run() async -> String? {
    let link: Link = cluster.link
    let local: [GlobalTopicPolicies] = link.policies.globalPolicies(for: cluster.name, in: namespace)
    let isShared: Bool = link.policies.replicationPlan(in: namespace)?.remoteClusters.contains(cluster.name) == true
    guard !local.isEmpty || feed != nil && isShared else { return nil }
    var client: PulsarClient?
    var problem: String?
    do {
      let opened: PulsarClient = try cluster.client()
      client = opened
      try await mirror(local, through: TopicName.changeEvents(of: namespace), opened)
    } catch PulsarClientError.broker(.authorizationError, _) {
      // A link that may only produce is a valid setup while there is nothing to send.
      if local.contains(where: { $0.stamp.region != cluster.name }) {
        problem = "the link's role needs the permissions produce and consume on __change_events there"
      }
    } catch {
      problem = ErrorText.describe(error)
    }
    await client?.close()
    return problem.map { "failed to sync the global topic policies of \(namespace) with \(cluster.name): \($0)" }
  }

  private func mirror(_ all: [GlobalTopicPolicies], through events: TopicName, _ client: PulsarClient) async throws {
    let local: [TopicName: GlobalTopicPolicies] = try all.reduce(into: [:]) { $0[try TopicName($1.topic)] = $1 }
    let log: PulsarPolicyLog = try await read(events, client)
    var writer: (producer: Producer, codec: AvroCodec)?
    var refusal: LinkError?
    for topic in Set(log.topics + local.keys).sorted() {
      do {
        switch try log.step(for: topic, local: local[topic]) {
        case nil: break
        case .adopt(let event): try await feed?.apply(event)
        case .publish(let event):
          try await requireKnown(local[topic]?.policies.replicationClusters ?? [])
          if writer == nil { writer = try await openWriter(events, client) }
          if let writer { _ = try await writer.producer.send(Self.message(event, writer.codec)) }
        }
      } catch let error where !(error is PulsarClientError) {
        // The policies of one topic must not keep back those of the others.
        refusal = refusal ?? LinkError("\(topic): \(ErrorText.describe(error))")
      }
    }
    if let refusal { throw refusal }
  }

  private func read(_ events: TopicName, _ client: PulsarClient) async throws -> PulsarPolicyLog {
    var codecs: [[UInt8]: AvroCodec] = [:]
    let reader: Reader = try await client.compactedReader(topic: events.description)
    let latest: AvroCodec? = try await cluster.schema(of: events, version: []).map {
      try AvroCodec(schema: Array($0.schemaData))
    }
    var log = PulsarPolicyLog(of: cluster.name, schema: latest)
    while try await reader.hasMessageAvailable() {
      guard let message = try await reader.next(timeout: cluster.link.configuration.requestTimeout) else {
        throw PulsarClientError.timeout("reading \(events) timed out")
      }
      let payload: [UInt8] = Array(message.payload.readableBytesView)
      let version: [UInt8] = message.schemaVersion.map { Array($0.readableBytesView) } ?? []
      if !payload.isEmpty, codecs[version] == nil {
        codecs[version] = try await AvroCodec(schema: Array(schema(of: events, version: version).schemaData))
      }
      let own: PolicyStamp? = Self.stamp(of: message)
      let stamp: PolicyStamp =
        own ?? PolicyStamp(timeMs: message.publishTimeMs, region: message.replicatedFrom ?? cluster.name)
      do {
        let value: JSONValue? = payload.isEmpty ? nil : try codecs[version]?.decode(payload)
        if let event = try PulsarPolicyEvent(
          key: message.key, value: value, schema: codecs[version] ?? latest, in: namespace, stamp: stamp)
        {
          log.append(event, isFromMeridian: own != nil)
        }
      } catch {
        cluster.link.logger.warning(
          "skipped an invalid topic policy event", metadata: ["topic": "\(events)", "reason": "\(error)"])
      }
    }
    return log
  }

  /// Events are written with the cluster's own schema, which differs between Pulsar's releases.
  private func openWriter(_ events: TopicName, _ client: PulsarClient) async throws -> (Producer, AvroCodec) {
    let schema: ProtoSchema = try await schema(of: events, version: [])
    let codec: AvroCodec = try AvroCodec(schema: Array(schema.schemaData))
    var configuration: ProducerConfiguration = ProducerConfiguration()
    (configuration.schema, configuration.batchingEnabled) = (schema, false)
    let producer: Producer = try await client.producer(topic: events.description, configuration: configuration)
    return (producer, codec)
  }

  private func schema(of events: TopicName, version: [UInt8]) async throws -> ProtoSchema {
    guard let schema = try await cluster.schema(of: events, version: version) else {
      throw PulsarClientError.invalidConfiguration(
        "\(events) has no schema; check that Pulsar runs with topicLevelPoliciesEnabled=true")
    }
    return schema
  }

  /// Pulsar validates the list only in its admin API, and cannot replicate to a cluster that it has no record of.
  private func requireKnown(_ clusters: [String]) async throws {
    let others: Set<String> = Set(clusters).subtracting([cluster.name] + (feed == nil ? [] : [cluster.link.region]))
    guard clusters.contains(cluster.name), !others.isEmpty else { return }
    let known: [String] = try await cluster.admin().get("/admin/v2/clusters")
    if let unknown = others.subtracting(known).min() {
      throw LinkError("its replication clusters list \(unknown), which is not a cluster there")
    }
  }

  /// The message is local to the cluster, so Pulsar does not send it back.
  private static func message(_ event: PulsarPolicyEvent, _ codec: AvroCodec) throws -> Message {
    Message(
      ByteBuffer(bytes: try codec.encode(event.value)), key: event.key,
      properties: [MessageProperty(key: stampProperty, value: "\(event.stamp.timeMs):\(event.stamp.region)")],
      replicateTo: [])
  }

  private static func stamp(of message: ReceivedMessage) -> PolicyStamp? {
    let parts: [Substring] = message.property(stampProperty)?.split(separator: ":", maxSplits: 1) ?? []
    guard parts.count == 2, let timeMs = Int64(parts[0]) else { return nil }
    return PolicyStamp(timeMs: timeMs, region: String(parts[1]))
  }
}
