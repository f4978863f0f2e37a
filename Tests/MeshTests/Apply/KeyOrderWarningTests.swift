import Catalog
import Mesh
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct KeyOrderWarningTests {
  @Test(arguments: [["us"], ["us", "eu"], ["us", "eu", "ap"]])
  func onlyARegionThatIsAddedToSeveralIsWarnedOf(_ members: [String]) throws {
    let names: [String] = ["us", "eu", "ap"]
    var regions: [String: RegionSnapshot] = [:]
    for name in names {
      var region = RegionSnapshot(name: name, tenants: ["a": TenantInfo(allowedClusters: names)])
      for other in names where other != name { region.clusters[other] = ClusterData() }
      if members.contains(name) {
        region.namespaces[try NamespaceName("a/b")] = RegionSnapshot.Namespace(
          policies: NamespacePolicies(replicationClusters: members))
      }
      regions[name] = region
    }
    let text: String = """
      regions: { us: {}, eu: {}, ap: {} }
      links: [{ between: [us, eu] }, { between: [us, ap] }, { between: [eu, ap] }]
      tenants: { a: {} }
      namespaces: { a/b: {} }
      """
    var plan = ApplyPlan(prunes: false)
    try MeshDiff(spec: TopologyFile.parse(applying: text, file: "f").spec(), regions: regions).addSteps(to: &plan)
    let warnings: [String] = plan.findings.map { $0.text }.filter { $0.contains("meridian verify a/b") }
    #expect(warnings.map { String($0.prefix(3)) } == (members.count == 2 ? ["ap "] : []))
  }
}
