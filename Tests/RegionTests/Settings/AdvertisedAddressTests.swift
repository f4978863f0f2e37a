import TestSupport
@testable import Region
import Testing

@Suite(.oneCore) struct AdvertisedAddressTests {
  @Test(arguments: [
    ("10.1.2.3", "10.1.2.3:81"), ("eu.example.com", "eu.example.com:81"), ("2001:db8::7", "[2001:db8::7]:81"),
  ])
  func isAPartOfURLs(address: String, expected: String) {
    var configuration = StandaloneConfiguration()
    configuration.advertisedAddress = address
    #expect(configuration.advertised(81) == expected)
  }
}
