import TestSupport
import Testing

@testable import Catalog
@testable import MeshOperations

@Suite(.oneCore) struct StandbyStartTests {
  private let inUS = NamespaceHome().activating(
    "us", at: BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://us:6650")), nowMs: 1)

  private func summary(
    among homes: [NamespaceHome], in region: String = "ap", own: NamespaceHome? = nil, denied: [String] = []
  ) throws -> String? {
    try StandbyStart(of: NamespaceName("a/b"), among: homes)?.change(in: region, whichHas: own, denying: denied)?
      .summary
  }

  @Test func aRegionWithoutARecordGetsTheActiveOnes() throws {
    let expected = "failover state of a/b: epoch 1, active in us"
    #expect(try summary(among: [NamespaceHome(), inUS]) == expected)
    #expect(try summary(among: [inUS], own: NamespaceHome(), denied: ["eu"]) == expected)
    let separated = try #require(inUS.separating("eu", from: ["us"], nowMs: 2))
    #expect(try summary(among: [separated, inUS]) == expected)
  }

  @Test func everyOtherCaseIsLeftToTheRegions() throws {
    var released = NamespaceHome()
    released.epoch = 2
    #expect(try summary(among: []) == nil)
    #expect(try summary(among: [inUS, released]) == nil)
    #expect(try summary(among: [inUS], in: "us") == nil)
    #expect(try summary(among: [inUS], own: inUS) == nil)
    #expect(try summary(among: [inUS], denied: ["us"]) == nil)
  }
}
