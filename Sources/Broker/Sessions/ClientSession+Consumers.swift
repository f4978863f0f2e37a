import Topics
import Subscriptions
import Statistics
import Schemas
import Access
import Catalog
import Bytes
import EventLoops
import PulsarWire
import TopicLog

extension ClientSession {
  func handle(_ command: ProtoCommandSubscribe) {
    let id = command.consumerID
    let requestID = command.requestID
    switch consumers[id] {
    case .opening:
      return send(.error(requestID, .serviceNotReady, "Consumer is already present on the connection"))
    case .open:
      send(.success(requestID))
      // The client has retried after a timeout, and may have raised its epoch in between.
      if Int64(bitPattern: command.consumerEpoch) > 0 { redeliver([], to: id, epoch: command.consumerEpoch) }
      return
    case nil: break
    }
    let spec: SubscribeSpec
    let topicName: TopicName
    do {
      topicName = try TopicName(command.topic)
      spec = try subscribeSpec(command)
      try spec.checkTexts()
      try spec.check(against: broker.configuration)
      try requireRoom(for: Permission(.consume, topicName, subscription: spec.subscription))
    } catch {
      return send(.error(requestID, error))
    }
    (consumers[id], departedConsumers[id]) = (.opening(isCancelled: false), nil)
    let sink = SessionConsumerSink(consumerID: id, topic: topicName, session: self)
    let creates = command.hasForceTopicCreation ? command.forceTopicCreation : true
    run(needing: Permission(.consume, topicName, subscription: spec.subscription)) {
      try await self.broker.router.admit(.consumer, to: topicName.namespace) {
        let topic = try await self.broker.topics.clientTopic(topicName, createIfMissing: creates)
        sink.epoch = try await self.broker.resolver.initialEpoch(for: command, on: topicName)
        var local = spec
        var ids = try await self.broker.idResolver.prepareIDs(for: &local, on: topic)
        let consumer = try await topic.subscribe(local, sink: sink)
        // Its subscription may have raised the epoch.
        if let epoch = consumer.options.idEpoch, epoch != local.options.idEpoch {
          ids.numbering = MessageNumbering(ClientMessageIDs(epoch: Int64(epoch % NamespaceHome.epochsPerCycle)))
        }
        return (topic, consumer, ids)
      }
    } then: { session, result in
      session.consumerOpened(spec, in: topicName.namespace, requestID: requestID, sink, result)
    }
  }

  private func subscribeSpec(_ command: ProtoCommandSubscribe) throws(BrokerError) -> SubscribeSpec {
    let type: SubscriptionType =
      switch command.subType {
      case .exclusive: .exclusive
      case .shared: .shared
      case .failover: .failover
      case .keyShared: .keyShared
      }
    let meta = command.keySharedMeta
    let ranges: [KeyHashRange] = meta.hashRanges.map { KeyHashRange(start: Int($0.start), end: Int($0.end)) }
    let keyShared = KeySharedPolicy(
      mode: meta.keySharedMode == .sticky ? .sticky : .autoSplit,
      ranges: ranges,
      allowsOutOfOrderDelivery: meta.allowOutOfOrderDelivery)
    let name = command.consumerName.isEmpty ? "consumer-\(id)-\(command.consumerID)" : command.consumerName
    var options = ConsumerOptions(
      consumerID: command.consumerID, name: name, priorityLevel: Int(command.priorityLevel), keyShared: keyShared,
      metadata: NameMap<String>(command.metadata), address: address, clientVersion: client?.version ?? "",
      role: identity.principal.role?.text)
    options.wantsCompacted = command.readCompacted
    options.acceptsAnySchema = command.hasSchema && command.schema.type == .autoConsume
    if type == .exclusive, !ranges.isEmpty {
      do { options.keyFilter = try KeyHashFilter(ranges) } catch { throw BrokerError(error) }
    }
    return SubscribeSpec(
      subscription: command.subscription, type: type, options: options, isDurable: command.durable,
      start: command.hasStartMessageID ? MessageIDData(command.startMessageID) : nil,
      initial: command.initialPosition == .earliest ? .earliest : .latest,
      rollbackSeconds: command.startMessageRollbackDurationSec,
      schema: command.hasSchema ? SchemaDefinition(command.schema) : nil,
      isReplicated: command.replicateSubscriptionState,
      properties: NameMap<String>(command.subscriptionProperties))
  }

  private func consumerOpened(
    _ spec: SubscribeSpec, in namespace: NamespaceName, requestID: UInt64, _ sink: SessionConsumerSink,
    _ result: Result<(LoadedTopic, SubscriptionConsumer, ConsumerIDs), any Error>
  ) {
    guard !isClosed, case .opening(let isCancelled, let epoch) = consumers[sink.consumerID] else {
      if case .success((let topic, let consumer, _)) = result { abandon(consumer, sink, of: topic) }
      return
    }
    switch result {
    case .failure(let error):
      consumers[sink.consumerID] = nil
      if BrokerError.wrap(error).kind == .notReady { announceMigration(of: .consumer, sink.consumerID, in: namespace) }
      send(.error(requestID, error))
    case .success((let topic, let consumer, let ids)):
      guard !isCancelled, sink.isAttached else {
        consumers[sink.consumerID] = nil
        abandon(consumer, sink, of: topic)
        if !isCancelled {
          send(.error(requestID, .serviceNotReady, "The subscription was closed while the consumer was being created"))
        }
        return
      }
      consumers[sink.consumerID] = .open(
        topic, subscription: spec.subscription, consumer, sink, outbox(for: topic.eventLoop))
      sink.ids = ids
      if let epoch { redeliver([], to: sink.consumerID, epoch: epoch) }
      send(.success(requestID))
      sink.confirm()
      noteOpened(.consumer, sink.consumerID, in: namespace)
      if hasOutdatedIDs(sink, in: namespace) { failoverChanged(in: namespace) }
    }
  }

  private func abandon(_ consumer: SubscriptionConsumer, _ sink: SessionConsumerSink, of topic: LoadedTopic) {
    sink.detach()
    topic.eventLoop.execute { consumer.close() }
  }

  func handle(_ command: ProtoCommandCloseConsumer) {
    switch consumers[command.consumerID] {
    case .opening:
      consumers[command.consumerID] = .opening(isCancelled: true)
      send(.success(command.requestID))
    case .open(_, _, let consumer, let sink, let outbox):
      consumers[command.consumerID] = nil
      sink.detach()
      flushOutboxes()
      // What it acknowledged a moment ago counts before it goes.
      let requestID = command.requestID
      outbox.eventLoop.execute {
        consumer.close()
        self.eventLoop.execute { self.send(.success(requestID)) }
      }
    case nil:
      departedConsumers[command.consumerID] = nil
      send(.success(command.requestID))
    }
  }

  /// The subscription let the consumer go: the client connects again if it wants.
  func consumerClosedByBroker(_ sink: SessionConsumerSink) {
    eventLoop.assertInEventLoop()
    guard sink.isAttached else { return }
    sink.detach()
    guard case .open(let topic, _, _, let open, _) = consumers[sink.consumerID], open === sink else { return }
    keepIfDeparting(sink.consumerID)
    consumers[sink.consumerID] = nil
    if closeForFailover(.consumer, sink.consumerID, in: topic.name.namespace) { return }
    send(.closeConsumer(sink.consumerID, goingTo: nextAddress(of: topic.name)))
  }

  private func consumerHandle(_ id: UInt64) -> ConsumerHandle? {
    guard case .open(let topic, let name, let consumer, let sink, _) = consumers[id] else {
      return departedConsumers[id]
    }
    return ConsumerHandle(topic: topic, subscription: name, consumer: consumer, sink: sink)
  }

  private func keepIfDeparting(_ id: UInt64) {
    guard var handle = consumerHandle(id), case .persistent(let topic) = handle.topic,
      let target = broker.resolver.home(of: topic.name.namespace).transition?.to
    else { return }
    handle.departure = (target, topic.eventLoop.submit { topic.log.lastConfirmed })
    departedConsumers[id] = handle
    eventLoop.scheduleTask(in: ConsumerHandle.lifetime) { [weak self, weak sink = handle.sink] () -> Void in
      if self?.departedConsumers[id]?.sink === sink { self?.departedConsumers[id] = nil }
    }
  }

  // MARK: Acknowledging

  @_optimize(speed)
  func handle(_ ack: AckCommand) {
    guard ack.txnLeastBits == 0, ack.txnMostBits == 0 else { return TransactionalAck.handle(ack, on: self) }
    guard case .open(let topic, _, let consumer, let sink, let outbox) = consumers[ack.consumerID] else {
      if let requestID = ack.requestID {
        send(ackResponse(ack.consumerID, requestID, BrokerError(.consumerNotFound, "The consumer is closed")))
      }
      return
    }
    var reply: AckReply?
    if let requestID = ack.requestID {
      reply = { [weak self] error in
        guard let self else { return }
        eventLoop.execute {
          self.send(self.ackResponse(ack.consumerID, requestID, error.map { BrokerError($0) }))
        }
      }
    }
    let shown = sink.ids
    let ids = ack.messageIDs.map { id in
      Acknowledgement(
        shown.acknowledged(id.position), ackSet: id.bits,
        batchSize: id.batchSize.map { Int($0) })
    }
    switch ack.type {
    case .individual: outbox.append(.acknowledge(consumer, ids, reply))
    case .cumulative:
      guard let id = ids.first else { return }
      outbox.append(.acknowledgeCumulative(topic, consumer, id, reply))
    }
  }

  private func ackResponse(_ consumerID: UInt64, _ requestID: UInt64, _ error: BrokerError?) -> ProtoBaseCommand {
    var response = ProtoCommandAckResponse()
    response.consumerID = consumerID
    response.requestID = requestID
    if let error {
      response.error = error.serverError
      response.message = error.message
    }
    return ProtoBaseCommand(response)
  }

  func handle(_ command: ProtoCommandRedeliverUnacknowledgedMessages) {
    // Java writes "no epoch" as -1.
    let hasEpoch: Bool = Int64(bitPattern: command.consumerEpoch) > 0
    redeliver(command.messageIds, to: command.consumerID, epoch: hasEpoch ? command.consumerEpoch : nil)
  }

  private func redeliver(_ ids: [ProtoMessageIdData], to consumerID: UInt64, epoch: UInt64?) {
    switch consumers[consumerID] {
    case .opening(let isCancelled, let earlier):
      consumers[consumerID] = .opening(isCancelled: isCancelled, epoch: epoch ?? earlier)
    case .open(_, _, let consumer, let sink, let outbox):
      if let epoch { outbox.append(.advanceEpoch(sink, epoch)) }
      outbox.append(.redeliver(consumer, ids.map { sink.ids.acknowledged(MessageIDData($0).position) }))
    case nil: break
    }
  }

  // MARK: Requests

  func handle(_ command: ProtoCommandUnsubscribe) {
    let requestID = command.requestID
    guard case .open(let topic, let subscription, let consumer, let sink, _) = consumers[command.consumerID] else {
      return send(.error(requestID, .metadataError, "Consumer not found"))
    }
    flushOutboxes()
    let id = command.consumerID
    run(needing: Permission(.consume, topic.name, subscription: subscription)) {
      try await topic.unsubscribe(consumer, from: subscription, force: command.force)
    } then: { session, result in
      switch result {
      case .success:
        sink.detach()
        if case .open(_, _, _, let open, _) = session.consumers[id], open === sink { session.consumers[id] = nil }
        session.send(.success(requestID))
      case .failure(let error):
        session.send(.error(requestID, .metadataError, BrokerError.wrap(error).message))
      }
    }
  }

  func handle(_ command: ProtoCommandSeek) {
    let requestID = command.requestID
    guard let handle = consumerHandle(command.consumerID) else {
      return send(.error(requestID, .metadataError, "Consumer not found"))
    }
    guard case .persistent(let topic) = handle.topic else {
      return send(.error(requestID, .notAllowedError, "Seek not supported on non-persistent topic"))
    }
    flushOutboxes()
    run(needing: Permission(.consume, topic.name, subscription: handle.subscription)) {
      [numbering = handle.sink.ids.numbering, library] in
      try await handle.seek(command, in: topic, numbering, of: library, by: self.broker)
    } then: { session, result in
      switch result {
      case .success: session.send(.success(requestID))
      case .failure(let error):
        let error = (error as? SubscriptionError).map { BrokerError($0) } ?? BrokerError.wrap(error)
        session.send(.error(requestID, error))
      }
    }
  }

  func handle(_ command: ProtoCommandGetLastMessageId) {
    let requestID = command.requestID
    guard let handle = consumerHandle(command.consumerID) else {
      return send(.error(requestID, .metadataError, "Consumer not found"))
    }
    guard case .persistent(let topic) = handle.topic else {
      return send(.error(requestID, .notAllowedError, "GetLastMessageId not supported on non-persistent topic"))
    }
    flushOutboxes()
    broker.sessions.lastIDRequests.note(connectedLibrary(using: topic.name), in: topic.name.namespace)
    let (sink, isShared): (SessionConsumerSink, Bool) = (handle.sink, handle.sink.ids.numbering.isShared)
    run(needing: Permission(.consume, topic.name, subscription: handle.subscription)) {
      try await handle.lastID(in: topic, isShared: isShared)
    } then: { session, result in
      switch result {
      case .success((var last, let markDelete)):
        last.position = sink.ids.shown(last.position)
        var response = ProtoCommandGetLastMessageIdResponse()
        response.requestID = requestID
        response.lastMessageID = last.proto
        if let markDelete = markDelete.map(sink.ids.shown) {
          response.consumerMarkDeletePosition =
            MessageIDData(ledgerID: markDelete.ledgerID, entryID: markDelete.entryID).proto
        }
        session.send(ProtoBaseCommand(response))
      case .failure(let error): session.send(.error(requestID, error))
      }
    }
  }

  /// The answer to this request is awaited in its own form, also when it is an error.
  func handle(_ command: ProtoCommandConsumerStats) {
    let requestID = command.requestID
    guard case .open(let loaded, let name, let consumer, _, _) = consumers[command.consumerID] else {
      return send(
        .consumerStats(
          requestID, failure: BrokerError(.consumerNotFound, "Consumer \(command.consumerID) not found")))
    }
    let consumerName = consumer.name
    run(needing: Permission(.consume, loaded.name, subscription: name)) {
      let stats = try await loaded.stats(StatsOptions())
      guard let subscription = stats.subscriptions[name],
        let of = subscription.consumers.first(where: { $0.consumerName == consumerName })
      else { throw BrokerError(.consumerNotFound, "Consumer \(consumerName) not found") }
      return (subscription, of)
    } then: { session, result in
      switch result {
      case .success((let subscription, let of)): session.send(.consumerStats(requestID, subscription, of))
      case .failure(let error): session.send(.consumerStats(requestID, failure: BrokerError.wrap(error)))
      }
    }
  }
}

extension ProtoBaseCommand {
  fileprivate static func consumerStats(
    _ requestID: UInt64, _ subscription: SubscriptionStats, _ consumer: ConsumerStats
  ) -> ProtoBaseCommand {
    var response = ProtoCommandConsumerStatsResponse()
    response.requestID = requestID
    response.msgRateOut = consumer.msgRateOut
    response.msgThroughputOut = consumer.msgThroughputOut
    response.msgRateRedeliver = consumer.msgRateRedeliver
    response.consumerName = consumer.consumerName ?? ""
    response.availablePermits = UInt64(max(0, consumer.availablePermits))
    response.unackedMessages = UInt64(max(0, consumer.unackedMessages))
    response.blockedConsumerOnUnackedMsgs = consumer.blockedConsumerOnUnackedMsgs
    response.address = consumer.address ?? ""
    response.connectedSince = consumer.connectedSince ?? ""
    response.type = subscription.type ?? ""
    response.msgRateExpired = subscription.msgRateExpired
    response.msgBacklog = UInt64(max(0, subscription.msgBacklog))
    response.messageAckRate = consumer.messageAckRate
    return envelope(response)
  }

  fileprivate static func consumerStats(_ requestID: UInt64, failure: BrokerError) -> ProtoBaseCommand {
    var response = ProtoCommandConsumerStatsResponse()
    response.requestID = requestID
    response.errorCode = failure.serverError
    response.errorMessage = failure.message
    return envelope(response)
  }

  private static func envelope(_ response: ProtoCommandConsumerStatsResponse) -> ProtoBaseCommand {
    var command = ProtoBaseCommand()
    command.type = .consumerStatsResponse
    command.consumerStatsResponse = response
    return command
  }
}
