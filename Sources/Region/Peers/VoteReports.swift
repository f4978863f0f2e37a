import Admin
import Broker
import Catalog
import EventLoops
import Failover
import MeshHealth
import Telemetry

/// This region's votes, for its status and its metrics. A region without votes asks nobody.
struct VoteReports: Sendable {
  let broker: Broker

  /// If the leader does not answer, the stored votes are reported, so that a namespace never looks unmanaged.
  func reports() async -> [VoterReport]? {
    guard !broker.votes.isEmpty else { return nil }
    do {
      let states: [AutoFailoverState] = try await broker.elector.states()
      let nowMs: Int64 = WallClock.nowMs()
      return states.map { VoterReport($0, nowMs: nowMs) }
    } catch {
      return broker.votes.all.sorted { $0.key < $1.key }.map { namespace, vote in
        let state: AutoFailoverState = AutoFailoverState(
          namespace: "\(namespace)", voter: broker.configuration.clusterName, vote: vote)
        return VoterReport(state, isLive: false, nowMs: WallClock.nowMs())
      }
    }
  }

  func samples() async -> [MetricSample] {
    // It fails only if this broker has stopped leading since the check.
    guard broker.elector.view != nil, let states = try? await broker.elector.states() else { return [] }
    return AutoFailoverMetrics.samples(
      states, decisions: broker.elector.decisionCounts, cluster: broker.configuration.clusterName,
      nowMs: WallClock.nowMs())
  }
}
