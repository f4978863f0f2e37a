import Catalog
import Failover
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct AddressChecksTests {
  private static let shared = "shop.example.com:6651"

  private func status(
    _ region: String, _ address: String? = AddressChecksTests.shared, host: PublicHost? = nil, active: String? = "us",
    peers: [String] = ["us", "eu"]
  ) throws -> RegionStatus {
    var (status, home, state) = (Fixture.status(region), NamespaceHome(), NamespaceState(namespace: "a/b"))
    home.region = active
    (state.active, state.destinations) = (.init(home), peers.filter { $0 != region })
    state.sharedAddress = try address.map { try SharedAddress($0) }
    status.namespaces = [state]
    status.publicHosts = [host ?? PublicHost("\(region).example.com:6651", missingNames: [])]
    return status
  }

  private func problems(_ statuses: RegionStatus...) -> [AddressProblem] { AddressChecks(statuses).problems }

  @Test func regionsThatAgreeHaveNoProblem() throws {
    #expect(try problems(status("us"), status("eu")).isEmpty)
    #expect(try problems(status("us", nil), status("eu", nil)).isEmpty)
    #expect(try problems(status("us"), status("eu"), status("ap", nil, peers: ["sa"])).isEmpty)
  }

  @Test func theActiveRegionsAddressIsTheRemedy() throws {
    let found = try problems(status("us"), status("eu", "other.example.com:1"))
    #expect(found.map(\.kind) == [.disagreement] && found.map(\.finding).verdict() == .warning)
    #expect(found.first?.text.hasSuffix("eu has other.example.com:1, us has \(Self.shared)") == true)
    let remedy = "`meridian failover run a/b --to us --address \(Self.shared)`"
    #expect(found.first?.remedy.contains(remedy) == true)
    #expect(try problems(status("us", nil), status("eu")).first?.remedy.contains(remedy) == true)
  }

  @Test func aCertificateThatWasNotSeenIsNoFault() throws {
    let lacking = try problems(
      status("us"), status("eu", host: PublicHost("e.example:1", missingNames: ["shop.example.com"])))
    #expect(lacking.map(\.kind) == [.certificate] && lacking.map(\.regions) == [["eu"]])
    let unseen = try problems(status("us"), status("eu", host: PublicHost("e.example:1")))
    #expect(unseen.map(\.kind) == [.unchecked] && unseen.map(\.finding).verdict() == .ok)
  }

  @Test func onePublicAddressMattersWithAnActiveRegion() throws {
    func severities(active: String?, isConfigured: Bool = true) throws -> [Finding.Severity] {
      let host = PublicHost("lb.example:6651", isConfigured: isConfigured)
      return try problems(status("us", nil, host: host, active: active), status("eu", nil, host: host, active: active))
        .map(\.severity)
    }
    #expect(try severities(active: "us") == [.warning])
    #expect(try severities(active: nil) == [.notice])
    #expect(try severities(active: "us", isConfigured: false).isEmpty)
  }

  @Test func aHostThatIsUsedTwiceIsReported() throws {
    let own = PublicHost("shop.example.com:7000", missingNames: [])
    #expect(try problems(status("us", host: own), status("eu")).map(\.kind) == [.reusedHost])
    var twice = try status("us")
    twice.namespaces.append(twice.namespaces[0])
    twice.namespaces[1].namespace = "a/c"
    #expect(problems(twice).map(\.namespaces) == [["a/b", "a/c"]])
  }
}
