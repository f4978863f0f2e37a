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

  @Test func theLastCopyOfMessagesInAGapIsNotReplaced() throws {
    var (own, source) = (RefillTopic(), RefillTopic())
    (own.entries, own.localMessages, own.destinations, source.entries) = (5, 5, ["eu", "ap"], 20)
    (own.first, own.end) = (Position(ledgerID: 5, entryID: 0), Position(ledgerID: 5, entryID: 4))
    func refusal(third: RefillTopic? = nil, allowsLoss: Bool = false) throws -> String? {
      var (copies, options) = (RefillPlan.Copies(try GeoPair.topic("t")), RefillPlan.Options())
      (copies.target, copies.sources["eu"], copies.sources["ap"]) = (own, source, third)
      (options.replaces, options.allowsLoss) = (true, allowsLoss)
      let order = RefillOrder(id: 1, region: "us", sources: ["ap", "eu"], topic: copies.name.description)
      let senders = RefillSenders(incarnations: ["eu": "1", "ap": "1"])
      return RefillPlan(order, [copies], target: RefillState(incarnation: 1), senders, options).refusal
    }
    source.gapEnds = ["us": Position(ledgerID: 4, entryID: 9), "ap": own.end]
    #expect(try refusal() == nil)
    source.gapEnds = ["us": Position(ledgerID: 5, entryID: 0)]
    #expect(try refusal()?.contains("Repair eu first") == true)
    #expect(try refusal(third: RefillTopic()) == nil && refusal(allowsLoss: true) == nil)
    for ledger: Int64 in [4, 5] {
      source.oldest = .init(region: "us", incarnation: 1, position: Position(ledgerID: ledger, entryID: 0))
      #expect(try refusal()?.contains("old messages that only eu may still have") == (ledger == 4))
    }
    (source.localMessages, source.first, source.end, own.gapEnds) = (20, own.first, own.end, ["eu": own.end])
    #expect(try refusal()?.contains("each have some that the other lacks") == true)
  }

  @Test func aPlanWarnsOfTrimmedMessagesAlthoughTheSourcesStoreMore() throws {
    func at(_ entry: Int64) -> Position { Position(ledgerID: 5, entryID: entry) }
    func copy(of origin: String?, from entry: Int64, entries: Int64 = 50) -> RefillTopic {
      var copy = RefillTopic()
      (copy.entries, copy.first, copy.start, copy.end) = (entries, at(entry), entry == 0 ? at(0) : nil, at(99))
      copy.oldest = origin.map { .init(region: $0, incarnation: 1, position: at(entry)) }
      copy.watermarks = origin.map { [.init(region: $0, incarnation: 1, position: at(99))] } ?? []
      return copy
    }
    func warns(_ own: RefillTopic, eu: RefillTopic, ap: RefillTopic? = nil) throws -> Bool {
      var (copies, options) = (RefillPlan.Copies(try GeoPair.topic("t")), RefillPlan.Options())
      (copies.target, copies.sources["eu"], copies.sources["ap"], options.replaces) = (own, eu, ap, true)
      let order = RefillOrder(id: 1, region: "us", sources: ["ap", "eu"], topic: copies.name.description)
      let senders = RefillSenders(incarnations: ["eu": "1", "ap": "1"])
      let plan = RefillPlan(order, [copies], target: RefillState(incarnation: 1), senders, options)
      return plan.warnings.contains { $0.contains("no source can send") }
    }
    let (received, published) = (copy(of: "eu", from: 10, entries: 20), copy(of: nil, from: 10, entries: 20))
    #expect(try warns(received, eu: copy(of: nil, from: 11)))
    #expect(try !warns(received, eu: copy(of: nil, from: 10)))
    #expect(try warns(received, eu: copy(of: nil, from: 10, entries: 19)))
    #expect(try warns(received, eu: copy(of: nil, from: 11), ap: copy(of: "eu", from: 0)))
    #expect(try !warns(received, eu: copy(of: nil, from: 0), ap: copy(of: "eu", from: 10)))
    #expect(try warns(published, eu: copy(of: "us", from: 11)))
    #expect(try !warns(published, eu: copy(of: "us", from: 10)))
    var holed = copy(of: nil, from: 0)
    for end: Int64 in [9, 10] {
      holed.gapEnds = ["eu": at(end)]
      #expect(try warns(received, eu: holed) == (end == 10))
    }
    // The copies begin with messages of different origins.
    #expect(try warns(received, eu: copy(of: "us", from: 1)))
    // An untrimmed source proves nothing: it may have been deleted, or joined at the latest message.
    #expect(try warns(received, eu: copy(of: "us", from: 0)))
    #expect(try warns(published, eu: copy(of: nil, from: 0)))
    // They begin with the same message, but eu has trimmed its own, which us has stored later.
    var mixed = published
    (mixed.localMessages, mixed.watermarks) = (5, received.watermarks)
    #expect(try warns(mixed, eu: copy(of: "us", from: 10)))
    #expect(try warns(mixed, eu: copy(of: "us", from: 0)))
  }

  @Test func aTrimAfterThePlanStopsTheReplacement() throws {
    func at(_ entry: Int64) -> Position { Position(ledgerID: 5, entryID: entry) }
    func plan(own: Int64 = 0, source first: Int64?, entries: Int64 = 10, allowsLoss: Bool = false) throws
      -> RefillPlan
    {
      var (target, source) = (RefillTopic(), RefillTopic())
      target.entries = entries
      target.oldest = .init(region: "eu", incarnation: 1, position: at(own))
      target.watermarks = [.init(region: "eu", incarnation: 1, position: at(99))]
      (source.entries, source.first, source.end) = (first == nil ? 0 : 50, first.map(at), at(99))
      var (copies, options) = (RefillPlan.Copies(try GeoPair.topic("t")), RefillPlan.Options())
      (copies.target, copies.sources["eu"], options.replaces, options.allowsLoss) = (target, source, true, allowsLoss)
      let order = RefillOrder(id: 1, region: "us", sources: ["eu"], topic: copies.name.description)
      let senders = RefillSenders(incarnations: ["eu": "1"])
      return RefillPlan(order, [copies], target: RefillState(incarnation: 1), senders, options)
    }
    let confirmed = try plan(source: 0)
    for first: Int64? in [5, nil] {
      #expect(try plan(source: first).refusal(since: confirmed)?.contains("changed since the plan") == true)
    }
    #expect(try plan(source: 5, allowsLoss: true).refusal(since: confirmed) == nil)
    #expect(try plan(own: 5, source: 5).refusal(since: confirmed) == nil)
    #expect(try plan(source: 0, entries: 60).refusal(since: confirmed) == nil)
    // Both copies were empty, and the source has trimmed all that arrived since.
    #expect(try plan(source: nil).refusal(since: plan(source: nil, entries: 0)) != nil)
    // That plan has warned.
    #expect(try plan(source: 9).refusal(since: plan(source: 5)) == nil)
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
