import PulsarWire
import Catalog
import Election
import EventLoops
import LinkWire
import Ownership

/// Decides which region and which broker serve a client. Thread-safe.
///
/// Pulsar's replicator is recognized by its role or its certificate. Without `replicationRequiresClientCertificate`,
/// any Java client might be one, so no Java client's lookups are redirected.
public final class ClientRouter: Sendable {
  /// Below the 30 s after which clients give up a request.
  private static let longestParking: TimeAmount = .seconds(20)
  private static let storageFailureDelay: TimeAmount = .seconds(5)

  /// How a standby answers an HTTP lookup.
  package enum RemoteLookup: Sendable {
    case redirect(region: String, adminURL: String)
    case owner(BrokerAddress)
  }

  private let context: BrokerContext
  private let homeExchange: HomeExchange
  private let counters: BrokerCounters
  private let resolver: PolicyResolver
  private let replication: ReplicationAccess
  private let ports: BrokerPorts
  private let linkAdmission: LinkAdmission
  private let leases: BrokerLeases

  init(
    context: BrokerContext, homeExchange: HomeExchange, counters: BrokerCounters, resolver: PolicyResolver,
    replication: ReplicationAccess, ports: BrokerPorts, linkAdmission: LinkAdmission, leases: BrokerLeases
  ) {
    (self.context, self.homeExchange, self.leases) = (context, homeExchange, leases)
    (self.counters, self.resolver) = (counters, resolver)
    (self.replication, self.ports, self.linkAdmission) = (replication, ports, linkAdmission)
  }

  /// Where the topic is served. Throws `namespaceNotFound`.
  public func lookup(_ name: TopicName, listener: String? = nil, isAuthoritative: Bool = false) async throws
    -> BrokerAddress
  {
    try await counters.counting(\.lookups) {
      let owner: BrokerListeners = try await ownerListeners(of: name, isAuthoritative: isAuthoritative)
      return try owner.address(for: listener)
    }
  }

  /// Where the topic is served for an HTTP client outside the region, which has selected no listener.
  package func lookupFromOutside(_ name: TopicName, isAuthoritative: Bool = false) async throws -> BrokerAddress {
    let owner: BrokerListeners = try await counters.counting(\.lookups) {
      try await ownerListeners(of: name, isAuthoritative: isAuthoritative)
    }
    return outsideAddress(of: owner)
  }

  func outsideAddress(of owner: BrokerListeners) -> BrokerAddress {
    guard let outside = PublicAddress(context.configuration.publicAddress, live: context.liveHosts) else {
      return owner.standard
    }
    guard let ownership = context.ownership else { return outside.oneHost }
    return outside.route(to: owner, isOnlyBroker: ownership.others.isEmpty)
  }

  private func ownerListeners(of name: TopicName, isAuthoritative: Bool) async throws -> BrokerListeners {
    // Any broker can receive a canary.
    if CanaryName(name) != nil { return ports.listeners }
    _ = try await resolver.namespacePolicies(name.namespace)
    let owner = try await context.ownership?.remoteOwner(of: name, isAuthoritative: isAuthoritative)
    return owner?.listeners ?? ports.listeners
  }

  package func clientAccess(to namespace: NamespaceName, for client: ClientAccess.Client) -> ClientAccess {
    // In this order: a peer counts as heard only after its records are stored.
    let (wait, now) = (homeExchange.startupWait, NIODeadline.now())
    let unasked: String? = unaskedPeer(of: namespace)
    let home = resolver.home(of: namespace)
    let access = home.access(for: client, in: context.policies.localCluster)
    if access == .serve, context.clientGate.isClosed { return .wait(reason: context.clientGate.reason) }
    // A lease proves that no other region has taken over.
    switch leases.verdict(for: client, of: namespace, home: home) {
    case .asRecorded?: return access
    case .park(let reason)?, .refuse(let reason)?: return .wait(reason: reason)
    case nil: break
    }
    if access == .serve, let unasked {
      return .wait(reason: "the broker is asking region \(unasked) whether it serves the namespace")
    }
    guard access == .serve, wait.isRunning(at: now),
      let peer = wait.awaited(among: resolver.destinations(of: namespace), home, at: now)
    else { return access }
    return .wait(reason: "the broker has just started, and is asking region \(peer) whether it has taken over")
  }

  /// A region that has a failover record knows its place.
  private func unaskedPeer(of namespace: NamespaceName) -> String? {
    guard let policies = context.policies.cachedPolicies(for: namespace), policies.home == nil,
      policies.replicationClusters.count > 1, replication.messenger != nil
    else { return nil }
    return homeExchange.awaitedPeer(of: namespace, among: resolver.destinations(of: namespace))
  }

  private func verdict(in namespace: NamespaceName) -> LeaseStanding.Verdict? {
    leases.isInUse ? leases.verdict(for: .consumer, of: namespace, home: resolver.home(of: namespace)) : nil
  }

  /// Whether the namespace has automatic failover, and does not only observe.
  func needsLease(_ namespace: NamespaceName) -> Bool { verdict(in: namespace) != nil }

  /// Whether this region has lost the lease and knows no other active region. Clients must not be parked here: their URL may
  /// list the region that takes over.
  func isFenced(from namespace: NamespaceName) -> Bool {
    if case .refuse? = verdict(in: namespace) { true } else { false }
  }

  /// Whether the region that the failover record names may not be the one that serves.
  package func awaitsElection(in namespace: NamespaceName) -> Bool {
    (verdict(in: namespace) ?? .asRecorded) != .asRecorded
  }

  /// Parks a request while ``awaitsElection(in:)``, and throws if no region is known to serve afterwards.
  package func awaitElection(in namespace: NamespaceName) async throws {
    guard awaitsElection(in: namespace) else { return }
    let access: ClientAccess = await awaitClientAccess(to: namespace, for: .consumer)
    if case .wait = access, let refusal = access.refusal(in: namespace) { throw refusal }
  }

  /// Whether this broker takes the namespace's producers now. False if the namespace does not exist.
  package func isActive(_ namespace: NamespaceName) -> Bool {
    context.policies.cachedPolicies(for: namespace) != nil && context.isSureOfItsTopics
      && clientAccess(to: namespace, for: .producer) == .serve
  }

  /// False if the region's brokers are known to run a release that makes no use of routing proxies.
  func routesLookups(_ region: String, in namespace: NamespaceName) -> Bool {
    guard case .meridian(let capabilities)? = replication.messenger.map({ replication.peer(region, in: namespace, $0) })
    else { return true }
    return capabilities.contains(.routedLookups)
  }

  /// The failover record that the voters know. A witness has no other.
  package func electedHome(of namespace: NamespaceName) -> NamespaceHome? {
    context.votes.vote(of: namespace).flatMap { $0.mandate.isDisabled ? nil : $0.mandate.home }
  }

  /// Asks `region` in a client's place. Returns nil as soon as this region has taken over from it.
  func asking<Reply: Sendable>(
    _ region: String, about namespace: NamespaceName, _ ask: @escaping @Sendable () async throws -> Reply?
  ) async throws -> Reply? {
    guard needsLease(namespace) else { return try await ask() }
    let (loop, deadline): (any EventLoop, NIODeadline) = (context.group.any(), .now() + Self.longestParking)
    let outcome: NIOLockedValueBox<Result<Reply?, any Error>?> = NIOLockedValueBox(nil)
    let answered: ChangeSignal = ChangeSignal(on: loop)
    let task: Task<Void, Never> = Task(on: loop) {
      let result: Result<Reply?, any Error>
      do { result = .success(try await ask()) } catch { result = .failure(error) }
      outcome.withLockedValue { $0 = result }
      answered.signal()
    }
    defer { task.cancel() }
    while .now() < deadline, !Task.isCancelled {
      let seen: Int = answered.count
      let access: ClientAccess = clientAccess(to: namespace, for: .consumer)
      if access == .serve { return nil }
      switch (outcome.withLockedValue { $0 }, access) {
      case (.success(let reply)?, _): return reply
      case (.failure(let error)?, .redirect): throw error
      default: await answered.wait(since: seen, until: .now() + .milliseconds(100))
      }
    }
    throw BrokerError.notReady("region \(region) does not answer")
  }

  /// Whether a closed region has nothing to tell a client. Once it knows the active region, it redirects like any standby.
  package func isClosed(for namespace: NamespaceName?) -> Bool {
    guard context.clientGate.isClosed else { return false }
    if let namespace, case .redirect = clientAccess(to: namespace, for: .consumer) { return false }
    return true
  }

  /// Parks a request while the answer is to wait, for a limited time. A client that is refused backs off exponentially.
  package func awaitClientAccess(to namespace: NamespaceName, for client: ClientAccess.Client) async -> ClientAccess {
    let deadline = NIODeadline.now() + Self.longestParking
    while true {
      let seen = homeExchange.changes.count
      let access = clientAccess(to: namespace, for: client)
      guard case .wait = access, .now() < deadline, !Task.isCancelled, !context.clientGate.isClosed,
        !isFenced(from: namespace)
      else { return access }
      // The wait after a start ends without a signal.
      await homeExchange.changes.wait(since: seen, until: .now() + .milliseconds(250))
    }
  }

  /// Returns nil if the lookup is answered with a local broker.
  ///
  /// A lookup from Java may be that of a replicator or an admin tool. Java clients get TOPIC_MIGRATED when they connect.
  /// - Parameter hasAuthorization: HTTP libraries drop that header at a redirect to another host, so this broker asks in their place.
  package func remoteLookup(
    _ topic: TopicName, listener: String?, userAgent: String, isTLS: Bool, hasAuthorization: Bool
  ) async throws -> RemoteLookup? {
    guard !ClientLibrary(version: userAgent).isUsedByReplicators else { return nil }
    try await awaitElection(in: topic.namespace)
    guard case .redirect(let region, let address) = clientAccess(to: topic.namespace, for: .consumer) else {
      return nil
    }
    let host: BrokerAddress = PublicAddress(address, live: context.liveHosts)?.oneHost ?? address
    let url = isTLS ? host.webServiceURLTLS : host.webServiceURL
    if !hasAuthorization, !url.isEmpty { return .redirect(region: region, adminURL: url) }
    var message = LinkTopicOwner()
    message.topic = topic.description
    if let listener { message.listener = listener }
    do {
      let reply: LinkTopicOwnerReply? = try await asking(region, about: topic.namespace) { [replication, message] in
        try await replication.messenger?.route(message, to: region)
      }
      guard let reply else { return nil }
      return .owner(
        BrokerAddress(
          serviceURL: reply.service, serviceURLTLS: reply.secureService, webServiceURL: reply.admin,
          webServiceURLTLS: reply.secureAdmin))
    } catch {
      throw BrokerError.notReady("Failed to look up \(topic) in the active region \(region): \(error)")
    }
  }

  func receive(_ message: LinkTopicOwner, from sender: LinkSender) async throws -> LinkTopicOwnerReply {
    let topic = try TopicName(message.topic)
    try linkAdmission.requireReplicator(sender, into: topic.namespace)
    let owner: BrokerAddress
    if message.hasListener, !message.listener.isEmpty {
      owner = try await lookup(topic, listener: message.listener)
    } else {
      owner = try await lookupFromOutside(topic)
    }
    var reply = LinkTopicOwnerReply()
    (reply.service, reply.secureService) = (owner.serviceURL, owner.serviceURLTLS)
    (reply.admin, reply.secureAdmin) = (owner.webServiceURL, owner.webServiceURLTLS)
    return reply
  }

  /// Waits for a failover in progress, and throws unless this region then serves the client.
  func admit(_ client: ClientAccess.Client, to namespace: NamespaceName) async throws {
    if let refusal = await awaitClientAccess(to: namespace, for: client).refusal(in: namespace) { throw refusal }
  }

  /// Admits a client, and opens its producer or consumer.
  ///
  /// With automatic failover, a storage failure is answered late. Quick refusals would make the client back off for longer
  /// than the handover takes.
  func admit<Opened: Sendable>(
    _ client: ClientAccess.Client, to namespace: NamespaceName, opening open: @Sendable () async throws -> Opened
  ) async throws -> Opened {
    try await admit(client, to: namespace)
    let deadline: NIODeadline = .now() + Self.storageFailureDelay
    do {
      return try await open()
    } catch {
      guard [.persistence, .metadata].contains(BrokerError.wrap(error).kind), needsLease(namespace) else { throw error }
      while .now() < deadline, !Task.isCancelled, clientAccess(to: namespace, for: client) == .serve {
        await homeExchange.changes.wait(since: homeExchange.changes.count, until: .now() + .milliseconds(250))
      }
      try await admit(client, to: namespace)
      throw error
    }
  }
}

extension ClientAccess {
  /// A retryable error, so that the client looks the topic up again.
  func refusal(in namespace: NamespaceName) -> BrokerError? {
    switch self {
    case .serve: return nil
    case .wait(let reason): return .notReady("Namespace \(namespace) is not available: \(reason)")
    case .redirect(let region, let address):
      let urls = address.urls.prefix(2).filter { !$0.isEmpty }.joined(separator: " or ")
      return .notReady("Namespace \(namespace) is active in region \(region): connect to \(urls)")
    }
  }
}
