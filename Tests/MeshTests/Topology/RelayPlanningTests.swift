import Catalog
import TestSupport
import Testing

@testable import Mesh
@testable import MeshOperations

@Suite(.oneCore) struct RelayPlanningTests {
  private let hub = RelayTopology(links: ["us": ["ap"], "eu": ["ap"], "ap": ["us", "eu"]], maxRetainedBytes: 7)
  private let orders: NamespaceName

  init() throws { orders = try NamespaceName("acme/orders") }

  private func refusal(_ body: () throws -> Any) -> String {
    do { return "accepted: \(try body())" } catch { return "\(error)" }
  }

  private func derive(_ joined: [String: Set<String>], old: String? = nil, present: RelayTopology? = nil) throws
    -> RelayTopology
  {
    try RelaySurvey(
      namespace: orders, regions: joined.map { .init(name: $0, canRelay: $0 != old, joined: $1, present: present) }
    ).topology()
  }

  @Test func onlyPairsThatAreJoinedBothWaysAreLinked() throws {
    #expect(try derive(["us": ["ap", "eu", "xx"], "eu": ["ap"], "ap": ["us", "eu"]], present: hub) == hub)
    #expect(refusal { try derive(["us": ["ap"], "eu": ["ap"], "ap": ["us"]]) }.contains("no path between ap and eu"))
    #expect(refusal { try derive(["us": ["ap"], "ap": ["us"]], present: hub) }.contains("also includes region eu"))
  }

  @Test func aRegionThatCannotRelayNeedsDirectLinks() throws {
    #expect(
      try derive(["us": ["ap", "eu"], "eu": ["ap", "us"], "ap": ["us", "eu"]], old: "eu").linkList == "ap<->us")
    #expect(
      refusal { try derive(["us": ["ap"], "eu": ["ap"], "ap": ["us", "eu"]], old: "eu") }.contains("join eu us"))
  }

  private func leaving(_ name: String, from others: [String], joined: String? = nil) -> LeavingRegion {
    var (region, policies, peer) = (LeavingRegion(name: name, others: others), NamespacePolicies(), PeerRegion())
    policies.replicationClusters = ["us", "eu", "ap"]
    policies.relay = hub
    region.namespaces[orders] = policies
    peer.namespaces = ["acme/orders"]
    if let joined { region.peers[joined] = peer }
    return region
  }

  @Test func aSpokeLeavesTheTopology() throws {
    let plan = try RelayRemoval(separating: [
      leaving("eu", from: ["us", "ap"]), leaving("us", from: ["eu"]), leaving("ap", from: ["eu"]),
    ])
    #expect(plan.changes.map(\.method) == ["DELETE", "POST", "POST"])
    #expect(plan.changes[1].summary.hasSuffix("to ap<->us"))
    #expect(plan.notes.isEmpty)
  }

  @Test func aLostHubIsRemovedOnlyAfterTheSpokesAreJoined() throws {
    let stranded = [leaving("us", from: ["ap"]), leaving("eu", from: ["ap"])]
    #expect(refusal { try LeavePlan(stranded, namespaces: [orders]) }.contains("no path from us to eu"))
    let joined = [leaving("us", from: ["ap"], joined: "eu"), leaving("eu", from: ["ap"], joined: "us")]
    let steps = try LeavePlan(joined, namespaces: [orders]).changes.filter { $0.region == "us" }
    #expect(steps.map { $0.path.split(separator: "/").last } == ["relay", "replication", "relay"])
    #expect(steps.last?.summary.hasSuffix("to eu<->us") == true)
  }

  private func file(_ keys: String) throws -> Topology {
    try TopologyFile.parse(
      """
      regions: { us: {}, eu: {}, ap: {} }
      links: [{ between: [us, ap] }, { between: [ap, eu] }]
      tenants: { acme: {} }
      namespaces: { acme/orders: { \(keys) } }
      """, file: "mesh.yaml")
  }

  @Test func aTopologyFileRelaysOnlyOnRequest() throws {
    let (relayed, direct) = (try file("relay: true, replicationQuorum: 3"), try file(""))
    #expect(relayed.relayTopology(of: relayed.namespaces[0])?.links == hub.links)
    #expect(relayed.warnings.isEmpty && relayed.indirectPeers(of: "us") == ["eu"])
    #expect(direct.warnings.count == 1 && direct.indirectPeers(of: "us").isEmpty)
  }

  @Test(arguments: [
    ("relay: true, regions: [us, eu]", "no path between eu and us"), ("relay: true, regions: [us]", "needs 2 to 16"),
    ("relay: true, sendTo: [eu]", "add ap to `sendTo`"), ("relay: [ap]", "single value"),
  ])
  func aTopologyFileNeedsAPath(keys: String, problem: String) {
    let text = refusal { try file(keys) }
    #expect(text.hasPrefix("mesh.yaml, line 4") && text.contains(problem))
  }
}
