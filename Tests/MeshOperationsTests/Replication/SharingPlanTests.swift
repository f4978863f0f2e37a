import Catalog
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct SharingPlanTests {
  private let namespace = try! NamespaceName("acme/orders")

  private func issued(_ keys: String..., incarnation: UInt64 = 1) -> IssuedCredentials {
    var credentials = IssuedCredentials(incarnation: incarnation)
    credentials.tokenKeys = keys
    return credentials
  }

  private func region(_ name: String, _ own: IssuedCredentials, accepting: [String] = []) -> RegionCredentials {
    RegionCredentials(
      name: name, offer: CredentialOffer(own, authenticates: true, hasSecretKey: false),
      accepted: Dictionary(uniqueKeysWithValues: accepting.map { ($0, SharedIssuer(current: issued($0))) }))
  }

  private func pairs(_ changes: [RegionChange]) -> [String] { changes.map { "\($0.region)<\($0.path.suffix(2))" } }

  @Test func aRotatedKeyEndsAndALostKeyStaysUntilItIsRestored() {
    let known = SharedIssuer(current: issued("a"))
    #expect(known.following(issued("b")).all.flatMap(\.tokenKeys) == ["b"])
    let rebuilt = known.following(issued("b", incarnation: 2))
    #expect(rebuilt.all.flatMap(\.tokenKeys) == ["b", "a"])
    #expect(rebuilt.following(issued("a", "b", incarnation: 2)).lost.isEmpty)
    let often = (2...9).reduce(known) { $0.following(issued("\($1)", incarnation: UInt64($1))) }
    #expect(often.lost.flatMap(\.tokenKeys) == ["6", "7", "8"])
  }

  @Test func aJoinRemovesOnlyTheKeysThatTheirIssuerDisowns() {
    var issuer = region("us", issued("new"), accepting: ["eu"])
    let lost = issued("lost", incarnation: 7)
    issuer.accepted["us"] = SharedIssuer(lost: [lost])
    let misled = SharedIssuer(current: issued("leaked"), lost: [lost]).following(issued("forged", incarnation: 2))
    let right = SharedIssuer(current: issued("new"), lost: [lost])
    #expect(RetiredCredentials.correction(of: misled, in: "eu", by: issuer) == right)
    #expect(RetiredCredentials.correction(of: right, in: "eu", by: issuer) == nil)
    #expect(RetiredCredentials.correction(of: right, in: "eu", by: region("us", issued("x", incarnation: 3))) == nil)
  }

  @Test func brokersThatDisagreeOfferEveryKeyAndEveryRevocation() {
    var (first, second) = (issued("a"), issued("a", "b"))
    (first.revocations, second.revocations) = (["new"], ["old"])
    first.formUnion(second)
    #expect(first.tokenKeys == ["a", "b"] && first.revocations == ["new", "old"])
  }

  @Test func aRefillRestoresOnlyWhatWasLost() throws {
    func restored(_ own: IssuedCredentials, sourceAccepts: [String]) throws -> [String] {
      let source = region("eu", issued("eu"), accepting: sourceAccepts)
      return pairs(try SharingPlan(restoring: namespace, in: region("us", own), from: [source], isNew: false).changes)
    }
    #expect(
      try restored(issued("new", incarnation: 2), sourceAccepts: ["us", "ap"]) == ["us<us", "us<ap", "us<eu", "eu<us"])
    #expect(try restored(issued("us", incarnation: 2), sourceAccepts: ["us"]) == ["us<eu", "eu<us"])
    #expect(try restored(issued("us", incarnation: 2), sourceAccepts: ["ap"]).isEmpty)
    #expect(try restored(issued("us"), sourceAccepts: ["us"]).isEmpty)
  }

  @Test func aRegionsOwnLostKeysEndWithItsLastPeer() throws {
    func removed(_ others: String...) throws -> [String] {
      pairs(try SharingPlan.removals(of: others, among: ["ap", "eu", "us"], for: namespace, in: "us"))
    }
    #expect(try removed("ap") == ["us<ap"])
    #expect(try removed("ap", "eu") == ["us<ap", "us<eu", "us<us"])
  }

  @Test func aCommonKeyCountsUnlessTheAudienceDiffers() {
    var (us, eu) = (region("us", issued("k")), region("eu", issued("k")))
    #expect(eu.refusedKinds(of: us).isEmpty)
    (us.offer.credentials.audiences, eu.offer.credentials.audiences) = (["us"], ["eu"])
    #expect(eu.refusedKinds(of: us) == ["tokens"])
  }
}
