import Access
import Catalog
import Credentials
import TestSupport
import Testing

@Suite(.oneCore) struct CredentialForecastTests {
  private func issued(by name: String) -> IssuedCredentials {
    var issued = IssuedCredentials(incarnation: 1)
    (issued.tokenKeys, issued.authorities, issued.certificateRole) = ([name, "common"], [name], "CN")
    (issued.reservedRoles, issued.unshared) = (
      ["root-\(name)"], ["OpenID tokens"] + (name == "us" ? ["passwords"] : [])
    )
    return issued
  }

  private func token(_ key: String) -> CredentialOrigin { .token(key: Digest.name(of: Array(key.utf8))) }

  @Test(arguments: [false, true]) func eachClientIsJudgedByItsOwnCredential(isShared: Bool) {
    let forecast = CredentialForecast(
      from: issued(by: "us"), to: "eu", CredentialOffer(issued(by: "eu"), authenticates: true, hasSecretKey: false),
      shared: isShared ? ["us": [issued(by: "us")]] : [:])
    let guest = CredentialForecast.Standing.guest(reserved: ["root-us"])
    for own in [token("common"), .shared(by: "eu"), .openID, .anonymous] { #expect(forecast.standing(of: own) == .own) }
    for foreign in [token("us"), .certificate] {
      #expect(forecast.standing(of: foreign) == (isShared ? guest : .refused))
    }
    #expect(forecast.standing(of: .password) == .refused && forecast.standing(of: .shared(by: "ap")) == .refused)
    #expect(forecast.standing(of: nil) == (isShared ? guest : .own))
  }
}
