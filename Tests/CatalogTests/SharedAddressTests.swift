import Catalog
import TestSupport
import Testing

@Suite(.oneCore) struct SharedAddressTests {
  @Test(arguments: [
    "orders.example.com", "orders.example.com:6651", "Orders.Example.COM.:6651",
    "pulsar+ssl://orders.example.com:6651/",
    "PULSAR+SSL://orders.example.com",
  ])
  func allSpellingsAreOneAddress(_ text: String) throws {
    let address = try SharedAddress(text)
    #expect(address.serviceURL == "pulsar+ssl://orders.example.com:6651")
    #expect(address.hasHost("ORDERS.example.com.") && !address.hasHost("example.com") && !address.hasHost(nil))
  }

  @Test(arguments: [
    "", "localhost:6651", "10.0.0.1:6651", "[::1]:6651", "a.example:0", "a.example:65536", "a..example", "-a.example",
    "a_b.example", "*.example.com", "a.example,b.example", "pulsar://a.example:6650", "a.example:1/x", "a.example b",
    "bücher.example", "a.\nexample", "$(id).example", String(repeating: "a", count: 64) + ".example",
  ])
  func anAddressWithoutAServerNameIsRefused(_ text: String) {
    #expect(throws: PolicyError.self) { try SharedAddress(text) }
  }

  @Test func aDecodedAddressIsCheckedWithItsNamespace() throws {
    var policies = NamespacePolicies()
    policies.sharedAddress = try PolicyJSON.decode(
      SharedAddress.self, from: Array(#"{"host":"Orders.example","port":1}"#.utf8), what: "address")
    #expect(throws: PolicyError.self) { try policies.check() }
  }

  /// Accepted text ends up in shell commands, source code and HAProxy's configuration.
  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func whateverIsAcceptedIsPlainAndSurvivesItsText(seed: UInt64) throws {
    var state: UInt64 = seed
    func pick(_ words: [String]) -> String {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return words[Int(state >> 33) % words.count]
    }
    let noise = ["-", ".", ":", "/", " ", "'", "é", "\u{212A}", "_", "[", "%", "\n", "0"]
    let pieces = noise + Array(repeating: ["a", "Bc", "x9", ".d", ".E"], count: 8).flatMap { $0 }
    var accepted = 0
    for _ in 0..<2000 {
      let text = pick(["", "pulsar+ssl://"]) + (0..<4).map { _ in pick(pieces) }.joined() + pick(["", ":1", ":65535"])
      guard let address = try? SharedAddress(text) else { continue }
      accepted += 1
      #expect(address.host.allSatisfy("abcdefghijklmnopqrstuvwxyz0123456789.-".contains), "\(text)")
      #expect(try SharedAddress(address.description) == address)
      #expect(try SharedAddress(address.serviceURL) == address)
    }
    #expect((100..<1900).contains(accepted))
  }
}
