import Catalog
import Election
import EventLoops
import Ownership
import Telemetry
import Topics

/// Tells the elector which standbys stall receipts, have lost messages, or have caught up. Only its broker, in a region that
/// holds a namespace, does anything: once a second it asks each broker one question about all namespaces. Thread-safe.
final class StandbyWatch: Sendable {
  private struct State {
    var roster: StandbyRoster
    var permitVersion: ElectionTicket?
    /// The standbys to which the policies of this revision send nothing, or only through relays.
    var cutOff: (revision: UInt64, standbys: Set<Standby>)?
    /// The elector repeats a catch-up until it has succeeded.
    var catchUps: CatchUpQueue<ElectionTicket> = CatchUpQueue()
    var explainedAt: [Standby: NIODeadline] = [:]
  }

  private static let interval: Duration = .seconds(1)
  private static let surveyTimeout: TimeAmount = .seconds(2)
  private static let catchUpTimeout: TimeAmount = TimeAmount(StandbyQuestion.longestWait)
  private static let explanationInterval: TimeAmount = .seconds(60)

  private let broker: Broker
  private let loop: any EventLoop
  private let changes: ChangeSignal
  private let state: NIOLockedValueBox<State>

  /// Before the broker's votes are loaded and its elector is started.
  init(of broker: Broker) {
    self.broker = broker
    loop = broker.context.group.next()
    changes = ChangeSignal(on: loop)
    state = NIOLockedValueBox(State(roster: StandbyRoster(of: broker.policies.localCluster)))
    broker.context.votes.observe { [weak self] namespace, vote in
      self?.state.withLockedValue { $0.roster.take(vote?.mandate, of: namespace) }
      self?.changes.signal()
    }
    broker.elector.handleTasks { [weak self] namespace, task in
      guard let self, case .catchUp(let region, let ticket) = task else { return }
      state.withLockedValue { $0.catchUps.add(ticket, for: Standby(namespace: namespace, region: region)) }
      changes.signal()
    }
  }

  /// The broker cancels the tasks when it stops.
  func start() -> [Task<Void, Never>] {
    let surveys: Task<Void, Never> = Task(on: loop) { [self] in
      while await waitUntil({ !$0.roster.isEmpty }) {
        await survey()
        await pauseUnlessCancelled(for: Self.interval)
      }
    }
    // A slow catch-up must not delay the report of a stall.
    let catchUps: Task<Void, Never> = Task(on: loop) { [self] in
      await withDiscardingTaskGroup { group in
        while await waitUntil({ $0.catchUps.hasNext }) {
          guard let (standby, ticket) = state.withLockedValue({ $0.catchUps.next() }) else { continue }
          group.addTask {
            await self.catchUp(standby, ticket)
            self.state.withLockedValue { $0.catchUps.finish(standby) }
            self.changes.signal()
          }
        }
      }
    }
    return [surveys, catchUps]
  }

  /// Returns false if the task is cancelled first.
  private func waitUntil(_ condition: (State) -> Bool) async -> Bool {
    while !Task.isCancelled {
      let seen: Int = changes.count
      if state.withLockedValue({ condition($0) }) { return true }
      await changes.wait(since: seen, until: .now() + .seconds(86_400))
    }
    return false
  }

  // MARK: Surveys

  private func survey() async {
    guard let view = broker.elector.view else { return }
    let now: BootTime = .now()
    let review: StandbyRoster.Review = state.withLockedValue { state in
      if exchange(&state.permitVersion, with: view.leases.version) != view.leases.version {
        state.roster.permitsChanged()
        state.cutOff = nil
      }
      return state.roster.review(silent: view.silentVoters, now: now) {
        view.leases.permit(for: $0.description, at: now)?.backers
      }
    }
    var findings: StandbyFindings = await askAll(
      .survey(candidates: review.candidates), about: review.candidates, within: Self.surveyTimeout)
    let doubted: Set<Standby> = Set(
      broker.elector.notes.readiness.flatMap { namespace, checked in
        checked.incomplete.keys.map { Standby(namespace: namespace, region: $0) }
      }
    ).subtracting(findings.incomplete)
    findings.incomplete.formUnion(doubted)
    let roster: StandbyRoster = state.withLockedValue { $0.roster }
    for standby in findings.incomplete.union(review.voteless).union(cutOff(in: roster)).filter(roster.isEligible)
      .sorted()
    {
      await broker.elector.report(.incomplete(standby: standby.region), in: standby.namespace)
      // The invitation keeps a standby that still confirms new messages in the quorum.
      if doubted.contains(standby) {
        await broker.elector.report(.close(standby: standby.region), in: standby.namespace)
      }
    }
    for standby in (findings.lagging ?? []).filter(roster.isEligible).sorted() {
      await broker.elector.report(.lagging(standby: standby.region), in: standby.namespace)
    }
    for standby in review.voteless {
      explain(standby, "it has no vote: see `meridian lag`")
    }
    for standby in findings.stalled.filter(roster.contains).sorted() {
      await broker.elector.report(.stalled(standby: standby.region), in: standby.namespace)
    }
    for standby in (findings.awaited ?? []).subtracting(findings.stalled).filter(roster.contains).sorted() {
      await broker.elector.report(.awaited(standby: standby.region), in: standby.namespace)
    }
    for standby in unopposed(review.candidates, findings) {
      await broker.elector.report(.close(standby: standby.region), in: standby.namespace)
    }
  }

  private func cutOff(in roster: StandbyRoster) -> Set<Standby> {
    let revision: UInt64 = broker.policies.revision
    if let known = state.withLockedValue({ $0.cutOff }), known.revision == revision { return known.standbys }
    let standbys: Set<Standby> = Set(roster.all.filter { !broker.policies.sendsDirectly($0.namespace, to: $0.region) })
    state.withLockedValue { $0.cutOff = (revision, standbys) }
    return standbys
  }

  // MARK: Catching up

  private func catchUp(_ standby: Standby, _ ticket: ElectionTicket) async {
    // It stays invited, so that receipts still wait for its copy of new messages.
    if let reason = broker.elector.notes.readiness[standby.namespace]?.incomplete[standby.region] {
      return explain(standby, reason)
    }
    let one: [Standby] = [standby]
    // Topics move, so no broker takes its marks while another one may still send receipts without the standby.
    let holds: StandbyFindings = await askAll(.hold(standbys: one), about: one, within: Self.catchUpTimeout)
    guard !unopposed(one, holds).isEmpty else { return }
    let findings: StandbyFindings = await askAll(.catchUp(standbys: one), about: one, within: Self.catchUpTimeout)
    guard !unopposed(one, findings).isEmpty else { return }
    do {
      try await requireCover(of: standby.namespace, by: findings.ranges[standby.namespace] ?? [])
    } catch {
      return explain(standby, "\(error)")
    }
    await broker.elector.report(.caughtUp(standby: standby.region, ticket), in: standby.namespace)
    state.withLockedValue { $0.explainedAt[standby] = nil }
  }

  /// Throws if a stored topic lies outside the ranges.
  private func requireCover(of namespace: NamespaceName, by ranges: [HashRange]) async throws {
    try broker.ownership?.requireSession()
    guard !HashRange.coverAll(ranges) else { return }
    let uncovered: [TopicName] = try await broker.catalog.storedTopics(in: namespace) { name in
      let hash: UInt32 = name.bundleHash
      return !ranges.contains { $0.contains(hash) }
    }.filter { !broker.policies.isBeingDeleted($0) }
    guard let first = uncovered.first else { return }
    // The lookup assigns an owner.
    for name in uncovered { _ = try await broker.ownership?.remoteOwner(of: name) }
    throw BrokerError.notReady("no broker has answered for \(first)")
  }

  // MARK: Brokers

  /// A broker that does not answer keeps `standbys` from becoming eligible until it loses its session.
  private func askAll(_ question: StandbyQuestion, about standbys: [Standby], within limit: TimeAmount) async
    -> StandbyFindings
  {
    let others: [BrokerSession] = broker.ownership?.others ?? []
    let parts: [StandbyFindings] = await ([nil] + others.map(Optional.some)).concurrentMap { [broker, loop] other in
      guard let other else { return await StandbyInspector(broker: broker).answer(question) }
      do {
        return try await withTimeout(limit, on: loop) {
          try await broker.peers.ask(other, .standbys(question: question))
        }
      } catch {
        var failure: StandbyFindings = StandbyFindings()
        for standby in standbys { failure.object(to: standby, "broker \(other.broker) has not answered: \(error)") }
        return failure
      }
    }
    return parts.reduce(into: StandbyFindings()) { $0.add($1) }
  }

  private func unopposed(_ standbys: [Standby], _ findings: StandbyFindings) -> [Standby] {
    for standby in standbys { if let reason = findings.obstacles[standby] { explain(standby, reason) } }
    return standbys.filter { findings.obstacles[$0] == nil }
  }

  /// Logs now and then why a standby is not eligible.
  private func explain(_ standby: Standby, _ reason: String) {
    let now: NIODeadline = .now()
    let isDue: Bool = state.withLockedValue { state in
      if let last = state.explainedAt[standby], now - last < Self.explanationInterval { return false }
      state.explainedAt[standby] = now
      return true
    }
    guard isDue else { return }
    broker.context.logger.info(
      "standby has not caught up",
      metadata: ["namespace": "\(standby.namespace)", "region": standby.region, "reason": reason])
  }
}
