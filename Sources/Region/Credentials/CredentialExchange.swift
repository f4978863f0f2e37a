import Access
import Admin
import Broker
import Catalog
import Credentials
import EventLoops
import FoundationEssentials
import GeoReplication
import LinkWire
import MetadataStore
import Telemetry

/// Keeps shared credentials current: asks each issuing region for its keys, and answers the same question. Thread-safe.
///
/// A reply only updates a record that exists, so no link message can start sharing. Without a reply, the record stays in force.
package final class CredentialExchange: Sendable {
  private static let interval: Duration = .seconds(2)

  private let trust: GuestTrust
  private let own: OwnCredentials
  private let store: SharedIssuerStore
  private let revocations: RevocationStore
  private let policies: PolicyStore
  private let replication: ReplicationService
  private let doorkeeper: Doorkeeper
  private let logger: Logger
  /// This region's credentials; nil until a namespace shares them.
  private let offered: NIOLockedValueBox<IssuedCredentials?> = NIOLockedValueBox(nil)

  package init(
    _ trust: GuestTrust, own: OwnCredentials, revoker: TokenRevoker, core: BrokerCore, doorkeeper: Doorkeeper,
    metadata: any MetadataStore,
    logger: Logger
  ) {
    (self.trust, self.own, store, revocations) = (trust, own, SharedIssuerStore(metadata), revoker.store)
    (policies, replication, self.doorkeeper, self.logger) = (core.broker.policies, core.replication, doorkeeper, logger)
  }

  /// Call it before the broker starts.
  /// - Returns: what the admin API needs.
  package func start(_ broker: Broker, in parts: Assembly, group: any EventLoopGroup) async throws -> CredentialSources
  {
    try await trust.start(in: parts, on: group.next()) { [doorkeeper, weak broker] issuers in
      doorkeeper.use(guests: issuers)
      broker?.sessions.authenticateAgain()
    }
    broker.linkInbox.register(LinkCredentials.self) { try self.answer($0, from: $1) }
    let task: Task<Void, Never> = Task(on: group.next()) { await self.run(on: group) }
    parts.add("the exchange of credentials") { task.cancel() }
    return CredentialSources(store: store, offer: { try await self.readOwn() }) { [trust] in
      try await trust.load($0)
      try await self.adoptLostRevocations(in: $0)
      return trust.records
    }
  }

  /// A part that was published once must be kept current.
  private var isInUse: Bool { !trust.records.isEmpty || offered.withLockedValue { $0 != nil } }

  private var revokedTokens: RevocationList? {
    let list: RevocationList = doorkeeper.revocations
    return list.revision == 0 ? nil : list
  }

  /// What this region had revoked before it was rebuilt stays revoked, even if it has restored its keys.
  private func adoptLostRevocations(in namespace: NamespaceName) async throws {
    let lost: [IssuedCredentials] = trust.records[namespace]?[policies.localCluster]?.lost ?? []
    try await revocations.add(lost.flatMap { $0.revokedTokens?.entries ?? [] })
  }

  private func readOwn() async throws -> CredentialOffer {
    let publishes: Bool = isInUse
    var offer: CredentialOffer = try await own.offer(publishes: publishes)
    offer.credentials.revokedTokens = revokedTokens
    if publishes { offered.withLockedValue { $0 = offer.credentials } }
    return offer
  }

  /// Each region has a task of its own, so that one that does not respond delays no other's revocations.
  private func run(on group: any EventLoopGroup) async {
    var tasks: [String: Task<Void, Never>] = [:]
    defer { for task in tasks.values { task.cancel() } }
    while !Task.isCancelled {
      await pauseUnlessCancelled(for: Self.interval)
      guard isInUse else { continue }
      await logger.attempt("read this region's public keys", level: .debug) { _ = try await readOwn() }
      let regions: Set<String> = Set(trust.records.values.flatMap(\.keys))
      for region in tasks.keys where !regions.contains(region) { tasks.removeValue(forKey: region)?.cancel() }
      for region in regions where tasks[region] == nil {
        tasks[region] = Task(on: group.next()) { await self.follow(region) }
      }
    }
  }

  private func follow(_ region: String) async {
    while !Task.isCancelled {
      for namespace in trust.records.keys where policies.cachedCluster(region) != nil {
        guard let known = trust.records[namespace]?[region] else { continue }
        await logger.attempt("update the shared credentials of \(region)", level: .debug) {
          try await refresh(known, of: region, in: namespace)
        }
        await pauseUnlessCancelled(for: .milliseconds(20))
      }
      await pauseUnlessCancelled(for: Self.interval)
    }
  }

  private func refresh(_ known: SharedIssuer, of region: String, in namespace: NamespaceName) async throws {
    let next: SharedIssuer?
    if region == policies.localCluster {
      guard let current = offered.withLockedValue({ $0 }) else { return }
      try await adoptLostRevocations(in: namespace)
      next = known.following(current).lostOnly
    } else {
      guard let reported = try await ask(region, in: namespace, known: known.current) else { return }
      next = known.following(reported)
    }
    guard next != known else { return }
    // Meanwhile, an operator may have ended the sharing, or another broker may have stored a later reply.
    try await store.update(region, in: namespace) { $0 == known ? next : $0 }
    logger.notice("updated shared credentials", metadata: ["issuer": region, "namespace": "\(namespace)"])
    var link: Principal = Principal()
    link.peerRegion = region
    doorkeeper.audit?.record(
      link, "update the credentials that \(region) shares for \(namespace)", .allowed,
      "\(next?.current?.tokenKeys.count ?? 0) token keys, \(next?.current?.authorities.count ?? 0) CAs")
  }

  /// Nil if nothing has changed.
  private func ask(_ region: String, in namespace: NamespaceName, known: IssuedCredentials?) async throws
    -> IssuedCredentials?
  {
    var request: LinkCredentials = LinkCredentials()
    request.namespace = namespace.description
    if let known { request.knownDigest = Self.digest(try PolicyJSON.encode(known)) }
    let reply: LinkCredentialsReply = try await replication.route(request, to: region)
    guard reply.hasCredentials else { return nil }
    guard reply.credentials.count <= IssuedCredentials.maximumBytes else {
      throw BrokerError.badRequest("The credentials of region \(region) exceed the size limit")
    }
    return try await NIOThreadPool.singleton.runIfActive {
      let reported: IssuedCredentials = try PolicyJSON.decode(
        IssuedCredentials.self, from: Array(reply.credentials), what: "credentials of region \(region)")
      try GuestIssuers.validate(SharedIssuer(current: reported))
      return reported
    }
  }

  private func answer(_ request: LinkCredentials, from sender: LinkSender) throws -> LinkCredentialsReply {
    let namespace: NamespaceName = try NamespaceName(request.namespace)
    guard trust.records[namespace]?[sender.region] != nil else {
      throw BrokerError(.notAllowed, "Namespace \(namespace) does not share credentials with region \(sender.region)")
    }
    guard var current = offered.withLockedValue({ $0 }) else {
      throw BrokerError.notReady("This broker has not read its public keys yet")
    }
    current.revokedTokens = revokedTokens
    let encoded: [UInt8] = try PolicyJSON.encode(current)
    var reply: LinkCredentialsReply = LinkCredentialsReply()
    if request.knownDigest.isEmpty || request.knownDigest != Self.digest(encoded) { reply.credentials = Data(encoded) }
    return reply
  }

  private static func digest(_ bytes: [UInt8]) -> Data { Data(Digest.of(bytes, "SHA256") ?? []) }
}
