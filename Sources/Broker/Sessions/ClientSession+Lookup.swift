import Schemas
import Access
import Catalog
import FoundationEssentials
import PulsarWire
import Topics

/// Requests about topics that need no producer or consumer. Each is answered in its own form: a plain ERROR would not be
/// heard, and the client would wait for its timeout.
extension ClientSession {
  func handle(_ command: ProtoCommandPartitionedTopicMetadata) {
    let requestID = command.requestID
    let autoCreates = command.hasMetadataAutoCreationEnabled ? command.metadataAutoCreationEnabled : true
    // Zero partitions tell a client that there are no transactions. That is no secret, so it needs no grant.
    let coordinators: CoordinatorLookup? = CoordinatorLookup(command.topic, at: broker)
    let isCoordinator: Bool =
      coordinators != nil || command.topic == "persistent://pulsar/system/transaction_coordinator_assign"
    runLookup(needing: isCoordinator ? Permission(.probe) : Permission(.lookUp, try TopicName(command.topic))) {
      [queries] () -> Int in
      guard !isCoordinator else { return coordinators?.partitions ?? 0 }
      let topic: TopicName = try TopicName(command.topic)
      if let count = try await queries?.partitions(of: topic, allowAutoCreation: autoCreates) { return count }
      return try await self.broker.creator.partitions(of: topic, allowAutoCreation: autoCreates)
    } then: { session, result in
      var response = ProtoCommandPartitionedTopicMetadataResponse()
      response.requestID = requestID
      switch result {
      case .success(let partitions):
        response.response = .success
        response.partitions = UInt32(clamping: partitions)
      case .failure(let error):
        let error = BrokerError.wrap(error)
        response.response = .failed
        response.error = session.lookupCode(of: error)
        response.message = error.message
      }
      session.send(lookupReply: ProtoBaseCommand(response), code: response.error)
    }
  }

  func handle(_ command: ProtoCommandLookupTopic) {
    if let response = checkAccess(command) { return send(ProtoBaseCommand(response)) }
    if let coordinator = CoordinatorLookup(command.topic, at: broker) { return answer(command, by: coordinator) }
    if let topic = try? TopicName(command.topic), usesSharedAddress(of: topic.namespace) {
      return answerWhenActive(command, about: topic)
    }
    guard broker.leases.isInUse, let topic = try? TopicName(command.topic),
      broker.router.awaitsElection(in: topic.namespace), !mayBeReplicator
    else { return answer(command) }
    runLookup(needing: permission(toLookUp: topic)) {
      try await self.broker.router.awaitElection(in: topic.namespace)
    } then: { session, result in
      guard case .failure(let error) = result else { return session.answer(command) }
      session.fail(command, with: error)
    }
  }

  private func answerWhenActive(_ command: ProtoCommandLookupTopic, about topic: TopicName) {
    guard broker.router.clientAccess(to: topic.namespace, for: .consumer) != .serve else { return answer(command) }
    let shared: SharedAddressClients = SharedAddressClients(of: broker)
    runLookup(needing: permission(toLookUp: topic)) {
      await shared.awaitService(of: topic.namespace)
    } then: { session, result in
      switch result {
      case .success(true): session.answer(command)
      case .success(false):
        CoordinatorRequests(session).spacing(.close) { session in
          guard session.broker.router.clientAccess(to: topic.namespace, for: .consumer) != .serve else {
            return session.answer(command)
          }
          guard session.producers.isEmpty, session.consumers.isEmpty else {
            return session.fail(command, with: shared.refusal(in: topic.namespace))
          }
          // Every library repeats the lookup on a new connection, which passes through the load balancer again.
          session.abort("namespace \(topic.namespace) is not active in this region", level: .debug)
        }
      case .failure(let error): session.fail(command, with: error)
      }
    }
  }

  private func fail(_ command: ProtoCommandLookupTopic, with error: any Error) {
    let error: BrokerError = BrokerError.wrap(error)
    var response: ProtoCommandLookupTopicResponse = ProtoCommandLookupTopicResponse()
    (response.requestID, response.response) = (command.requestID, .failed)
    (response.error, response.message) = (lookupCode(of: error), error.message)
    send(lookupReply: ProtoBaseCommand(response), code: response.error)
  }

  private func send(lookupReply response: ProtoBaseCommand, code: ProtoServerError) {
    guard code == .serviceNotReady else { return send(response) }
    CoordinatorRequests(self).spacing(.close) { $0.send(response) }
  }

  private func answer(_ command: ProtoCommandLookupTopic, by coordinator: CoordinatorLookup) {
    runLookup(needing: Permission(.probe)) {
      let listener: String? = command.advertisedListenerName.isEmpty ? self.listener : command.advertisedListenerName
      let address: BrokerAddress = try await coordinator.address(listener: listener)
      return (address, isNewElsewhere: false)
    } then: { session, result in
      session.respond(to: command, with: result)
    }
  }

  private func answer(_ command: ProtoCommandLookupTopic) {
    if let response = redirect(command) { return send(lookupReply: ProtoBaseCommand(response), code: response.error) }
    runLookup(needing: permission(toLookUp: try TopicName(command.topic))) {
      let (topic, ownership) = (try TopicName(command.topic), self.broker.ownership)
      let wasFree = ownership.map { !$0.owns(topic) && $0.successor(of: topic) == nil } ?? false
      let address = try await self.broker.router.lookup(
        topic,
        listener: command.advertisedListenerName.isEmpty ? self.listener : command.advertisedListenerName,
        isAuthoritative: command.authoritative)
      return (address, isNewElsewhere: wasFree && ownership?.successor(of: topic) != nil)
    } then: { session, result in
      session.respond(to: command, with: result)
    }
  }

  private func respond(
    to command: ProtoCommandLookupTopic, with result: Result<(BrokerAddress, isNewElsewhere: Bool), any Error>
  ) {
    var response = ProtoCommandLookupTopicResponse()
    response.requestID = command.requestID
    switch result {
    case .success(let (owner, isNewElsewhere)):
      if let shared = sharedAddress(for: command.topic) {
        (response.response, response.authoritative, response.proxyThroughServiceURL) = (.connect, true, true)
        // The client names this URL to the proxy, and does not connect to it.
        let name: BrokerAddress = client?.isProxied == true ? owner : BrokerAddress(shared)
        response.brokerServiceURL = name.serviceURL.isEmpty ? name.serviceURLTLS : name.serviceURL
        response.brokerServiceURLTls = name.serviceURLTLS.isEmpty ? name.serviceURL : name.serviceURLTLS
        break
      }
      let routed: BrokerAddress? = routedAddress(for: command.topic)
      let address: BrokerAddress = routed ?? publicAddress(for: command.topic) ?? owner
      // As in Pulsar, a broker that has just been chosen confirms it itself.
      let redirects = isNewElsewhere && !command.authoritative && client?.isProxied == false
      response.response = redirects ? .redirect : .connect
      response.authoritative = true
      response.setURLs(address)
      guard routed == nil, keepsItsAddress(for: command.topic) else { break }
      response.proxyThroughServiceURL = true
      // The URL then only identifies the broker, whether or not the client speaks TLS.
      if address.serviceURL.isEmpty { response.brokerServiceURL = address.serviceURLTLS }
      if address.serviceURLTLS.isEmpty { response.brokerServiceURLTls = address.serviceURL }
    case .failure(let error): return fail(command, with: error)
    }
    send(ProtoBaseCommand(response))
  }

  /// Nil if the client did not use it, or if no proxy would take the client to the topic's owner.
  private func sharedAddress(for topic: String) -> SharedAddress? {
    let shared: SharedAddressClients = SharedAddressClients(of: broker)
    guard let name = client?.used.serverName, client?.isProxied == true || shared.hasOneBroker else { return nil }
    return (try? TopicName(topic)).flatMap { shared.address(for: $0, usedAs: name) }
  }

  /// Coordinators belong to no namespace, so they count as failing over if any namespace does.
  private func routedAddress(for topic: String) -> BrokerAddress? {
    guard let used = client?.used, let scheme = client?.routingScheme, let topic = try? TopicName(topic) else {
      return nil
    }
    let namespaces: [NamespaceName] =
      topic.isCoordinatorAssignment ? broker.policies.replicatedNamespaces() : [topic.namespace]
    let moving: [NamespaceName] = namespaces.filter { broker.resolver.home(of: $0).region != nil }
    guard let namespace = moving.first(where: { routedAddress(in: $0) != nil }),
      let outside = PublicAddress(routedAddress(in: namespace), live: broker.liveHosts)
    else { return nil }
    // Redirects name the address in the failover record, which can differ from the public one.
    let recorded = PublicAddress(broker.resolver.home(of: namespace).address, live: broker.liveHosts)
    let hasOwnAddress: Bool = [outside, recorded].allSatisfy { $0?.isBypassed(by: used, scheme: scheme) != false }
    return hasOwnAddress ? nil : outside.oneHost(for: used)
  }

  /// Whether the client should keep using the address that it connected to, which may be a mapped port of a standalone broker.
  private func keepsItsAddress(for topic: String) -> Bool {
    if client?.isProxied == true { return true }
    // Listeners specify the addresses explicitly, and links choose theirs from the cluster record.
    guard broker.ownership == nil, broker.configuration.advertisedListeners.isEmpty,
      client?.features.hasMeridian == false, let namespace: NamespaceName = try? TopicName(topic).namespace
    else { return false }
    return library.staysAtRedirectTarget || broker.resolver.home(of: namespace).region == nil
  }

  /// A standalone broker's public address, for a client that cannot be told to keep the address that it connected to.
  private func publicAddress(for topic: String) -> BrokerAddress? {
    guard let outside = PublicAddress(broker.initialConfiguration.publicAddress), broker.ownership == nil,
      broker.configuration.advertisedListeners.isEmpty, client?.features.hasMeridian == false,
      !library.isUsedByReplicators, !keepsItsAddress(for: topic)
    else { return nil }
    let address: BrokerAddress = outside.oneHost
    let url: String = isTLS ? address.serviceURLTLS : address.serviceURL
    return url.isEmpty ? nil : address
  }

  private func lookupCode(of error: BrokerError) -> ProtoServerError {
    error.kind == .invalidTopicName && !library.retriesInvalidTopicName ? .invalidTopicName : error.serverError
  }

  func handle(_ command: ProtoCommandGetSchema) {
    let requestID = command.requestID
    // Go labels plain bytes with the empty version that its producer was given, and its consumers look that up.
    let hasEmptyVersion: Bool = command.hasSchemaVersion && command.schemaVersion.isEmpty
    run(needing: Permission(.lookUp, try TopicName(command.topic))) { [queries] () -> (TopicName, SchemaRecord) in
      let topic = try TopicName(command.topic)
      var version: Int64?
      if command.hasSchemaVersion, !command.schemaVersion.isEmpty {
        guard let number = SchemaRecord.version(of: Array(command.schemaVersion)) else {
          throw BrokerError(
            .schemaNotFound, "A schema version must be 8 bytes long (got \(command.schemaVersion.count))")
        }
        version = number
      }
      if let schema = try await queries?.schema(of: topic, version: version) { return (topic, schema) }
      let schema = try await self.broker.schemas.shownSchema(of: topic, version: version)
      return (topic, schema)
    } then: { session, result in
      var response = ProtoCommandGetSchemaResponse()
      response.requestID = requestID
      switch result {
      case .success((let topic, let record)):
        response.schema = record.schema.proto(named: topic.partitionedTopic.localName)
        response.schemaVersion = Data(record.versionBytes)
      case .failure(let error) where hasEmptyVersion && BrokerError.wrap(error).kind == .schemaNotFound:
        response.schema = SchemaDefinition(type: .none, data: []).proto(named: "Bytes")
        response.schemaVersion = Data()
      case .failure(let error):
        let error = BrokerError.wrap(error)
        response.errorCode = error.serverError
        response.errorMessage = error.message
      }
      session.send(ProtoBaseCommand(response))
    }
  }

  /// Nil if this connection has no producer on the topic. Only its producer identifies a replicator of Pulsar.
  private func schemaProducer(on name: String) -> TopicProducer? {
    let name: TopicName? = try? TopicName(name)
    var found: TopicProducer?
    for case .open(_, let topic, let producer, _) in producers.values where topic.name == name {
      found = producer
      if producer.spec.schemaSource != .client { break }
    }
    return found
  }

  func handle(_ command: ProtoCommandGetOrCreateSchema) {
    let requestID = command.requestID
    let producer: TopicProducer? = replicatorAdmission.isRegion ? nil : schemaProducer(on: command.topic)
    let source: SchemaSource? = replicatorAdmission.isRegion ? .region : producer?.spec.schemaSource
    let cluster: String? = producer?.spec.pulsarCluster.flatMap { broker.policies.cachedCluster($0) == nil ? nil : $0 }
    let isClient: Bool = source == nil || source == .client
    run(needing: Permission(isClient ? .produce : .replicate, try TopicName(command.topic))) { () -> [UInt8]? in
      let topic: TopicName = try TopicName(command.topic)
      let admission: SchemaAdmission = try await self.broker.schemas.schemaAdmission(
        of: topic, forReplication: source == .region)
      return try await admission.version(of: SchemaDefinition(command.schema), from: source ?? .client)
    } then: { session, result in
      if let cluster, let topic = try? TopicName(command.topic) {
        session.broker.replicatorRefusals.note(registration: result, in: topic, by: cluster, producer)
      }
      var response = ProtoCommandGetOrCreateSchemaResponse()
      response.requestID = requestID
      switch result {
      case .success(let version): response.schemaVersion = Data(version ?? [])
      case .failure(let error):
        let error = BrokerError.wrap(error)
        response.errorCode = error.serverError
        response.errorMessage = error.message
      }
      session.send(ProtoBaseCommand(response))
    }
  }

  /// Where a client that is sent away finds its topic without a lookup (PIP-307). Nil unless it is certain that the client can reach
  /// that address: which listener it named at another broker is not known here.
  func nextAddress(of topic: TopicName) -> BrokerAddress? {
    guard client?.isProxied == false, !usesSharedAddress(of: topic.namespace),
      let next = broker.ownership?.successor(of: topic)?.listeners
    else { return nil }
    return next.named.isEmpty ? next.standard : listener.flatMap { next.named[$0] }
  }
}

extension ProtoCommandLookupTopicResponse {
  /// Omits an absent URL, because Rust parses both, and fails the lookup at an empty one.
  mutating func setURLs(_ address: BrokerAddress) {
    if !address.serviceURL.isEmpty { brokerServiceURL = address.serviceURL }
    if !address.serviceURLTLS.isEmpty { brokerServiceURLTls = address.serviceURLTLS }
  }
}
