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

/// Revokes tokens for a broker's admin API, and finds out which regions enforce that. Thread-safe.
///
/// Links only carry the question. A peer that could add to this region's list could lock out its superusers.
package struct TokenRevoker: RevocationAuthority {
  private static let longestSkewMs: Int64 = 60_000

  let store: RevocationStore
  private let guests: GuestTrust
  /// Nil in a region of one process.
  private let member: Verifiers.Member?
  private let policies: PolicyStore
  private let replication: ReplicationService
  private let doorkeeper: Doorkeeper
  private let metadata: any MetadataStore
  private let loop: any EventLoop

  /// Call it before the broker starts.
  package init(
    _ core: BrokerCore, named name: String, guests: GuestTrust, metadata: any MetadataStore, in parts: Assembly,
    on loop: any EventLoop, logger: Logger
  ) async throws {
    let broker: Broker = core.broker
    (policies, replication, doorkeeper) = (broker.policies, core.replication, broker.configuration.doorkeeper)
    (self.guests, self.metadata, self.loop) = (guests, metadata, loop)
    member = broker.ownership == nil ? nil : .broker(name)
    store = RevocationStore(metadata, doorkeeper, region: policies.localCluster, logger: logger) { [weak broker] in
      broker?.sessions.authenticateAgain()
    }
    try await store.start(in: parts, on: loop)
    if let member {
      VerifierReport.publish(doorkeeper, as: member, in: metadata, parts: parts, on: loop, logger: logger)
    }
    broker.linkInbox.register(LinkRevocationCheck.self) { [self] in try await answer($0, from: $1.region) }
  }

  private var region: String { policies.localCluster }
  private var peers: [String] { (policies.clusters() + policies.witnesses()).filter { $0 != region } }

  package func listing() async throws -> RegionRevocations {
    let list: RevocationList = try await store.load()
    var listing: RegionRevocations = RegionRevocations(region: region, clockMs: WallClock.nowMs())
    (listing.revocations, listing.shared) = (list.entries, doorkeeper.sharedRevocations.mapValues(\.entries))
    (listing.signers, listing.peers) = (doorkeeper.signers, peers)
    let keys: [String] = doorkeeper.offer(incarnation: replication.incarnation).credentials.tokenKeys
    let lost: [String] = guests.records.values.flatMap { $0[region]?.lost ?? [] }.flatMap(\.tokenKeys)
    if keys.count == listing.signers.count { listing.publicKeys = Set(keys + lost).sorted() }
    return listing
  }

  package func add(_ revocation: Revocation, isDryRun: Bool) async throws {
    guard doorkeeper.settings.authenticates else {
      throw PolicyError(.preconditionFailed, "Region \(region) checks no tokens, because authentication is off")
    }
    let list: RevocationList = try await store.load()
    try Self.validate(revocation, against: list)
    if !list.covers(revocation) { try await verifiers().requireUnaffected(by: revocation) }
    if isDryRun { _ = try store.adding([revocation], to: list) } else { try await store.add([revocation]) }
  }

  package func remove(like revocation: Revocation) async throws -> Bool {
    var wasListed: Bool = false
    try await store.change { wasListed = $0.remove(like: revocation, nowMs: WallClock.nowMs()) }
    return wasListed
  }

  package func enforcement(of revocation: Revocation, until deadline: NIODeadline) async -> [RevocationEnforcement] {
    await ([region] + peers).concurrentMap { name in
      while true {
        let found: RevocationEnforcement = await enforcement(of: revocation, in: name)
        guard found.state == .pending, .now() < deadline, !Task.isCancelled else { return found }
        await pauseUnlessCancelled(for: .milliseconds(500))
      }
    }
  }

  private static func validate(_ revocation: Revocation, against list: RevocationList) throws(PolicyError) {
    switch revocation {
    case .token(let id, _):
      guard !Revocation.isValid(id: id) || (try? Token(id)) != nil else { return }
      throw PolicyError(
        .badRequest,
        "Invalid token id: expected a jti claim, or the id from `meridian tokens show`. Use --token-file for a token")
    case .role(_, let beforeMs, let kept):
      guard beforeMs <= WallClock.nowMs() + longestSkewMs else {
        throw PolicyError(
          .badRequest, "The time of the revocation is in the future, so new tokens would be refused too")
      }
      guard let revoked = kept.first(where: list.revokes) else { return }
      throw PolicyError(.preconditionFailed, "Cannot keep token \(revoked.id), because it is already revoked")
    }
  }

  private func verifiers() async throws -> Verifiers {
    let report: VerifierReport = await .of(doorkeeper)
    guard let member else { return Verifiers(all: [(.broker(region), report)]) }
    return try await .read(metadata, own: member, report)
  }

  private func enforcement(of revocation: Revocation, in name: String) async -> RevocationEnforcement {
    do {
      return try await withTimeout(.seconds(8), on: loop) {
        try await name == region ? ownEnforcement(of: revocation) : ask(name, about: revocation)
      }
    } catch {
      return RevocationEnforcement(name, .unknown, "\(region) could not check it: \(error)")
    }
  }

  private func ownEnforcement(of revocation: Revocation) async throws -> RevocationEnforcement {
    let list: RevocationList = try await store.load()
    guard list.covers(revocation) else {
      return RevocationEnforcement(
        region, .notEnforced, "it has the same key; repeat the command with a superuser's context for \(region)")
    }
    return try await verifiers().enforcement(in: region, of: list.revision)
  }

  private func ask(_ peer: String, about revocation: Revocation) async throws -> RevocationEnforcement {
    var request: LinkRevocationCheck = LinkRevocationCheck()
    (request.revocation, request.signers) = (Data(try PolicyJSON.encode(revocation)), doorkeeper.signers)
    let reply: LinkRevocationCheckReply?
    if let relayed = guests.records.keys.sorted().first(where: { replication.needsRelays(to: peer, in: $0) }) {
      request.namespace = relayed.description
      reply = try await replication.route(request, to: peer)
    } else {
      reply = try await LinkProbe(to: peer, from: replication).request(request)
    }
    guard let reply else {
      return RevocationEnforcement(peer, .notEnforced, "it runs an earlier release or Apache Pulsar")
    }
    var found: RevocationEnforcement = try PolicyJSON.decode(
      RevocationEnforcement.self, from: Array(reply.enforcement), what: "answer of region \(peer)")
    found.region = peer
    return found
  }

  private func answer(_ request: LinkRevocationCheck, from issuer: String) async throws -> LinkRevocationCheckReply {
    guard request.revocation.count <= RevocationList.maximumBytes else {
      throw BrokerError.badRequest("The revocation exceeds the size limit")
    }
    let revocation: Revocation = try PolicyJSON.decode(
      Revocation.self, from: Array(request.revocation), what: "revocation")
    var found: [RevocationEnforcement] = []
    if doorkeeper.signers.contains(where: request.signers.contains) {
      found.append(try await ownEnforcement(of: revocation))
    }
    if let list = doorkeeper.sharedRevocations[issuer], list.covers(revocation) {
      found.append(try await verifiers().enforcement(in: region, of: list.revision, from: issuer))
    } else if guests.records.values.contains(where: { $0[issuer] != nil }) {
      found.append(
        RevocationEnforcement(region, .pending, "it has not fetched the revocation over its link to \(issuer)"))
    }
    let unaffected: RevocationEnforcement = RevocationEnforcement(region, .unaffected, "it trusts no key of \(issuer)")
    var reply: LinkRevocationCheckReply = LinkRevocationCheckReply()
    reply.enforcement = Data(try PolicyJSON.encode(RevocationEnforcement.worst(of: found) ?? unaffected))
    return reply
  }
}
