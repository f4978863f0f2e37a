import Access
import Bytes
import Catalog
import EventLoops
import JSONCoding
import PulsarWire
import Schemas
import Telemetry
import Topics

/// Takes the place of the topic for a Pulsar cluster's replicator of `__change_events`. Events are applied and not stored, so
/// there is no topic that could be consumed, replicated or retained. An event gets its receipt once its policies are durable.
///
/// Confined to its session's loop, except for ``apply(_:)``.
final class ChangeEventFeed: PulsarPolicyFeed, @unchecked Sendable {
  /// Pulsar has 1,000 events of a few hundred bytes in flight by default.
  private static let maximumPendingBytes: Int = 8 << 20

  let cluster: String
  let topic: TopicName
  /// What the connection needs for as long as it sends events.
  let permission: Permission
  var namespace: NamespaceName { topic.namespace }
  private let principal: Principal
  private let broker: Broker
  private var pending: [(EntryHeader, SendReceiptCommand)] = []
  /// Includes the entries that are being applied.
  private var pendingBytes: Int = 0

  init(from cluster: String, topic: TopicName, needing permission: Permission, principal: Principal, broker: Broker) {
    self.permission = permission
    (self.cluster, self.topic, self.principal, self.broker) = (cluster, topic, principal, broker)
  }

  func apply(_ event: PulsarPolicyEvent) async throws {
    let present: TopicPolicyRecord = try await broker.policies.topicPolicies(for: event.topic)
    let policies: TopicPolicies = try event.policies(replacing: present.global, from: cluster)
    let dropped: [String] = event.fields.refusedKeys
    // Pulsar sends a tombstone when it deletes a topic. These must not accumulate as records.
    guard !policies.isEmpty || !dropped.isEmpty || present.stamp(in: cluster) != nil else { return }
    try await broker.globalPolicies.take(
      [GlobalTopicPolicies(topic: event.topic.description, policies: policies, stamp: event.stamp)], dropped: dropped,
      from: cluster, broughtBy: principal)
  }

  func receive(_ run: PublishRun, on session: ClientSession) {
    let isIdle: Bool = pendingBytes == 0
    do {
      let hasPositions: Bool = session.client?.features.supportsReplDedupByLidAndEid == true
      for (entry, receipt) in try run.replicatedEntries(hasPositionReceipts: hasPositions) {
        pending.append((entry, receipt))
        pendingBytes += entry.entry.readableBytes
      }
    } catch {
      return session.abort("invalid topic policy event: \(error)")
    }
    guard pendingBytes <= Self.maximumPendingBytes else { return session.abort("too many pending topic policy events") }
    if isIdle { drain(run.producerID, on: session) }
  }

  private func drain(_ id: UInt64, on session: ClientSession) {
    let batch: [(EntryHeader, SendReceiptCommand)] = exchange(&pending, with: [])
    guard !batch.isEmpty else { return broker.replication.reconcilePolicies(with: self) }
    session.run(needing: permission) { [self] in
      for (entry, _) in batch { try await process(entry) }
    } then: { [self] session, result in
      guard session.policyFeeds[id] === self else { return }
      if case .failure(let error) = result {
        log("failed to store global topic policies; Pulsar will send them again", error)
        return session.closePolicyFeed(id)
      }
      var buffer: ByteBuffer = ByteBuffer()
      for (entry, receipt) in batch {
        PulsarFrameEncoder.encode(receipt, into: &buffer)
        pendingBytes -= entry.entry.readableBytes
      }
      session.write(buffer)
      drain(id, on: session)
    }
  }

  /// Throws only if a retry can help: an invalid event must not hold up the events of other topics.
  private func process(_ entry: EntryHeader) async throws {
    do {
      if let event = try await event(in: entry) { try await apply(event) }
    } catch {
      let refusal: BrokerError = (error as? PolicyError).map { BrokerError($0) } ?? BrokerError.wrap(error)
      guard refusal.status < 500 else { throw error }
      log("rejected global topic policies of a Pulsar cluster", error)
    }
  }

  private func event(in entry: EntryHeader) async throws -> PulsarPolicyEvent? {
    guard let metadata = try? MessageMetadataView(entry.metadata) else {
      throw BrokerError.badRequest("the event has invalid metadata")
    }
    var value: JSONValue?
    let schema: AvroCodec?
    if entry.payload.readableBytes > 0 {
      let version: Int64? = metadata.schemaVersion.flatMap { SchemaRecord.version(of: $0.readableBytesView) }
      let record: SchemaRecord = try await broker.schemas.schema(of: topic, version: version)
      guard let codec = try? AvroCodec(schema: record.schema.data) else {
        throw BrokerError.badRequest("the event does not have an Avro schema")
      }
      value = try codec.decode(Array(entry.payload.readableBytesView))
      schema = codec
    } else {
      // Without a schema, a tombstone removes the policies that every release of Pulsar has.
      schema = try? await AvroCodec(schema: broker.schemas.schema(of: topic, version: nil).schema.data)
    }
    return try PulsarPolicyEvent(
      key: metadata.partitionKey, value: value, schema: schema, in: namespace,
      stamp: PolicyStamp(timeMs: metadata.publishTimeMs, region: cluster))
  }

  private func log(_ message: String, _ error: any Error) {
    broker.context.logger.warning(
      "\(message)", metadata: ["cluster": "\(cluster)", "namespace": "\(namespace)", "reason": "\(error)"])
  }
}
