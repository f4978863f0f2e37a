import Catalog
import Failover
import Mesh
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct SharedAddressDiffTests {
  /// - Parameter stored: by the regions that have `a/b`; empty for no address.
  private func plan(_ keys: String, _ stored: [String: String], obstacle: String? = nil, more: String = "") throws
    -> ApplyPlan
  {
    var regions: [String: RegionSnapshot] = [:]
    for (own, other) in [("us", "eu"), ("eu", "us")] {
      var region = RegionSnapshot(
        name: own, clusters: [other: ClusterData()], tenants: ["a": TenantInfo(allowedClusters: ["us", "eu"])])
      if let text = stored[own] {
        var copy = RegionSnapshot.Namespace(policies: NamespacePolicies(replicationClusters: ["us", "eu"]))
        if !text.isEmpty { copy.sharedAddress = try SharedAddress(text) }
        region.namespaces[try NamespaceName("a/b")] = copy
      }
      region.addresses = AddressInventory(region: own)
      if own == "eu" { region.addresses?.obstacle = obstacle }
      regions[own] = region
    }
    let text =
      "regions: { us: {}, eu: {} }\nlinks: [{ between: [us, eu] }]\ntenants: { a: {} }\nnamespaces: { a/b: { \(keys) }\(more) }"
    var plan = ApplyPlan(prunes: true)
    try MeshDiff(spec: TopologyFile.parse(applying: text, file: "f").spec(), regions: regions).addSteps(to: &plan)
    return plan
  }

  private func steps(_ keys: String, _ stored: [String: String]) throws -> [String] {
    try plan(keys, stored).steps.filter { $0.contains("shared address") }
  }

  @Test func onlyTheKeyChangesAStoredAddress() throws {
    let both = ["us": "x.example", "eu": "x.example"]
    #expect(try steps("", both).isEmpty)
    #expect(try steps("address: X.example", both).isEmpty)
    #expect(try steps("address: off", both) == ["a/b: remove the shared address from us, eu"])
    #expect(try steps("address: 'y.example:1'", both) == ["a/b: store the shared address y.example:1 in us, eu"])
  }

  @Test func aRegionWithoutTheAddressGetsIt() throws {
    let step = "a/b: store the shared address x.example:6651 in eu"
    #expect(try steps("address: x.example", ["us": "x.example", "eu": ""]) == [step])
    #expect(try steps("", ["us": "x.example"]) == [step])
    #expect(try !plan("", ["us": "x.example"], obstacle: "it is old").hasProblems)
  }

  @Test func aRefusalStopsAllRegions() throws {
    let none = ["us": "", "eu": ""]
    let refused = try plan("address: x.example", none, obstacle: "it is old")
    #expect(refused.hasProblems && !refused.steps.contains { $0.contains("shared address") })
    #expect(try plan("address: x.example", none, more: ", a/c: { address: 'x.example:1' }").hasProblems)
  }

  @Test(arguments: ["", "localhost", "[x.example]", "true"])
  func anInvalidAddressIsAnError(_ value: String) {
    let error = #expect(throws: (any Error).self) { try plan("address: \(value)", [:]) }
    #expect(String(describing: error).contains("address"))
  }
}
