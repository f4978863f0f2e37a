import Catalog
import EventLoops

/// The other brokers of a region, which share its bandwidth limits.
package protocol BandwidthPeers: Sendable {
  /// This broker's session and the number of brokers including it; nil while it is not a member of the region.
  var membership: (session: String, brokers: Int)? { get }
  /// The report of each other broker, with nil for one that does not answer within two seconds.
  func reports() async -> [BandwidthReport?]
}

/// Gives the pacer of each link this broker's part of the stored bandwidth limits. Thread-safe.
///
/// It does periodic work only while a limit is set in a region that can have several brokers.
///
/// Brokers exchange their demand every second, and divide 95% of a limit by demand and 5% equally. A starting broker
/// sends nothing under a limit for about two seconds, until the others have lowered their parts.
package final class BandwidthLimiter: Sendable {
  private struct State {
    var split: BandwidthSplit = BandwidthSplit()
    var pacers: [String: LinkPacer] = [:]
    var peers: (any BandwidthPeers)?
    var session: String?
    /// What the last reload read from the namespaces.
    var namespaceRates: BandwidthRates?
    var rounds: Task<Void, Never>?
    var isStopped: Bool = false

    func updatePacers() {
      for remote in pacers.keys.sorted() { pacers[remote]?.apply(split.rates(to: remote)) }
    }
  }

  private let policies: PolicyStore
  private let group: any EventLoopGroup
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(policies: PolicyStore, group: any EventLoopGroup) {
    (self.policies, self.group) = (policies, group)
    reload()
  }

  package var report: BandwidthReport { state.withLockedValue { $0.split.report } }

  /// Call it before the broker starts. Without it, this broker uses the whole of each limit.
  package func share(with peers: any BandwidthPeers) {
    state.withLockedValue { state in
      state.peers = peers
      state.split.surrender()
    }
    reload()
  }

  func pacer(to remote: String) -> LinkPacer {
    state.withLockedValue { state in
      if let pacer = state.pacers[remote] { return pacer }
      let pacer: LinkPacer = LinkPacer()
      pacer.apply(state.split.rates(to: remote))
      state.pacers[remote] = pacer
      return pacer
    }
  }

  func changed(_ change: PolicyChange) {
    switch change {
    case .cluster: reload()
    case .namespace(let name): if !isCurrent(name) { reload() }
    default: break
    }
  }

  /// Reads the limits and weights again.
  func reload() {
    let rates: BandwidthRates = namespaceRates(policies.namespaces())
    let limits: [String: BandwidthRates] = storedLimits(with: rates)
    let peers: (any BandwidthPeers)? = state.withLockedValue { $0.peers }
    let membership: (session: String, brokers: Int)? = peers?.membership
    state.withLockedValue { state in
      state.namespaceRates = rates
      if state.split.isUnused { state.session = membership?.session }
      state.split.setLimits(limits, initial: peers == nil ? 1 : membership.map { 1 / Double($0.brokers) } ?? 0)
      state.updatePacers()
      guard let peers, state.rounds == nil, !state.split.isUnused, !state.isStopped else { return }
      state.rounds = Task(on: group.next()) { [weak self] in
        repeat { await pauseUnlessCancelled(for: .seconds(1)) } while await self?.runRound(with: peers) == true
      }
    }
  }

  func stop() {
    let rounds: Task<Void, Never>? = state.withLockedValue { state in
      (state.isStopped, state.peers) = (true, nil)
      return state.rounds
    }
    rounds?.cancel()
  }

  /// Returns whether another round is needed.
  private func runRound(with peers: any BandwidthPeers) async -> Bool {
    guard !Task.isCancelled else { return false }
    guard let session = peers.membership?.session else { return true }
    let others: [BandwidthReport?] = await peers.reports()
    return state.withLockedValue { state in
      if exchange(&state.session, with: session) != session { state.split.surrender() }
      state.split.update(demand: state.pacers.mapValues { $0.takeDemand() }, others: others, now: .now())
      state.updatePacers()
      if state.split.isUnused { state.rounds = nil }
      return !state.split.isUnused
    }
  }

  /// Whether the last reload read the limit and weight that the namespace has now.
  private func isCurrent(_ name: NamespaceName) -> Bool {
    guard let last = state.withLockedValue({ $0.namespaceRates }) else { return false }
    let now: BandwidthRates = namespaceRates([name])
    return now.namespaces[name] == last.namespaces[name] && now.weights[name] == last.weights[name]
  }

  private func namespaceRates(_ names: [NamespaceName]) -> BandwidthRates {
    var rates: BandwidthRates = BandwidthRates()
    for name in names {
      guard let own = policies.cachedPolicies(for: name) else { continue }
      rates.namespaces[name] = own.replicationBandwidth.map { Double($0.bytesPerSecond) }
      rates.weights[name] = own.replicationWeight.map { Double(max(1, $0)) }
    }
    return rates
  }

  private func storedLimits(with namespaces: BandwidthRates) -> [String: BandwidthRates] {
    var rates: BandwidthRates = namespaces
    var limits: [String: BandwidthRates] = [:]
    for remote in policies.clusters() where remote != policies.localCluster {
      rates.link = policies.cachedBandwidthLimit(to: remote).map { Double($0.bytesPerSecond) }
      limits[remote] = rates
    }
    return limits
  }
}
