import Access
import Bytes
import Catalog
import Election
import EventLoops
import Failover
import LinkWire
import MetadataStore
import Ownership
import PulsarWire
import Telemetry
import TopicLog
import Topics
import Transactions

/// A region's side of a failover. Any broker answers for the region, by asking all the others.
///
/// Each broker answers for its hash ranges, so the namespace is not listed unless a range is missing.
package struct RegionFailover: TakeoverSite, DivergenceSite {
  private static let reasonsShown: Int = 3
  private static let mostLookups: Int = 1000

  let broker: Broker

  package var refill: (any RefillSite)? { broker.refill }
  private var local: String { broker.policies.localCluster }

  /// Where clients reach this region.
  package var address: BrokerAddress {
    broker.initialConfiguration.publicAddress ?? BrokerAddress(broker.policies.cachedCluster(local) ?? ClusterData())
  }

  /// The namespaces that are replicated or have failed over.
  package var states: [FailoverState] {
    broker.policies.namespaces().map { state(of: $0, broker.resolver.home(of: $0)) }
      .filter { !$0.destinations.isEmpty || $0.home != NamespaceHome() }
  }

  package func state(of namespace: NamespaceName) async throws -> FailoverState {
    try await broker.clientGate.refresh()
    // The vote first: a record that is older than the vote would look like an unfinished failover.
    var auto: AutoFailoverState?
    if let vote = broker.context.votes.vote(of: namespace) {
      auto =
        (try? await broker.elector.state(of: namespace))
        ?? AutoFailoverState(namespace: namespace.description, voter: local, vote: vote)
    }
    var state: FailoverState = state(of: namespace, try await storedHome(of: namespace))
    state.auto = auto
    return state
  }

  package func decide(_ decision: FailoverDecision, of namespace: NamespaceName) async throws -> FailoverState {
    state(
      of: namespace,
      try await store(
        decision.home, of: namespace, basedOn: decision.basedOn, isCopy: decision.home == decision.basedOn,
        asksVoters: decision.asksVoters == true, entry: decision.isCollected == true ? .collected : nil))
  }

  package func settle(_ home: NamespaceHome, of namespace: NamespaceName) async throws -> FailoverState {
    let stored = try await store(home, of: namespace)
    // Without the link, nothing says that the target still has what it once confirmed.
    if let target = stored.transition?.to, stored.isActive(local),
      broker.resolver.destinations(of: namespace).contains(target),
      let outage = await outage(to: target, in: namespace)
    {
      return state(of: namespace, stored, pending: [outage])
    }
    var settled: FailoverState = try await state(of: namespace, after: .settle)
    // No client can register a schema here any more.
    if settled.pending.isEmpty, let move = stored.transition, move.step == .movingSubscriptions, stored.isActive(local),
      move.to != local
    {
      do { try await SchemaHandover(of: namespace, to: move.to, in: stored, by: broker).finish() } catch {
        settled.pending = ["\(move.to) has not confirmed the schemas: \(error)"]
      }
    }
    return settled
  }

  package func sendSchemas(_ request: SchemaPreparation, of namespace: NamespaceName) async throws -> Bool {
    try request.home.validate()
    guard let target = request.home.transition?.to else {
      throw BrokerError.badRequest("Invalid failover record: expected a transition")
    }
    _ = try await storedHome(of: namespace)
    let handover: SchemaHandover = SchemaHandover(of: namespace, to: target, in: request.home, by: broker)
    return try await handover.prepare(isFirst: request.isFirst)
  }

  /// Why a region cannot be reached; nil if it can.
  private func outage(to region: String, in namespace: NamespaceName) async -> String? {
    guard let messenger = broker.replication.messenger else { return nil }
    guard broker.replication.needsRelays(to: region, in: namespace) else {
      guard case .unreachable(let reason) = messenger.peer(region) else { return nil }
      return "the link to \(region) is down: \(reason)"
    }
    do {
      _ = try await messenger.home(of: namespace, in: region)
      return nil
    } catch {
      return "\(error)"
    }
  }

  package func discardHeld(of namespace: NamespaceName) async throws -> FailoverState {
    guard try await storedHome(of: namespace).heldRegions.contains(local) else {
      throw BrokerError(.preconditionFailed, "Region \(local) has no held messages in namespace \(namespace)")
    }
    return try await state(of: namespace, after: .discard)
  }

  package func facts(of namespace: NamespaceName, to target: String) async throws -> FailoverFacts {
    let part = try await askAllBrokers(.facts(target: target), in: namespace)
    // Pulsar's system topics are never replicated, and those of a restore have no clients, so they must not stop a failover.
    let topics: [FailoverFacts.Topic] = part.topics.filter {
      (try? TopicName($0.name)).map { !$0.isSystemTopic && broker.policies.restoreOrder(of: $0)?.importer == nil }
        ?? true
    }
    var facts: FailoverFacts = FailoverFacts(
      topics: topics.sorted { $0.name < $1.name },
      clients: Set(part.clients).sorted { ($0.role, $0.topic, $0.action) < ($1.role, $1.topic, $1.action) },
      problems: part.pending)
    facts.libraries = ConnectedLibrary.examples(of: part.libraries ?? [])
    facts.lastIDClients = ConnectedLibrary.examples(of: part.lastIDClients ?? [])
    facts.uncheckedTopics = part.uncheckedTopics
    facts.admission = ProducerHolds(of: namespace, in: broker)
    guard target == local else { return facts }
    facts.storageProblem = await testStorage()
    let own: TopicGlance = TopicGlance(at: [Standby(namespace: namespace, region: local)])
    let glance: FailoverFacts = await own.facts(around: broker)[0]
    facts.admission = glance.admission
    if facts.problems.isEmpty { facts.problems = glance.problems }
    return facts
  }

  /// Why the region cannot store metadata or a message; empty if it can.
  package func testStorage() async -> String {
    do {
      try await withTimeout(.seconds(5), on: broker.context.group.any()) {
        // A message in an open ledger needs no metadata.
        try await broker.context.metadata.put(WriteCheck.key, Array("\(WallClock.nowMs())".utf8))
        try await broker.checkStorage()
      }
      return ""
    } catch { return "\(error)" }
  }

  /// The undecided parts in all topics of the namespace, by ID and topic, except this region's own parts of `epoch`.
  /// Throws unless every topic has entered that epoch and has answered. A repeated call gets further.
  /// - Parameter coordinator: nil for the transactions of all coordinators.
  package func transactionParts(in namespace: NamespaceName, epoch: Int, coordinator: Int? = nil) async throws
    -> [TransactionPart]
  {
    var question: TransactionSurvey = TransactionSurvey(epoch: epoch, coordinator: coordinator)
    var all: [TransactionPart] = []
    repeat {
      let page: TransactionSurvey.Page? = try await requireAllBrokers(.transactions(survey: question), in: namespace)
        .transactions
      all += page?.complete ?? []
      question.after = page?.last
    } while question.after != nil
    return all
  }

  // MARK: Automatic failover

  package func obey(_ order: AutoFailoverOrder, in namespace: NamespaceName) async throws -> AutoFailoverAnswer {
    try await broker.autoFailover.obey(order, in: namespace)
  }

  package func fence(_ term: Term, in namespace: NamespaceName) async throws -> FailoverState {
    // The winner's mandate may still be on its way to this region's leader.
    let deadline: NIODeadline = .now() + .seconds(2)
    while try await broker.context.votes.refresh(namespace)?.mandate.version.term ?? 0 < term {
      guard .now() < deadline else { throw BrokerError.notReady("Region \(local) has not heard of term \(term)") }
      try await pause(for: .milliseconds(25))
    }
    guard broker.context.votes.vote(of: namespace)?.isLost == false else {
      throw BrokerError(.preconditionFailed, "Region \(local) has lost its vote, and may have lost messages too")
    }
    try await refreshBrokers(namespace)
    let own: FailoverState = state(of: namespace, try await storedHome(of: namespace))
    return await broker.elector.completing([own]).first ?? own
  }

  package func savedWatermarks(of topics: [TopicName], in namespace: NamespaceName) async throws -> [SavedWatermarks] {
    guard topics.count <= SavedWatermarks.topicsPerCall, topics.allSatisfy({ $0.namespace == namespace }) else {
      throw BrokerError.badRequest(
        "Invalid topics: expected at most \(SavedWatermarks.topicsPerCall) of namespace \(namespace)")
    }
    return await topics.concurrentMap(atOnce: 64) {
      (try? await SavedWatermarks(of: $0, in: broker.context.metadata)) ?? .unknown
    }
  }

  /// Returns when every broker with a session has applied the stored vote.
  func refreshBrokers(_ namespace: NamespaceName) async throws {
    try await withThrowingDiscardingTaskGroup { group in
      group.addTask { try await broker.leases.refresh(namespace) }
      for other in broker.ownership?.others ?? [] {
        group.addTask { let _: Bool = try await broker.peers.ask(other, .refreshLease(namespace: namespace)) }
      }
    }
    try broker.ownership?.requireSession()
  }

  /// Throws if this region could not tell clients where it is after an election.
  func requireAddress() throws(PolicyError) {
    do { try NamespaceHome().activating(local, at: address, nowMs: 0).validate() } catch {
      throw PolicyError(.preconditionFailed, "Region \(local) has no address for clients: set publicServiceUrls")
    }
  }

  // MARK: Shared message IDs

  package func series(_ call: SeriesCall, in namespace: NamespaceName) async throws -> SeriesAnswer {
    var answer = SeriesAnswer()
    switch call {
    case .enrol(let attempt, let regions):
      try await broker.policies.enrol(namespace, inSeries: attempt, regions: regions)
    case .standing(let attempt):
      answer.mark = try await broker.policies.policies(for: namespace).seriesMark(inSeries: attempt, region: local)
    case .list(let after): answer.listing = try await broker.refill.refillTopics(in: namespace, after: after)
    case .work(let job, let topics, let epoch):
      guard topics.count <= SeriesCall.maximumTopics,
        topics.allSatisfy({ $0.namespace == namespace && $0.isPersistent })
      else {
        throw BrokerError.badRequest(
          "Invalid topics: expected at most \(SeriesCall.maximumTopics) persistent ones of namespace \(namespace)")
      }
      var all = FailoverPart()
      for part in try await parts(of: .series(job: job, topics: topics, epoch: epoch), in: namespace) { all.add(part) }
      (answer.results, answer.problem) = (all.series ?? [], all.pending.min())
      // The lookup assigns an owner.
      for name in Set(topics).subtracting(all.covered).sorted() {
        _ = try await broker.ownership?.remoteOwner(of: name)
      }
    }
    return answer
  }

  // MARK: Divergence

  /// In the region that took over. A topic without a cut had nothing from the lost region.
  package func cuts(of namespace: NamespaceName) async throws -> [FailoverCut] {
    try await requireTakeover(of: namespace)
    return try await requireAllBrokers(.cuts(topics: nil), in: namespace).cuts.sorted { $0.topic < $1.topic }
  }

  /// In a region that was lost.
  package func divergence(of namespace: NamespaceName, cuts: [FailoverCut]) async throws -> [TopicDivergence] {
    _ = try await successor(in: namespace)
    let order: FailoverOrder = .divergence(cuts: try own(cuts), topics: nil)
    return try await requireAllBrokers(order, in: namespace).divergence.sorted { $0.topic < $1.topic }
  }

  package func answer(_ request: DivergenceRequest, in namespace: NamespaceName) async throws -> DivergenceAnswer? {
    guard request.topics.count <= DivergenceRequest.maximumTopics,
      request.topics.allSatisfy({ $0.namespace == namespace && $0.isPersistent })
    else {
      throw BrokerError.badRequest(
        "Invalid topics: expected at most \(DivergenceRequest.maximumTopics) persistent ones of namespace \(namespace)")
    }
    if request.cuts == nil { try await requireTakeover(of: namespace) } else { _ = try await successor(in: namespace) }
    var answer: DivergenceAnswer = DivergenceAnswer()
    if !request.topics.isEmpty { answer = try await check(request, in: namespace) }
    if request.wantsVerdicts == true, broker.transactions.isEnabled {
      let policies: NamespacePolicies = try await broker.policies.policies(for: namespace)
      answer.verdicts = TransactionVerdicts(
        try await broker.transactions.views(limit: TransactionVerdicts.limit), in: namespace, policies)
    }
    // Afterwards, because the brokers may have answered for a later epoch.
    guard try await storedHome(of: namespace).epoch == request.epoch else {
      throw BrokerError(.preconditionFailed, "Namespace \(namespace) is not in failover epoch \(request.epoch)")
    }
    return answer
  }

  private func check(_ request: DivergenceRequest, in namespace: NamespaceName) async throws -> DivergenceAnswer {
    let order: FailoverOrder =
      try request.cuts.map { .divergence(cuts: try own($0), topics: request.topics) } ?? .cuts(topics: request.topics)
    var answer: DivergenceAnswer = DivergenceAnswer()
    var open: Set<TopicName> = Set(request.topics)
    for part in try await parts(of: order, in: namespace) {
      let finished: [TopicName] = part.finished ?? (part.pending.isEmpty ? part.covered : [])
      // Two brokers can answer for a topic that has just moved, and an earlier release answers for all topics.
      let taken: Set<Name> = Set(finished.compactMap { open.remove($0) }.map { Name($0.description) })
      answer.cuts += part.cuts.filter { taken.contains(Name($0.topic)) }
      answer.divergence += part.divergence.filter { taken.contains(Name($0.topic)) }
      answer.problems += part.pending.sorted().prefix(Self.reasonsShown)
    }
    answer.unfinished = open.filter { !broker.policies.isBeingDeleted($0) }.sorted()
    // The lookup assigns an owner.
    for name in answer.unfinished { _ = try await broker.ownership?.remoteOwner(of: name) }
    return answer
  }

  private func requireTakeover(of namespace: NamespaceName) async throws {
    let home: NamespaceHome = try await storedHome(of: namespace)
    guard home.region == local, home.takeover != nil else {
      throw BrokerError(.preconditionFailed, "Region \(local) has not taken over namespace \(namespace) by force")
    }
  }

  /// The cuts in this incarnation's logs, by topic.
  private func own(_ cuts: [FailoverCut]) throws -> NameMap<Position> {
    var own: NameMap<Position> = [:]
    let incarnation = "\(broker.configuration.incarnation)"
    for cut in cuts where cut.region == local && cut.incarnation == incarnation {
      own[cut.topic] = try Self.checked(cut.position)
    }
    return own
  }

  package func divergentEntries(of topic: TopicName, after position: Position) async throws -> DivergencePage {
    let active: String = try await successor(in: topic.namespace)
    let position: Position = try Self.checked(position)
    if let page: DivergencePage = try await broker.peers.askOwner(of: topic, .divergentEntries(after: position)) {
      return page
    }
    return try await DivergentEntries(of: broker.topics.existingTopic(topic), from: active).page(after: position)
  }

  package func voidPage(_ query: VoidQuery) async throws -> VoidPage {
    switch query.step {
    case .read(let position), .search(let position?): _ = try Self.checked(position)
    case .search(nil): break
    }
    if let page: VoidPage = try await broker.peers.askOwner(of: query.topic, .voidPage(query: query)) { return page }
    return try await VoidScan(of: broker.topics.existingTopic(query.topic)).page(query)
  }

  private static func checked(_ position: Position) throws -> Position {
    guard position.ledgerID >= -1, position.entryID >= -1 else {
      throw BrokerError.badRequest("Invalid position \(position): expected IDs of -1 or more")
    }
    return position
  }

  private func successor(in namespace: NamespaceName) async throws -> String {
    let home = try await storedHome(of: namespace)
    guard let active = home.region, home.takeover?.regions.contains(local) == true else {
      throw BrokerError(.preconditionFailed, "No region has taken over namespace \(namespace) from \(local) by force")
    }
    return active
  }

  // MARK: The record

  private func storedHome(of namespace: NamespaceName) async throws -> NamespaceHome {
    try await broker.policies.policies(for: namespace).home ?? NamespaceHome()
  }

  /// Returns the record that holds afterwards. Throws if the voters of automatic failover do not allow the change.
  @discardableResult
  func store(
    _ next: NamespaceHome, of namespace: NamespaceName, basedOn base: NamespaceHome? = nil,
    learnedFrom peer: String? = nil, isCopy: Bool = false, asksVoters: Bool = false, entry: EpochTrail.Entry? = nil
  ) async throws -> NamespaceHome {
    while let vote = broker.context.votes.vote(of: namespace), !vote.mandate.isDisabled {
      try next.validate()
      let present: NamespaceHome = try await storedHome(of: namespace)
      guard next > present, !present.supersedes(base ?? present) else { return present }
      let rules: HomeRules = HomeRules(of: namespace, in: local, vote: vote)
      if let refusal = rules.refusal(of: next, over: present, asksVoters: asksVoters) {
        throw PolicyError(.preconditionFailed, "Cannot change the failover state: \(refusal)")
      }
      // Based on the record that was judged.
      let home: NamespaceHome = try await write(
        next, of: namespace, basedOn: present, from: peer, isCopy: isCopy, entry: entry)
      if home >= next { return home }
    }
    return try await write(next, of: namespace, basedOn: base, from: peer, isCopy: isCopy, entry: entry)
  }

  /// For the changes that the voters have decided.
  @discardableResult
  func storeForVoters(
    _ next: NamespaceHome, of namespace: NamespaceName, basedOn base: NamespaceHome? = nil, isCopy: Bool = false,
    entry: EpochTrail.Entry? = nil
  ) async throws -> NamespaceHome {
    try await write(
      next, of: namespace, basedOn: base, from: nil, isCopy: isCopy, entry: entry, source: "automatic failover")
  }

  private func write(
    _ next: NamespaceHome, of namespace: NamespaceName, basedOn base: NamespaceHome?, from peer: String?, isCopy: Bool,
    entry: EpochTrail.Entry?, source: String = "admin API"
  ) async throws -> NamespaceHome {
    let (home, isChanged) = try await broker.policies.advanceHome(
      of: namespace, to: next, basedOn: base, isCopy: isCopy, entry: entry)
    guard isChanged else { return home }
    broker.context.logger.info(
      "failover state changed",
      metadata: ["namespace": "\(namespace)", "state": home.summary, "source": peer ?? source])
    if let peer {
      var link: Principal = Principal()
      link.peerRegion = peer
      broker.configuration.doorkeeper.audit?.record(
        link, "change the failover state of \(namespace)", .allowed, home.summary)
    }
    return home
  }

  private func state(of namespace: NamespaceName, after order: FailoverOrder) async throws -> FailoverState {
    let part: FailoverPart = try await askAllBrokers(order, in: namespace)
    // Read afterwards: if the record has changed meanwhile, the brokers may have confirmed the other one.
    var state: FailoverState = state(of: namespace, try await storedHome(of: namespace), pending: part.pending)
    state.uncheckedTopics = part.uncheckedTopics
    return state
  }

  private func state(of namespace: NamespaceName, _ home: NamespaceHome, pending: [String] = []) -> FailoverState {
    var state = FailoverState(
      namespace: namespace.description, region: local, home: home, address: address,
      destinations: broker.resolver.destinations(of: namespace).sorted())
    state.pulsarClusters = state.destinations.filter { broker.homeExchange.isPulsar($0, broker.replication.messenger) }
    state.pending = pending
    state.epochsLeft = home.epochsLeft
    state.sharedAddress = broker.policies.cachedPolicies(for: namespace)?.sharedAddress
    state.copy = broker.policies.cachedPolicies(for: namespace)?.copyRecord
    if broker.configuration.transactionCoordinatorEnabled,
      EpochTrail.lastUndrainedEpoch(of: state.home, broker.policies.cachedPolicies(for: namespace)?.epochTrail) > 0
    {
      state.mayHaveVoidOutput = true
    }
    if home.series != nil { state.seriesMark = broker.policies.cachedPolicies(for: namespace)?.seriesMark(in: local) }
    state.votersWithoutSeries = (broker.context.votes.vote(of: namespace)?.mandate.policy.voters ?? []).filter {
      guard $0 != local, case .meridian(let capabilities)? = broker.replication.messenger?.peer($0) else {
        return false
      }
      return !capabilities.contains(.sharedMessageIDs)
    }
    if broker.initialConfiguration.publicAddress != nil { state.isAddressPublic = true }
    if broker.initialConfiguration.publicAddress != nil { state.routesProxiedClients = true }
    if broker.transactions.isEnabled { state.hasTransactions = true }
    if broker.clientGate.isClosed { state.isClosed = true }
    let pauses: [String: ReplicationPause] = broker.policies.pausedDestinations(of: namespace)
    state.pauses = pauses.isEmpty ? nil : pauses
    return state
  }

  // MARK: Brokers

  private func requireAllBrokers(_ order: FailoverOrder, in namespace: NamespaceName) async throws -> FailoverPart {
    let part = try await askAllBrokers(order, in: namespace)
    guard part.pending.isEmpty else { throw BrokerError.notReady(part.pending.joined(separator: "; ")) }
    return part
  }

  /// One from each broker.
  private func parts(of order: FailoverOrder, in namespace: NamespaceName) async throws -> [FailoverPart] {
    let all: [FailoverPart] = try await withThrowingTaskGroup(of: FailoverPart.self) { group in
      group.addTask { try await order.carryOut(in: namespace, by: broker) }
      for other in broker.ownership?.others ?? [] {
        group.addTask {
          do {
            return try await broker.peers.ask(other, .failover(namespace: namespace, order: order))
          } catch {
            return FailoverPart(pending: ["broker \(other.broker) has not confirmed: \(error)"])
          }
        }
      }
      var all: [FailoverPart] = []
      for try await part in group { all.append(part) }
      return all
    }
    try broker.ownership?.requireSession()
    return all
  }

  /// A broker that does not answer stays pending until it loses its session, and its topics until they have a new owner.
  private func askAllBrokers(_ order: FailoverOrder, in namespace: NamespaceName) async throws -> FailoverPart {
    var all: FailoverPart = FailoverPart()
    for part in try await parts(of: order, in: namespace) { all.add(part) }
    let covered = Set(all.covered)
    let ranges: [HashRange] = all.ranges ?? []
    var uncovered: [TopicName] = []
    if !HashRange.coverAll(ranges) {
      uncovered = try await broker.catalog.storedTopics(in: namespace) { name in
        let hash: UInt32 = name.bundleHash
        return !covered.contains(name) && !ranges.contains { $0.contains(hash) }
      }
    }
    // Evenly spaced lookups reach every bundle that has many topics, and later requests reach the rest.
    let spacing: Int = uncovered.count / Self.mostLookups + 1
    for (index, name) in uncovered.enumerated() where !broker.policies.isBeingDeleted(name) {
      // The lookup assigns an owner.
      if index % spacing == 0 { _ = try await broker.ownership?.remoteOwner(of: name) }
      all.pending.append("\(name): no broker has answered for the topic")
    }
    let more = all.pending.count - Self.reasonsShown
    all.pending = all.pending.sorted().prefix(Self.reasonsShown) + (more > 0 ? ["and \(more) more"] : [])
    return all
  }
}
