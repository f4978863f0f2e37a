import Catalog
import EventLoops
import Failover
import Ownership
import PulsarWire
import Telemetry
import Topics
import Transactions

/// The region's transaction coordinators, whichever brokers run them. Thread-safe.
///
/// They also run while transactions are disabled, so that those that were open can end.
package final class RegionTransactions: Sendable {
  let participants: TopicParticipants
  let slots: CoordinatorSlots
  let peerScopes: PeerScopes
  private let context: BrokerContext
  private let owners: CoordinatorOwners
  private let peers: PeerClient
  private let commits: NIOLockedValueBox<LatencyHistogram> = NIOLockedValueBox(LatencyHistogram())

  init(context: BrokerContext, resolver: PolicyResolver, peers: PeerClient, topics: TopicProvider) {
    (self.context, self.peers) = (context, peers)
    owners = CoordinatorOwners(context: context)
    slots = CoordinatorSlots(context: context)
    peerScopes = PeerScopes(policies: context.policies)
    participants = TopicParticipants(context: context, resolver: resolver, peers: peers, topics: topics)
  }

  /// Whether clients may use transactions.
  package var isEnabled: Bool { context.configuration.transactionCoordinatorEnabled }

  /// Throws a ``TransactionError``, which is final, or a ``BrokerError``, after which the request may be repeated.
  package func handle(_ request: CoordinatorRequest, coordinator: Int, by caller: TransactionCaller) async throws
    -> TransactionID
  {
    let start: NIODeadline = .now()
    let id: TransactionID = try await submit(.request(request: request, caller: caller), to: coordinator).require(\.id)
    if case .end(_, commits: true) = request {
      let elapsed: TimeAmount = .now() - start
      commits.withLockedValue { $0.record(nanoseconds: elapsed.nanoseconds) }
    }
    return id
  }

  /// How long the successful commits of this broker's clients took.
  package var commitTimes: LatencyHistogram { commits.withLockedValue { $0 } }

  /// The broker that runs a coordinator; nil for this one.
  package func owner(ofCoordinator coordinator: Int) async throws -> BrokerSession? {
    try owners.owner(of: coordinator)
  }

  /// Aborts a transaction for an operator.
  package func abort(_ id: TransactionID) async throws {
    _ = try await submit(.abort(id: id), to: id.coordinatorNumber).require(\.id)
  }

  /// All coordinators, in order. Throws if one does not answer. One that has never run is not started.
  /// - Parameter limit: of each list in a view.
  package func views(limit: Int = TransactionLimits.batch) async throws -> [CoordinatorView] {
    try await (0..<TransactionLimits.coordinators).concurrentMap { try await self.view(of: $0, limit: limit) }
  }

  package func view(of coordinator: Int, limit: Int = TransactionLimits.batch) async throws -> CoordinatorView {
    guard try await hasRun(coordinator) else { return CoordinatorView(number: coordinator) }
    return try await submit(.view(limit: limit), to: coordinator).require(\.view)
  }

  /// The replicated namespaces that transactions have recently used together with another, and that still allow it. Sorted.
  package func crossedNamespaces(in views: [CoordinatorView]) -> [NamespaceName] {
    let sinceMs: Int64 = WallClock.nowMs() - TransactionLimits.crossingMemoryMs
    let names: Set<String> = Set(views.flatMap { ($0.crossedAtMs ?? [:]).filter { $0.value > sinceMs }.keys })
    return names.compactMap { try? NamespaceName($0) }.sorted().filter { namespace in
      guard let policies: NamespacePolicies = context.policies.cachedPolicies(for: namespace) else { return false }
      return policies.singleNamespaceTransactions != true
        && policies.replicationClusters.contains { $0 != context.policies.localCluster }
    }
  }

  /// Nil if the namespace is not one of those.
  package func crossing(of namespace: NamespaceName) async -> FailoverFacts.Crossing? {
    guard isEnabled else { return nil }
    do {
      // A silent coordinator must not delay a failover.
      let views: [CoordinatorView] = try await withTimeout(.seconds(2), on: context.group.any()) {
        try await self.views(limit: 0)
      }
      return crossedNamespaces(in: views).contains(namespace) ? .seen : nil
    } catch { return .unchecked }
  }

  /// What its coordinator knows of a transaction; both are nil for an unknown one.
  package func find(_ id: TransactionID) async throws -> (open: CoordinatorView.Open?, outcome: TransactionOutcome?) {
    guard try await hasRun(id.coordinatorNumber) else { return (nil, nil) }
    let output: CoordinatorOutput = try await submit(.find(id: id), to: id.coordinatorNumber)
    return (output.open, output.outcome)
  }

  private func hasRun(_ coordinator: Int) async throws -> Bool {
    slots.running(coordinator) != nil ? true : try await CoordinatorJournal.exists(coordinator, in: context)
  }

  /// The coordinators that this broker has loaded, without the lists of open and undecided transactions.
  package var localViews: [CoordinatorView] {
    get async {
      var views: [CoordinatorView] = []
      for host in slots.running {
        if let view = try? await host.submit(.view(limit: 0)).view { views.append(view) }
      }
      return views
    }
  }

  // MARK: Routing

  func submit(_ input: CoordinatorInput, to coordinator: Int) async throws -> CoordinatorOutput {
    if let host = slots.running(coordinator) { return try await host.submit(input) }
    guard let owner = try owners.owner(of: coordinator) else { return try await submitHere(input, to: coordinator) }
    return try await peers.ask(owner, .transactions(call: .coordinator(number: coordinator, input: input)))
  }

  func submitHere(_ input: CoordinatorInput, to coordinator: Int) async throws -> CoordinatorOutput {
    try await slots.host(coordinator).submit(input)
  }

  // MARK: Life

  /// Before the broker loads its first topic or vote.
  func prepare(_ broker: Broker) {
    slots.open(for: broker)
    context.votes.observe { [weak self] _, _ in self?.standingChanged() }
    context.loader.transactionReporter = ReportCourier(group: context.group) { [weak self] parts, coordinator in
      guard let self else { return }
      await context.logger.attempt("report undecided transactions", level: .debug) {
        _ = try await submit(.reports(parts: parts), to: coordinator)
      }
    }
  }

  /// A failover record or a vote may have changed.
  func standingChanged() { for host in slots.running { host.tick() } }

  func shutdown() async { await slots.close() }
}
