import Catalog
import Election
import EventLoops
import Failover
import LinkWire
import Ownership

/// Checks an operator's orders to this voter, and gives them to its elector. Any broker answers for the region.
package struct AutoFailover: Sendable {
  /// How long to wait for a link that is connecting, or for the leader to act.
  private static let patience: TimeAmount = .seconds(5)

  let broker: Broker

  private var local: String { broker.policies.localCluster }
  private var isWitness: Bool { broker.initialConfiguration.isWitness }

  package func obey(_ order: AutoFailoverOrder, in namespace: NamespaceName) async throws -> AutoFailoverAnswer {
    let refusal: ElectionDecision.Refusal? = try await carryOut(order, in: namespace)
    return AutoFailoverAnswer(refusal: refusal, state: try await broker.elector.state(of: namespace))
  }

  private func carryOut(_ order: AutoFailoverOrder, in namespace: NamespaceName) async throws -> ElectionDecision
    .Refusal?
  {
    func field<Value>(_ value: Value?, _ name: String) throws(PolicyError) -> Value {
      guard let value else {
        throw PolicyError(.badRequest, "The order \(order.action.rawValue) needs the field \(name)")
      }
      return value
    }
    let command: ElectionCommand<NamespaceHome>
    switch order.action {
    case .enable:
      let mandate: NamespaceMandate = try NamespaceMandate(
        holder: field(order.region, "region"), policy: field(order.policy, "policy"), home: field(order.home, "home"),
        after: order.afterTerm ?? 0)
      try await requireFit(mandate, namespace)
      command = .enable(mandate)
    case .configure:
      let policy: ElectionPolicy = try field(order.policy, "policy")
      guard order.rejoins != true else { return try await rejoin(policy, in: namespace) }
      try await requireFit(policy, namespace)
      command = .configure(policy)
    case .handOver:
      let target: String = try field(order.region, "region")
      guard order.isDrained != true else { return try await handOverDrained(namespace, to: target) }
      command = .handOver(to: target, isDrained: false)
    case .takeOver: command = .takeOver(acceptsLoss: order.acceptsLoss == true)
    case .overrule:
      try await broker.mandateFollower.acceptRefused(in: namespace, broker)
      command = .overrule
    case .forget:
      // First, so that the vote remains if this fails, and the command can be repeated.
      try await LeaseMarks(broker: broker).remove(in: namespace)
      command = .forget
    case .prepare:
      guard let vote = try await broker.context.votes.refresh(namespace) else { return .notEnabled }
      guard !isWitness else { return .notStandby }
      try await TakeoverOptions(order, in: local, during: vote.mandate.version.term)
        .store(of: namespace, in: broker.context)
      return nil
    }
    let decision: ElectionDecision = try await broker.elector.command(command, in: namespace)
    if case .refused(let refusal) = decision { return refusal }
    // The next request to this broker must meet the guards of the new vote.
    _ = try await broker.context.votes.refresh(namespace)
    if order.action == .takeOver { broker.promotions.askHolder(of: namespace) }
    if order.action == .forget { try await TakeoverOptions.remove(of: namespace, in: broker.context) }
    return nil
  }

  private func storedHome(of namespace: NamespaceName) async throws -> NamespaceHome {
    try await broker.policies.policies(for: namespace).home ?? NamespaceHome()
  }

  // MARK: Enabling

  private func requireFit(_ mandate: NamespaceMandate, _ namespace: NamespaceName) async throws {
    let (policy, home): (ElectionPolicy, NamespaceHome) = (mandate.policy, mandate.home)
    guard Set(policy.voters).count == 3, policy.voters.count == 3, policy.voters.allSatisfy(NamespaceName.isValidPart),
      policy.regions.contains(mandate.holder), policy.voters.contains(local), policy.mode != .off
    else {
      throw PolicyError(
        .badRequest,
        "Invalid voters: expected three regions, or two and a witness, including \(local) and the active region")
    }
    guard isWitness == (policy.witness == local) else {
      throw PolicyError(
        .badRequest, "Invalid voters: \(local) is \(isWitness ? "a witness" : "a region, not a witness")")
    }
    try home.validate()
    guard home.mayArrive(nowMs: WallClock.nowMs()) else {
      throw PolicyError(.badRequest, "Invalid failover record: its epoch or revision is out of range")
    }
    try requireSettled(home, in: mandate.holder, namespace)
    for voter in policy.voters where voter != local { try await requireElections(in: voter) }
    guard !isWitness else { return }
    try await broker.policies.requireFit(namespace, for: policy)
    let own: NamespaceHome = try await storedHome(of: namespace)
    if own > home { try requireSettled(own, in: mandate.holder, namespace) }
    try broker.failover.requireAddress()
    do { try await broker.failover.refreshBrokers(namespace) } catch {
      throw PolicyError(.preconditionFailed, "Every broker of \(local) must answer, and run this release: \(error)")
    }
  }

  private func requireFit(_ policy: ElectionPolicy, _ namespace: NamespaceName) async throws {
    guard policy.mode != .off, !isWitness, let mandate = try await broker.context.votes.refresh(namespace)?.mandate,
      mandate.holder == local, mandate.policy.voters == policy.voters
    else { return }
    try await broker.policies.requireFit(namespace, for: policy)
    // A command that does not ask the voters may be moving the namespace.
    if !mandate.needsLease { try requireSettled(await storedHome(of: namespace), in: local, namespace) }
  }

  private func rejoin(_ policy: ElectionPolicy, in namespace: NamespaceName) async throws -> ElectionDecision.Refusal? {
    guard policy.isWellFormed, policy.voters.allSatisfy(NamespaceName.isValidPart), policy.mode != .off else {
      return .invalid
    }
    guard !isWitness, policy.regions.contains(local) else { return .notStandby }
    for voter in policy.voters where voter != local { try await requireElections(in: voter) }
    try await broker.policies.requireFit(namespace, for: policy)
    try broker.failover.requireAddress()
    try await broker.elector.rejoin(policy, in: namespace)
    return nil
  }

  private func requireSettled(_ home: NamespaceHome, in region: String, _ namespace: NamespaceName) throws(PolicyError)
  {
    guard home.region != region || home.transition != nil else { return }
    throw PolicyError(
      .preconditionFailed,
      "Region \(region) must be the only active region of \(namespace), with no failover in progress: run "
        + "`meridian failover run \(namespace) --to \(region)`")
  }

  private func requireElections(in voter: String) async throws {
    guard broker.policies.cachedCluster(voter)?.hasNoAddress == false, let messenger = broker.replication.messenger
    else {
      throw PolicyError(.preconditionFailed, "\(local) has no direct link to the voter \(voter): run `meridian join`")
    }
    let deadline: NIODeadline = .now() + Self.patience
    while true {
      switch messenger.peer(voter) {
      case .meridian(let capabilities) where capabilities.supports(.election): return
      case .meridian, .pulsar:
        throw PolicyError(.preconditionFailed, "\(voter) does not support automatic failover: upgrade its brokers")
      case .unreachable(let reason):
        guard .now() < deadline else {
          throw PolicyError(.preconditionFailed, "\(local) cannot reach the voter \(voter): \(reason)")
        }
        try await pause(for: .milliseconds(50))
      }
    }
  }

  // MARK: Handing over

  /// Records the decision in the failover record, where it excludes a cancellation. The leader's ``MandateFollower`` then
  /// gives the command, also if this broker fails first.
  private func handOverDrained(_ namespace: NamespaceName, to target: String) async throws -> ElectionDecision.Refusal?
  {
    guard let vote = try await broker.context.votes.refresh(namespace), vote.mandate.needsLease else {
      return .notEnabled
    }
    guard target != local, vote.mandate.policy.regions.contains(target) else { return .notStandby }
    guard HomeRules(of: namespace, in: local, vote: vote).isInOffice else {
      return (vote.mandate.successor?.region ?? vote.mandate.holder) == target ? nil : .notHolder
    }
    let home: NamespaceHome = try await storedHome(of: namespace)
    guard home.region == local, let move = home.transition, move.to == target, move.step == .movingSubscriptions else {
      throw PolicyError(
        .preconditionFailed,
        "Region \(local) has not been drained: run `meridian failover run \(namespace) --to \(target)`")
    }
    guard move.handoverTerm == nil else { return move.handoverTerm == vote.promised ? nil : .oldTerm }
    try await requireDrained(home, namespace)
    var decided: NamespaceHome = home
    decided.transition?.handoverTerm = vote.promised
    guard try await broker.failover.storeForVoters(decided, of: namespace, basedOn: home).isSameDecision(as: decided)
    else {
      throw PolicyError(.conflict, "Another command has changed the failover of \(namespace)")
    }
    return nil
  }

  private func requireDrained(_ home: NamespaceHome, _ namespace: NamespaceName) async throws {
    let deadline: NIODeadline = .now() + Self.patience
    while let reason = try await broker.failover.settle(home, of: namespace).pending.first {
      guard .now() < deadline else {
        throw PolicyError(.preconditionFailed, "Region \(local) is not drained: \(reason)")
      }
      try await pause(for: .milliseconds(100))
    }
  }
}
