import Catalog
import TestSupport
import Testing

@testable import Failover

@Suite(.oneCore) struct VoidOutputTests {
  private func warns(from sources: [String], wasForced: Bool = true, isEmpty: Bool = true) throws -> Bool {
    var (copies, copy) = (RefillPlan.Copies(try GeoPair.topic("t")), RefillTopic())
    copy.entries = 10
    if !isEmpty { copies.target = copy }
    copy.mayHaveVoidOutput = wasForced ? true : nil
    for source in sources { copies.sources[source] = copy }
    let plan = RefillPlan(
      RefillOrder(id: 1, region: "ap", sources: sources), [copies], target: RefillState(incarnation: 1),
      RefillSenders(), RefillPlan.Options())
    return plan.warnings.contains { $0.contains("only a part of such a transaction") }
  }

  @Test func aRefillWarnsIfItCombinesCopiesAfterAForcedFailover() throws {
    #expect(try warns(from: ["eu", "us"]))
    #expect(try warns(from: ["us"], isEmpty: false))
    #expect(try !warns(from: ["eu"]))
    #expect(try !warns(from: ["eu", "us"], wasForced: false))
  }
}
