import Catalog
import EventLoops
import Statistics
import Telemetry
import Topics

/// Measures the namespaces that have a replication backlog limit, and applies what ``BacklogLimitState`` decides to this
/// broker's topics. Every broker does so by itself. Its methods can be called from anywhere.
final class BacklogLimiter: Sendable {
  typealias Route = BacklogShare.Route

  private struct State {
    var limits: [NamespaceName: ReplicationBacklogLimit] = [:]
    var policyRevision: UInt64?
    var routes: [Route: BacklogLimitState] = [:]
    var peers: BacklogLimitEnforcer.Peers?
  }

  private let policies: PolicyStore
  private let logger: Logger
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(policies: PolicyStore, logger: Logger) { (self.policies, self.logger) = (policies, logger) }

  var statuses: [Route: BacklogLimitStatus] { state.withLockedValue { $0.routes.mapValues(\.status) } }
  /// Whether there is nothing to enforce or to release.
  var isUnused: Bool { limits.isEmpty && state.withLockedValue { $0.routes.isEmpty } }

  func setPeers(_ peers: @escaping BacklogLimitEnforcer.Peers) { state.withLockedValue { $0.peers = peers } }

  func holdsProducers(on route: Route) -> Bool { state.withLockedValue { $0.routes[route]?.holdsProducers == true } }

  /// Adds each namespace's status to its row of a lag report.
  func annotate(_ rows: [NamespaceLag]) -> [NamespaceLag] {
    let statuses: [Route: BacklogLimitStatus] = statuses
    guard !statuses.isEmpty else { return rows }
    return rows.map { row in
      guard let name = try? NamespaceName(row.namespace) else { return row }
      var row: NamespaceLag = row
      row.backlogLimit = statuses[Route(namespace: name, destination: row.to)]
      return row
    }
  }

  func shares(of replicators: [Replicator], unloaded: UnloadedReplicas) async -> BacklogLimitEnforcer.Shares {
    let limits: [NamespaceName: ReplicationBacklogLimit] = limits
    var shares: BacklogLimitEnforcer.Shares = [:]
    for name in limits.keys {
      for region in policies.replicationPlan(in: name)?.remoteClusters ?? [] {
        shares[Route(namespace: name, destination: region), default: BacklogShare()].isComplete =
          unloaded.unknown != nil && !unloaded.unknownNamespaces.contains(name)
      }
    }
    for group in Self.byLoop(replicators.filter { limits[$0.topic.name.namespace] != nil }) {
      shares = await group[0].eventLoop.perform { [shares] in
        group.reduce(into: shares) { $1.countBacklog(in: &$0[$1.backlogRoute, default: BacklogShare()]) }
      }
    }
    return shares
  }

  /// One round of measuring and acting. Rounds must not overlap.
  func enforce(on replicators: [Replicator], unloaded: UnloadedReplicas) async {
    let others: [BacklogLimitEnforcer.Shares?] = await state.withLockedValue { $0.peers }?() ?? []
    let own: BacklogLimitEnforcer.Shares = await shares(of: replicators, unloaded: unloaded)
    let limits: [NamespaceName: ReplicationBacklogLimit] = limits
    let before: [Route: BacklogLimitState] = state.withLockedValue { $0.routes }
    var routes: [Route: BacklogLimitState] = [:]
    var orders: [Route: (limit: ReplicationBacklogLimit, cut: BacklogLimitState.Cut?, budget: DropBudget)] = [:]
    for (route, share) in own {
      guard let limit = limits[route.namespace] else { continue }
      var next: BacklogLimitState =
        before[route].flatMap { $0.status.limit == limit ? $0 : nil } ?? BacklogLimitState(limit)
      let cut: BacklogLimitState.Cut? = next.measure(
        own: share, others: others.map { $0.map { $0[route] ?? BacklogShare() } }, now: .now())
      if cut != nil || next.holdsProducers {
        orders[route] = (limit, cut, DropBudget(bytes: cut?.bytes.map(share.excess) ?? 0))
      }
      if next.status.isReached != (before[route]?.status.isReached ?? false) { log(next.status, route) }
      routes[route] = next
    }
    state.withLockedValue { $0.routes = routes }
    guard !orders.isEmpty else { return }
    for group in Self.byLoop(replicators.filter { orders[$0.backlogRoute] != nil }) {
      await group[0].eventLoop.perform { [orders] in
        for replicator in group {
          guard let (limit, cut, budget) = orders[replicator.backlogRoute],
            replicator.topic.replicationBacklogLimit == limit
          else {
            continue
          }
          if let cut {
            replicator.dropBacklog(cut, within: budget)
          } else {
            replicator.topic.producers.disconnectClients()
          }
        }
      }
    }
  }

  private var limits: [NamespaceName: ReplicationBacklogLimit] {
    let revision: UInt64 = policies.revision
    if let known = state.withLockedValue({ $0.policyRevision == revision ? $0.limits : nil }) { return known }
    var limits: [NamespaceName: ReplicationBacklogLimit] = [:]
    for name in policies.namespaces() { limits[name] = policies.cachedPolicies(for: name)?.replicationBacklogLimit }
    state.withLockedValue { ($0.limits, $0.policyRevision) = (limits, revision) }
    return limits
  }

  private func log(_ status: BacklogLimitStatus, _ route: Route) {
    logger.log(
      level: status.isReached ? .warning : .info,
      status.isReached ? "replication backlog limit reached" : "replication backlog is below its limit again",
      metadata: [
        "namespace": "\(route.namespace)", "to": "\(route.destination)", "action": "\(status.limit.action.rawValue)",
        "bytes": "\(status.usedBytes)",
      ])
  }

  private static func byLoop(_ replicators: [Replicator]) -> [[Replicator]] {
    Array(Dictionary(grouping: replicators) { $0.eventLoop.id }.values)
  }
}
