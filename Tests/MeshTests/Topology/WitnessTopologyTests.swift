import TestSupport
import Testing

@testable import Mesh

@Suite(.oneCore) struct WitnessTopologyTests {
  private func parse(witness: String = "witness: ap", links: String = "[{ between: [us, eu] }]", _ keys: String) throws
    -> Topology
  {
    try TopologyFile.parse(
      """
      regions: { us: {}, eu: {} }
      \(witness)
      links: \(links)
      tenants: { demo: {} }
      namespaces:
        demo/orders: { \(keys) }
      """, file: "mesh.yaml")
  }

  private func error(_ parse: () throws -> Topology) -> String {
    #expect(throws: TopologyError.self) { try parse() }?.description ?? ""
  }

  @Test func theWitnessIsLinkedToEveryRegionAndHasNoNamespace() throws {
    let topology = try parse(
      links: "[{ between: [us, eu] }, { between: [ap, eu], rtt: 80ms }]", "replicationQuorum: 2, autoFailover: true")
    #expect(topology.peers(of: "ap").sorted() == ["eu", "us"])
    #expect(topology.link("eu", "ap")?.roundTrip == .milliseconds(80))
    #expect(topology.tenants[0].regions == ["us", "eu"] && topology.namespaces[0].regions == ["us", "eu"])
    #expect(topology.namespaces[0].autoFailover == .init(isEnabled: true))
    let part = try #require(topology.witness?.parts.first)
    #expect(part.ports.map(\.port) == [36650, 36651, 38080])
    #expect(MeshDirectory(path: "/m").regionArguments(part.name).first == "witness")
  }

  @Test func readsOptionsAndPorts() throws {
    let topology = try parse(
      witness: "witness: { name: ap, admin: 9000 }", "autoFailover: { allowLoss: true, observe: true, failBack: no }")
    #expect(topology.witness?.adminPort == 9000)
    #expect(topology.namespaces[0].autoFailover == .init(isEnabled: true, observes: true, allowsLoss: true))
    #expect(try parse(witness: "", "autoFailover: false").namespaces[0].autoFailover?.isEnabled == false)
  }

  @Test(arguments: [
    ("", "replicationQuorum: 2, autoFailover: true", 6, "add `witness: NAME`"),
    ("witness: ap", "autoFailover: true", 6, "set `replicationQuorum: 2`"),
    ("witness: ap", "replicationQuorum: { regions: 2, maxLag: 5s }, autoFailover: true", 6, "allowLoss: true"),
    ("witness: ap", "sendTo: [eu], autoFailover: { allowLoss: true }", 6, "remove `sendTo`"),
    ("witness: ap", "autoFailover: { alone: true }", 6, "expected one of observe, continueAlone"),
    ("witness: ap", "regions: [us, ap]", 6, "`ap` is the witness"),
    ("witness: eu", "", 2, "also declared under `regions`"),
    ("witness: true", "", 2, "must be a name"),
    ("witness: { name: ap, admin: 18080 }", "", 2, "used twice, by us and ap"),
  ])
  func aWrongFileGetsItsLineAndRemedy(witness: String, keys: String, line: Int, remedy: String) {
    let text = error { try parse(witness: witness, keys) }
    #expect(text.hasPrefix("mesh.yaml, line \(line): ") && text.contains(remedy), "\(text)")
  }

  @Test func votersNeedALink() {
    #expect(error { try parse(links: "[]", "autoFailover: { allowLoss: true }") }.contains("link between eu and us"))
  }
}
