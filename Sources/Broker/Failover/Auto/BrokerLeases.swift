import Catalog
import Election
import EventLoops
import Ownership
import Telemetry
import Topics

/// Keeps each namespace's ``NamespaceLease`` up to date, and sends clients away when one is lost. Thread-safe.
package final class BrokerLeases: Sendable {
  private struct State {
    var standings: [NamespaceName: LeaseStanding] = [:]
    var silentSince: [String: BootTime] = [:]
    /// The renewals that have begun, and the last one that has succeeded.
    var rounds: (begun: Int, done: Int) = (0, 0)
  }

  private static let refreshLimit: Duration = .seconds(5)
  private static let retryInterval: TimeAmount = .milliseconds(100)

  let loans: LeaseLoans
  private let context: BrokerContext
  private let directory: TopicDirectory
  private let sessions: ClientSessions
  private let resolver: PolicyResolver
  private let leases: NamespaceLeases
  /// Wakes parked requests.
  private let accessChanges: ChangeSignal
  private let renewalWanted: ChangeSignal
  private let renewed: ChangeSignal
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(
    context: BrokerContext, directory: TopicDirectory, sessions: ClientSessions, resolver: PolicyResolver,
    peers: PeerClient, elector: RegionElector, accessChanges: ChangeSignal, on loop: any EventLoop
  ) {
    (self.context, self.directory, self.sessions) = (context, directory, sessions)
    (self.resolver, self.accessChanges, leases) = (resolver, accessChanges, context.loader.leases)
    (renewalWanted, renewed) = (ChangeSignal(on: loop), ChangeSignal(on: loop))
    loans = LeaseLoans(context: context, peers: peers, elector: elector)
    context.votes.observe { [weak self] in self?.take($1, of: $0) }
    elector.observeView { [weak self] in self?.update() }
  }

  package func lease(of namespace: NamespaceName) -> NamespaceLease { leases.lease(of: namespace) }

  /// Whether any namespace has needed a lease since the start. It is one atomic load.
  var isInUse: Bool { leases.isInUse }

  /// Whether the voter does not answer this region's elector.
  package func isSilent(_ voter: String) -> Bool { state.withLockedValue { $0.silentSince[voter] != nil } }

  /// Nil unless the namespace needs a lease.
  func verdict(for client: ClientAccess.Client, of namespace: NamespaceName, home: NamespaceHome)
    -> LeaseStanding.Verdict?
  {
    guard isInUse else { return nil }
    return state.withLockedValue { state in
      guard let standing = state.standings[namespace], standing.needsLease else { return nil }
      return standing.verdict(for: client, home: home, silentSince: state.silentSince, at: .now())
    }
  }

  /// Returns when the loaded topics have the terms of the stored vote and of a loan that was requested after the call.
  package func refresh(_ namespace: NamespaceName) async throws {
    if try await context.votes.refresh(namespace) != nil {
      let wanted: Int = state.withLockedValue { $0.rounds.begun + 1 }
      renewalWanted.signal()
      guard await renewed.wait(atMost: Self.refreshLimit, for: { state.withLockedValue { $0.rounds.done >= wanted } })
      else { throw BrokerError.notReady("The region's elector did not report the lease of namespace \(namespace)") }
    }
    // The notices were queued under the lock, so these are behind them.
    state.withLockedValue { _ in }
    for loop in Array(context.group.makeIterator()) { await loop.perform {} }
  }

  // MARK: Applying

  private func take(_ vote: NamespaceVote?, of namespace: NamespaceName) {
    state.withLockedValue { state in
      let now: BootTime = .now()
      guard let vote else {
        state.standings[namespace] = nil
        if lease(of: namespace).update(NamespaceLease.Terms(), until: .distantPast) { tellTopics(of: [namespace]) }
        return
      }
      state.standings[namespace, default: LeaseStanding(vote, in: context.policies.localCluster, at: now)]
        .take(vote, at: now)
      apply(to: [namespace], &state)
    }
    accessChanges.signal()
    renewalWanted.signal()
  }

  /// - Parameter only: nil for all namespaces that this region holds, or whose failover record it awaits.
  private func update(_ only: NamespaceName? = nil) {
    let isChanged: Bool = state.withLockedValue { state in
      let names: [NamespaceName] =
        only.map { [$0] } ?? state.standings.compactMap { $1.isHolder || $1.awaitsRecord ? $0 : nil }
      return apply(to: names, &state)
    }
    if isChanged { accessChanges.signal() }
  }

  /// Returns whether parked requests may get an answer. The table is read under the lock, so an older one never follows.
  @discardableResult
  private func apply(to namespaces: [NamespaceName], _ state: inout State) -> Bool {
    let (source, now) = (loans.current, BootTime.now())
    let silentBefore: [String: BootTime] = exchange(&state.silentSince, with: [:])
    for voter in source?.silentVoters ?? [] { state.silentSince[voter] = silentBefore[voter] ?? now }
    var changed: Set<NamespaceName> = []
    for namespace in namespaces {
      guard var standing = state.standings[namespace] else { continue }
      let name: String = namespace.description
      standing.renew(
        source?.leases.permit(for: name, at: .distantPast), until: source?.leases.leaseEnd(of: name) ?? .distantPast,
        home: resolver.home(of: namespace), at: now)
      state.standings[namespace] = standing
      if lease(of: namespace).update(standing.terms, until: standing.end) { changed.insert(namespace) }
    }
    tellTopics(of: changed)
    return !changed.isEmpty || silentBefore != state.silentSince
  }

  private func tellTopics(of namespaces: Set<NamespaceName>) {
    var topics: [Topic] = []
    for case .persistent(let topic) in namespaces.flatMap(directory.all(in:)) { topics.append(topic) }
    for topic in topics.sorted(by: { $0.name < $1.name }) { topic.eventLoop.execute { topic.leaseChanged() } }
  }

  // MARK: Running

  /// Runs until it is cancelled.
  func run() async {
    await waitForVotes()
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await self.keepRenewing() }
      group.addTask { await self.keepDismissing() }
      group.addTask {
        for await case .namespace(let namespace) in self.context.policies.changes() { self.update(namespace) }
      }
    }
  }

  private var hasVotes: Bool { state.withLockedValue { !$0.standings.isEmpty } }

  private func waitForVotes() async {
    while !Task.isCancelled, await !renewalWanted.wait(atMost: .seconds(3600), for: { hasVotes }) {}
  }

  private func keepRenewing() async {
    while !Task.isCancelled {
      let seen: Int = renewalWanted.count
      let round: Int = state.withLockedValue { state in
        state.rounds.begun += 1
        return state.rounds.begun
      }
      var isUrgent: Bool = false
      do {
        if hasVotes { try await loans.renew() }
        update()
        let now: BootTime = .now()
        isUrgent = state.withLockedValue { state in
          state.rounds.done = round
          return state.standings.values.contains { $0.awaitsPermit(at: now) }
        }
        renewed.signal()
      } catch {
        context.logger.debug("failed to renew leases", metadata: ["reason": "\(error)"])
        isUrgent = true
      }
      let interval: TimeAmount = isUrgent ? Self.retryInterval : .milliseconds(ElectionTiming.renewal)
      await renewalWanted.wait(since: seen, until: .now() + (hasVotes ? interval : .hours(1)))
    }
  }

  private func keepDismissing() async {
    while !Task.isCancelled {
      await waitForVotes()
      await pauseUnlessCancelled(for: .milliseconds(ElectionTiming.tick))
      let lost: Set<NamespaceName> = state.withLockedValue { state in
        var lost: Set<NamespaceName> = []
        let now: BootTime = .now()
        var index: Dictionary<NamespaceName, LeaseStanding>.Index = state.standings.startIndex
        while index != state.standings.endIndex {
          if state.standings.values[index].dismissesClients(at: now) { lost.insert(state.standings.keys[index]) }
          state.standings.formIndex(after: &index)
        }
        return lost
      }
      guard !lost.isEmpty else { continue }
      for namespace in lost.sorted() where resolver.home(of: namespace).region == context.policies.localCluster {
        context.logger.warning("not serving a namespace without its lease", metadata: ["namespace": "\(namespace)"])
      }
      sessions.forEachSession { $0.leaseHold.dismissClients(of: lost) }
    }
  }
}
