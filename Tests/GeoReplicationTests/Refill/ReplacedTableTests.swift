import Catalog
import TestSupport
import Testing

@testable import Failover

@Suite(.oneCore) struct ReplacedTableTests {
  private func copy(lateSinceMs: Int64? = nil, hasLoss: Bool? = nil) -> RefillTopic {
    var copy = RefillTopic()
    copy.entries = 10
    copy.hasLoss = hasLoss
    copy.table = RefillTopic.Table(beganLate: lateSinceMs != nil)
    copy.table?.oldestMs = lateSinceMs
    return copy
  }

  private func losesKeys(replacing own: RefillTopic, from source: RefillTopic) throws -> Bool {
    var copies = RefillPlan.Copies(try GeoPair.topic("t"))
    copies.target = own
    copies.sources["eu"] = source
    var options = RefillPlan.Options()
    options.replaces = true
    let order = RefillOrder(id: 1, region: "us", sources: ["eu"], topic: copies.name.description)
    let plan = RefillPlan(order, [copies], target: RefillState(incarnation: 1), RefillSenders(), options)
    return plan.refusal?.contains("would lose keys") == true
  }

  @Test func aSourceMustKeepKeysFromAtLeastAsEarly() throws {
    #expect(try losesKeys(replacing: copy(), from: copy(lateSinceMs: 5)))
    #expect(try losesKeys(replacing: copy(lateSinceMs: 4), from: copy(lateSinceMs: 5)))
    #expect(try !losesKeys(replacing: copy(lateSinceMs: 5), from: copy(lateSinceMs: 5)))
    #expect(try !losesKeys(replacing: copy(lateSinceMs: 5), from: copy()))
  }

  @Test func aSourceWithAGapReplacesNoCompleteCopy() throws {
    #expect(try losesKeys(replacing: copy(), from: copy(hasLoss: true)))
    #expect(try !losesKeys(replacing: copy(hasLoss: true), from: copy()))
    #expect(try !losesKeys(replacing: copy(hasLoss: true), from: copy(hasLoss: true)))
  }
}
