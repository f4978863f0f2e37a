import Bytes
import Access
import Catalog
import Credentials
import EventLoops
import PulsarWire
import Subscriptions
import Topics
import Transport

/// Who the client is, for how long that holds, and what it may still do.
extension ClientSession {
  struct Identity {
    /// Kept, because keys and settings change while clients are connected.
    var introduction: Introduction?
    var principal = Principal() {
      didSet {
        if sharedNamespaces == nil, principal.role != nil { sharedNamespaces = NIOLockedValueBox(nil) }
        sharedNamespaces?.withLockedValue { $0 = principal.guest?.namespaces }
      }
    }
    /// For its producers, which live on other loops.
    private(set) var sharedNamespaces: NIOLockedValueBox<Set<NamespaceName>?>?
    /// Only the last check that was begun counts.
    var checks = 0
    /// How often the rights were looked at again.
    var reviews = 0
    var isChallenged = false
    /// When a client whose token has expired must have presented a new one.
    var refreshDeadline: NIODeadline = .now()
    var timer: Scheduled<Void>?
    /// A CONNECT that waits for its check.
    var greeting: Boxed<ProtoCommandConnect>?
  }

  var doorkeeper: Doorkeeper { broker.initialConfiguration.doorkeeper }

  func require(_ permission: Permission) throws {
    if broker.initialConfiguration.isWitness, permission.namespace != nil, let refusal = broker.policies.witnessRefusal
    {
      throw BrokerError(.notAllowed, refusal)
    }
    if isShutOut, broker.router.isClosed(for: permission.namespace) { throw broker.clientGate.refusal }
    do { try doorkeeper.require(permission, of: identity.principal, by: broker.policies) } catch {
      throw isShutOut ? broker.clientGate.refusal : error
    }
  }

  /// Whether this is a client of a closed region, which may still lack its grants and the keys of other regions.
  private var isShutOut: Bool { broker.clientGate.isClosed && identity.introduction?.declaredRegion == nil }

  /// Nil unless the lookup is an ``AccessCheck``.
  func checkAccess(_ command: ProtoCommandLookupTopic) -> ProtoCommandLookupTopicResponse? {
    AccessCheck.response(to: command, from: identity.principal) {
      doorkeeper.allows($0, of: identity.principal, by: broker.policies)
    }
  }

  func introduce(_ command: ProtoCommandConnect) {
    guard identity.introduction == nil else { return abort("client sent CONNECT twice") }
    var who = Introduction(
      Proof(method: command.authMethodName, secret: command.authData), certificate: connection.peer, address: host)
    who.isOriginalCommonName = command.proxyVersion == "Meridian"
    who.isProxied = command.hasProxyVersion
    if !command.meridianClientAddress.isEmpty { who.forwardedAddress = command.meridianClientAddress }
    if !command.originalPrincipal.isEmpty { who.originalRole = command.originalPrincipal }
    who.originalProof = Proof(method: command.originalAuthMethod, secret: command.originalAuthData.utf8)
    if who.isOriginalCommonName, command.originalAuthMethod == TLSPeer.guestChainLabel {
      who.forwardedGuestChain = command.originalAuthData
    }
    if command.featureFlags.hasMeridian { who.declaredRegion = command.featureFlags.meridian.region }
    // The certificate of a proxied connection is disregarded, and with it the limits on a peer.
    guard !(who.isFromPeerAuthority && who.isProxied) else {
      return abort("a connection cannot identify itself as both a peer region and a proxy")
    }
    (identity.introduction, identity.principal) = (who, Principal(address: host).located(by: who, doorkeeper.settings))
    guard doorkeeper.settings.authenticates || who.isFromPeerAuthority || who.hasGuestCertificate else {
      return connect(command)
    }
    do { try take(.address(host)) } catch { return authenticated(.failure(error)) }
    identity.greeting = Boxed(command)
    authenticate()
  }

  func authenticate() {
    guard !isClosed, let who = identity.introduction else { return }
    identity.timer.take()?.cancel()
    identity.isChallenged = false
    identity.checks += 1
    Task(on: eventLoop) { [self, check = identity.checks] in
      let result: Result<Principal, any Error>
      do {
        result = .success(try await doorkeeper.authenticate(who, for: "connect").located(by: who, doorkeeper.settings))
      } catch {
        result = .failure(error)
      }
      eventLoop.execute { if self.identity.checks == check, !self.isClosed { self.authenticated(result) } }
    }
  }

  private func authenticated(_ result: Result<Principal, any Error>) {
    do {
      identity.principal = try result.get()
      if let role = identity.principal.role { try take(.role(role)) }
    } catch let error as BrokerError where error.kind == .tooManyRequests && client != nil {
      // All who are connected are checked at once.
      return after(.seconds(1)) { $0.authenticate() }
    } catch {
      if client == nil { broker.counters.count(\.connectionsRefused) }
      send(.error(.max, isShutOut ? broker.clientGate.refusal : error))
      // A stranger must not fill the log.
      return abort("\(error)", level: .debug)
    }
    if let greeting = identity.greeting.take() { connect(greeting.value) }
    rightsChanged()
    watchExpiry()
  }

  func rightsChanged() {
    identity.reviews += 1
    reviewRights()
  }

  private func watchExpiry() {

    guard !isClosed, let endMs = identity.principal.endMs else { return }
    let left = endMs - WallClock.nowMs()
    // The wall clock may be set meanwhile.
    guard left <= 0 else { return after(.milliseconds(min(left, 60_000))) { $0.watchExpiry() } }
    guard client?.features.supportsAuthRefresh == true else { return authenticate() }
    identity.refreshDeadline = .now() + TimeAmount(doorkeeper.settings.timeToRefresh)
    sendChallenge()
  }

  private func sendChallenge() {
    var challenge = ProtoCommandAuthChallenge()
    challenge.protocolVersion = PulsarProtocol.version
    challenge.challenge.authMethodName = "token"
    challenge.challenge.authData = .init("PulsarAuthRefresh".utf8)
    send(ProtoBaseCommand(challenge))
    identity.isChallenged = true
    after(identity.refreshDeadline - .now()) { $0.authenticate() }
  }

  private func after(_ time: TimeAmount, _ body: @escaping @Sendable (ClientSession) -> Void) {
    identity.timer = eventLoop.scheduleTask(in: time) { [weak self] in if let self { body(self) } }
  }

  func handle(_ command: ProtoCommandAuthResponse) {
    guard identity.isChallenged else { return }
    let proof = Proof(method: "token", secret: command.response.authData)
    if identity.principal.proxy == nil || !doorkeeper.settings.checksOriginalProof {
      identity.introduction?.proof = proof
    } else {
      // A proxy passes the challenge on to its client.
      identity.introduction?.originalProof = proof
    }
    // Clients cache a token slightly beyond its expiry, so an expired answer is requested again until the deadline.
    let retry = TimeAmount.seconds(1)
    guard .now() + retry < identity.refreshDeadline, proof.isExpiredToken(nowMs: WallClock.nowMs()) else {
      return authenticate()
    }
    identity.timer.take()?.cancel()
    identity.isChallenged = false
    after(retry) { $0.sendChallenge() }
  }

  /// Sends away the producers and consumers that would not be let in now.
  func reviewRights() {
    func lacks(_ permission: Permission) -> Bool { (try? require(permission)) == nil }
    usedTopicLists?.reviewRights()
    let admission = replicatorAdmission
    for (id, feed) in policyFeeds
    where lacks(Permission(.replicate, feed.topic)) || admission.refusal(of: nil, pulsarCluster: feed.cluster) != nil {
      closePolicyFeed(id)
    }
    for case (let id, .open(_, let topic, let producer, let outbox)) in producers {
      let spec = producer.spec
      guard
        lacks(permission(toOpen: spec, on: topic.name))
          || admission.refusal(of: spec.stream, pulsarCluster: spec.pulsarCluster) != nil
      else { continue }
      producers[id] = nil
      outbox.append(.closeProducer(topic, producer, requestID: nil))
      send(.closeProducer(id))
    }
    flushOutboxes()
    for case .open(let topic, let name, let consumer, let sink, _) in consumers.values
    where lacks(Permission(.consume, topic.name, subscription: name)) {
      consumerClosedByBroker(sink)
      topic.eventLoop.execute { consumer.close() }
    }
  }
}
