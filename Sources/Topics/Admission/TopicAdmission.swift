import Bytes
import Catalog
import EventLoops
import Inputs
import PulsarWire
import Subscriptions
import Telemetry

/// Admits the producers and consumers of one topic, persistent or not, and answers the entries that it rejects.
///
/// Used on the topic's loop. The topic keeps the producers and subscriptions, and closes those that this type returns.
struct TopicAdmission {
  /// Most topics have no producer, and share one value.
  private static let unused: LastBox<ProducerAdmission> = LastBox()

  @Boxed private var producers: ProducerAdmission
  private var nextProducerID: ProducerAdmission.ID = 1
  private var subscribeThrottle: SubscribeThrottle = SubscribeThrottle()
  private(set) var rejections: RejectionHistory = RejectionHistory()

  init(_ policies: EffectivePolicies, topicEpoch: Int64?) {
    _producers = Self.unused.box(
      ProducerAdmission(maximumProducers: policies.common.maxProducersPerTopic, topicEpoch: topicEpoch))
    subscribeThrottle.apply(policies.common.subscribeRate)
  }

  /// Applies changed limits.
  mutating func apply(_ policies: EffectivePolicies) {
    let limit = policies.common.maxProducersPerTopic
    if producers.maximumProducers != limit { producers.maximumProducers = limit }
    subscribeThrottle.apply(policies.common.subscribeRate)
  }

  // MARK: Producers

  /// Increases each time a producer gets exclusive access.
  var topicEpoch: Int64? { producers.topicEpoch }
  /// The number of producers that wait for exclusive access.
  var waitingCount: Int { producers.waitingCount }

  /// Checks a request against the topic's policies and creates its producer. A client's producer then needs
  /// ``admit(_:)``.
  mutating func makeProducer(
    _ spec: ProducerSpec, port: SessionPort, on topic: TopicName, in localCluster: String, _ policies: EffectivePolicies
  ) throws -> TopicProducer {
    if let region = spec.sendingRegion {
      guard region != localCluster else {
        throw BrokerError(.notAllowed, "Region \(localCluster) cannot accept a replication stream from itself")
      }
      guard topic.isPersistent || spec.relayedOrigin == nil else {
        throw BrokerError(.notAllowed, "Non-persistent topics are not relayed")
      }
      try policies.plan.requireAccepted(region, topic)
    } else {
      if policies.isEncryptionRequired, !spec.isEncrypted {
        throw BrokerError.encryptionRequired(topic)
      }
      if let regions = spec.metadata[ProducerProperty.regions] {
        try policies.plan.requireRegions(ListText.read(regions), topic)
      }
    }
    defer { nextProducerID += 1 }
    return TopicProducer(
      id: nextProducerID, spec: spec, kind: TopicProducer.Kind(spec), port: port, nowMs: WallClock.nowMs())
  }

  /// Admits or queues a client's producer, and completes its grant.
  /// - Returns: the producers that it replaces, which the topic must disconnect.
  mutating func admit(_ grant: inout ProducerGrant, in region: RegionTag? = nil) throws(BrokerError)
    -> [ProducerAdmission.ID]
  {
    let (producer, spec) = (grant.producer, grant.producer.spec)
    let request = ProducerAdmission.Request(
      id: producer.id, name: spec.name, mode: ProducerAdmission.AccessMode(spec.accessMode),
      topicEpoch: spec.topicEpoch, epoch: spec.epoch, isNameChosen: spec.isNameChosen,
      connection: producer.port.connection, region: region)
    switch producers.request(request) {
    case .admitted(let epoch, let fenced):
      grant.topicEpoch = epoch
      return fenced
    case .queued:
      producer.isWaiting = true
      grant.isReady = false
      return []
    case .refused(let kind, let message): throw BrokerError(kind, message)
    }
  }

  /// A producer left. Returns the waiting producer that gets exclusive access, if any.
  mutating func leave(_ id: ProducerAdmission.ID) -> ProducerAdmission.Promotion? { producers.leave(id) }

  /// The producers of other connections that keep a new one out.
  func rivals(
    of spec: ProducerSpec, on connection: UInt64, among attached: [ProducerAdmission.ID: TopicProducer]
  ) -> [TopicProducer] {
    attached.rivals(of: spec, on: connection, producers)
  }

  // MARK: Consumers

  /// Throws unless the topic takes another consumer. The attempt counts against `subscribeRate`.
  /// - Parameter consumers: how many the topic has.
  mutating func admit(
    _ spec: SubscribeSpec, to topic: TopicName, consumers: Int, _ policies: EffectivePolicies
  ) throws(BrokerError) {
    try policies.requireType(spec.type, of: topic)
    try Self.requireConsumerCapacity(of: topic, count: consumers, policies)
    let address = spec.options.address
    let host = address.lastIndex(of: ":").map { String(address[..<$0]) } ?? address
    let consumer = SubscribeThrottle.Consumer(host: host, name: spec.options.name, id: spec.options.consumerID)
    guard subscribeThrottle.admit(consumer, now: .now()) else {
      throw BrokerError(
        .notAllowed,
        "Subscribe limited by subscribe rate limit per consumer: \(spec.options.name) of \(topic) must retry later")
    }
  }

  /// Throws unless a topic with `count` consumers may have another.
  static func requireConsumerCapacity(of topic: TopicName, count: Int, _ policies: EffectivePolicies)
    throws(BrokerError)
  {
    let limit = policies.common.maxConsumersPerTopic
    if limit > 0, count >= limit {
      throw BrokerError(.consumerBusy, "Topic \(topic) reached its limit of \(limit) consumers")
    }
  }

  /// Throws unless a topic with `count` subscriptions may have another.
  static func requireSubscriptionCapacity(
    of topic: TopicName, count: Int, _ policies: EffectivePolicies
  ) throws(BrokerError) {
    let limit = policies.common.maxSubscriptionsPerTopic
    if limit > 0, count >= limit {
      throw BrokerError(.notAllowed, "Exceed the maximum number of subscriptions of the topic: \(topic)")
    }
  }

  // MARK: Rejected entries

  /// Answers a rejected entry in the way that its client understands, and logs it unless it is a retry.
  /// - Parameter stopsStream: whether the entry belongs to a replication stream that must not skip it.
  /// - Returns: whether the topic must disconnect the producer.
  mutating func reject(
    _ send: PublishRun.Send, of run: PublishRun, from producer: TopicProducer, _ error: BrokerError, stopsStream: Bool,
    logger: @autoclosure () -> Logger
  ) -> Bool {
    var resends = false
    if error.rejectsEntry || stopsStream {
      let verdict = rejections.note(
        run.fingerprint(of: send), of: producer.name, attachment: producer.id, reason: error.message,
        nowMs: WallClock.nowMs())
      resends = verdict.resends
      if verdict.isLogged {
        logger().warning(
          stopsStream ? "rejected an entry and closed its replication stream" : "rejected a message",
          metadata: [
            "producer": "\(producer.name)", "client": "\(producer.spec.address)", "sequenceId": "\(send.sequenceID)",
            "reason": "\(error.message)",
          ])
      }
    }
    let reply =
      stopsStream
      ? RejectionReply(code: error.serverError, sequenceID: send.sequenceID, sequel: .closeAfterError)
      : RejectionReply(
        error, first: send.sequenceID, highest: send.highestSequenceID,
        to: ClientFamily(version: producer.spec.clientVersion), resends: resends)
    producer.answer(
      reply.sequel == .closeWithoutError
        ? .closedForRejection : .failed(sequenceID: reply.sequenceID, reply.code, error.message), bytes: send.body.count
    )
    switch reply.sequel {
    case .proceed: producer.rejectRemainingChunks(of: send, error)
    case .discard: producer.markClosed(mute: false)
    case .closeAfterError, .closeWithoutError: return true
    }
    return false
  }
}
