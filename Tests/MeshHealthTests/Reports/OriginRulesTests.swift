import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct OriginRulesTests {
  private func status(_ region: String, withheld: [String: String]? = nil, denied: [String]? = nil) -> RegionStatus {
    var status: RegionStatus = Fixture.status(region)
    var state = NamespaceState(namespace: "a/n")
    (state.withheld, state.denied) = (withheld, denied)
    status.namespaces = [state]
    return status
  }

  @Test func theLastReportSpeaksOnlyForAnAbsentOrigin() {
    var eu = MeshReports(local: status("eu"))
    let last: RegionStatus = status("us", withheld: ["ap": "enforcedResidencyDeny"], denied: ["cn"])
    eu.others = [RelayedStatus(status: last, ageMs: 1_000_000, via: "us")]
    #expect(OriginRules(of: "a/n", in: [eu]).denied["us"] == ["ap", "cn"])
    #expect(OriginRules(of: "a/n", in: [eu, MeshReports(local: status("us"))]).denied["us"]?.isEmpty == true)
    #expect(OriginRules(of: "a/other", in: [eu]).denied.isEmpty)
  }

  @Test func aLostOriginForbidsOnlyATargetThatWouldCollectItsMessages() {
    var eu = MeshReports(local: status("eu"))
    eu.others = [RelayedStatus(status: status("us", denied: ["ap"]), ageMs: 1_000_000, via: "us")]
    let rules = OriginRules(of: "a/n", in: [eu])
    #expect(rules.origin(forbidding: "ap", among: ["us"], survivors: ["eu", "ap"]) == "us")
    #expect(rules.origin(forbidding: "eu", among: ["us"], survivors: ["eu", "ap"]) == nil)
    #expect(rules.origin(forbidding: "ap", among: ["us", "eu"], survivors: ["ap"]) == nil)
  }
}
