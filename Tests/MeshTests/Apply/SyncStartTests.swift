import Catalog
import Mesh
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct SyncStartTests {
  /// us and eu replicate `a/b` without sync, and only us has `key`.
  private func isRefused(_ key: String, _ keys: String = "", prunes: Bool = false) throws -> Bool {
    var regions: [String: RegionSnapshot] = [:]
    for (own, other) in [("us", "eu"), ("eu", "us")] {
      var namespace = RegionSnapshot.Namespace(policies: NamespacePolicies(replicationClusters: ["us", "eu"]))
      namespace.sync = .init(
        regions: [], values: own == "us" ? [key: .integer(60)] : [:], overrides: [], hasHistory: false, topics: nil)
      regions[own] = RegionSnapshot(
        name: own, clusters: [other: ClusterData()], tenants: ["a": TenantInfo(allowedClusters: ["us", "eu"])],
        namespaces: [try NamespaceName("a/b"): namespace])
    }
    let text =
      "regions: { us: {}, eu: {} }\nlinks: [{ between: [us, eu] }]\ntenants: { a: {} }\n"
      + "namespaces: { a/b: { syncPolicies: true\(keys) } }"
    var plan = ApplyPlan(prunes: prunes)
    try MeshDiff(spec: TopologyFile.parse(applying: text, file: "f").spec(), regions: regions).addSteps(to: &plan)
    return plan.hasProblems
  }

  @Test func syncSpreadsNoExpiryThatTheFileLacks() throws {
    #expect(try isRefused("messageTTL"))
    #expect(try !isRefused("messageTTL", ", policies: { messageTTL: 60 }"))
    #expect(try !isRefused("messageTTL", prunes: true))
    #expect(try !isRefused("maxProducersPerTopic"))
  }
}
