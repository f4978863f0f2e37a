import Election
import Failover
import MeshHealth
import Telemetry

/// One voter's elections. No series has a namespace label, so their number does not grow with the namespaces.
package enum AutoFailoverMetrics {
  /// - Parameter decisions: counts by kind.
  package static func samples(_ all: [AutoFailoverState], decisions: [String: Int], cluster: String, nowMs: Int64)
    -> [MetricSample]
  {
    let states: [AutoFailoverState] = all.filter { !$0.isDisabled }
    guard !states.isEmpty else { return [] }
    func sample(_ name: String, _ value: Double, _ more: MetricSample.Label...) -> MetricSample {
      MetricSample(name, value, labels: [MetricSample.Label("cluster", cluster)] + more)
    }
    func count(_ condition: (AutoFailoverState) -> Bool) -> Double { Double(states.count(where: condition)) }
    // An operator's failover is decided by the voters too, and differs only in its cause.
    func lastAutomatic(_ kind: String) -> Double {
      let times: [Int64] = states.flatMap(\.decisions).filter { $0.kind == kind && $0.cause?.isAutomatic == true }
        .map(\.atMs)
      return Double(times.max() ?? 0) / 1000
    }
    let takeoverMs: Int64 = states.compactMap(\.takeover?.sinceMs).map { max(0, nowMs - $0) }.max() ?? 0
    var samples: [MetricSample] = [
      sample("meridian_auto_failover_without_standby", count { $0.eligibleStandbys.isEmpty }),
      sample("meridian_auto_failover_not_ready", count { VoterReport($0, nowMs: nowMs).hasProblem }),
      sample("meridian_auto_failover_without_lease", count { VoterReport($0, nowMs: nowMs).lacksLease }),
      sample("meridian_auto_failover_damped", count { $0.dampedForMs > 0 }),
      sample("meridian_auto_failover_takeover_seconds", Double(takeoverMs) / 1000),
      sample("meridian_auto_failover_last_timestamp_seconds", lastAutomatic("promoted")),
      sample("meridian_auto_failover_last_observed_timestamp_seconds", lastAutomatic("observed")),
    ]
    for mode in [ElectionPolicy.Mode.enforcing, .observing] {
      samples.append(
        sample("meridian_auto_failover_namespaces", count { $0.policy.mode == mode }, .init("mode", mode.rawValue)))
    }
    let silent: Set<String> = Set(states.flatMap(\.silentVoters))
    for voter in Set(states.flatMap(\.policy.voters)).subtracting([cluster]).sorted() {
      samples.append(
        sample("meridian_auto_failover_voter_silent", silent.contains(voter) ? 1 : 0, .init("voter", voter)))
    }
    for (kind, total) in decisions.sorted(by: { $0.key < $1.key }) {
      samples.append(
        MetricSample(
          "meridian_auto_failover_decisions_total", Double(total),
          labels: [.init("cluster", cluster), .init("kind", kind)],
          kind: .counter))
    }
    return samples
  }
}
