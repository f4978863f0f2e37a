import Schemas
import Access
import Catalog
import Bytes
import EventLoops
import FoundationEssentials
import PulsarWire
import Telemetry

extension ProtoBaseCommand {
  static func success(_ requestID: UInt64) -> ProtoBaseCommand {
    var success = ProtoCommandSuccess()
    success.requestID = requestID
    return ProtoBaseCommand(success)
  }

  static func error(_ requestID: UInt64, _ code: ProtoServerError, _ message: String) -> ProtoBaseCommand {
    var error = ProtoCommandError()
    error.requestID = requestID
    error.error = code
    error.message = message
    return ProtoBaseCommand(error)
  }

  static func error(_ requestID: UInt64, _ error: any Error) -> ProtoBaseCommand {
    let error = BrokerError.wrap(error)
    return .error(requestID, error.serverError, error.message)
  }

  static func sendError(
    _ producerID: UInt64, sequenceID: UInt64, _ code: ProtoServerError, _ message: String
  ) -> ProtoBaseCommand {
    var error = ProtoCommandSendError()
    error.producerID = producerID
    error.sequenceID = sequenceID
    error.error = code
    error.message = message
    return ProtoBaseCommand(error)
  }

  /// From the broker; the request id is -1, as nobody asked.
  static func closeProducer(_ producerID: UInt64, goingTo next: BrokerAddress? = nil) -> ProtoBaseCommand {
    var close = ProtoCommandCloseProducer()
    close.producerID = producerID
    close.requestID = .max
    if let url = next?.serviceURL, !url.isEmpty { close.assignedBrokerServiceURL = url }
    if let url = next?.serviceURLTLS, !url.isEmpty { close.assignedBrokerServiceURLTls = url }
    return ProtoBaseCommand(close)
  }

  static func closeConsumer(_ consumerID: UInt64, goingTo next: BrokerAddress? = nil) -> ProtoBaseCommand {
    var close = ProtoCommandCloseConsumer()
    close.consumerID = consumerID
    close.requestID = .max
    if let url = next?.serviceURL, !url.isEmpty { close.assignedBrokerServiceURL = url }
    if let url = next?.serviceURLTLS, !url.isEmpty { close.assignedBrokerServiceURLTls = url }
    return ProtoBaseCommand(close)
  }
}

extension ClientSession {
  /// Handles one frame. Requests to topics that came before it in the same read are passed on first where order
  /// matters: every path to a topic goes through its outbox, or flushes it.
  func handle(_ frame: PulsarFrame) {
    passSends()
    guard !isClosed else { return }
    guard client != nil else {
      guard case .other(let command) = frame.command, command.type == .connect else {
        return abort("first command was not CONNECT")
      }
      return introduce(command.connect)
    }
    switch frame.command {
    case .send: IllegalEvent.note(in: "received a SEND command where only control commands are expected")
    case .ack(let ack): handle(ack)
    case .flow(let flow):
      if case .open(_, _, let consumer, let sink, let outbox) = consumers[flow.consumerID] {
        sink.releaseNotices()
        outbox.append(.flow(consumer, permits: Int(clamping: flow.messagePermits)))
      }
    case .ping(let clockMs):
      var buffer = ByteBuffer()
      if let clockMs {
        PulsarFrameEncoder.encodePong(echoedClockMs: clockMs, clockMs: WallClock.nowMs(), into: &buffer)
      } else {
        PulsarFrameEncoder.encodePong(into: &buffer)
      }
      write(buffer)
    case .pong: break
    case .message, .sendReceipt: abort("client sent a command that only brokers may send")
    case .other(let command): if !answerForChangeEvents(command) { handle(command) }
    }
  }

  private func handle(_ command: ProtoBaseCommand) {
    switch command.type {
    case .producer: handle(command.producer)
    case .closeProducer: handle(command.closeProducer)
    case .subscribe: handle(command.subscribe)
    case .closeConsumer: handle(command.closeConsumer)
    case .redeliverUnacknowledgedMessages: handle(command.redeliverUnacknowledgedMessages)
    case .unsubscribe: handle(command.unsubscribe)
    case .seek: handle(command.seek)
    case .getLastMessageID: handle(command.getLastMessageID)
    case .consumerStats: handle(command.consumerStats)
    case .partitionedMetadata: handle(command.partitionMetadata)
    case .lookup: handle(command.lookupTopic)
    case .getTopicsOfNamespace: topicLists.handle(command.getTopicsOfNamespace)
    case .watchTopicList: topicLists.handle(command.watchTopicList)
    case .watchTopicListClose:
      usedTopicLists?.close(command.watchTopicListClose.watcherID)
      send(.success(command.watchTopicListClose.requestID))
    case .getSchema: handle(command.getSchema)
    case .getOrCreateSchema: handle(command.getOrCreateSchema)
    case .meridianLink: handle(command.meridianLink)
    case .tcClientConnectRequest, .newTxn, .addPartitionToTxn, .addSubscriptionToTxn, .endTxn:
      if broker.transactions.isEnabled { CoordinatorRequests(self).handle(command) } else { refuse(command) }
    case .connect: abort("client sent CONNECT twice")
    case .authResponse: handle(command.authResponse)
    case .success, .error: break
    default: refuse(command)
    }
  }

  /// Answers a request that this broker does not serve, in the form that its client waits for.
  private func refuse(_ command: ProtoBaseCommand) {
    let text: String =
      broker.transactions.isEnabled ? "A transaction ends only with END_TXN" : BrokerError.noTransactions.message
    var response = ProtoCommandTransactionResponse()
    response.error = .notAllowedError
    response.message = text
    var answer = ProtoBaseCommand()
    switch command.type {
    case .newTxn:
      response.requestID = command.newTxn.requestID
      answer.type = .newTxnResponse
      answer.newTxnResponse = response
    case .addPartitionToTxn:
      response.requestID = command.addPartitionToTxn.requestID
      answer.type = .addPartitionToTxnResponse
      answer.addPartitionToTxnResponse = response
    case .addSubscriptionToTxn:
      response.requestID = command.addSubscriptionToTxn.requestID
      answer.type = .addSubscriptionToTxnResponse
      answer.addSubscriptionToTxnResponse = response
    case .endTxn:
      response.requestID = command.endTxn.requestID
      answer.type = .endTxnResponse
      answer.endTxnResponse = response
    case .endTxnOnPartition:
      response.requestID = command.endTxnOnPartition.requestID
      answer.type = .endTxnOnPartitionResponse
      answer.endTxnOnPartitionResponse = response
    case .endTxnOnSubscription:
      response.requestID = command.endTxnOnSubscription.requestID
      answer.type = .endTxnOnSubscriptionResponse
      answer.endTxnOnSubscriptionResponse = response
    case .tcClientConnectRequest:
      var response = ProtoCommandTcClientConnectResponse()
      response.requestID = command.tcClientConnectRequest.requestID
      response.error = .notAllowedError
      response.message = text
      answer = ProtoBaseCommand(response)
    default:
      return abort("client sent unexpected command \(command.type)")
    }
    send(answer)
  }

  // MARK: Connect

  func connect(_ command: ProtoCommandConnect) {
    let version = String(decoding: command.clientVersion.utf8.prefix(TextLimits.name), as: UTF8.self)
    client = ConnectedClient(
      version: version, protocolVersion: command.protocolVersion, features: command.featureFlags,
      isProxied: command.hasProxyVersion)
    if command.hasMeridianRoutingScheme { client?.routingScheme = command.meridianRoutingScheme }
    client?.used =
      command.hasProxyVersion ? UsedAddress(proxied: command) : UsedAddress(serverName: connection.peer?.serverName)
    if command.hasProxyVersion { broker.sessions.hasSeenProxy.store(true, ordering: .relaxed) }
    // Some clients of earlier protocol versions set the flag but cannot parse the metadata.
    client?.getsBrokerEntryMetadata =
      broker.configuration.exposingBrokerEntryMetadataToClientEnabled && command.protocolVersion >= 18
      && command.featureFlags.supportsBrokerEntryMetadata
    logger[metadataKey: "version"] = "\(version)"
    do {
      for seat in [ConnectionLimit.Seat.any, .address(host)] { try take(seat) }
      try broker.ownership?.requireSession()
      broker.counters.count(\.connectionsAccepted)
    } catch {
      broker.counters.count(\.connectionsRefused)
      // Clients know by this number that it is about the connection.
      send(.error(.max, error))
      return abort("\(error)")
    }
    connection.letIn()
    var connected = ProtoCommandConnected()
    connected.serverVersion = "Meridian"
    connected.protocolVersion = min(PulsarProtocol.version, max(0, command.protocolVersion))
    connected.maxMessageSize = Int32(clamping: broker.configuration.maxMessageSize)
    var features = ProtoFeatureFlags()
    features.supportsAuthRefresh = false
    features.supportsBrokerEntryMetadata = true
    features.supportsPartialProducer = true
    features.supportsTopicWatchers = broker.configuration.enableBrokerSideSubscriptionPatternEvaluation
    features.supportsGetPartitionedMetadataWithoutAutoCreation = true
    features.supportsReplDedupByLidAndEid = true
    if command.featureFlags.hasMeridian {
      features.meridian = negotiateLink(with: command.featureFlags.meridian)
      // A link goes on as soon as its path is back: receipts as well as messages.
      connection.limitRetransmission(to: .seconds(1))
      linkSignaller = LinkSignaller(on: connection)
    }
    connected.featureFlags = features
    send(ProtoBaseCommand(connected))
  }

  /// Runs `body` off the loop, and `done` with its result on the loop, unless the connection has ended.
  ///
  /// This is a session's one way to the broker, so every request names its permission. Messages, permits and acknowledgements go
  /// to a producer or consumer that was let in here.
  func run<T: Sendable>(
    needing permission: @autoclosure () throws -> Permission, _ body: @escaping @Sendable () async throws -> T,
    then done: @escaping @Sendable (ClientSession, Result<T, any Error>) -> Void
  ) {
    do {
      try require(permission())
    } catch {
      return done(self, .failure(error))
    }
    requestBegan()
    Task(on: eventLoop) { [self, reviews = identity.reviews] in
      let result: Result<T, any Error>
      do {
        result = .success(try await body())
      } catch {
        result = .failure(error)
      }
      eventLoop.execute {
        done(self, result)
        // A right may have ended while its producer or consumer was being made.
        if self.identity.reviews != reviews { self.reviewRights() }
        self.requestEnded()
      }
    }
  }

  /// As `run`, for requests that need no producer or consumer: the broker works on so many of them at once and refuses
  /// what comes beyond.
  func runLookup<T: Sendable>(
    needing permission: @autoclosure () throws -> Permission, _ body: @escaping @Sendable () async throws -> T,
    then done: @escaping @Sendable (ClientSession, Result<T, any Error>) -> Void
  ) {
    let role: Name? = identity.principal.role
    guard broker.limits.lookups.begin(for: role) else {
      return done(self, .failure(BrokerError(.tooManyRequests, "Failed due to too many pending lookup requests")))
    }
    run(needing: try permission()) {
      try await body()
    } then: { session, result in
      session.broker.limits.lookups.end(for: role)
      done(session, result)
    }
  }
}

extension NameMap<String> {
  /// Of repeated pairs, the last one counts.
  init(_ pairs: [ProtoKeyValue]) {
    self = [:]
    for pair in pairs { self[pair.key] = pair.value }
  }
}

extension Dictionary where Key == String, Value == String {
  /// Of repeated pairs, the last one counts.
  init(_ pairs: [ProtoKeyValue]) {
    self.init(pairs.map { ($0.key, $0.value) }, uniquingKeysWith: { $1 })
  }

  var protoPairs: [ProtoKeyValue] {
    sorted { $0.key < $1.key }.map { key, value in
      var pair = ProtoKeyValue()
      pair.key = key
      pair.value = value
      return pair
    }
  }
}

extension SchemaDefinition {
  /// What a client declares; nil for a schema of plain bytes, which is none.
  init?(_ proto: ProtoSchema) {
    guard proto.type != .none else { return nil }
    self.init(type: proto.type, data: Array(proto.schemaData), properties: [String: String](proto.properties))
  }

  func proto(named name: String) -> ProtoSchema {
    var proto = ProtoSchema()
    proto.name = name
    proto.type = type
    proto.schemaData = Data(data)
    proto.properties = properties.protoPairs
    return proto
  }
}
