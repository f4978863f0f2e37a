import Access
import Catalog
import Election
import EventLoops
import Failover
import FoundationEssentials
import LinkWire
import Ownership
import Telemetry
import Topics

/// Fetches failover records from the regions that this one replicates to, and answers their requests. Thread-safe.
final class HomeExchange: Sendable {
  private struct State {
    var start: StartupWait = StartupWait(peers: [], at: .now(), limit: .zero)
    var peers: (revision: UInt64, names: Set<String>)?
    var followed: Set<String> = []
    var firstContact: FirstContact = FirstContact()
    var isPulsar: [String: Bool] = [:]
  }

  private static let pageSize: Int = 200
  /// How often a region is asked through relays. Its records usually arrive sooner, from the neighbors.
  private static let relayedInterval: TimeAmount = .seconds(5)

  /// Signalled when ``ClientRouter/clientAccess(to:for:)`` may answer differently.
  let changes: ChangeSignal
  private let questions: ChangeSignal
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
  /// Tells this process's policy revisions from those of other brokers.
  private let versionBase: UInt64 = Chance.number(in: UInt64(1)...(1 << 62))

  init(on loop: any EventLoop) { (changes, questions) = (ChangeSignal(on: loop), ChangeSignal(on: loop)) }

  var startupWait: StartupWait { state.withLockedValue { $0.start } }

  /// The peer that the clients of a newly replicated namespace wait for.
  @discardableResult
  func awaitedPeer(of namespace: NamespaceName, among peers: Set<String>) -> String? {
    let peer: String? = state.withLockedValue { $0.firstContact.awaited(among: peers, for: namespace, at: .now()) }
    if peer != nil { questions.signal() }
    return peer
  }

  /// Before the broker listens.
  func prepare(_ broker: Broker) {
    let wait = StartupWait(peers: peers(of: broker), at: .now(), limit: broker.configuration.failoverPeerWait)
    var known: [NamespaceName: Set<String>] = [:]
    for namespace in broker.policies.replicatedNamespaces() {
      known[namespace] = broker.resolver.destinations(of: namespace)
    }
    state.withLockedValue { ($0.start, $0.firstContact) = (wait, FirstContact(known: known)) }
    broker.linkInbox.register(LinkHomes.self) { try self.answer($0, from: $1, broker) }
    broker.linkInbox.register(LinkHome.self) { try await LinkedFailover(broker: broker).receive($0, from: $1) }
  }

  /// Runs until it is cancelled.
  func run(_ broker: Broker) async {
    let events = broker.policies.changes()
    let takeovers = TakeoverWatch(of: broker)
    await withTaskGroup(of: Void.self) { group in
      for name in broker.policies.replicatedNamespaces() where takeovers.claim(name) {
        group.addTask { await takeovers.follow(name) }
      }
      for region in newPeers(of: broker) { group.addTask { await self.follow(region, broker) } }
      for await event in events {
        switch event {
        case .namespace, .tenant: changes.signal()
        case .cluster, .topicPolicies, .partitionedTopic: continue
        }
        if case .namespace(let name) = event { awaitedPeer(of: name, among: broker.resolver.destinations(of: name)) }
        if case .namespace(let name) = event, takeovers.claim(name) { group.addTask { await takeovers.follow(name) } }
        // A failover changes every namespace, so each change must not read all of them.
        if case .namespace(let name) = event, followsDestinations(of: name, broker) { continue }
        for region in newPeers(of: broker) { group.addTask { await self.follow(region, broker) } }
      }
      group.cancelAll()
    }
  }

  /// Whether a destination runs Apache Pulsar, as far as this broker has ever reached it.
  func isPulsar(_ region: String, _ messenger: (any LinkMessenger)?) -> Bool {
    if let messenger { _ = peer(region, messenger) }
    return state.withLockedValue { $0.isPulsar[region] == true }
  }

  // MARK: Asking

  private func peer(_ region: String, _ messenger: any LinkMessenger) -> LinkPeer {
    let peer = messenger.peer(region)
    if case .unreachable = peer { return peer }
    state.withLockedValue { $0.isPulsar[region] = peer == .pulsar }
    return peer
  }

  private func peers(of broker: Broker) -> Set<String> {
    let (policies, revision) = (broker.policies, broker.policies.revision)
    if let known = state.withLockedValue({ $0.peers }), known.revision == revision { return known.names }
    guard broker.replication.messenger != nil else { return [] }
    var names: Set<String> = []
    for namespace in policies.namespaces() {
      guard let clusters = policies.cachedPolicies(for: namespace)?.replicationClusters, clusters.count > 1,
        clusters.contains(policies.localCluster)
      else { continue }
      names.formUnion(broker.resolver.destinations(of: namespace))
    }
    state.withLockedValue { $0.peers = (revision, names) }
    return names
  }

  private func followsDestinations(of namespace: NamespaceName, _ broker: Broker) -> Bool {
    let destinations: Set<String> = Set(broker.resolver.destinations(of: namespace))
    return state.withLockedValue { destinations.isSubset(of: $0.followed) }
  }

  private func newPeers(of broker: Broker) -> [String] {
    let all = peers(of: broker).sorted()
    return state.withLockedValue { state in all.filter { state.followed.insert($0).inserted } }
  }

  private func follow(_ region: String, _ broker: Broker) async {
    var known: (version: UInt64, ownRevision: UInt64, until: NIODeadline)?
    var relayedAt: NIODeadline = .distantPast
    var isFirst: Bool = true
    while !Task.isCancelled, let messenger = broker.replication.messenger {
      var isConnected = true
      let seen: Int = questions.count
      let unasked: Set<NamespaceName> = state.withLockedValue { $0.firstContact.unasked(of: region) }
      func settle(hasAnswered: Bool) {
        if hasAnswered { broker.context.loader.peerContacts.heard(region) }
        state.withLockedValue { $0.firstContact.asked(region, about: unasked, hasAnswered: hasAnswered) }
        note { (hasAnswered ? $0.heard(region) : $0.failed(region)) || !unasked.isEmpty }
      }
      switch peers(of: broker).contains(region) ? peer(region, messenger) : nil {
      case .unreachable(let reason)?:
        isConnected = false
        if reason != LinkPeer.connecting { settle(hasAnswered: false) }
        guard reason != LinkPeer.connecting, relayedAt <= .now() else { break }
        let isComplete: Bool = await fetchThroughRelays(from: region, messenger, broker)
        if isComplete { settle(hasAnswered: true) }
        let isAwaited: Bool = !isComplete && startupWait.isRunning(at: .now())
        relayedAt = .now() + (isAwaited ? .milliseconds(200) : Self.relayedInterval)
      case .meridian(let capabilities)? where capabilities.supports(.homes):
        // A change here, or of the permissions there, can make a record acceptable that was left out before.
        let revision = broker.policies.revision
        if let last = known, last.ownRevision != revision || last.until < .now() || !unasked.isEmpty { known = nil }
        do {
          let version = try await fetch(
            from: region, known: known?.version, inquiring: isFirst ? nil : unasked, messenger, broker)
          isFirst = false
          known = (version, revision, known?.until ?? .now() + .seconds(60))
          settle(hasAnswered: true)
        } catch {
          broker.context.logger.debug(
            "failed to fetch failover records", metadata: ["region": region, "reason": "\(error)"])
          settle(hasAnswered: false)
        }
      case .meridian?, .pulsar?, nil: settle(hasAnswered: true)
      }
      let isUrgent: Bool =
        !isConnected
        && state.withLockedValue { $0.start.isRunning(at: .now()) || $0.firstContact.isAwaited(region, at: .now()) }
      await pauseUnlessCancelled(for: .milliseconds(25))
      if !isUrgent { await questions.wait(since: seen, until: .now() + .milliseconds(975)) }
    }
  }

  private func note(_ event: (inout StartupWait) -> Bool) {
    if state.withLockedValue({ event(&$0.start) }) { changes.signal() }
  }

  /// Returns the version of the first page, so that a change between two pages is fetched next time. Returns 0 if
  /// the vote has refused a record, so that it is fetched again.
  /// - Parameter inquiring: the namespaces whose vote may have been lost; nil for all.
  private func fetch(
    from region: String, known: UInt64?, inquiring: Set<NamespaceName>?, _ messenger: any LinkMessenger,
    _ broker: Broker
  )
    async throws -> UInt64
  {
    var request = LinkHomes()
    request.knownVersion = known ?? 0
    var reply = try await messenger.request(request, to: region)
    var version: UInt64 = reply.version
    while true {
      for message in reply.homes {
        do {
          let (namespace, home) = try message.decoded()
          // Clients still wait for this answer, and the metadata may come from a dump that is older than the vote.
          if inquiring?.contains(namespace) != false, message.expectsVote {
            try await VoteInquiry(broker: broker).inquire(about: namespace)
          }
          guard home > broker.resolver.home(of: namespace), broker.resolver.destinations(of: namespace).contains(region)
          else { continue }
          if try await !learn(home, of: namespace, from: region, broker) { version = 0 }
        } catch let error as PolicyError where error.kind != .internalError {
          broker.context.logger.warning(
            "rejected a failover record", metadata: ["region": region, "reason": "\(error)"])
        }
      }
      guard reply.more, let last = reply.homes.last?.namespace, last > request.after else { return version }
      request.after = last
      reply = try await messenger.request(request, to: region)
    }
  }

  /// Returns whether the region has answered for every namespace that is replicated to it.
  private func fetchThroughRelays(from region: String, _ messenger: any LinkMessenger, _ broker: Broker) async -> Bool {
    let shared: [NamespaceName] = broker.policies.namespaces().filter {
      broker.resolver.destinations(of: $0).contains(region)
    }
    let relayed: [NamespaceName] = shared.filter { broker.replication.needsRelays(to: region, in: $0) }
    guard !relayed.isEmpty else { return false }
    return await withTaskGroup(of: Bool.self) { group in
      for namespace in relayed {
        group.addTask {
          do {
            let home: NamespaceHome = try await messenger.home(of: namespace, in: region)
            guard home > broker.resolver.home(of: namespace) else { return true }
            try await self.learn(home, of: namespace, from: region, broker)
            return true
          } catch {
            broker.context.logger.debug(
              "failed to fetch failover records", metadata: ["region": region, "reason": "\(error)"])
            return false
          }
        }
      }
      var answered: Int = 0
      for await isAnswered in group where isAnswered { answered += 1 }
      return answered == shared.count
    }
  }

  /// Returns false if the vote does not allow the record.
  @discardableResult
  private func learn(_ home: NamespaceHome, of namespace: NamespaceName, from region: String, _ broker: Broker)
    async throws -> Bool
  {
    try home.validate()
    let present: NamespaceHome = broker.resolver.home(of: namespace)
    if let vote = broker.context.votes.vote(of: namespace),
      HomeRules(of: namespace, in: broker.policies.localCluster, vote: vote)
        .refusal(of: home, over: present, asksVoters: true) != nil
    {
      // Usually the record has only overtaken its mandate. One that turns elections off does not bring it again.
      broker.mandateFollower.noteRefused(home, of: namespace)
      return false
    }
    guard let next = present.learning(home, in: broker.policies.localCluster, nowMs: WallClock.nowMs()) else {
      return true
    }
    try await broker.failover.store(
      next, of: namespace, basedOn: next == home ? nil : present, learnedFrom: region, isCopy: next == home,
      asksVoters: true)
    return true
  }

  // MARK: Answering

  private func answer(_ request: LinkHomes, from sender: LinkSender, _ broker: Broker) throws -> LinkHomesReply {
    var reply = LinkHomesReply()
    reply.version = versionBase &+ broker.policies.revision
    guard reply.version != request.knownVersion else { return reply }
    let names = broker.policies.namespaces().map { (text: $0.description, name: $0) }.sorted { $0.text < $1.text }
    for (text, namespace) in names where text > request.after {
      guard let policies = broker.policies.cachedPolicies(for: namespace), let home = policies.home else { continue }
      // The source of one-way replication is not among the replication clusters.
      let named = [home.region, home.previous].compactMap { $0 } + (home.takeover?.regions ?? [])
      guard (policies.replicationClusters + named).contains(sender.region),
        (try? broker.linkAdmission.requireReplicator(sender, into: namespace)) != nil
      else { continue }
      reply.more = reply.homes.count == Self.pageSize
      if reply.more { break }
      var message: LinkHome = try LinkHome(home, of: namespace)
      // Only the holder revises a mandate, and it is enabled last, so the sender has had a vote.
      if let mandate = broker.context.votes.vote(of: namespace)?.mandate, mandate.needsLease,
        mandate.version.revision > 0, mandate.policy.regions.contains(sender.region)
      {
        message.expectVote()
      }
      reply.homes.append(message)
    }
    return reply
  }
}

extension LinkMessenger {
  /// Reads a region's failover record by sending it the lowest one, which changes nothing there.
  func home(of namespace: NamespaceName, in region: String) async throws -> NamespaceHome {
    try await route(LinkHome(NamespaceHome(), of: namespace), to: region).decoded().home
  }
}

extension LinkHome {
  init(_ home: NamespaceHome, of name: NamespaceName) throws {
    self.init()
    (namespace, record) = (name.description, Data(try PolicyJSON.encode(home)))
  }

  /// Whether the namespace needs a lease, so that the receiver must have a vote.
  var expectsVote: Bool {
    struct Mark: Decodable { let expectsVote: Bool? }
    return (try? PolicyJSON.decode(Mark.self, from: Array(record), what: "failover record"))?.expectsVote == true
  }

  /// Adds a field to the record's JSON object, which ``decoded()`` ignores.
  mutating func expectVote() { record = Data(record.dropLast()) + Data(#","expectsVote":true}"#.utf8) }

  func decoded() throws(PolicyError) -> (namespace: NamespaceName, home: NamespaceHome) {
    guard let name = try? NamespaceName(namespace), record.count <= 16 << 10 else {
      throw PolicyError(.badRequest, "Invalid failover record: expected a namespace name and at most 16 KiB")
    }
    let home: NamespaceHome = try PolicyJSON.decode(NamespaceHome.self, from: Array(record), what: "failover record")
    guard home.mayArrive(nowMs: WallClock.nowMs()) else {
      throw PolicyError(
        .badRequest, "Invalid failover record: epoch \(home.epoch) or revision \(home.revision) is out of range")
    }
    return (name, home)
  }
}
