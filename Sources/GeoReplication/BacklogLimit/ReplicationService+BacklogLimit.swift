import EventLoops
import Statistics
import Topics

extension ReplicationService: BacklogLimitEnforcer {
  /// The region's status for each namespace with a limit, and each of its destinations.
  package var backlogLimits: [BacklogShare.Route: BacklogLimitStatus] { backlogLimiter.statuses }

  package func countBacklogs(of peers: @escaping Peers) { backlogLimiter.setPeers(peers) }

  package func backlogShares() async -> Shares { await backlogLimiter.shares(of: allReplicators, unloaded: unloaded) }

  package func holdsProducers(on route: BacklogShare.Route) -> Bool { backlogLimiter.holdsProducers(on: route) }

  /// It has its own task, so that a broker that does not answer cannot delay the replicators' watchdogs.
  func enforceBacklogLimits() -> Task<Void, Never> {
    Task(on: group.next()) { [weak self] in
      while true {
        await pauseUnlessCancelled(for: .seconds(1))
        guard let self, !Task.isCancelled else { return }
        if !backlogLimiter.isUnused { await backlogLimiter.enforce(on: allReplicators, unloaded: unloaded) }
      }
    }
  }
}
