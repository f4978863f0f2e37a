import Catalog
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct LinkNeedsTests {
  private func needs(_ policies: NamespacePolicies, peers: [String] = [], to: Set<String> = ["eu"]) -> LinkNeeds {
    LinkNeeds(policies, region: "us", syncPeers: peers, destinations: to)
  }

  @Test func changesOfTheHomeNeedNoScan() {
    var policies = NamespacePolicies(replicationClusters: ["us", "eu"])
    var seen = [needs(policies)]
    for epoch in 1...10 {
      var home = NamespaceHome()
      (home.region, home.epoch) = (epoch % 2 == 0 ? "us" : "eu", numericCast(epoch))
      policies.home = home
      seen.append(needs(policies))
    }
    #expect(zip(seen, seen.dropFirst()).count { $0 != $1 } == 0)
  }

  @Test func otherChangesNeedAScan() {
    let policies = NamespacePolicies(replicationClusters: ["us", "eu"])
    #expect(needs(policies, peers: ["ap"]).regions == ["ap", "eu"])
    #expect(needs(policies, peers: ["ap"]) != needs(policies))
    #expect(needs(policies, to: []) != needs(policies))
    #expect(needs(NamespacePolicies(replicationClusters: ["us", "eu", "ap"])) != needs(policies))
    #expect(needs(NamespacePolicies(replicationClusters: ["eu"])).regions.isEmpty)
  }
}
