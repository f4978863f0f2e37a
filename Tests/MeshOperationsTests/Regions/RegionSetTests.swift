import AdminClient
import Catalog
import Credentials
import EventLoops
import MeshHealth
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct RegionSetTests {
  private let us = FakeRegion("us", peers: ["eu"])
  private let eu = FakeRegion("eu", peers: ["us", "ap"])
  private let ap = FakeRegion("ap", peers: ["eu"])
  private let group = MultiThreadedEventLoopGroup.singleton

  private func set(_ selected: FakeRegion...) -> RegionSet {
    RegionSet(
      selected.map(\.endpoint), group: group, configured: { name in [us, eu, ap].first { $0.name == name }?.endpoint })
  }

  @Test func peersOfPeersAreFound() async throws {
    let mesh = try await FailoverMesh(set(us), timeout: .seconds(5))
    #expect(mesh.clients(of: .publicDefault).map(\.name) == ["ap", "eu", "us"])
  }

  @Test func aNamedRegionIsFoundWithoutAskingTheOthers() async throws {
    var regions = set(us, eu)
    let client = try await regions.region("ap")
    #expect(client.name == "ap" && us.methods.isEmpty && eu.methods.isEmpty)
  }

  @Test func twoRegionsOfOneNameAreRefused() async throws {
    _ = try await FailoverMesh(set(us, us), timeout: .seconds(5))
    let error = await #expect(throws: MeshError.self) {
      try await FailoverMesh(set(us, FakeRegion("us", incarnation: 2)), timeout: .seconds(5))
    }
    #expect(error?.description.contains("different regions named us") == true)
  }

  @Test func aRecordedAddressGetsNoCredential() throws {
    for credential in [nil, try ClientCredential(plugin: "token", parameters: "file:///token")] {
      let regions = RegionSet(
        [], group: group, recorded: { RegionEndpoint(name: $0, adminURL: $1, identity: AdminIdentity(credential)) })
      let peer = try regions.peer(named: "eu", at: "http://eu.invalid")
      #expect((peer != nil) == (credential == nil))
    }
  }

  @Test func aDamagedContextIsNotALostRegion() async throws {
    let regions = RegionSet([us.endpoint], group: group, configured: { _ in throw MeshError("damaged") })
    await #expect(throws: MeshError("damaged")) { try await FailoverMesh(regions, timeout: .seconds(5)) }
    let plan = try await VerifyOperation(.publicDefault, in: regions).plan()
    #expect(plan.findings.map(\.text) == ["damaged"])
  }

  @Test func verifyReportsTheRegionsThatItNeedsAndLacks() async throws {
    let unrelated = FakeRegion("sa")
    for region in [ap, unrelated] { region.state.withLockedValue { $0.isDown = true } }
    func missing(requiresAll: Bool, excluding: Set<String> = []) async throws -> [String?] {
      var operation = VerifyOperation(.publicDefault, in: set(us, unrelated))
      (operation.requiresAll, operation.excluded) = (requiresAll, excluding)
      return try await operation.plan().findings.map(\.subject.region)
    }
    #expect(try await missing(requiresAll: true) == ["ap", "sa"])
    #expect(try await missing(requiresAll: false) == ["ap"])
    #expect(try await missing(requiresAll: true, excluding: ["ap", "sa"]) == [])
  }
}
