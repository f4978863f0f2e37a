import Catalog
import Statistics
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct PlannedPathsTests {
  /// The link from `us` to `eu`, which are opposite each other in a ring, while there are no topics.
  private func link(down: Set<String> = [], denied: [String] = [], alsoDirect: Bool = false) throws -> LinkLag {
    var (policies, plans) = (NamespacePolicies(), [NamespaceName: ReplicationPlan]())
    policies.replicationClusters = ["us", "ap", "sa", "eu"]
    policies.residencyDeny = denied
    if alsoDirect { plans[try NamespaceName("a/direct")] = .init(namespace: policies, limits: .unlimited, local: "us") }
    policies.relay = RelayTopology(links: [
      "us": ["ap", "sa"], "eu": ["ap", "sa"], "ap": ["us", "eu"], "sa": ["us", "eu"],
    ])
    plans[try NamespaceName("a/ring")] = .init(namespace: policies, limits: .unlimited, local: "us")
    var journal = LinkJournal()
    return LagAccount.link(
      to: "eu", [], status: LinkStatus(reason: "no address"), loading: 0, journal: &journal, nowMs: 1,
      paths: PlannedPaths(from: "us", to: "eu", plans: plans, used: [], down: down))
  }

  @Test func anIndirectDestinationIsOKWhileItHasAPath() throws {
    let (healthy, detour, cut) = (try link(), try link(down: ["ap"]), try link(down: ["ap", "sa"]))
    #expect(healthy.state == .ok && healthy.via == ["ap"] && healthy.isIndirect == true)
    #expect(detour.state == .ok && detour.via == ["sa"])
    #expect(cut.state == .blocked && cut.reason == "no path: the link from us to ap is down")
    #expect(try link(denied: ["ap", "sa"]).reason.hasPrefix("no permitted path"))
  }

  @Test func aLinkThatAnotherNamespaceNeedsIsDown() throws {
    let needed = try link(alsoDirect: true)
    #expect(needed.state == .down && needed.isIndirect == nil && needed.via == nil)
  }

  @Test func theUnionOfBrokersKeepsThePath() throws {
    let idle = LagReport(region: "us", incarnation: 1, asOfMs: 1, links: [try link(alsoDirect: true)], namespaces: [])
    var busy = idle
    busy.links[0].via = ["sa"]
    #expect(idle.united(with: [busy, idle], missing: nil).links[0].via == ["sa"])
  }
}
