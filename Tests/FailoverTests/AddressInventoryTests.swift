import Catalog
import Failover
import TestSupport
import Testing

@Suite(.oneCore) struct AddressInventoryTests {
  private func refusal(_ text: String, for namespace: String = "a/new", obstacle: String? = nil) throws -> String? {
    var inventory = AddressInventory(region: "us")
    inventory.shared = ["a/old": try SharedAddress("old.example.com:6651")]
    inventory.regionHosts = ["us.example.com": "a public host of region us"]
    inventory.obstacle = obstacle
    return inventory.refusal(of: try SharedAddress(text), for: try NamespaceName(namespace))
  }

  @Test func onlyTheHostCounts() throws {
    #expect(try refusal("new.example.com:6651") == nil)
    #expect(try refusal("old.example.com:7000", for: "a/old") == nil)
    #expect(try refusal("OLD.example.com:7000")?.hasPrefix("namespace a/old uses the host old.example.com") == true)
    #expect(try refusal("us.example.com:7000")?.hasPrefix("us.example.com is a public host of region us") == true)
    #expect(try refusal("new.example.com", obstacle: "no TLS") == "no TLS")
  }

  @Test func aWildcardCoversOneLabel() throws {
    let address = try SharedAddress("orders.shop.example")
    for name in ["orders.shop.example", "Orders.Shop.Example.", "*.shop.example", "*.SHOP.example"] {
      #expect(address.isCovered(by: ["other.example", name]), "\(name)")
    }
    #expect(!address.isCovered(by: ["shop.example", "*.example", "*", "*.orders.shop.example", "o*.shop.example"]))
    #expect(try SharedAddress("shop.example").isCovered(by: ["*.example"]) == false)
  }
}
