import Broker
import Catalog
import Election
import EventLoops
import Failover
import MeshHealth
import Telemetry

/// A planned failover that the region which clients leave makes by itself. It has the checks and steps of `failover run`.
struct PlannedMove: Sendable {
  enum Kind: Equatable {
    case migration, failback
    case departure(MoveReason)
  }

  /// Only a failback can wait for the repair of a target that shows void transactions.
  var voidOutput: VoidOutputWatch?
  private let namespace: NamespaceName
  private let target: String
  private let kind: Kind
  private let broker: Broker
  private let reports: (any MeshReporting)?

  init(_ namespace: NamespaceName, to target: String, _ kind: Kind, _ broker: Broker, _ reports: (any MeshReporting)?) {
    (self.namespace, self.target, self.kind, self.broker, self.reports) = (namespace, target, kind, broker, reports)
  }

  private var local: String { broker.policies.localCluster }
  private var origin: String {
    switch kind {
    case .migration: "an operator marked \(local) as migrated"
    case .failback: "\(local) failed back, because \(target) has been healthy for ten minutes"
    case .departure(let reason): "\(local) moved the clients, because \(reason.explanation)"
    }
  }
  private var coordinator: FailoverCoordinator { LinkedFailover(broker: broker).coordinator(namespace, target: target) }

  /// Throws a ``FailoverError`` with the problems that ``Readiness`` finds. No client is disturbed.
  func requireReady() async throws {
    let survey: FailoverSurvey = await coordinator.survey()
    let state: FailoverState = try survey.check(to: target, isForced: false)
    let mesh: Readiness.Mesh = Readiness.Mesh([await reports?.reports()].compactMap { $0 })
    var inquiry: ReadinessInquiry = ReadinessInquiry(
      namespace: namespace, target: target, broker: broker, isRoutine: false, voidOutput: voidOutput)
    if kind == .migration || kind == .failback { inquiry.schemaTimeout = .seconds(120) }
    let readiness: Readiness = try await inquiry.run(facts(), survey, in: mesh).readiness
    try requireNoProblem(in: readiness)
    guard case .departure(let reason) = kind, let auto = state.auto,
      let obstacle = Departure.obstacle(to: reason, target: auto, quorum: readiness.target?.policies.replicationQuorum)
    else { return }
    throw FailoverError(.refused, obstacle)
  }

  /// Call ``requireReady()`` first. A move that fails is cancelled, so that clients do not wait.
  /// - Parameter address: nil for the target's public address.
  func run(at address: BrokerAddress? = nil) async throws {
    guard kind != .migration else { return try await coordinate(address) }
    try await UnattendedMove.mark(namespace, to: target, by: broker) { try await coordinate(address) }
  }

  private func coordinate(_ address: BrokerAddress?) async throws {
    var (coordinator, options): (FailoverCoordinator, FailoverCoordinator.Options) = (coordinator, .init())
    (options.address, options.origin) = (address, origin)
    // Only a failback leaves a region that can go on serving meanwhile.
    options.comparisonTimeLimit = kind == .failback ? .seconds(10) : .zero
    coordinator.onEvent = { if $0 == .activating { try await recheck() } }
    // The applications of a site that stops or is cut off may not be able to follow.
    if kind == .migration || kind == .failback { await announceClients() }
    do { _ = try await coordinator.run(to: target, options) } catch {
      if (error as? FailoverError)?.kind != .superseded, broker.resolver.home(of: namespace).transition?.to == target {
        await broker.logger.attempt("cancel the failover of \(namespace)") { _ = try await coordinator.cancel() }
      }
      throw error
    }
  }

  private func facts() async throws -> FailoverFacts {
    guard kind == .migration else {
      return await TopicGlance(at: [Standby(namespace: namespace, region: target)]).facts(around: broker)[0]
    }
    let facts: FailoverFacts = try await broker.failover.facts(of: namespace, to: target)
    // Each call checks more of the unloaded topics, so the caller should repeat it.
    if let problem = facts.problems.first { throw BrokerError.notReady(problem) }
    return facts
  }

  /// Subscriptions can be created or rewound after the first check, until their consumers are closed.
  private func recheck() async throws {
    var readiness: Readiness = Readiness(namespace, to: target)
    readiness.add(.topics(try await facts()), of: local)
    try requireNoProblem(in: readiness)
  }

  private func requireNoProblem(in readiness: Readiness) throws {
    var readiness: Readiness = readiness
    readiness.isUnattended = kind != .migration
    if case .departure = kind { readiness.leavesFailingRegion = true }
    let problems: [String] = readiness.problems.map(StandbyVerdict.summary)
    guard !problems.isEmpty else { return }
    throw FailoverError(
      .refused,
      "clients would not continue in \(target): \(problems.joined(separator: "; ")); see `meridian failover plan`")
  }

  /// A failure to count never stops the move.
  private func announceClients() async {
    let home: NamespaceHome = broker.resolver.home(of: namespace)
    guard home.isActive(local) else { return }
    await broker.logger.attempt("count the clients of \(namespace)") {
      try await withTimeout(.seconds(2)) {
        let left: ClientCount = try await ClientArrivals(of: broker).clients(of: namespace, minimumAgeMs: 0).connected
        let _: Bool? = try await ReadinessCall.expect(clients: left, epoch: home.epoch).send(
          to: target, about: namespace, from: broker)
      }
    }
  }
}
