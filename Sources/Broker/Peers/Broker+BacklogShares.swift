import Ownership
import Topics

/// Adds up replication backlogs over the brokers of a region.
extension Broker {
  func ownBacklogShares() async -> BacklogLimitEnforcer.Shares {
    await (replicatorFactory as? any BacklogLimitEnforcer)?.backlogShares() ?? [:]
  }

  /// Nil for a broker that does not answer, or that runs an earlier release.
  func otherBacklogShares() async -> [BacklogLimitEnforcer.Shares?] {
    await withTaskGroup(of: BacklogLimitEnforcer.Shares?.self) { group in
      for other in ownership?.others ?? [] {
        group.addTask { try? await self.ask(other, .replicationBacklogs) as BacklogLimitEnforcer.Shares }
      }
      return await group.reduce(into: []) { $0.append($1) }
    }
  }
}
