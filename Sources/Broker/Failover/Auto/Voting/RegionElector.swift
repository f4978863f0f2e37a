import Catalog
import Election
import EventLoops
import Failover
import LinkWire
import Ownership
import Telemetry

/// The region's voice in automatic failover. Any broker takes calls, and passes them to the holder of the seat. Thread-safe.
package final class RegionElector: Sendable {
  private let context: BrokerContext
  private let peers: PeerClient
  private let board: ElectorBoard
  private let host: ElectorHost
  private let links: VoterLinks
  private let seat: ElectorSeat?
  private let loop: any EventLoop

  init(context: BrokerContext, peers: PeerClient, replication: ReplicationAccess, on loop: any EventLoop) {
    (self.context, self.peers, self.loop) = (context, peers, loop)
    links = VoterLinks(context: context, replication: replication)
    board = ElectorBoard(context: context)
    seat = context.ownership.map { ownership in
      ElectorSeat(in: context.metadata, on: loop, logger: context.logger) {
        ownership.session.flatMap { id in ownership.watch.map.brokers.first { $0.id == id } }
      }
    }
    host = ElectorHost(ElectorRunner.Parts(context: context, board: board, links: links, loop: loop), seat: seat)
    // Weak, because they hold the context.
    context.votes.observe { [weak links, weak board, weak host] namespace, vote in
      links?.voteChanged(vote, in: namespace)
      board?.voteChanged(vote, in: namespace)
      if let host { loop.execute { host.voteChanged(in: namespace) } }
    }
  }

  func shutdown() async {
    let check: Task<Void, Never>? = await loop.perform { [host] in host.close() }
    await seat?.close()
    // A check that waits for a bookie must not hold up the shutdown. The next elector recovers its log.
    if let check {
      // Only the timeout throws.
      try? await withTimeout(.seconds(1), on: loop) { await check.value }
    }
    board.close()
  }

  // MARK: This broker

  /// Nil unless this broker holds the seat, and has started its elector.
  package var view: ElectorView? { board.view }

  /// The decisions since this broker started, by ``ElectionDecision/kind``.
  package var decisionCounts: [String: Int] { board.decisionCounts }

  /// `observer` is called after each change of ``view``, before any message that depends on it is sent. It must not block.
  package func observeView(_ observer: @escaping @Sendable () -> Void) { board.observeView(observer) }

  /// Every handler gets every task. It must not block.
  package func handleTasks(_ handler: @escaping @Sendable (NamespaceName, ElectionTask<NamespaceHome>) -> Void) {
    board.handleTasks(handler)
  }

  /// Says in the namespace's state what keeps its takeover from finishing.
  package func noteTakeoverProblem(_ problem: String?, in namespace: NamespaceName) {
    board.noteTakeoverProblem(problem, in: namespace)
  }

  package var notes: VoterNotes { board.notes.withLockedValue { $0 } }

  package func note(_ change: (inout VoterNotes) -> Void) { board.notes.withLockedValue { change(&$0) } }

  /// Tells the other voters that this one is about to stop, if this broker runs its elector.
  package func announceLeaving() async { await loop.perform { [host] in host.announceLeaving() } }

  // MARK: The region

  /// Returns when the decision is durable. After an error, the command may or may not have taken effect.
  package func command(_ command: ElectionCommand<NamespaceHome>, in namespace: NamespaceName) async throws
    -> ElectionDecision
  {
    // The other voters would ignore it.
    if case .enable(let mandate) = command, !ElectionCoding.isValid(mandate, nowMs: WallClock.nowMs()) {
      return .refused(.invalid)
    }
    guard let decision = try await ask(.command(command, namespace: namespace)).decision else {
      throw BrokerError(.internalError, "The elector returned no decision")
    }
    return decision
  }

  /// See ``ElectionEvent/rejoin(namespace:_:)``.
  package func rejoin(_ policy: ElectionPolicy, in namespace: NamespaceName) async throws {
    _ = try await ask(.command(.configure(policy), namespace: namespace, rejoins: true))
  }

  /// A report can be lost, so its sender repeats it while it matters.
  package func report(_ report: ElectionReport<NamespaceHome>, in namespace: NamespaceName) async {
    await context.logger.attempt("report to the elector", level: .debug) {
      _ = try await ask(.report(report, namespace: namespace))
    }
  }

  /// Nil if the region has no vote on the namespace.
  package func state(of namespace: NamespaceName) async throws -> AutoFailoverState? {
    guard try await context.votes.refresh(namespace) != nil else { return nil }
    return try await ask(.states(namespace: namespace)).states.first
  }

  /// Ordered by namespace.
  package func states() async throws -> [AutoFailoverState] {
    context.votes.isEmpty ? [] : try await ask(.states(namespace: nil)).states
  }

  /// Fills in ``FailoverState/auto``, at no cost for namespaces without a vote.
  package func completing(_ states: [FailoverState]) async -> [FailoverState] {
    guard !context.votes.isEmpty else { return states }
    let voted: [NamespaceName] = states.compactMap { try? NamespaceName($0.namespace) }.filter {
      context.votes.vote(of: $0) != nil
    }
    guard !voted.isEmpty else { return states }
    let known: [AutoFailoverState]
    do { known = try await ask(.states(namespace: voted.count == 1 ? voted.first : nil)).states } catch {
      known = voted.compactMap(unattendedState)
    }
    let byName: [String: AutoFailoverState] = Dictionary(known.map { ($0.namespace, $0) }) { $1 }
    return states.map { state in
      var state: FailoverState = state
      state.auto = byName[state.namespace]
      return state
    }
  }

  /// Without an elector, the region has no lease and hears nobody.
  private func unattendedState(of namespace: NamespaceName) -> AutoFailoverState? {
    guard let vote = context.votes.vote(of: namespace) else { return nil }
    var state: AutoFailoverState = board.state(of: namespace, vote)
    state.silentVoters = vote.mandate.policy.voters.filter { $0 != context.policies.localCluster }
    return state
  }

  // MARK: Other voters and brokers

  func receive(_ link: LinkElection, from sender: LinkSender) async throws -> LinkElection {
    guard context.policies.cachedCluster(sender.region) != nil, sender.region != context.policies.localCluster else {
      throw BrokerError(
        .notAllowed, "Region \(sender.region) is not joined with \(context.policies.localCluster): run `meridian join`")
    }
    let message: VoterMessage = try ElectionCoding.decode(link, nowMs: WallClock.nowMs())
    try await context.lineage.check(link.seen, ofVoter: sender.region)
    var reply: LinkElection = try await ElectionCoding.encodeReply(
      ask(.message(message, sender: sender.region)).messages)
    if let seen = context.lineage.cachedMark(of: sender.region) { reply.seen = seen }
    return reply
  }

  /// The broker that runs the elector; nil for this one.
  func otherHolder() async throws -> BrokerSession? { try await seat?.otherHolder() }

  /// Fails unless this broker holds the seat, so a request is never passed on twice.
  func answer(_ request: ElectorRequest) async throws -> ElectorRequest.Answer {
    // The other broker may have read the key before this one has heard that it took it.
    _ = try await otherHolder()
    return try await loop.flatSubmit { [self] in
      host.leadingRunner().flatMap { [self] runner -> EventLoopFuture<ElectorRequest.Answer> in
        var answer: ElectorRequest.Answer = ElectorRequest.Answer()
        switch request {
        case .command(.configure(let policy), let namespace, true?):
          runner.handle(.rejoin(namespace: namespace.description, policy))
        case .command(let command, let namespace, _):
          return runner.obey(command, in: namespace).map { ElectorRequest.Answer(decision: $0) }
        case .message(let message, let sender):
          runner.receive(message, from: sender)
          answer.messages = links.takeUnconfirmed(for: sender)
        case .report(let report, let namespace): runner.report(report, in: namespace)
        case .states(let namespace):
          answer.states = (namespace.map { [$0] } ?? context.votes.all.keys.sorted()).compactMap(runner.state)
        }
        return loop.makeSucceededFuture(answer)
      }
    }.get()
  }

  private func ask(_ request: ElectorRequest) async throws -> ElectorRequest.Answer {
    guard let holder = try await otherHolder() else { return try await answer(request) }
    return try await withTimeout(TimeAmount(request.timeout), on: loop) { [peers] in
      try await peers.ask(holder, .elector(request: request))
    }
  }
}
