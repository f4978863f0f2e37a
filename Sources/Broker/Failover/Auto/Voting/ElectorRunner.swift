import Catalog
import Election
import EventLoops
import Failover
import Telemetry

/// Owns one ``Elector`` and performs its actions, until the broker loses the seat or a write fails. Confined to `loop`.
final class ElectorRunner: @unchecked Sendable {
  /// What outlasts a runner.
  struct Parts: Sendable {
    let context: BrokerContext
    let board: ElectorBoard
    let links: VoterLinks
    let loop: any EventLoop
  }

  private typealias Write = (changes: [NamespaceName: NamespaceVote?], then: @Sendable (ElectorRunner) -> Void)

  private static let reportDelay: TimeAmount = .milliseconds(20)

  private let parts: Parts
  private let leads: @Sendable () -> Bool
  private let writer: VoteWriter
  private let journal: DecisionJournal
  private var elector: Elector<NamespaceHome>
  private var admission: ElectionAdmission
  private var restart: RestartCheck
  private var commands: PendingCommands<EventLoopPromise<ElectionDecision>> = PendingCommands()
  private var reports: [(namespace: String, report: ElectionReport<NamespaceHome>)] = []
  /// The first one is in progress.
  private var writes: [Write] = []
  /// The votes that changed during a write, perhaps by somebody else.
  private var changedVotes: Set<NamespaceName> = []
  /// The terms in which lost votes are being replaced. The elector takes that for an `enable`.
  private var overruling: [NamespaceName: Term] = [:]
  /// The revision of the policies whose doubts the elector knows.
  private var policyRevision: UInt64?
  private var doubts: [String: Bool] = [:]
  private(set) var isStopped: Bool = false

  /// Reads and fences the votes. The broker must lead already.
  /// - Parameter leads: whether the broker has led without a break since before this call.
  init(_ parts: Parts, leads: @escaping @Sendable () -> Bool) async throws {
    let context: BrokerContext = parts.context
    let entries: [NamespaceName: StoredVotes.Entry] = try await context.votes.load()
    try await context.lineage.loadMarks()
    (self.parts, self.leads) = (parts, leads)
    journal = try await DecisionJournal(loadedFrom: context.metadata, on: parts.loop, logger: context.logger)
    writer = VoteWriter(over: entries, metadata: context.metadata, votes: context.votes)
    guard leads() else { throw Self.interruption }
    try await writer.fence(entries)
    admission = ElectionAdmission(local: context.policies.localCluster, isWitness: context.configuration.isWitness)
    // The leadership is checked at each event instead.
    elector = Elector(
      name: context.policies.localCluster, run: Chance.number(in: 1...UInt64(ElectionLimits.number)),
      stored: Dictionary(uniqueKeysWithValues: entries.map { ($0.key.description, $0.value.vote) }),
      leadsUntil: .distantFuture, now: .now(), wallClockMs: WallClock.nowMs())
    restart = RestartCheck(withVotesOn: Set(entries.keys), at: .now())
    changedVotes = Set(context.votes.all.keys)
  }

  // MARK: Events

  func handle(_ event: ElectionEvent<NamespaceHome>) {
    followDoubts()
    // Before the check, so that a promise never counts from a time at which another broker may have led.
    let now: BootTime = .now()
    guard isCurrent() else { return }
    let actions: [ElectionAction<NamespaceHome>] = elector.handle(event, at: now)
    let silent: Set<String> = elector.silentVoters
    restart.note(answering: elector.heardVoters.subtracting(silent), at: now)
    parts.board.show(ElectorView(leases: elector.leases, silentVoters: silent, restart: restart), while: leads)
    for action in actions { perform(action) }
  }

  private func followDoubts() {
    let (policies, revision): (PolicyStore, UInt64) = (parts.context.policies, parts.context.policies.revision)
    guard exchange(&policyRevision, with: revision) != revision else { return }
    var current: [String: Bool] = [:]
    for namespace in policies.replicatedNamespaces() {
      guard let stored = policies.cachedPolicies(for: namespace), let record = stored.copyRecord, record.isInDoubt
      else { continue }
      // In a later epoch, an operator has chosen this region despite the doubt.
      current[namespace.description] =
        record.restoredInEpoch == stored.home?.epoch ?? 0 && stored.home?.region == policies.localCluster
    }
    if exchange(&doubts, with: current) != current { handle(.doubts(current)) }
  }

  func receive(_ message: VoterMessage, from sender: String) {
    guard isCurrent() else { return }
    let isClaim: Bool = if case .renewal = message { true } else { false }
    var lost: [NamespaceName: NamespaceVote] = [:]
    let admitted: VoterMessage = message.keeping { text, mandate in
      guard let mandate else { return true }
      guard let namespace = try? NamespaceName(text) else { return false }
      let facts: ElectionAdmission.Facts = facts(of: namespace)
      lost[namespace] = admission.lostVote(after: mandate, from: sender, isClaim: isClaim, facts)
      return admission.admits(mandate, of: text, from: sender, facts) {
        parts.context.policies.cachedCluster($0) != nil
      }
    }
    // The holder repeats its claims, so these can wait for a quiet moment.
    if writes.isEmpty, !lost.isEmpty { store(lost: lost) }
    handle(.received(admitted, from: sender))
  }

  /// Reports wait for each other for a moment. One at a time, each would repeat the open claims of all namespaces.
  func report(_ report: ElectionReport<NamespaceHome>, in namespace: NamespaceName) {
    reports.append((namespace.description, report))
    if reports.count == 1 { parts.loop.scheduleTask(in: Self.reportDelay) { [weak self] in self?.handleReports() } }
  }

  private func handleReports() {
    if !reports.isEmpty { handle(.reports(exchange(&reports, with: []))) }
  }

  /// Succeeds when the decision is durable.
  func obey(_ command: ElectionCommand<NamespaceHome>, in namespace: NamespaceName) -> EventLoopFuture<ElectionDecision>
  {
    // A handover must not overtake the news that its target is incomplete.
    handleReports()
    guard isCurrent() else { return parts.loop.makeFailedFuture(Self.interruption) }
    let answer: EventLoopPromise<ElectionDecision> = parts.loop.makePromise(of: ElectionDecision.self)
    let facts: ElectionAdmission.Facts = facts(of: namespace)
    if let vote = facts.vote, vote.isLost {
      obey(command, in: namespace, withLost: vote.mandate, answer)
    } else if ElectionAdmission.isOutdated(command, facts) {
      answer.succeed(.refused(.oldTerm))
    } else {
      commands.add(command, in: namespace, answer)
      handle(.command(namespace: namespace.description, command))
    }
    return answer.futureResult
  }

  func voteChanged(in namespace: NamespaceName) { changedVotes.insert(namespace) }

  func stop() {
    guard !exchange(&isStopped, with: true) else { return }
    parts.board.show(nil) { false }
    for answer in commands.takeAll() { answer.fail(Self.interruption) }
  }

  /// Nil without a durable vote.
  func state(of namespace: NamespaceName) -> AutoFailoverState? {
    guard let vote = parts.context.votes.vote(of: namespace) else { return nil }
    var state: AutoFailoverState = parts.board.state(of: namespace, vote)
    state.decisions = journal.decisions(in: namespace)
    let now: BootTime = .now()
    guard let status = elector.status(of: state.namespace) else { return state }
    (state.silentVoters, state.dampedForMs) = (status.silentVoters, status.dampedFor)
    if !status.sickVoters.isEmpty { state.sickVoters = status.sickVoters }
    guard let permit = elector.leases.permit(for: state.namespace, at: now) else { return state }
    state.leaseLeftMs = elector.leases.leaseEnd(of: state.namespace) - now
    // A voter that has lost its vote answers, but not for this namespace.
    state.silentVoters = state.policy.voters.filter { [voter = state.voter] in
      status.silentVoters.contains($0) || $0 != voter && !permit.backers.contains($0)
    }
    return state
  }

  private static var interruption: BrokerError {
    .notReady("The elector restarted, so the command may or may not have taken effect: check the status, and repeat it")
  }

  /// Stops the runner if it must not act any more.
  private func isCurrent() -> Bool {
    guard !isStopped else { return false }
    if writes.isEmpty, !changedVotes.isEmpty, exchange(&changedVotes, with: []).contains(where: writer.isOvertaken) {
      parts.context.logger.warning("restarting the elector because another broker has written a vote")
      stop()
    }
    if !leads() { stop() }
    return !isStopped
  }

  private func facts(of namespace: NamespaceName) -> ElectionAdmission.Facts {
    let context: BrokerContext = parts.context
    let stored: NamespaceVote? = context.votes.vote(of: namespace)
    var facts: ElectionAdmission.Facts = ElectionAdmission.Facts(
      vote: elector.status(of: namespace.description)?.vote ?? (stored?.isLost == true ? stored : nil))
    facts.isRejoining = elector.isRejoining(namespace.description)
    guard let policies = context.policies.cachedPolicies(for: namespace) else { return facts }
    (facts.regions, facts.home) = (policies.replicationClusters, policies.home ?? NamespaceHome())
    facts.denied = context.policies.cachedLimits(for: namespace).denied.union(policies.residencyDeny)
    return facts
  }

  // MARK: Actions

  private func perform(_ action: ElectionAction<NamespaceHome>) {
    switch action {
    case .send(let message, let voter):
      parts.links.send(message, to: voter, on: parts.loop) { [self] in receive($0, from: voter) }
    case .store(let votes):
      var changes: [NamespaceName: NamespaceVote?] = [:]
      for (text, vote) in votes {
        if let namespace = try? NamespaceName(text) { changes.updateValue(vote, forKey: namespace) }
      }
      enqueue((changes, { $0.handle(.stored) }))
    case .perform(let text, let task):
      if let namespace = try? NamespaceName(text) { parts.board.assign(task, in: namespace) }
    case .audit(let text, var decision):
      guard let namespace = try? NamespaceName(text) else { return }
      if let term = overruling.removeValue(forKey: namespace), case .enabled = decision {
        decision = .overruled(term: term)
      }
      if case .enrolled = decision { admission.enrolled(in: text) }
      record(decision, in: namespace)
      commands.take(answeredBy: decision, in: namespace)?.succeed(decision)
    }
  }

  private func record(_ decision: ElectionDecision, in namespace: NamespaceName) {
    parts.board.announce(decision, in: namespace)
    guard decision != .forgotten, let vote = parts.context.votes.vote(of: namespace) else {
      return journal.remove(namespace)
    }
    let isHeld: Bool =
      vote.mandate.needsLease && vote.mandate.home.heldRegions.contains(parts.context.policies.localCluster)
    let home: NamespaceHome = parts.context.policies.cachedPolicies(for: namespace)?.home ?? vote.mandate.home
    journal.add(decision, in: namespace, isHeld: isHeld, move: home.transition ?? vote.mandate.home.transition)
  }

  private func enqueue(_ write: Write) {
    writes.append(write)
    if writes.count == 1 { begin(write) }
  }

  private func begin(_ write: Write) {
    Task(on: parts.loop) { [self] in
      var failure: (any Error)?
      do { try await writer.write(write.changes) } catch { failure = error }
      parts.loop.execute { [self, failure] in
        if let failure, !isStopped {
          parts.context.logger.warning("failed to store failover votes", metadata: ["reason": "\(failure)"])
          stop()
        }
        writes.removeFirst()
        // A write that ends after the leadership may be unknown to the next leader, so nothing may follow from it.
        guard isCurrent() else { return }
        if let next = writes.first { begin(next) }
        write.then(self)
      }
    }
  }

  // MARK: Lost votes

  private func store(lost: [NamespaceName: NamespaceVote]) {
    let found: [(key: NamespaceName, value: NamespaceVote)] =
      lost.filter { parts.context.votes.vote(of: $0.key) == nil }.sorted { $0.key < $1.key }
    enqueue(
      (
        lost,
        { runner in
          for (namespace, vote) in found { runner.record(.voteLost(holder: vote.mandate.holder), in: namespace) }
        }
      ))
  }

  /// The elector does not know the namespace, and would take any mandate for it. The commands that it obeys turn elections off.
  private func obey(
    _ command: ElectionCommand<NamespaceHome>, in namespace: NamespaceName, withLost mandate: NamespaceMandate,
    _ answer: EventLoopPromise<ElectionDecision>
  ) {
    let (text, local): (String, String) = (namespace.description, parts.context.policies.localCluster)
    switch command {
    case .enable where mandate.isDisabled:
      commands.add(command, in: namespace, answer)
      handle(.command(namespace: text, command))
    case .configure(let policy) where policy.mode == .off && mandate.holder == local:
      obey(.overrule, in: namespace, withLost: mandate, answer)
    case .overrule where mandate.isWellFormed:
      let next: NamespaceMandate = mandate.overruled(by: local, after: max(mandate.version.term, WallClock.nowMs()))
      commands.add(command, in: namespace, answer)
      overruling[namespace] = next.version.term
      handle(.command(namespace: text, .enable(next)))
    case .forget, .overrule:
      commands.add(.forget, in: namespace, answer)
      enqueue(([namespace: nil], { $0.perform(.audit(namespace: text, .forgotten)) }))
    default:
      record(.refused(.voteLost), in: namespace)
      answer.succeed(.refused(.voteLost))
    }
  }
}
