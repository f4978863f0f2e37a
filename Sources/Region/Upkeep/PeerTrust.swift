import Access
import Admin
import Broker
import Catalog
import EventLoops
import GeoReplication
import LinkWire
import MetadataStore
import Telemetry
import Transport

/// Applies the stored CAs of peer regions to a broker's TLS port and links, and keeps them current in both directions.
package struct PeerTrust: Sendable {
  private let authorities = PeerAuthorities()
  private let store: PeerStore
  private let own: OwnAuthorities
  /// Nil in a region of one process.
  private let brokers: BrokerAuthorities?
  private let server: TLSConfiguration
  private let doorkeeper: Doorkeeper
  private let overlap: Duration
  private let logger: Logger

  /// Reads the peers, so that their links are recognized from the first connection on.
  package init(
    _ configuration: StandaloneConfiguration, server: TLSConfiguration, metadata: any MetadataStore,
    doorkeeper: Doorkeeper, logger: Logger
  ) async throws {
    let links = configuration.replication
    store = try await PeerStore(metadata: metadata, localCluster: configuration.clusterName, logger: logger)
    own = OwnAuthorities(server: server, links: links.tls, announcedFile: links.announcedAuthoritiesFile)
    brokers = configuration.metadataStoreUrl.map { _ in
      BrokerAuthorities(
        broker: configuration.brokerName, timeToLive: configuration.metadataStoreSessionTimeout, metadata: metadata)
    }
    (self.server, self.doorkeeper, overlap, self.logger) = (server, doorkeeper, links.authorityOverlap, logger)
    store.observe { [authorities] peers in
      doorkeeper.use(peers: peers)
      for region in authorities.replace(with: peers.mapValues { $0.authorities.map(\.pem) }) {
        logger.error("ignoring a peer region's unreadable CA certificates", metadata: ["peer": region])
      }
    }
    // Before the broker serves, so that a `join` finds the CA of every broker that it finds.
    await publishOwn()
  }

  /// The settings of the broker's TLS port. The admin port and bookies must never get the peers' CAs.
  package var brokerTLS: TLSConfiguration {
    var tls = server
    tls.peerAuthorities = authorities
    return tls
  }

  package var linkPeers: LinkPeers { LinkPeers(store: store, authorities: authorities, own: server) }

  /// Call it before the broker starts.
  /// - Returns: what the admin API needs.
  package func start(_ core: BrokerCore, in parts: Assembly, group: any EventLoopGroup) -> PeerSources {
    let (broker, replication) = (core.broker, core.replication)
    store.observe { [weak broker] _ in broker?.sessions.authenticateAgain() }
    broker.linkInbox.register(LinkTrust.self) { try await receive($0, from: $1) }
    let changes = broker.policies.changes()
    let tasks = [
      Task(on: group.next()) { await store.follow() },
      Task(on: group.next()) { await keepAnnouncing(over: replication) },
      Task(on: group.next()) { await keepDroppingRetired() },
      Task(on: group.next()) {
        for await case .namespace(let name) in changes where !store.all.isEmpty {
          // The broker reviews its sessions itself only if authorization is on; peers are restricted regardless.
          if !doorkeeper.settings.authorizes { broker.sessions.authenticateAgain() }
          guard broker.policies.cachedPolicies(for: name) == nil else { continue }
          await logger.attempt("revoke peers' access to a deleted namespace") { try await forget(name) }
        }
      },
    ]
    parts.add("the peer regions") { for task in tasks { task.cancel() } }
    if brokers != nil {
      let publisher: Task<Void, Never> = Task(on: group.next()) { await keepPublishing() }
      parts.add("the published CAs") { publisher.cancel() }
    }
    return PeerSources(store: store, trust: { try await readRegion() }) {
      await LinkProbe(to: $0, from: replication).check($1)
    }
  }

  /// The fingerprints of the CAs that belong to peers, even if an operator has added them to the trust file.
  func foreignAuthorities() async throws -> Set<String> {
    let inUse: [String] = try await readOwn().inUse
    return Set(store.all.values.flatMap(\.foreignFingerprints)).subtracting(inUse)
  }

  private func readOwn() async throws -> RegionTrust {
    try await NIOThreadPool.singleton.runIfActive { try own.read(excluding: store.all) }
  }

  private func readRegion() async throws -> RegionTrust {
    var trust: RegionTrust = try await readOwn()
    guard let brokers else { return trust }
    let others: [RegionAuthority] = try await brokers.others()
    trust.add(usedByOtherBrokers: others)
    return trust
  }

  // MARK: The peers' CAs

  private func receive(_ message: LinkTrust, from sender: LinkSender) async throws -> LinkDone {
    // Only an operator starts to trust a CA for a peer. Regions with a common CA rotate it in their trust files.
    guard !message.authorities.isEmpty, store.all[sender.region]?.authorities.isEmpty == false else {
      return LinkDone()
    }
    let (announced, nowMs) = (try RegionAuthority.parse(message.authorities), WallClock.nowMs())
    // The certificate watch reports unreadable files, which must not keep a peer from rotating its CA.
    let inFiles: [RegionAuthority] = (try? await readOwn())?.authorities ?? []
    let offered: [String] = store.all.values.flatMap { $0.offered ?? [] }
    let ours: Set<String> = Set(inFiles.map(\.fingerprint) + offered)
    let changed = try await change(sender.region) { peer in
      // A connection outlives the removal of its CA by a moment, in which it must not announce that CA again.
      guard peer.authorities.contains(where: { $0.fingerprint == sender.authority ?? $0.fingerprint }) else { return }
      peer.accept(announced, nowMs: nowMs, own: ours)
    }
    if changed {
      for authority in announced where ours.contains(authority.fingerprint) {
        logger.warning(
          "peer region announced a CA that this region announces too; if it is the peer's, run `meridian join` again",
          metadata: ["peer": sender.region, "fingerprint": authority.fingerprint])
      }
      let fingerprints = announced.map(\.fingerprint).joined(separator: ",")
      logger.notice(
        "peer region announced a change of CA certificates",
        metadata: ["peer": sender.region, "fingerprints": fingerprints])
      doorkeeper.audit?.record(sender.principal, "announce the CAs of region \(sender.region)", .allowed, fingerprints)
    }
    return LinkDone()
  }

  private func keepDroppingRetired() async {
    while !Task.isCancelled {
      let untilMs = WallClock.nowMs() - overlap.milliseconds
      for region in store.all.keys {
        await logger.attempt("remove retired CAs of a peer", level: .debug) {
          guard try await change(region, { $0.dropRetired(untilMs: untilMs) }) else { return }
          logger.notice("stopped trusting a CA that a peer region no longer uses", metadata: ["peer": region])
        }
      }
      await pauseUnlessCancelled(for: .seconds(1))
    }
  }

  /// A namespace that is created under the same name later is not the one that was joined.
  private func forget(_ namespace: NamespaceName) async throws {
    for region in store.all.keys {
      try await change(region) { $0.namespaces.removeAll { $0 == namespace.description } }
    }
  }

  /// Changes an existing record, and writes only if that makes a difference. Returns whether it does.
  @discardableResult
  private func change(_ region: String, _ body: (inout PeerRegion) -> Void) async throws -> Bool {
    func changed(_ peer: PeerRegion) -> PeerRegion {
      var peer = peer
      body(&peer)
      return peer
    }
    guard let known = store.all[region], changed(known) != known else { return false }
    try await store.update(region) { $0.map(changed) }
    return true
  }

  // MARK: This region's CAs

  private func publishOwn() async {
    guard let brokers else { return }
    await logger.attempt("publish this broker's CA certificates", level: .debug) {
      let trust: RegionTrust = try await readOwn()
      try await brokers.publish(trust)
    }
  }

  /// Certificate files change while the broker runs, and a lease can expire.
  private func keepPublishing() async {
    while !Task.isCancelled {
      await publishOwn()
      await pauseUnlessCancelled(for: .seconds(5))
    }
  }

  /// Announces after each change, and repeats it several times per overlap period: a broker that does not have a new CA in
  /// its files yet retires it at the peer.
  private func keepAnnouncing(over replication: ReplicationService) async {
    let interval = TimeAmount(min(.seconds(60), overlap / 4))
    var sent: [String: (pems: [String], next: NIODeadline)] = [:]
    while !Task.isCancelled {
      await pauseUnlessCancelled(for: .seconds(1))
      let peers = store.all
      sent = sent.filter { peers[$0.key] != nil }
      // The certificate watch reports unreadable files.
      guard !peers.isEmpty, let trust = try? await readRegion() else { continue }
      let pems: [String] = trust.authorities.map(\.pem)
      let unused: [String] = trust.authorities.map(\.fingerprint).filter { !trust.inUse.contains($0) }
      let due = peers.keys.filter { region in sent[region].map { $0.pems != pems || $0.next <= .now() } ?? true }
      let next: [NIODeadline] = await due.concurrentMap { region in
        let isDone: Bool = await announce(pems, unused: unused, to: region, over: replication)
        return .now() + (isDone ? interval : .seconds(2))
      }
      for (region, time) in zip(due, next) { sent[region] = (pems, time) }
    }
  }

  private func announce(_ pems: [String], unused: [String], to region: String, over replication: ReplicationService)
    async -> Bool
  {
    var message = LinkTrust()
    message.authorities = pems
    do {
      try await change(region) { $0.noteOffered(unused) }
      if let channel = replication.channel(to: region) {
        if channel.capabilities.supports(.trust) { _ = try await channel.request(message) }
      } else {
        // A region that only receives has no link, and its peers still need its next CA.
        try await LinkProbe(to: region, from: replication).send(message)
      }
      return true
    } catch {
      logger.debug(
        "failed to send this region's CA certificates to a peer region",
        metadata: ["peer": region, "reason": "\(error)"])
      return false
    }
  }
}
