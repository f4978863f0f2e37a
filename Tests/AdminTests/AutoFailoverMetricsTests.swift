import Catalog
import Failover
import TestSupport
import Testing

@testable import Admin
@testable import Election

@Suite(.oneCore) struct AutoFailoverMetricsTests {
  private func state(_ name: String, promotedFor cause: ElectionCause, atMs: Int64) -> AutoFailoverState {
    let policy = ElectionPolicy(regions: ["us", "eu"], witness: "w")
    let mandate = NamespaceMandate(holder: "eu", policy: policy, home: NamespaceHome())
    var state = AutoFailoverState(
      namespace: name, voter: "eu", vote: NamespaceVote(promised: mandate.version.term, mandate: mandate))
    state.silentVoters = ["us"]
    state.decisions = [.init(.promoted(from: "us", cause), atMs: atMs)]
    state.decisions[0].text = "the wording of another release"
    return state
  }

  @Test func seriesDoNotGrowWithNamespacesAndManualFailoversDoNotCount() {
    let automatic = state("a/auto", promotedFor: .silence, atMs: 5000)
    let manual = (0..<100).map { state("a/n\($0)", promotedFor: .operatorOrder, atMs: 9000) }
    let one = AutoFailoverMetrics.samples([automatic], decisions: ["promoted": 1], cluster: "eu", nowMs: 0)
    let all = AutoFailoverMetrics.samples([automatic] + manual, decisions: ["promoted": 101], cluster: "eu", nowMs: 0)
    func values(_ name: String) -> [Double] { all.filter { $0.name == "meridian_auto_failover_\(name)" }.map(\.value) }
    #expect(one.count == all.count && all.allSatisfy { MetricGroup.help[$0.name] != nil })
    #expect(values("last_timestamp_seconds") == [5] && values("last_observed_timestamp_seconds") == [0])
    #expect(values("without_standby") == [101] && values("without_lease") == [101] && values("voter_silent") == [1, 0])
    #expect(AutoFailoverMetrics.samples([], decisions: [:], cluster: "eu", nowMs: 0).isEmpty)
  }
}
