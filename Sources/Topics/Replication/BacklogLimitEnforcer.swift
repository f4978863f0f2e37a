/// A replicator factory that enforces the policy `replicationBacklogLimit`.
package protocol BacklogLimitEnforcer: AnyObject, Sendable {
  typealias Shares = [BacklogShare.Route: BacklogShare]
  /// Fetches the shares of the region's other brokers, with nil for each one that does not answer.
  typealias Peers = @Sendable () async -> [Shares?]

  func countBacklogs(of peers: @escaping Peers)
  /// This broker's shares of the namespaces that have a limit.
  func backlogShares() async -> Shares
  func holdsProducers(on route: BacklogShare.Route) -> Bool
}
