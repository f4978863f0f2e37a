import Access
import Bytes
import Catalog
import EventLoops
import PulsarWire
import Queues
import Schemas
import TopicLog

/// What a session asks for when a client creates a producer.
package struct ProducerSpec: Sendable {
  package var producerID: UInt64
  /// Tells producers of one connection apart that have the same id, one after the other.
  package var life: UInt64 = 0
  package var requestID: UInt64
  package var name: String
  var isNameChosen: Bool
  package var epoch: UInt64
  var accessMode: ProtoProducerAccessMode
  /// Only an exclusive producer has a topic epoch, and only a shared one has a ticket.
  package var topicEpoch: Int64?
  var ticket: ProducerTicket?
  var isEncrypted: Bool
  package var schema: SchemaDefinition?
  package var metadata: NameMap<String>
  package var stream: ProtoMeridianStream?
  package var initialSubscription: String?
  /// Whether both ends know receipts by source position.
  var hasPositionReceipts: Bool
  package var address: String
  package var clientVersion: String
  package var supportsPartialProducer: Bool
  /// False if its sequence IDs need not grow, as with REST requests.
  package var isDeduplicated: Bool = true
  /// Whether a stream's entries name their failover epochs.
  package var namesEpochs: Bool = true
  /// The client's role, which its transactions must belong to. Empty without authentication.
  package var role: String = ""
  /// Where the client's credential is valid, if another region has issued it. Its session keeps this up to date.
  package var sharedNamespaces: NIOLockedValueBox<Set<NamespaceName>?>?

  package init(
    producerID: UInt64, life: UInt64 = 0, requestID: UInt64, name: String, isNameChosen: Bool, epoch: UInt64,
    accessMode: ProtoProducerAccessMode, topicEpoch: Int64? = nil, isEncrypted: Bool, schema: SchemaDefinition? = nil,
    metadata: NameMap<String>, stream: ProtoMeridianStream? = nil, initialSubscription: String? = nil,
    hasPositionReceipts: Bool, address: String, clientVersion: String, supportsPartialProducer: Bool
  ) {
    self.producerID = producerID
    self.life = life
    self.requestID = requestID
    self.name = name
    self.isNameChosen = isNameChosen
    self.epoch = epoch
    self.accessMode = accessMode
    self.topicEpoch = accessMode == .shared ? nil : topicEpoch
    ticket = accessMode == .shared ? topicEpoch.flatMap { ProducerTicket(topicEpoch: $0) } : nil
    self.isEncrypted = isEncrypted
    self.schema = schema
    self.metadata = metadata
    self.stream = stream
    self.initialSubscription = initialSubscription
    self.hasPositionReceipts = hasPositionReceipts
    self.address = address
    self.clientVersion = clientVersion
    self.supportsPartialProducer = supportsPartialProducer
  }

  /// Whether it brings messages of another region.
  package var isFromReplicator: Bool { stream != nil || pulsarCluster != nil }

  /// The Pulsar cluster that a producer of this name replicates from; `nil` if the name is not a replicator's.
  package var pulsarCluster: String? {
    let prefix = "\(Topic.replicatorPrefix)."
    guard stream == nil, name.hasPrefix(prefix) else { return nil }
    let rest = name.dropFirst(prefix.count)
    return String(rest.firstRange(of: "-->").map { rest[..<$0.lowerBound] } ?? rest)
  }

  /// The region that it brings messages of, if it does.
  package var sendingRegion: String? { stream?.region ?? pulsarCluster }

  /// Whose entries the stream carries, if the sending region is a relay.
  package var relayedOrigin: OriginKey? {
    stream.flatMap { $0.hasOriginRegion ? OriginKey(region: $0.originRegion, incarnation: $0.originIncarnation) : nil }
  }
}

/// What a session tells its client about a new producer.
package struct ProducerGrant: Sendable {
  package var producer: TopicProducer
  package var name: String
  package var lastSequenceID: Int64 = -1
  package var schemaVersion: [UInt8]?
  package var topicEpoch: Int64?
  /// False while the producer waits for the topic.
  package var isReady = true
  package var resume: OriginStamp?
}

/// A producer attached to a topic. Confined to the topic's loop.
///
/// It keeps the answers to one producer's messages in the order of the messages, whether they were stored, found to be
/// duplicates or refused: clients take anything else for a broken connection.
package final class TopicProducer: @unchecked Sendable {
  package enum Kind: Hashable, Sendable {
    /// An application.
    case client
    /// Another Meridian region's link.
    case stream(OriginKey, epoch: UInt64)
    /// A Pulsar cluster's replicator; `hasPositionReceipts` if its messages carry their position in the source.
    case pulsarReplicator(cluster: String, hasPositionReceipts: Bool)

    /// Who asks with `spec`.
    init(_ spec: ProducerSpec) {
      if let stream = spec.stream {
        self = .stream(
          spec.relayedOrigin ?? OriginKey(region: stream.region, incarnation: stream.incarnation), epoch: stream.epoch)
      } else if let cluster = spec.pulsarCluster {
        self = .pulsarReplicator(cluster: cluster, hasPositionReceipts: spec.hasPositionReceipts)
      } else {
        self = .client
      }
    }

    /// Whether its messages were published in another region.
    package var isReplicator: Bool { self != .client }
  }

  package let id: ProducerAdmission.ID
  package let spec: ProducerSpec
  package let kind: Kind
  package let port: SessionPort
  let connectedSinceMs: Int64
  /// Whether it is a stream that carries another origin's entries.
  let isRelay: Bool
  let work: StorageQueue.Work
  /// The watermark that a stream was opened at.
  var resume: OriginPosition = .none
  /// Whether attaching it has recorded a gap or a refill, which must be durable before its first entry.
  var hasUnsavedRecord: Bool = false
  /// Set when the producer was removed or must not store anything more: what it still sends is dropped.
  package private(set) var isClosed = false
  private var isMute = false
  /// The version that it was given for its schema.
  private(set) var schemaVersion: Int64?
  /// Set while it may resend messages that another region's number labels, although all its messages have one schema.
  private(set) var needsRelabelling: Bool = false
  /// Whether a message was rejected that may be accepted later, such as under another policy or with a new schema.
  var hasRejectedEntry: Bool = false
  /// True until the topic is free for it.
  var isWaiting = false
  var arrival: ProducerArrival = .new
  /// For the answer that ends its wait. Its session reads them after it has been told that the producer is ready.
  package var reportedSequenceID: Int64 = -1
  package var grantedSchemaVersion: [UInt8]?
  /// Appends in flight.
  var inFlight: Int { Int(pushed - completed) }
  var counters = PublishCounters()
  var rates = SampledRates()
  /// Present once it has published under a replication quorum.
  var held: HeldAnswers?

  @Rare private var rejectedChunks: (sequenceID: UInt64, error: BrokerError)?

  private var pushed: UInt64 = 0
  private var completed: UInt64 = 0
  private var deferred: Deque<(after: UInt64, reply: PublishReply)> = []

  /// Unique among the topic's producers.
  package var name: String { spec.name }

  func setSchemaVersion(_ version: [UInt8]?) {
    schemaVersion = version.flatMap { SchemaRecord.version(of: $0) }
    needsRelabelling = version != nil && ClientFamily(version: spec.clientVersion) == .cPlusPlus
  }

  /// Publishes the run under the producer's own schema version. Resent messages come first, so the first run without
  /// another version ends the relabelling.
  func relabel(_ run: PublishRun, publish: (PublishRun) -> Void) {
    let changed: PublishRun? = schemaVersion.flatMap(run.relabelled)
    needsRelabelling = false
    publish(changed ?? run)
    needsRelabelling = changed != nil
  }

  init(id: ProducerAdmission.ID, spec: ProducerSpec, kind: Kind, port: SessionPort, nowMs: Int64) {
    self.id = id
    self.spec = spec
    self.kind = kind
    work = kind == .client ? .publish : .replication
    self.port = port
    self.connectedSinceMs = nowMs
    self.isRelay = spec.relayedOrigin != nil
  }

  /// If `send` is a chunk, the rest of its message is rejected too: clients report the result of the last chunk only.
  func rejectRemainingChunks(of send: PublishRun.Send, _ error: BrokerError) {
    if send.isChunk { rejectedChunks = (send.sequenceID, error) }
  }

  /// The error of an earlier chunk of the same message, if one was rejected.
  @inline(__always)
  func refusal(ofChunk send: PublishRun.Send) -> BrokerError? {
    guard send.isChunk, let rejected = rejectedChunks else { return nil }
    if rejected.sequenceID == send.sequenceID, send.sequence.chunk?.index != 0 { return rejected.error }
    rejectedChunks = nil
    return nil
  }

  /// A message was handed to the log.
  func appendStarted(count: Int = 1) { pushed += UInt64(count) }

  /// How many of the messages in flight may be answered together: then comes the answer to one that did not go to the log.
  var appendsBeforeNextAnswer: Int { deferred.first.map { Int($0.after - completed) } ?? .max }

  /// The log is done with the oldest messages in flight.
  func appendCompleted(_ outcome: PublishReply.Outcome, count: Int = 1, bytes: Int) {
    completed += UInt64(count)
    emit(reply(outcome, settled: count, bytes: bytes))
    while let first = deferred.first, first.after <= completed {
      deferred.removeFirst()
      emit(first.reply)
    }
  }

  /// Answers a message that does not go to the log, behind those in flight.
  package func answer(_ outcome: PublishReply.Outcome, bytes: Int, settled: Int = 1) {
    let reply = reply(outcome, settled: settled, bytes: bytes)
    if pushed == completed {
      emit(reply)
    } else {
      deferred.append((pushed, reply))
    }
  }

  /// Takes unanswered entries out of the connection's count of publishes in flight. Negative numbers put them back.
  func settle(entries: Int, bytes: Int) { port.send(reply(.silent, settled: entries, bytes: bytes)) }

  /// Says something that is no answer to a message and that does not wait.
  func announce(_ outcome: PublishReply.Outcome) {
    emit(PublishReply(producerID: spec.producerID, life: spec.life, outcome: outcome))
  }

  /// From now on nothing of it is stored. A mute one does not report what is still in flight either: its client may
  /// create a producer under the same id, which must not be taken for this one.
  func markClosed(mute: Bool) {

    isClosed = true
    isMute = isMute || mute
  }

  /// Closes it and tells its client, after the answers to what is in flight.
  func closeByBroker() {
    if isWaiting {
      announce(
        .refused(requestID: spec.requestID, .producerFenced, "Another producer has taken exclusive access to the topic")
      )
    } else {
      answer(.closedByBroker, bytes: 0, settled: 0)
    }
    markClosed(mute: false)
  }

  private func reply(_ outcome: PublishReply.Outcome, settled: Int, bytes: Int) -> PublishReply {
    PublishReply(
      producerID: spec.producerID, life: spec.life, outcome: isMute ? .silent : outcome, settled: settled,
      settledBytes: bytes)
  }

  /// Sends an answer that the replication quorum has held. Its bytes were settled before.
  func sendHeld(_ outcome: PublishReply.Outcome) { port.send(reply(outcome, settled: 0, bytes: 0)) }

  private func emit(_ reply: PublishReply) {

    guard let held, held.intercepts(reply.outcome, of: self) else { return port.send(reply) }
    port.send(self.reply(.silent, settled: reply.settled, bytes: reply.settledBytes))
  }
}
