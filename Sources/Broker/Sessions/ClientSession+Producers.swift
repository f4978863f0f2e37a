import Topics
import Schemas
import Access
import Catalog
import Bytes
import EventLoops
import FoundationEssentials
import LinkWire
import PulsarWire
import Telemetry

extension ClientSession {
  func handle(_ command: ProtoCommandProducer) {
    let id = command.producerID
    let requestID = command.requestID
    switch producers[id] {
    case .opening:
      return send(.error(requestID, .serviceNotReady, "Producer is already present on the connection"))
    case .open(_, let topic, let producer, let outbox):
      // The client does not know of the one that it has: it asked again after a timeout, or lost track of it.
      outbox.append(.closeProducer(topic, producer, requestID: nil))
      flushOutboxes()
      producers[id] = nil
    case nil: break
    }
    let topicName: TopicName
    do {
      topicName = try TopicName(command.topic)
    } catch {
      return send(.error(requestID, error))
    }
    let spec = producerSpec(command)
    do {
      try spec.checkTexts()
      if !spec.isFromReplicator { try requireRoom(for: Permission(.produce, topicName)) }
      if let name = spec.initialSubscription, !name.isEmpty {
        try require(Permission(.consume, topicName, subscription: name))
      }
    } catch {
      return send(.error(requestID, error))
    }
    if let refusal = replicatorAdmission.refusal(of: spec.stream, pulsarCluster: spec.pulsarCluster) {
      logger.warning(
        "rejected replication stream from another region",
        metadata: ["producer": "\(spec.name)", "topic": "\(topicName)", "reason": "\(refusal)"])
      doorkeeper.audit?.record(identity.principal, "\(Permission(.replicate, topicName))", .refused, refusal.message)
      return send(.error(requestID, refusal))
    }
    if let stream = spec.stream, let policies = spec.metadata[GlobalTopicPolicies.property] {
      return take(policies, from: stream.region, for: spec)
    }
    if let cluster = spec.pulsarCluster, topicName.isChangeEvents {
      return openPolicyFeed(command, from: cluster, topic: topicName)
    }
    if spec.stream == nil, let refusal = topicName.publishRefusal { return send(.error(requestID, refusal)) }
    guard watchResends(of: id) else { return }
    producers[id] = .opening(life: spec.life, requestID: requestID, isCancelled: false)
    run(needing: permission(toOpen: spec, on: topicName)) {
      [principal = identity.principal, canary = canary(spec, on: topicName)] in
      if let canary { return try await self.add(spec, to: .persistent(self.broker.canaryTopics.open(canary))) }
      if let region = spec.sendingRegion {
        try await self.broker.linkAdmission.requireAccepted(region, of: topicName, broughtBy: principal)
        try await self.broker.linkAdmission.requireNoPendingDeletion(of: topicName, in: region)
        try await SharedRestore(topicName.namespace, in: self.broker).admitStream(
          of: topicName, tag: spec.metadata[ReplicatorStreamProperty.restoreOrder])
      }
      guard spec.isFromReplicator else {
        return try await self.broker.router.admit(.producer, to: topicName.namespace) {
          try await self.add(spec, to: self.broker.topics.clientTopic(topicName, createIfMissing: true))
        }
      }
      let isNeeded = spec.metadata[ReplicatorStreamProperty.onlyExisting] == nil
      // As in Pulsar, a Pulsar cluster's replicator creates topics only where a client could.
      let mayCreate: Bool =
        spec.pulsarCluster == nil || self.broker.resolver.allowsAutoCreation(in: topicName.namespace)
      if isNeeded {
        try await self.broker.creator.prepareForPeer(
          topicName, atLeast: spec.metadata[ReplicatorStreamProperty.partitions], mayCreate: mayCreate)
      }
      // A stream shares a loop with its topic, as it does in its origin. That saves each entry a change of threads.
      let topic: LoadedTopic
      do {
        topic = try await self.broker.topics.sessionTopic(
          topicName, createIfMissing: isNeeded && mayCreate, isReplicator: true,
          near: spec.stream == nil ? nil : self.eventLoop)
      } catch let error as BrokerError where error.serverError == .topicNotFound {
        // An origin that has not yet heard of the refill would record the deletion as a gap.
        let region: String = self.broker.policies.localCluster
        let policies: NamespacePolicies? = self.broker.policies.cachedPolicies(for: topicName.namespace)
        guard let order = policies?[PolicyTable.shared.refill, in: region], order.purpose == .refill,
          order.region == region, order.topic != nil, order.covers(topicName)
        else { throw error }
        throw BrokerError.notReady("Topic \(topicName) is being replaced by a refill")
      }
      if let cluster = spec.pulsarCluster {
        self.broker.replicatorRefusals.note(.creation, of: topicName, by: cluster, reason: nil)
      }
      // Again: a deletion that began meanwhile may have removed the topic before this stream loaded it.
      if let region = spec.sendingRegion {
        try await self.broker.linkAdmission.requireNoPendingDeletion(of: topicName, in: region)
      }
      return try await self.add(spec, to: topic)
    } then: { session, result in
      session.producerOpened(spec, in: topicName.namespace, result)
    }
  }

  private func add(_ spec: ProducerSpec, to topic: LoadedTopic) async throws -> (LoadedTopic, ProducerGrant) {
    let port: SessionPort = try await eventLoop.submit { self.outbox(for: topic.eventLoop).port }.get()
    let grant: ProducerGrant = try await topic.addProducer(spec, port: port)
    return (topic, grant)
  }

  /// Another region tells what it has set for all: there is nothing to open.
  private func take(_ policies: String, from region: String, for spec: ProducerSpec) {
    // The broker asks for the permission of each topic.
    run(needing: Permission(.probe)) { [principal = identity.principal] in
      try await self.broker.globalPolicies.takeGlobalPolicies(policies, from: region, broughtBy: principal)
    } then: { session, result in
      switch result {
      case .failure(let error): session.send(.error(spec.requestID, error))
      case .success:
        var success = ProtoCommandProducerSuccess()
        success.requestID = spec.requestID
        success.producerName = spec.name
        session.send(ProtoBaseCommand(success))
      }
    }
  }

  var replicatorAdmission: ReplicatorAdmission {
    var admission = ReplicatorAdmission(
      isTLS: isTLS, certificate: client?.isProxied == true ? nil : connection.peer,
      declared: client.flatMap { $0.features.hasMeridian ? $0.features.meridian : nil },
      pulsarNeedsCertificate: broker.configuration.replicationRequiresClientCertificate)
    admission.regionsOfRole = doorkeeper.regions(of: identity.principal)
    return admission
  }

  private func producerSpec(_ command: ProtoCommandProducer) -> ProducerSpec {
    var spec: ProducerSpec = ProducerSpec(
      producerID: command.producerID, life: nextProducerLife(), requestID: command.requestID,
      name: command.producerName.isEmpty ? broker.sessions.nextProducerName() : command.producerName,
      isNameChosen: command.userProvidedProducerName, epoch: command.epoch, accessMode: command.producerAccessMode,
      topicEpoch: command.hasTopicEpoch ? Int64(bitPattern: command.topicEpoch) : nil,
      isEncrypted: command.encrypted, schema: command.hasSchema ? SchemaDefinition(command.schema) : nil,
      metadata: NameMap<String>(command.metadata),
      stream: command.hasMeridianStream ? command.meridianStream : nil,
      initialSubscription: command.hasInitialSubscriptionName ? command.initialSubscriptionName : nil,
      hasPositionReceipts: client?.features.supportsReplDedupByLidAndEid ?? false, address: address,
      clientVersion: client?.version ?? "", supportsPartialProducer: client?.features.supportsPartialProducer ?? false)
    spec.namesEpochs = LinkCapabilities(rawValue: client?.features.meridian.capabilities ?? 0).supports(.orderTurn)
    spec.role = identity.principal.transactionRole
    spec.sharedNamespaces = identity.sharedNamespaces
    spec.isDeduplicated = broker.resolver.canDeduplicate(spec)
    return spec
  }

  private func producerOpened(
    _ spec: ProducerSpec, in namespace: NamespaceName, _ result: Result<(LoadedTopic, ProducerGrant), any Error>
  ) {
    let ready = earlyReady.removeValue(forKey: spec.life)
    guard !isClosed, case .opening(spec.life, _, let isCancelled) = producers[spec.producerID] else {
      if case .success((let topic, let grant)) = result { abandon(grant.producer, of: topic) }
      return
    }
    switch result {
    case .failure(let error):
      producers[spec.producerID] = nil
      if !spec.isFromReplicator, BrokerError.wrap(error).kind == .notReady {
        announceMigration(of: .producer, spec.producerID, in: namespace)
      }
      send(.error(spec.requestID, error))
    case .success((let topic, let grant)):
      guard !isCancelled else {
        producers[spec.producerID] = nil
        abandon(grant.producer, of: topic)
        return
      }
      if publishedNamespaces.first == nil { publishedNamespaces.first = namespace }
      if publishedNamespaces.first != namespace { publishedNamespaces.areSeveral = true }
      producers[spec.producerID] = .open(life: spec.life, topic, grant.producer, outbox(for: topic.eventLoop))
      resendOrders[spec.producerID]?.open()
      var success = ProtoCommandProducerSuccess()
      success.requestID = spec.requestID
      success.producerName = grant.name
      success.lastSequenceID = ready == nil ? grant.lastSequenceID : grant.producer.reportedSequenceID
      success.schemaVersion = Data(grant.schemaVersion ?? [])
      if let epoch = ready ?? grant.topicEpoch { success.topicEpoch = UInt64(bitPattern: epoch) }
      success.producerReady = grant.isReady || ready != nil
      if let resume = grant.resume, resume.ledgerID >= 0 { success.meridianResume = resume.proto }
      if spec.stream != nil, case let term = promisedTerm(in: topic), term != 0 { success.meridianPromised = term }
      if spec.stream != nil, case let word = vouch(in: topic), word != .withheld {
        success.meridianVouch = word.rawValue
      }
      send(ProtoBaseCommand(success))
      if !spec.isFromReplicator { noteOpened(.producer, spec.producerID, in: namespace) }
    }
  }

  private func abandon(_ producer: TopicProducer, of topic: LoadedTopic) {
    topic.eventLoop.execute { topic.close(producer, requestID: nil) }
  }

  func handle(_ command: ProtoCommandCloseProducer) {
    policyFeeds[command.producerID] = nil
    // Go also closes a producer whose creation has timed out, and then creates it again.
    if resendOrders[command.producerID]?.hasUnconfirmed == false { resendOrders[command.producerID] = nil }
    switch producers[command.producerID] {
    case .opening(let life, let requestID, _):
      producers[command.producerID] = .opening(life: life, requestID: requestID, isCancelled: true)
      send(.success(command.requestID))
    case .open(_, let topic, let producer, let outbox):
      if command.meridianIsComplete, case .persistent(let topic) = topic {
        outbox.append(.completeStream(topic, producer))
      }
      // The answer comes behind the receipts of everything in flight.
      outbox.append(.closeProducer(topic, producer, requestID: command.requestID))
    case nil:
      send(.success(command.requestID))
    }
  }
}
