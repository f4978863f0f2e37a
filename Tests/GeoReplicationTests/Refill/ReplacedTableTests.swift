import Catalog
import TestSupport
import Testing
import TopicLog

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

  @Test(arguments: [false, true]) func aLostOriginsSupersededEntryCanBeGivenUp(allowsLoss: Bool) throws {
    var (copies, options) = (RefillPlan.Copies(try GeoPair.topic("t")), RefillPlan.Options())
    (copies.target, copies.sources["eu"], options.replaces, options.allowsLoss) = (copy(), copy(), true, allowsLoss)
    copies.target?.watermarks = [.init(region: "eu", incarnation: 1, position: .init(ledgerID: 1, entryID: 9))]
    copies.sources["eu"]?.watermarks = [.init(region: "eu", incarnation: 1, position: .init(ledgerID: 1, entryID: 8))]
    let order = RefillOrder(id: 1, region: "us", sources: ["eu"], topic: copies.name.description)
    let plan = RefillPlan(
      order, [copies], target: RefillState(incarnation: 1), RefillSenders(incarnations: ["eu": "2"]), options)
    #expect(plan.refusal?.hasSuffix("add --allow-loss") == (allowsLoss ? nil : true))
  }

  @Test(arguments: [false, true]) func aCopyThatIsPartitionedOnOneSideIsRefused(inTarget: Bool) throws {
    let whole: TopicName = try GeoPair.topic("t")
    var own = RefillPlan.Copies(inTarget ? whole.partition(0) : whole)
    var sent = RefillPlan.Copies(inTarget ? whole : whole.partition(0))
    (own.target, sent.sources["eu"]) = (RefillTopic(), RefillTopic())
    func refusal(_ copies: [RefillPlan.Copies]) -> String? {
      var options = RefillPlan.Options()
      options.replaces = true
      let order = RefillOrder(id: 1, region: "us", sources: ["eu"], topic: whole.description)
      return RefillPlan(order, copies, target: RefillState(incarnation: 1), RefillSenders(), options).refusal
    }
    let verb: String = inTarget ? "delete-partitioned-topic" : "delete"
    #expect(refusal([own, sent])?.contains("`meridian topics \(verb) \(whole) --force --context us`") == true)
    #expect(refusal([sent]) == nil)
  }

  @Test(arguments: ["shared", "one writer", "not compacted", "active region", "allowed"])
  func aTableOfSeveralActiveRegionsIsNotReplaced(_ variant: String) throws {
    let last = Position(ledgerID: 1, entryID: 9)
    var (own, source, options) = (copy(), copy(), RefillPlan.Options())
    (own.destinations, source.destinations, source.localMessages) = (["eu"], ["us"], 5)
    own.watermarks = [.init(region: "eu", incarnation: 2, position: last)]
    if variant != "one writer" { own.localMessages = 5 }
    if variant == "not compacted" { (own.table, source.table) = (nil, nil) }
    (options.replaces, options.allowsLoss) = (true, variant == "allowed")
    var (copies, state) = (RefillPlan.Copies(try GeoPair.topic("t")), RefillState(incarnation: 1))
    (copies.target, copies.sources["eu"]) = (own, source)
    state.hasNamespace = true
    if variant == "active region" { state.activeRegion = "eu" }
    let order = RefillOrder(id: 1, region: "us", sources: ["eu"], topic: copies.name.description)
    let plan = RefillPlan(order, [copies], target: state, RefillSenders(incarnations: ["eu": "2"]), options)
    #expect(plan.refusal?.contains("old values") == (variant == "shared" ? true : nil))
    let warns: Bool = plan.warnings.contains { $0.contains("old values") }
    #expect(warns == ["shared", "allowed"].contains(variant))
  }

  @Test(arguments: [
    (["eu"], [], "Repair eu first"), (["eu"], ["ap"], "Repair eu first"), (["eu"], ["eu"], "us and eu each have some"),
    (["ap", "eu"], ["ap"], "Repair eu first"),
  ])
  func aRefusalAsksOnlyForARepairThatCanStart(incomplete: [String], holders: [String], advice: String) throws {
    var (copies, state) = (RefillPlan.Copies(try GeoPair.topic("t")), RefillState(incarnation: 1))
    var (senders, options) = (RefillSenders(incarnations: ["ap": "2", "eu": "3"]), RefillPlan.Options())
    (copies.target, copies.sources, options.replaces) = (copy(), ["ap": copy(), "eu": copy()], true)
    for region in incomplete { senders.lacking[region] = [copies.name] }
    state.lacking = Dictionary(uniqueKeysWithValues: holders.map { ($0, [copies.name]) })
    let order = RefillOrder(id: 1, region: "us", sources: ["ap", "eu"], topic: copies.name.description)
    #expect(RefillPlan(order, [copies], target: state, senders, options).refusal?.contains(advice) == true)
  }

  @Test func aPlanNamesTheTopicsThatEverySourceHasTrimmed() throws {
    var (copies, source) = (RefillPlan.Copies(try GeoPair.topic("t")), RefillTopic())
    source.end = .init(ledgerID: 1, entryID: 9)
    for start in [nil, source.end] {
      source.start = start
      copies.sources["eu"] = source
      let order = RefillOrder(id: 1, region: "us", sources: ["eu"], topic: nil)
      let plan = RefillPlan(order, [copies], target: RefillState(incarnation: 1), RefillSenders(), RefillPlan.Options())
      #expect(plan.warnings.contains { $0.contains("has trimmed") } == (start == nil))
    }
  }
}
