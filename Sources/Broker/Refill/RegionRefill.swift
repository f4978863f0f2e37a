import Catalog
import EventLoops
import Failover
import LinkWire
import Ownership
import Telemetry

/// A region's side of a refill. Any broker answers for the region, by asking the others.
package struct RegionRefill: RefillSite {
  /// How long to wait for other brokers when a failover cannot afford their usual timeout.
  private static let shortTimeout: TimeAmount = .seconds(2)

  let broker: Broker

  package func refillState(of namespace: NamespaceName, to target: String) async throws -> RefillState {
    var state: RefillState = try await confirmedState(of: namespace)
    if broker.policies.cachedPolicies(for: namespace)?.protection != nil { state.isProtected = true }
    state.refilled = broker.policies.cachedPolicies(for: namespace)?.refilled
    state.lacking = broker.policies.cachedPolicies(for: namespace)?.copyRecord?.shortfalls.mapValues {
      $0.open.filter { [.rolledBack, .different, .history].contains($0.kind) && !$0.isOnlyHidden }.map(\.topic)
    }
    let home: NamespaceHome = broker.resolver.home(of: namespace)
    (state.epoch, state.activeRegion, state.followsVerdicts) = (home.epoch, home.region, true)
    guard target != broker.policies.localCluster else { return state }
    guard broker.policies.cachedCluster(target)?.hasNoAddress == false else {
      state.linkProblem = "it has no link to \(target)"
      let relay: RelayTopology? = broker.policies.cachedPolicies(for: namespace)?.relay
      state.isRelayed = relay.map { $0.contains(target) && $0.contains(broker.policies.localCluster) }
      return state
    }
    switch broker.replication.messenger?.peer(target) {
    case .meridian?: break
    case .unreachable(let reason)?: state.linkProblem = "its link to \(target) is down: \(reason)"
    case .pulsar?, nil: state.linkProblem = "its link to \(target) does not use Meridian's protocol"
    }
    return state
  }

  package func store(_ order: RefillOrder, in namespace: NamespaceName) async throws -> RefillState {
    if let topic = order.topic, try TopicName(topic).namespace != namespace {
      throw PolicyError(.badRequest, "Topic \(topic) is not in namespace \(namespace)")
    }
    try await broker.policies.updateNamespace(namespace) { policies in
      // The refill of a region that is lost cannot go on, and must not keep the survivors from taking over.
      if let present = policies.refill, order.purpose == .refill || !order.lostRegions.contains(present.region),
        present.purpose != order.purpose || present.purpose == .refill && present.id != order.id
      {
        throw PolicyError(.conflict, present.conflict(in: namespace))
      }
      // Only the end of a failover removes its order, so a delayed request must not store one afterwards.
      guard order.purpose == .refill || policies.home?.transition != nil else {
        throw PolicyError(.preconditionFailed, "No failover of namespace \(namespace) is in progress")
      }
      policies.refill = order
      if let inherited: [String: String] = policies.refill?.inherited.take() {
        policies.refilled = (policies.refilled ?? [:]).merging(inherited) { $1 }
      }
    }
    broker.context.logger.info(
      "refill order stored",
      metadata: ["namespace": "\(namespace)", "target": order.region, "purpose": order.purpose.rawValue])
    return try await confirmedState(of: namespace)
  }

  package func removeOrder(_ id: Int64, in namespace: NamespaceName, restored incarnation: String?) async throws
    -> RefillState
  {
    guard incarnation.map({ UInt64($0) != nil }) != false else {
      throw PolicyError(.badRequest, "Invalid incarnation: expected a decimal number")
    }
    if incarnation == nil, let order = try await broker.policies.policies(for: namespace).refill, order.id == id,
      order.purpose == .refill, order.region == broker.policies.localCluster
    {
      let sources: Set<String> = broker.resolver.destinations(of: namespace).intersection(order.sources)
      let topic: TopicName? = try order.topic.map { try TopicName($0) }
      try await broker.policies.updateCopy(of: namespace) { $0.noteCancelledRefill(of: topic, from: sources) }
    }
    try await broker.policies.updateNamespace(namespace) { policies in
      guard let order = policies.refill, order.id == id else { return }
      policies.refill = nil
      guard let incarnation, order.topic == nil, order.region != broker.policies.localCluster else { return }
      policies.refilled = (policies.refilled ?? [:]).merging([order.region: incarnation]) { $1 }
    }
    return try await confirmedState(of: namespace)
  }

  package func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing {
    let stored: [TopicName] = try await broker.catalog.listTopics(
      in: namespace, after: after, limit: RefillListing.pageSize)
    guard after == nil else { return RefillListing(stored: stored, loaded: []) }
    // The loaded topics only set priorities, so a broker that does not answer costs nothing.
    let elsewhere: [TopicName] = await askOthers(
      .names(namespace: namespace), within: Self.shortTimeout, for: [TopicName].self
    )
    .flatMap { (try? $0.answer.get()) ?? [] }
    return RefillListing(
      stored: stored, loaded: (broker.directory.names(in: namespace) + elsewhere).filter(\.isPersistent))
  }

  package func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer] {
    guard steps.count <= RefillStep.batchSize else {
      throw PolicyError(.badRequest, "Too many refill steps: \(steps.count), expected at most \(RefillStep.batchSize)")
    }
    if let step = steps.first(where: { $0.topic.namespace != namespace || !$0.topic.isPersistent }) {
      throw PolicyError(.badRequest, "\(step.topic) is not a persistent topic of namespace \(namespace)")
    }
    return await steps.concurrentMap { await attempt($0) }
  }

  private func attempt(_ step: RefillStep) async -> RefillAnswer {
    do { return try await broker.refillSteps.performRefill(step) } catch {
      return RefillAnswer(isDone: false, problem: "\(error)")
    }
  }

  /// Reads the order from the store, and applies it to this broker's topics.
  func applyOrder(of namespace: NamespaceName) async throws -> RefillState {
    var state: RefillState = RefillState(incarnation: broker.configuration.incarnation)
    do {
      state.order = try await broker.policies.policies(for: namespace).refill
    } catch let error as PolicyError where error.kind == .notFound {
      return state
    }
    (state.hasNamespace, state.awaitsPreparation) = (true, true)
    await broker.policyUpdater.policiesChanged(namespace)
    return state
  }

  private func askOthers<Value: Codable & Sendable>(
    _ request: BrokerRequest, within limit: TimeAmount?, for _: Value.Type
  ) async -> [(broker: String, answer: Result<Value, any Error>)] {
    let others: [BrokerSession] = (broker.ownership?.others ?? []).sorted { $0.broker < $1.broker }
    let answers: [Result<Value, any Error>] = await others.concurrentMap { other in
      let ask: @Sendable () async throws -> Value = { try await broker.peers.ask(other, request) }
      do {
        let value: Value = if let limit { try await withTimeout(limit, ask) } else { try await ask() }
        return .success(value)
      } catch {
        return .failure(error)
      }
    }
    return zip(others, answers).map { ($0.broker, $1) }
  }

  private func confirmedState(of namespace: NamespaceName) async throws -> RefillState {
    var state: RefillState = try await applyOrder(of: namespace)
    let limit: TimeAmount? = broker.resolver.home(of: namespace).transition == nil ? nil : Self.shortTimeout
    for (other, answer) in await askOthers(.refill(namespace: namespace), within: limit, for: RefillState.self) {
      switch answer {
      case .success(let theirs): if theirs.awaitsPreparation != true { state.awaitsPreparation = nil }
      case .failure(let error):
        state.pending.append("broker \(other) is unreachable or runs an earlier release: \(error)")
      }
    }
    try broker.ownership?.requireSession()
    return state
  }
}
