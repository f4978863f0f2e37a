import Access
import Catalog
import EventLoops
import Ownership
import PulsarWire
import Subscriptions
import Topics

/// Sends clients to the active region of their namespace.
extension ClientSession {
  /// What the session remembers about a namespace that has failed over.
  struct FailoverView {
    /// For receipts.
    var ids: ClientMessageIDs = ClientMessageIDs()
    /// Set if a producer or consumer was opened while this region was the only active one: it may have been sent here.
    var activeAddress: BrokerAddress?
    /// The standbys at that time. The client's URL may list one of them.
    var standbys: Set<String> = []
  }

  /// Clients that arrive this soon after a release may still be following the failover before it.
  private static let releaseGraceMs: Int64 = 10_000

  var library: ClientLibrary { ClientLibrary(version: client?.version ?? "") }

  /// Nil for a replicator, whose requests concern this region even in a standby.
  var queries: ClientQueries? {
    let isIdentified: Bool =
      broker.configuration.replicationRequiresClientCertificate || client?.features.hasMeridian == true
      || !replicatorAdmission.regionsOfRole.isEmpty
    return isIdentified && mayBeReplicator ? nil : broker.queries
  }

  /// A redirected replicator would write a second copy of its messages into the active region.
  var mayBeReplicator: Bool {
    let admission = replicatorAdmission
    if client?.features.hasMeridian == true || !admission.regionsOfRole.isEmpty { return true }
    guard library.isUsedByReplicators else { return false }
    return broker.policies.clusters().contains { admission.refusal(of: nil, pulsarCluster: $0) == nil }
  }

  func usesSharedAddress(of namespace: NamespaceName) -> Bool {
    SharedAddressClients(of: broker).address(of: namespace, usedAs: client?.used.serverName) != nil
  }

  /// The public address, or else that in the cluster record, unless that is a broker's that the client cannot reach.
  private var regionAddress: BrokerAddress? {
    if let address = broker.initialConfiguration.publicAddress { return address }
    guard let record = broker.policies.cachedCluster(broker.initialConfiguration.clusterName) else { return nil }
    let address = BrokerAddress(record)
    guard client?.isProxied == true || listener != nil else { return address }
    let brokers = [broker.ports.address] + (broker.ownership?.others ?? []).map(\.listeners.standard)
    return brokers.contains { $0.urls.prefix(2) == address.urls.prefix(2) } ? nil : address
  }

  /// The address of this region's proxies, at which the client reaches every owner without naming it. Nil if its proxy does not
  /// route, or if no such address is known.
  func routedAddress(in namespace: NamespaceName) -> BrokerAddress? {
    guard let scheme = client?.routingScheme else { return nil }
    let home: NamespaceHome = broker.resolver.home(of: namespace)
    let recorded: BrokerAddress? = home.region == broker.policies.localCluster ? home.address : nil
    let brokers: [BrokerListeners] = [broker.ports.listeners] + (broker.ownership?.others ?? []).map(\.listeners)
    return [broker.initialConfiguration.publicAddress, recorded, regionAddress].compactMap { $0 }.first {
      PublicAddress($0)?.isOfProxies(scheme: scheme, before: brokers) == true
    }
  }

  /// Whether the address has a URL of the client's scheme. Behind a proxy or a listener, the scheme is not known.
  private func canUse(_ address: BrokerAddress) -> Bool {
    client?.isProxied == true || listener != nil || !(isTLS ? address.serviceURLTLS : address.serviceURL).isEmpty
  }

  /// The response to a lookup that another region must answer; nil if this region answers.
  func redirect(_ command: ProtoCommandLookupTopic) -> ProtoCommandLookupTopicResponse? {
    guard let topic = try? TopicName(command.topic),
      case .redirect(_, let address) = broker.router.clientAccess(to: topic.namespace, for: .consumer), canUse(address),
      !mayBeReplicator, !usesSharedAddress(of: topic.namespace)
    else { return nil }
    var response = ProtoCommandLookupTopicResponse()
    response.requestID = command.requestID
    do {
      try require(Permission(.lookUp, topic))
      (response.response, response.authoritative) = (.redirect, false)
      response.setURLs(PublicAddress(address, live: broker.liveHosts)?.oneHost ?? address)
    } catch {
      let error = BrokerError.wrap(error)
      (response.response, response.error, response.message) = (.failed, error.serverError, error.message)
    }
    return response
  }

  /// Sends TOPIC_MIGRATED if the namespace is active in another region. A close or an error must follow.
  func announceMigration(of kind: ClientAccess.Client, _ id: UInt64, in namespace: NamespaceName) {
    guard case .redirect(let region, let address) = broker.router.clientAccess(to: namespace, for: kind),
      !usesSharedAddress(of: namespace)
    else { return }
    if library.needsRoutingProxy {
      // With several hosts in its URL, it would ask a proxy that does not route for another region's broker.
      guard client?.isProxied == false || client?.routingScheme != nil,
        broker.router.routesLookups(region, in: namespace)
      else { return sendMigration(of: kind, id, to: address) }
      // Without the command it keeps its own URL, and its next lookup is redirected.
      guard let own = regionAddress, RedirectURL.canJoin(address[keyPath: usedURL], own[keyPath: usedURL]) else {
        return
      }
    }
    // With only the target in its URL, the client could never come back if the target were lost.
    let isElected: Bool = broker.router.needsLease(namespace)
    let keepsWayBack: Bool = library.keepsMigrationURL && (isElected || !mayBeReplicator)
    // Its next lookup is redirected instead, and it keeps its own URL.
    if isElected, keepsWayBack, regionAddress == nil, !mayBeReplicator { return }
    sendMigration(of: kind, id, to: address, or: keepsWayBack ? regionAddress : nil)
  }

  private var usedURL: KeyPath<BrokerAddress, String> {
    client?.routingScheme.map { $0 == "pulsar+ssl" } ?? isTLS ? \.serviceURLTLS : \.serviceURL
  }

  private func sendMigration(
    of kind: ClientAccess.Client, _ id: UInt64, to address: BrokerAddress, or fallback: BrokerAddress? = nil
  ) {
    guard library.followsMigration(protocolVersion: client?.protocolVersion ?? 0), canUse(address) else { return }
    var command = ProtoCommandTopicMigrated()
    command.resourceID = id
    command.resourceType = kind == .producer ? .producer : .consumer
    if !address.serviceURL.isEmpty {
      command.brokerServiceURL = RedirectURL.joining(address.serviceURL, fallback?.serviceURL)
    }
    if !address.serviceURLTLS.isEmpty {
      command.brokerServiceURLTls = RedirectURL.joining(address.serviceURLTLS, fallback?.serviceURLTLS)
    }
    send(ProtoBaseCommand(command))
  }

  /// Tells the client of a closed producer or consumer where to go, once a failover in progress has decided that. Until then it
  /// would only build up its backoff.
  /// - Returns: false if this region serves the client, so that the caller closes it as usual.
  func closeForFailover(_ kind: ClientAccess.Client, _ id: UInt64, in namespace: NamespaceName) -> Bool {
    guard broker.router.clientAccess(to: namespace, for: kind) != .serve else { return false }
    Task(on: eventLoop) { [self] in
      _ = await broker.router.awaitClientAccess(to: namespace, for: kind)
      eventLoop.execute { [self] in
        guard kind == .producer ? producers[id] == nil : consumers[id] == nil else { return }
        announceMigration(of: kind, id, in: namespace)
        send(kind == .producer ? .closeProducer(id) : .closeConsumer(id))
      }
    }
    return true
  }

  /// Called after a client's producer or consumer was opened.
  func noteOpened(_ kind: ClientAccess.Client, _ id: UInt64, in namespace: NamespaceName) {
    if let home = broker.policies.cachedPolicies(for: namespace)?.home, home.epoch > 0 {
      failoverViews[namespace, default: FailoverView()].ids = broker.resolver.messageIDs(in: namespace)
      if home.region == broker.initialConfiguration.clusterName {
        failoverViews[namespace]?.activeAddress = home.address
        failoverViews[namespace]?.standbys = broker.resolver.destinations(of: namespace)
      } else if home.region == nil, WallClock.nowMs() - home.sinceMs < Self.releaseGraceMs {
        keepHere(kind, id, in: namespace, at: regionAddress)
      }
    } else {
      failoverViews[namespace] = nil
    }
    // The failover may have happened while it was being opened.
    if case .redirect = broker.router.clientAccess(to: namespace, for: kind) { failoverChanged(in: namespace) }
    if broker.router.isFenced(from: namespace) { leaseHold.dismissClients(of: [namespace]) }
  }

  /// After a release no region redirects, so a client with both regions in its URL would alternate between them.
  private func keepHere(
    _ kind: ClientAccess.Client, _ id: UInt64, in namespace: NamespaceName, at address: BrokerAddress?
  ) {
    guard let address, library.keepsMigrationURL, !usesSharedAddress(of: namespace) else { return }
    sendMigration(of: kind, id, to: address)
  }

  /// A consumer that changed to this region by itself before the failover may be discarding every message. It gets them again,
  /// with higher ids, when it reconnects. After a release it keeps its ids, so that those of its own region are higher.
  func hasOutdatedIDs(_ sink: SessionConsumerSink, in namespace: NamespaceName) -> Bool {
    let home: NamespaceHome = broker.resolver.home(of: namespace)
    return home.region == broker.initialConfiguration.clusterName && sink.ids.isOutdated(under: home)
  }

  /// Applies the failover state of a namespace to the open producers and consumers.
  func failoverChanged(in changed: NamespaceName) {
    var released: BrokerAddress?
    if broker.resolver.home(of: changed).region == nil {
      released = failoverViews[changed]?.activeAddress
      failoverViews[changed]?.activeAddress = nil
    } else if let view = failoverViews[changed], !view.standbys.isSubset(of: broker.resolver.destinations(of: changed))
    {
      // A standby that has left serves clients again.
      released = view.activeAddress
      failoverViews[changed]?.standbys = []
    }
    func mustLeave(_ kind: ClientAccess.Client, _ id: UInt64, _ topic: LoadedTopic) -> Bool {
      guard changed == topic.name.namespace else { return false }
      if case .redirect = broker.router.clientAccess(to: topic.name.namespace, for: kind) { return true }
      keepHere(kind, id, in: changed, at: released)
      return false
    }
    for case (let id, .open(_, let topic, let producer, let outbox)) in producers where !producer.spec.isFromReplicator
    {
      // A persistent topic closes its producers itself, after their receipts.
      guard mustLeave(.producer, id, topic), !topic.name.isPersistent else { continue }
      producers[id] = nil
      outbox.append(.closeProducer(topic, producer, requestID: nil))
      announceMigration(of: .producer, id, in: topic.name.namespace)
      send(.closeProducer(id))
    }
    flushOutboxes()
    for case (let id, .open(let topic, _, let consumer, let sink, _)) in consumers
    where mustLeave(.consumer, id, topic) || hasOutdatedIDs(sink, in: topic.name.namespace) {
      consumerClosedByBroker(sink)
      topic.eventLoop.execute { consumer.close() }
    }
  }
}
