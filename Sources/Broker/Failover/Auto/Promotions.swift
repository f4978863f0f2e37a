import Catalog
import Election
import EventLoops
import Failover
import Telemetry

/// Carries out the elector's tasks `promote`, one at a time for each namespace, and `withdraw`. Thread-safe.
final class Promotions: Sendable {
  private typealias Order = (term: Term, sources: [String])

  private enum Job {
    case task(ElectionTask<NamespaceHome>)
    case askHolder
  }

  private struct State {
    /// The latest order for each namespace whose promotion is running.
    var promoting: [NamespaceName: Order] = [:]
  }

  /// How long a takeover may keep failing before the other survivor gets its turn. A frozen broker blocks either of
  /// them until its session expires.
  private static let patience: TimeAmount = .seconds(12)

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
  private let tasks: AsyncStream<(NamespaceName, Job)>
  private let newTasks: AsyncStream<(NamespaceName, Job)>.Continuation

  init() { (tasks, newTasks) = AsyncStream.makeStream() }

  /// Before the elector starts.
  func prepare(_ broker: Broker) {
    broker.elector.handleTasks { [newTasks] in newTasks.yield(($0, .task($1))) }
  }

  /// An operator has ordered this region to take over, and may be unable to reach a holder that still has its lease.
  func askHolder(of namespace: NamespaceName) { newTasks.yield((namespace, .askHolder)) }

  /// Runs until it is cancelled.
  func run(_ broker: Broker) async {
    await withDiscardingTaskGroup { group in
      for await (namespace, task) in tasks {
        switch task {
        case .task(.promote(_, let term, let sources)):
          guard state.withLockedValue({ $0.promoting.updateValue((term, sources), forKey: namespace) == nil }) else {
            continue
          }
          group.addTask { await self.promote(namespace, broker) }
        case .task(.withdraw(let ticket)): group.addTask { await Self.withdraw(namespace, ticket, broker) }
        case .task(.catchUp), .task(.failBack): continue
        case .askHolder: group.addTask { await OrderedHandover(namespace: namespace, broker: broker).run() }
        }
      }
    }
  }

  /// The elector asks again only every few seconds, so a failed attempt is repeated here.
  private func promote(_ namespace: NamespaceName, _ broker: Broker) async {
    var known: String?
    let blockedAt: NIODeadline = .now() + Self.patience
    while !Task.isCancelled, let order = state.withLockedValue({ $0.promoting[namespace] }),
      let mandate = Self.mandate(of: namespace, in: order.term, broker)
    {
      do {
        try await takeOver(namespace, mandate, sources: order.sources, broker)
        break
      } catch {
        let problem: String = "\(error)"
        broker.elector.noteTakeoverProblem(problem, in: namespace)
        if problem != known {
          broker.context.logger.warning(
            "failed to take over", metadata: ["namespace": "\(namespace)", "reason": problem])
        }
        if blockedAt < .now() { await broker.elector.report(.blocked(term: order.term), in: namespace) }
        await pauseUnlessCancelled(for: .milliseconds(known == nil ? 200 : 1000))
        known = problem
      }
    }
    broker.elector.noteTakeoverProblem(nil, in: namespace)
    state.withLockedValue { $0.promoting[namespace] = nil }
  }

  /// Nil unless this broker leads a region that still has to finish the takeover of that term.
  private static func mandate(of namespace: NamespaceName, in term: Term, _ broker: Broker) -> NamespaceMandate? {
    guard broker.elector.view != nil, let vote = broker.context.votes.vote(of: namespace), vote.promised == term,
      vote.mandate.version.term == term, vote.mandate.takeover != nil, vote.mandate.successor == nil
    else { return nil }
    return vote.mandate
  }

  private func takeOver(_ namespace: NamespaceName, _ mandate: NamespaceMandate, sources: [String], _ broker: Broker)
    async throws
  {
    let term: Term = mandate.version.term
    var others: [String: any TakeoverSite] = [:]
    for region in mandate.policy.regions where region != mandate.holder {
      others[region] = LinkedRegion(region: region, replication: broker.replication)
    }
    // Without a lease, the voters only follow a command that has already moved the namespace.
    guard mandate.needsLease, let plan = TakeoverPlan(mandate) else {
      return await broker.elector.report(.promoted(term: term, broker.resolver.home(of: namespace)), in: namespace)
    }
    let stored: TakeoverOptions? = try await TakeoverOptions.read(of: namespace, in: broker.context)
    var options = FailoverCoordinator.Options()
    if let stored, stored.apply(to: mandate) {
      (options.holds, options.acceptsLoss, options.address) = (stored.holds, stored.acceptsLoss, stored.address)
      options.messageIDs = stored.messageIds
    }
    let decision: FailoverDecision = try await FailoverCoordinator.takeOver(
      namespace, plan, options, own: broker.failover, others: others, sources: sources,
      silent: broker.elector.view?.silentVoters ?? [])
    guard Self.mandate(of: namespace, in: term, broker) != nil else { return }
    let home: NamespaceHome = try await broker.failover.storeForVoters(
      decision.activation(
        under: mandate, incarnation: broker.context.configuration.incarnation,
        heard: broker.elector.view?.restart?.voters(satisfiedWith: namespace) ?? []),
      of: namespace, basedOn: decision.basedOn, entry: decision.isCollected == true ? .collected : nil)
    guard home >= decision.home, home.region == mandate.holder else {
      throw BrokerError.notReady("the failover record has changed meanwhile")
    }
    await broker.elector.report(.promoted(term: term, home), in: namespace)
    guard stored != nil else { return }
    await broker.context.logger.attempt("remove the options of the failover of \(namespace)") {
      try await TakeoverOptions.remove(of: namespace, in: broker.context)
    }
  }

  /// If a broker does not confirm, the elector waits until the lease has ended.
  private static func withdraw(_ namespace: NamespaceName, _ ticket: ElectionTicket, _ broker: Broker) async {
    await broker.context.logger.attempt("withdraw the permits of \(namespace)") {
      try await broker.failover.refreshBrokers(namespace)
      await broker.elector.report(.withdrawn(ticket), in: namespace)
    }
  }
}
