import Catalog
import TestSupport
import Testing

@testable import Ownership

@Suite(.oneCore) struct CoordinatorPlacementTests {
  private func brokers(_ count: Int) -> [BrokerSession] {
    let nowhere = BrokerAddress(serviceURL: "", serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")
    return (0..<count).map {
      BrokerSession(id: "\($0)", broker: "b\($0)", process: "", listeners: .init(own: nowhere), hasTransactions: true)
    }
  }

  private func owners(_ brokers: [BrokerSession], draining: [String] = []) -> [String] {
    CoordinatorPlacement.owners(of: 4, among: brokers, draining: draining).map(\.broker)
  }

  @Test(arguments: 1...8) func noBrokerGetsMoreThanItsShare(count: Int) {
    let all = owners(brokers(count))
    #expect(all.count == 4 && Set(all).count == min(4, count))
    #expect(Dictionary(grouping: all) { $0 }.values.allSatisfy { $0.count <= (3 + count) / count })
    #expect(owners(brokers(count).reversed()) == all)
  }

  @Test func earlierReleasesGetNoneAndOthersOnlyIfNobodyElseCan() {
    var all = brokers(4)
    all[0].hasTransactions = nil
    all[1].isLeaving = true
    #expect(Set(owners(all, draining: ["b2"])) == ["b3"])
    #expect(Set(owners(Array(all[...2]), draining: ["b2"])) == ["b2"])
    #expect(Set(owners(Array(all[...1]))) == ["b1"])
    #expect(owners([all[0]]) == [])
  }
}
