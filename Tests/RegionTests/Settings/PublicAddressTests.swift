import Catalog
import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct PublicAddressTests {
  @Test func hostsAreGroupedByScheme() throws {
    let address = try PublicAddressText.read("pulsar+ssl://a,b:7651, https://[::1]:443,pulsar+ssl://c")
    #expect(address?.urls == ["", "pulsar+ssl://a:6651,b:7651,c:6651", "", "https://[::1]:443"])
    #expect(try PublicAddressText.read(" ") == nil)
  }

  @Test(arguments: ["https://a", "ftp://a", "pulsar://", "pulsar://a:70000", "pulsar://0.0.0.0", "pulsar://u:p@a"])
  func addressesThatClientsCannotUseAreRefused(text: String) {
    #expect(throws: (any Error).self) { try PublicAddressText.read(text) }
  }

  @Test func whateverIsReadIsShownAsItReads() throws {
    let parts = ["pulsar://a", ",pulsar+ssl://", ",https://", "b", ",", ":", "1", "[::1]", "/", " ", "é", "@"]
    var seed: UInt64 = 47
    func below(_ end: Int) -> Int {
      seed = seed &* 6_364_136_223_846_793_005 &+ 1
      return Int(seed >> 33) % end
    }
    var accepted = 0
    for _ in 0..<3000 {
      let text = (0...below(6)).map { _ in parts[below(parts.count)] }
      guard let address = try? PublicAddressText.read(text.joined()) else { continue }
      accepted += 1
      #expect(try PublicAddressText.read(PublicAddressText.text(address)) == address, "\(text.joined())")
    }
    #expect(accepted > 50)
  }
}
