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
      return states.map { report(on: $0, nowMs: nowMs) }
    } catch {
      return broker.votes.all.sorted { $0.key < $1.key }.map { namespace, vote in
        let state: AutoFailoverState = AutoFailoverState(
          namespace: "\(namespace)", voter: broker.configuration.clusterName, vote: vote)
        return VoterReport(state, isLive: false, nowMs: WallClock.nowMs())
      }
    }
  }

  private func report(on state: AutoFailoverState, nowMs: Int64) -> VoterReport {
    guard let policies = (try? NamespaceName(state.namespace)).flatMap({ broker.policies.cachedPolicies(for: $0) })
    else {
      return VoterReport(state, nowMs: nowMs)
    }
    let election: AutoFailoverState.Decision? = state.decisions.last {
      ["promoted", "configured", "enabled"].contains($0.kind)
    }
    // A manual failover from before the present options may have collected everything that was left, and still have lost messages.
    let isLossless: Bool =
      election?.kind == "promoted" && state.needsLease && !state.policy.allowsLoss
      && EpochTrail.beginning(of: state.home, policies.epochTrail).entry == .collected
    var report: VoterReport = VoterReport(state, isLossless: isLossless, nowMs: nowMs)
    let unset: [AutoFailoverPolicy] = AutoFailoverPolicy.unset(in: policies, for: state.policy)
    if !unset.isEmpty { report.missingPolicies = unset }
    return report
  }

  func samples() async -> [MetricSample] {
    // It fails only if this broker has stopped leading since the check.
    guard broker.elector.view != nil, let states = try? await broker.elector.states() else { return [] }
    return AutoFailoverMetrics.samples(
      states, decisions: broker.elector.decisionCounts, cluster: broker.configuration.clusterName,
      nowMs: WallClock.nowMs())
  }
}
