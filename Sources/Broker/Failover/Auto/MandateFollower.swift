import Catalog
import Election
import EventLoops
import Failover
import Ownership
import Telemetry

/// Beside the elector, takes the steps of ``HomeRules`` for every namespace that has a vote. Thread-safe.
final class MandateFollower: Sendable {
  private struct State {
    var changes: Int = 0
    /// The greatest record of another region that was refused.
    var rivals: [NamespaceName: NamespaceHome] = [:]
    var contested: [NamespaceName: ContestedRecord] = [:]
    /// Keeps a step that has no effect from filling the logs.
    var notBefore: [NamespaceName: NIODeadline] = [:]
  }

  /// All that the rules depend on, apart from the time.
  private struct Inputs: Equatable {
    let changes: Int
    let policies: UInt64
    let leases: ElectionTicket
    let silent: Set<String>
  }

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  /// Before the votes are loaded.
  func prepare(_ broker: Broker) {
    let (guards, signal): (VoterGuards, ChangeSignal) = (broker.policies.voterGuards, broker.homeExchange.changes)
    broker.context.votes.observe { [self] namespace, vote in
      guards.follow(vote, of: namespace)
      state.withLockedValue { state in
        state.changes += 1
        state.notBefore[namespace] = nil
        if vote == nil { (state.rivals[namespace], state.contested[namespace]) = (nil, nil) }
      }
      signal.signal()
    }
  }

  func noteRefused(_ home: NamespaceHome, of namespace: NamespaceName) {
    state.withLockedValue { state in
      state.rivals[namespace] = max(state.rivals[namespace] ?? home, home)
      state.changes += 1
    }
  }

  /// Before elections are overruled. A region that has missed a failover would otherwise serve until its next fetch.
  func acceptRefused(in namespace: NamespaceName, _ broker: Broker) async throws {
    let present: NamespaceHome = broker.resolver.home(of: namespace)
    guard let rival: NamespaceHome = state.withLockedValue({ $0.rivals[namespace] }), rival > present,
      let next: NamespaceHome = present.learning(rival, in: broker.policies.localCluster, nowMs: WallClock.nowMs())
    else { return }
    try await broker.failover.storeForVoters(
      next, of: namespace, basedOn: next == rival ? nil : present, isCopy: next == rival)
  }

  /// Runs until it is cancelled.
  func run(_ broker: Broker) async {
    guard !broker.initialConfiguration.isWitness else { return }
    let signal: ChangeSignal = broker.homeExchange.changes
    var last: (inputs: Inputs, until: NIODeadline)?
    while !Task.isCancelled {
      let (seen, changes): (Int, Int) = (signal.count, state.withLockedValue { $0.changes })
      let votes: [NamespaceName: NamespaceVote] = broker.context.votes.all
      if !votes.isEmpty, let view = broker.elector.view {
        let inputs: Inputs = Inputs(
          changes: changes, policies: broker.policies.revision, leases: view.leases.version, silent: view.silentVoters)
        if last?.inputs != inputs || last?.until ?? .distantPast < .now() {
          last = (inputs, .now() + .seconds(5))
          let due: [NamespaceName] = votes.keys.filter { step(in: $0, broker) != nil }.sorted()
          _ = await due.concurrentMap(atOnce: 32) { await self.follow($0, broker) }
        }
      }
      await signal.wait(since: seen, until: .now() + (votes.isEmpty ? .seconds(3600) : .seconds(1)))
    }
  }

  private func step(in namespace: NamespaceName, _ broker: Broker) -> HomeRules.Step? {
    let (rival, notBefore) = state.withLockedValue { ($0.rivals[namespace], $0.notBefore[namespace]) }
    guard notBefore ?? .distantPast < .now(), let policies = broker.policies.cachedPolicies(for: namespace),
      let vote = broker.context.votes.vote(of: namespace), let view = broker.elector.view
    else { return nil }
    let home: NamespaceHome = policies.home ?? NamespaceHome()
    let step: HomeRules.Step? = HomeRules(of: namespace, in: broker.policies.localCluster, vote: vote).step(
      from: home, rival: rival,
      hasLease: view.leases.permit(for: namespace.description, at: .now())?.term == vote.promised,
      silent: view.silentVoters, address: broker.failover.address, nowMs: WallClock.nowMs())
    guard case .store(let next)? = step, next.epoch > home.epoch else { return step }
    let leaseEnd: BootTime = view.leases.leaseEnd(of: namespace.description)
    return mayOutrank(max(home, rival ?? home), of: namespace, leaseEnd: leaseEnd) ? step : nil
  }

  private func mayOutrank(_ home: NamespaceHome, of namespace: NamespaceName, leaseEnd: BootTime) -> Bool {
    let now: BootTime = .now()
    return state.withLockedValue { state in
      let record: ContestedRecord = ContestedRecord(home, at: now, after: state.contested[namespace])
      state.contested[namespace] = record
      if record.mayBeOutranked(leaseEnd: leaseEnd) { return true }
      // A renewal is not among the inputs, so ask for another look.
      state.changes += 1
      return false
    }
  }

  private func follow(_ namespace: NamespaceName, _ broker: Broker) async {
    let present: NamespaceHome = broker.resolver.home(of: namespace)
    guard let step = step(in: namespace, broker) else { return }
    func rest(_ time: TimeAmount) { state.withLockedValue { $0.notBefore[namespace] = .now() + time } }
    do {
      switch step {
      case .adopt(let home): try await broker.failover.storeForVoters(home, of: namespace, isCopy: true)
      // An epoch that only outranks another region's record has drained nothing.
      case .store(let home):
        try await broker.failover.storeForVoters(home, of: namespace, basedOn: present, entry: .forced)
      case .report(let home): await broker.elector.report(.homeChanged(home), in: namespace)
      case .handOver(let region):
        rest(.seconds(4))
        _ = try await broker.elector.command(.handOver(to: region, isDrained: true), in: namespace)
      case .takeOver:
        rest(.seconds(30))
        _ = try await broker.elector.command(.takeOver(acceptsLoss: true), in: namespace)
      }
    } catch {
      rest(.seconds(4))
      broker.context.logger.warning(
        "failed to follow the voters", metadata: ["namespace": "\(namespace)", "reason": "\(error)"])
    }
  }
}
