import Access
import EventLoops
import PulsarWire
import Statistics
import Subscriptions
import TestSupport
import Testing
import TopicLog
import Transactions

@testable import Broker
@testable import Catalog
@testable import Failover
@testable import Topics

/// Refills, gaps and failovers leave each region with all of a transaction or nothing.
@Suite(.oneCore, .virtualTime) struct WholeTransactionTests {
  enum Divergence: CaseIterable { case delivered, held, discarded }

  private let a: TopicName
  private let b: TopicName

  init() throws { (a, b) = (try GeoMesh.topic("a"), try GeoMesh.topic("b")) }

  private func withMesh(
    _ links: [String] = ["us-eu"], relays: Bool = false, active: String = "us", _ body: (GeoMesh) async throws -> Void
  ) async throws {
    try await GeoMesh.with(links, relays: relays, broker: { $0.transactionCoordinatorEnabled = true }) { mesh in
      for topic in [a, b] { try await mesh["us"].broker.creator.createTopic(topic) }
      try await failOver(mesh, to: active)
      try await body(mesh)
    }
  }

  private func coordinator(_ mesh: GeoMesh) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    return FailoverCoordinator(mesh.namespace, sites: sites)
  }

  private func failOver(_ mesh: GeoMesh, to target: String, isForced: Bool = false) async throws {
    var options = FailoverCoordinator.Options()
    (options.isForced, options.holds) = (isForced, isForced)
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    _ = try await coordinator(mesh).run(to: target, options)
  }

  /// Sends one message to each of `a` and `b`, and consumes the `input`.
  @discardableResult
  private func transact(_ name: String, in region: GeoRegion, input: String? = nil, commits: Bool = true) async throws
    -> TransactionID
  {
    let (transactions, caller, copy) = (
      region.broker.transactions, TransactionCaller(role: ""), try SubscriptionCopy(region)
    )
    let id = try await transactions.handle(.open(timeoutMs: 3_600_000), coordinator: 0, by: caller)
    _ = try await transactions.handle(
      .add(id, topics: input == nil ? [a, b] : [a, b, copy.name]), coordinator: 0, by: caller)
    for topic in [a, b] { try await TestProducer(name, to: topic, in: region, transaction: id).send(1) }
    if let input { #expect(try await copy.acknowledge([copy.position(input)], in: id.number) == [nil]) }
    _ = try await transactions.handle(.end(id, commits: commits), coordinator: 0, by: caller)
    return id
  }

  private func visible(in region: GeoRegion) async throws -> [[String]] {
    var all: [[String]] = []
    for topic in [a, b] {
      let log = try await region.broker.topics.existingTopic(topic).log
      var (texts, next) = ([String](), Position.earliest)
      while case let page = try await log.visibleEntries(from: next, maxEntries: 100, maxBytes: 1 << 20),
        let last = page.last
      {
        texts += try page.filter { !$0.isMarker }.map { String(buffer: try EntryHeader.parse($0.payload).payload) }
        next = Position(ledgerID: last.position.ledgerID, entryID: last.position.entryID + 1)
      }
      all.append(texts)
    }
    return all
  }

  private func expect(_ texts: [String], in region: GeoRegion, at place: SourceLocation = #_sourceLocation) async {
    // The topics do not exist until a stream has opened.
    await eventually(sourceLocation: place) { (try? await visible(in: region)) == [texts, texts] }
  }

  /// `us` commits "kept", which every region gets, and "void", which `eu` lacks when it takes over.
  @discardableResult
  private func diverge(_ mesh: GeoMesh, _ divergence: Divergence = .delivered, input: String? = nil) async throws
    -> TransactionID
  {
    let others = mesh.names.filter { $0 != "us" && mesh.topology.isLinked("us", $0) }
    try await transact("kept", in: mesh["us"])
    for region in mesh.regions { await expect(["kept-0"], in: region) }
    for other in others { try await mesh.cut("us", other) }
    let id = try await transact("void", in: mesh["us"], input: input)
    try await mesh.kill("us")
    try await failOver(mesh, to: "eu", isForced: true)
    for other in others { try await mesh.heal("us", other) }
    try await mesh.restart("us")
    await eventually { mesh["us"].broker.resolver.home(of: mesh.namespace).region == "eu" }
    await expect(["kept-0", "void-0"], in: mesh["us"])
    guard divergence != .held else { return id }
    _ = try await coordinator(mesh).endHold(discarding: divergence == .discarded)
    for other in others { await eventually { await mesh.link(from: "us", to: other)?.behindMessages == 0 } }
    return id
  }

  private func rebuild(_ name: String, _ mesh: GeoMesh) async throws {
    let (order, home) = (mesh.order(name).at(.creating), mesh["eu"].broker.resolver.home(of: mesh.namespace))
    try await mesh.rebuild(name) { ($0.refill, $0.home) = (order, home) }
  }

  // MARK: Failbacks

  private func voidOutput(in standby: String, _ mesh: GeoMesh) async throws -> VoidOutput {
    try await VoidOutput(
      of: mesh.namespace, in: (standby, mesh[standby].broker.refill), active: ("eu", mesh["eu"].broker.refill))
  }

  @Test(arguments: Divergence.allCases) func voidOutputIsFoundUntilItIsReplaced(divergence: Divergence) async throws {
    try await withMesh { mesh in
      let id = try await diverge(mesh, divergence)
      let found = try await voidOutput(in: "us", mesh)
      #expect(found.void == ["\(id)"] && found.topics == [a, b] && found.unknown == [])
      guard divergence == .delivered else { return }
      try await mesh.refill("us", topic: b, replaces: true)
      #expect(try await voidOutput(in: "us", mesh) == VoidOutput(active: "eu"))
    }
  }

  @Test func aStandbyThatTheFailoverMissedHasVoidOutput() async throws {
    try await withMesh(GeoMesh.triangle) { mesh in
      try await transact("kept", in: mesh["us"])
      for region in mesh.regions { await expect(["kept-0"], in: region) }
      try await mesh.cut("us", "eu")
      let id = try await transact("void", in: mesh["us"])
      await expect(["kept-0", "void-0"], in: mesh["ap"])
      for name in ["us", "ap"] { try await mesh.kill(name) }
      try await failOver(mesh, to: "eu", isForced: true)
      try await mesh.restart("ap")
      await eventually { mesh["ap"].broker.resolver.home(of: mesh.namespace).region == "eu" }
      #expect(try await voidOutput(in: "ap", mesh).void == ["\(id)"])
    }
  }

  @Test func aStandbyThatFollowsTheVerdictHasNoVoidOutput() async throws {
    try await withMesh(GeoMesh.triangle) { mesh in
      try await diverge(mesh)
      #expect(try await voidOutput(in: "ap", mesh) == VoidOutput(active: "eu"))
    }
  }

  // MARK: Refills

  @Test(arguments: Divergence.allCases) func aPlanFindsTheVerdictWhateverBecameOfTheLateEntries(divergence: Divergence)
    async throws
  {
    try await withMesh { mesh in
      let id = try await diverge(mesh, divergence)
      try await mesh["eu"].broker.deleter.deleteTopic(b, force: true)
      let plan = try await mesh.refiller(of: "eu").plan(mesh.order("eu", topic: b))
      #expect(plan.refusal == nil && plan.order.voidTransactions?.ids == [id])
      #expect(plan.warnings.contains { $0.contains("has lost its verdicts") && $0.hasSuffix("\(b)") })
    }
  }

  @Test func topicsThatAreRefilledOneByOneKeepTheVerdict() async throws {
    try await withMesh { mesh in
      try await diverge(mesh)
      for topic in [a, b] {
        try await mesh["eu"].broker.deleter.deleteTopic(topic, force: true)
        try await mesh.refill("eu", topic: topic)
        await expect(["kept-0"], in: mesh["eu"])
      }
      await expect(["kept-0", "void-0"], in: mesh["us"])
    }
  }

  @Test(arguments: [false, true]) func aRebuiltRegionFollowsTheActiveOne(relays: Bool) async throws {
    try await withMesh(GeoMesh.triangle, relays: relays) { mesh in
      try await diverge(mesh)
      try await rebuild("ap", mesh)
      try await mesh.refill("ap")
      await expect(["kept-0"], in: mesh["ap"])
    }
  }

  @Test(arguments: [false, true]) func theFormerActiveRegionStaysWhole(failsBack: Bool) async throws {
    try await withMesh { mesh in
      try await diverge(mesh)
      if failsBack { try await failOver(mesh, to: "us") }
      try await mesh.refill("us", topic: b, replaces: true)
      try await mesh.kill("us")
      try await mesh.restart("us")
      await expect(failsBack ? ["kept-0", "void-0"] : ["kept-0"], in: mesh["us"])
    }
  }

  @Test(arguments: [1, 2]) func aVoidMarkerProvesNothingWhereFailoversCollect(peers: Int) throws {
    var scan = EvidenceScan(
      .suspects(active: nil), local: OriginKey(region: "us", incarnation: 1), lastUndrainedEpoch: 2, backlog: nil,
      peers: peers)
    let id = TransactionID(coordinator: 0, number: 1)
    let marker = TransactionRecord.Marker(
      outcome: .void, isImmediate: true, participants: [:], entries: 0, first: .earliest)
    try scan.add(TransactionEntry(id: id, content: .record(.marker(marker))), at: .earliest, .committed(isAtomic: true))
    #expect(scan.result.voided == (peers == 1 ? [id] : []))
  }

  @Test(arguments: [false, true]) func aTargetKeepsHidingOnlyWhatAFailoverMayHaveCut(isExposed: Bool) {
    let id = TransactionID(coordinator: 0, number: 1)
    var (active, target) = (TransactionEvidence(), TransactionEvidence())
    (active.shown, target.hidden) = ([id], [id])
    if isExposed { active.exposed = [id] }
    let rules = VerdictRules(["us": [a: active], "eu": [b: target]], target: "eu", active: "us")
    #expect(rules.verdict(on: id) == (isExposed ? .void : .committed))
  }

  @Test(arguments: ["us", "eu"]) func aRestoredRegionCannotMakeItsOwnCommitVoid(active: String) {
    let id = TransactionID(coordinator: 0, number: 1)
    var (source, restored) = (TransactionEvidence(), TransactionEvidence())
    (source.shown, source.exposed, source.adoptedBy) = ([id], [id], ["eu/1": [id]])
    (restored.hidden, restored.voided, restored.origin) = ([id], [id], "eu/1")
    func verdict(third: TransactionEvidence = TransactionEvidence()) -> VerdictRules.Verdict {
      VerdictRules(["us": [a: source], "eu": [a: restored], "ap": [a: third]], target: "eu", active: active)
        .verdict(on: id)
    }
    #expect(verdict() == .committed)
    // A later failover has overruled the marker.
    #expect(verdict(third: restored) == .void)
    restored.adoptedBy = source.adoptedBy
    #expect(verdict() == .void)
    // An earlier release does not list its markers, and a rebuilt region never had this one.
    for origin in [nil, "eu/2"] {
      (restored.adoptedBy, restored.origin) = (nil, origin)
      #expect(verdict() == .void)
    }
  }

  @Test(arguments: [1, 2]) func onlyACommitInALaterEpochCountsAsAdopted(epoch: Int) throws {
    let id = TransactionID(coordinator: 0, number: 1)
    var scan = EvidenceScan(
      .outcomes(of: TransactionRanges([id])), local: OriginKey(region: "us", incarnation: 1), lastUndrainedEpoch: 2,
      backlog: nil, peers: 2)
    let marker = TransactionRecord.Marker(
      outcome: .committed, isImmediate: true, participants: [:], entries: 1, first: .earliest)
    for (content, epoch) in [(TransactionEntry.Content.messages(1), 1), (.record(.marker(marker)), epoch)] {
      try scan.add(TransactionEntry(id: id, content: content, epoch: epoch), at: .earliest, .committed(isAtomic: true))
    }
    #expect(scan.result.adoptedBy == (epoch == 2 ? ["us/1": [id]] : [:]) && scan.result.origin == "us/1")
  }

  @Test func aCommitThatLostAPartIsReportedUntilItIsReplaced() async throws {
    try await withMesh { mesh in
      let (transactions, caller) = (mesh["us"].broker.transactions, TransactionCaller(role: ""))
      let id = try await transactions.handle(.open(timeoutMs: 3_600_000), coordinator: 0, by: caller)
      _ = try await transactions.handle(.add(id, topics: [a]), coordinator: 0, by: caller)
      try await TestProducer("hidden", to: a, in: mesh["us"], transaction: id).send(1)
      await eventually {
        _ = try? await mesh["eu"].broker.topics.existingTopic(a).onLoop {
          $0.transactions.perform(.resolve(id, .void, isUnjudged: true)) { _ in }
        }
        return await warned(mesh, in: "eu", by: \.isOnlyHidden) == [a]
      }
      _ = try await transactions.handle(.end(id, commits: true), coordinator: 0, by: caller)
      try await mesh.refill("eu", topic: a, replaces: true)
      await eventually { await warned(mesh, in: "eu", by: \.isOnlyHidden) == [] }
      try await TestProducer("plain", to: b, in: mesh["us"]).send(1)
      await eventually { (try? await visible(in: mesh["eu"])) == [["hidden-0"], ["plain-0"]] }
    }
  }

  @Test func historyWithoutVerdictsIsReportedUntilItIsReplaced() async throws {
    try await withMesh(GeoMesh.triangle) { mesh in
      try await diverge(mesh)
      let home = mesh["eu"].broker.resolver.home(of: mesh.namespace)
      try await mesh.rebuild("ap") { $0.home = home }
      await eventually { await warned(mesh) == [a, b] }
      await expect(["kept-0", "void-0"], in: mesh["ap"])
      for topic in [a, b] { try await mesh.refill("ap", topic: topic, replaces: true) }
      await expect(["kept-0"], in: mesh["ap"])
      await eventually { await warned(mesh) == [] }
    }
  }

  @Test func aCommitWhoseVerdictWasForgottenIsReportedUntilItIsReplaced() async throws {
    try await withMesh { mesh in
      let (transactions, caller) = (mesh["us"].broker.transactions, TransactionCaller(role: ""))
      let id = try await transactions.handle(.open(timeoutMs: 3_600_000), coordinator: 0, by: caller)
      _ = try await transactions.handle(.add(id, topics: [a]), coordinator: 0, by: caller)
      try await TestProducer("late", to: a, in: mesh["us"], transaction: id).send(1)
      await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
      #expect(await warned(mesh, in: "eu") == [])
      await eventually {
        _ = try? await mesh["eu"].broker.topics.existingTopic(a).onLoop {
          $0.transactions.perform(.resolve(id, .committed, isUnjudged: true)) { _ in }
        }
        return await warned(mesh, in: "eu") == [a]
      }
      _ = try await transactions.handle(.end(id, commits: true), coordinator: 0, by: caller)
      try await mesh.refill("eu", topic: a, replaces: true)
      await eventually { await warned(mesh, in: "eu") == [] }
    }
  }

  @Test func theWarningFollowsHistoryThroughARelay() async throws {
    try await withMesh(GeoMesh.triangle + ["ap-sa"], relays: true) { mesh in
      try await diverge(mesh)
      let home = mesh["eu"].broker.resolver.home(of: mesh.namespace)
      for name in ["ap", "sa"] {
        try await mesh.rebuild(name) { $0.home = home }
        await expect(["kept-0", "void-0"], in: mesh[name])
        await eventually { await warned(mesh, in: name) == [a, b] }
      }
    }
  }

  @Test(arguments: [false, true]) func aRebuiltActiveRegionHasNoVerdicts(hasHistory: Bool) async throws {
    try await withMesh { mesh in
      let id = try await diverge(mesh)
      if hasHistory {
        let home = mesh["eu"].broker.resolver.home(of: mesh.namespace)
        try await mesh.rebuild("eu") { $0.home = home }
        await eventually { await warned(mesh, in: "eu") == [a, b] }
      } else {
        try await rebuild("eu", mesh)
      }
      var options = RefillPlan.Options()
      options.replaces = hasHistory
      let plan = try await mesh.refiller(of: "eu").plan(mesh.order("eu", topic: hasHistory ? a : nil), options)
      #expect(plan.verdicts.unknown.contains(id) && plan.refusal != nil)
    }
  }

  /// The topics in which an audit by `us` finds that the region may show void transactions.
  private func warned(
    _ mesh: GeoMesh, in name: String = "ap", by isMeant: (Shortfall) -> Bool = { $0.mayBeVoid == true }
  ) async -> [TopicName] {
    func work(_ job: CopyWork.Job, in region: String, with peer: String) async -> [CopyWork.Result] {
      let incarnation = mesh[peer].broker.configuration.incarnation
      return await CopyWork(job: job, topics: [a, b], peer: peer, incarnation: incarnation, isThorough: true)
        .answer(by: mesh[region].broker)
    }
    let copies = await work(.summarize, in: "us", with: name).compactMap(\.summary)
    let results = await work(.compare(copies: copies, record: CopyRecord()), in: name, with: "us")
    return results.filter { $0.shortfall.map(isMeant) == true }.map(\.topic).sorted()
  }

  @Test(arguments: [(true, false, 2, true), (true, true, 2, false), (true, true, 3, true), (false, false, 2, false)])
  func aTrimmedActiveRegionProvesACommitOnlyByItsCut(isTrimmed: Bool, hasCut: Bool, epoch: Int, isSuspect: Bool) throws
  {
    let (id, position) = (TransactionID(coordinator: 0, number: 1), Position(ledgerID: 5, entryID: 1))
    var active = TransactionEvidence.Standing()
    active.watermarks = [RefillTopic.Origin(region: "us", incarnation: 1, position: position)]
    active.cuts = hasCut ? active.watermarks : []
    active.isTrimmed = isTrimmed
    var scan = EvidenceScan(
      .suspects(active: active), local: OriginKey(region: "us", incarnation: 1), lastUndrainedEpoch: epoch,
      backlog: EvidenceScan.Backlog(after: position, gaps: ReplicationGaps()), peers: 2)
    try scan.add(TransactionEntry(id: id, content: .messages(1), epoch: 1), at: position, .committed(isAtomic: true))
    #expect(scan.result.unconfirmed == (isSuspect ? [id] : []) && scan.result.voided.isEmpty)
  }

  @Test func withoutTheActiveRegionARefillNeedsPermission() async throws {
    try await withMesh(GeoMesh.triangle) { mesh in
      let id = try await diverge(mesh)
      try await rebuild("ap", mesh)
      let (refiller, order) = (
        mesh.refiller(of: "ap", without: "eu"), RefillOrder(id: 1, region: "ap", sources: ["us"])
      )
      var options = RefillPlan.Options()
      options.omitted = ["eu"]
      #expect(try await refiller.plan(order, options).refusal?.contains("\(id)") == true)
      options.allowsLoss = true
      let plan = try await refiller.plan(order, options)
      #expect(plan.refusal == nil && plan.warnings.contains { $0.contains("\(id)") })
    }
  }

  @Test(arguments: [false, true]) func theInputOfAVoidTransactionIsRestoredUnlessItWasProcessedAgain(isRepeated: Bool)
    async throws
  {
    try await withMesh { mesh in
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await us.subscribe()
      try await us.producer.send(3)
      try await us.acknowledge(["us-0"])
      await eventually { (try? await eu.backlog()) == ["us-1", "us-2"] }
      try await diverge(mesh, input: "us-1")
      if isRepeated {
        try await transact("again", in: mesh["eu"], input: "us-1")
        await expect(["kept-0", "void-0", "again-0"], in: mesh["us"])
      }
      try await mesh["eu"].broker.deleter.deleteTopic(eu.name, force: true)
      try await mesh.refill("eu", topic: eu.name)
      await eventually { try await eu.backlog() == (isRepeated ? ["us-2"] : ["us-1", "us-2"]) }
    }
  }

  @Test func anOutputIsNotHiddenWhileItsInputStaysAcknowledged() async throws {
    try await withMesh { mesh in
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      try await us.subscribe()
      try await us.producer.send(2)
      await eventually { (try? await eu.backlog()) == ["us-0", "us-1"] }
      try await diverge(mesh, input: "us-1")
      var options = RefillPlan.Options()
      options.replaces = true
      let (refiller, order) = (mesh.refiller(of: "us"), mesh.order("us", topic: b))
      #expect(try await refiller.plan(order, options).refusal?.contains("inputs acknowledged in \(us.name)") == true)
      try await transact("again", in: mesh["eu"], input: "us-1")
      await expect(["kept-0", "void-0", "again-0"], in: mesh["us"])
      #expect(try await refiller.plan(order, options).refusal == nil)
    }
  }

  @Test(arguments: ["1:5", "1:5+-1", "1:5+2,1:7+0", "1:18446744073709551615+1", "0:1+4000000"])
  func invalidRangesAreRefused(text: String) {
    #expect(throws: (any Error).self) {
      try PolicyJSON.decode([TransactionRanges].self, from: Array("[\"\(text)\"]".utf8), what: "ranges")
    }
  }

  // MARK: Gaps

  @Test func inputsOfAThirdRegionThatArriveAfterTheGapOfTheirTransactionsAreKept() async throws {
    try await withMesh(GeoMesh.triangle, active: "ap") { mesh in
      let (us, eu, ap) = (
        try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]), try SubscriptionCopy(mesh["ap"])
      )
      let (scope, inputs) = (ReplicationPause.Scope(to: "eu"), ["ap-0", "ap-1", "ap-2"])
      try await ap.subscribe()
      await eventually { (try? await eu.backlog()) == [] }
      for source in [us, ap] {
        _ = try await source.region.policies.pauseReplication(
          ReplicationPause(scope, sinceMs: 1, reason: ""), force: true)
      }
      try await ap.producer.send(3)
      try await failOver(mesh, to: "us")
      for input in inputs { try await transact("from-\(input)", in: us.region, input: input) }
      for topic in [a, b, us.name] {
        try await us.region.broker.topics.existingTopic(topic).skipReplication(before: nil, to: "eu")
      }
      _ = try await us.region.policies.resumeReplication(scope)
      try await us.flush()
      _ = try await ap.region.policies.resumeReplication(scope)
      await eu.wait(entries: 3)
      try await us.producer.send(1)
      await eu.wait(entries: 4)
      try await us.acknowledge(["us-0"])
      for source in [us, ap] { try await source.topic.subscriptionSync.flush(to: "eu") }
      await eventually { try await eu.backlog() == inputs }
    }
  }

  @Test(arguments: [false, true]) func aMissedStandbyCannotAcknowledgeTheInputOfAVoidTransaction(isOwnInput: Bool)
    async throws
  {
    try await withMesh(GeoMesh.triangle, active: isOwnInput ? "eu" : "us") { mesh in
      let (us, eu) = (try SubscriptionCopy(mesh["us"]), try SubscriptionCopy(mesh["eu"]))
      let (source, inputs) = isOwnInput ? (eu, ["eu-0", "eu-1"]) : (us, ["us-0", "us-1"])
      try await source.subscribe()
      try await source.producer.send(2)
      for region in mesh.regions { await eventually { (try? await SubscriptionCopy(region).backlog()) == inputs } }
      try await failOver(mesh, to: "us")
      for other in ["us", "ap"] { try await mesh.cut(other, "eu") }
      try await transact("void", in: us.region, input: inputs[0])
      await expect(["void-0"], in: mesh["ap"])
      await eventually { try await !SubscriptionCopy(mesh["ap"]).backlog().contains(inputs[0]) }
      for name in ["us", "ap"] { try await mesh.kill(name) }
      try await failOver(mesh, to: "eu", isForced: true)
      _ = try await coordinator(mesh).endHold(discarding: false)
      try await mesh.heal("ap", "eu")
      try await mesh.restart("ap")
      await eventually { mesh["ap"].broker.resolver.home(of: mesh.namespace).region == "eu" }
      let ap = try SubscriptionCopy(mesh["ap"])
      await eventually {
        let problem = try await ap.topic.onLoop { $0.subscriptionSync.copies(in: "eu").first?.problem }
        return problem?.contains("keeps acknowledged messages") == true
      }
      #expect(try await eu.backlog() == inputs)
      // Saved, because the next epoch has no lost region.
      let doubts = try await eu.topic.onLoop { DoubtedInputs(properties: $0.progressCursor.properties) }
      #expect(doubts != DoubtedInputs())
      try await transact("again", in: eu.region, input: inputs[0])
      await expect(["again-0"], in: eu.region)
    }
  }

  // MARK: Sequence IDs

  @Test(arguments: [["us-eu"], ["us-ap", "ap-eu"]], [false, true])
  func aFilledHoleLowersTheLastIDOfAStandbyOnlyIfTheOriginHadForgottenIt(links: [String], forgets: Bool) async throws {
    try await withMesh(links, relays: links.count > 1) { mesh in
      try await transact("p", in: mesh["us"], commits: false)
      for topic in [a, b] {
        try await TestProducer("p", to: topic, in: mesh["us"], from: 1).send(2)
        if forgets { try await mesh["us"].broker.topics.existingTopic(topic).onLoop { $0.writer.forgetSequenceIDs() } }
        try await TestProducer("p", to: topic, in: mesh["us"]).send(1)
      }
      await expect(["p-1", "p-2", "p-0"], in: mesh["eu"])
      var replay = TopicProgress(maximumProducers: 10)
      replay.judge.mirror.source = "us"
      for entry in try await mesh["eu"].broker.topics.existingTopic(a).inTask({
        try await $0.read(from: .earliest, maxEntries: 100)
      }) {
        replay.replay(entry, deduplicates: true)
      }
      #expect(replay.judge.deduplication.lastPersisted("p") == (forgets ? 0 : 2))
      if links.count > 1 { try await failOver(mesh, to: "ap") }
      try await failOver(mesh, to: "eu")
      for topic in [a, b] { try await TestProducer("p", to: topic, in: mesh["eu"], from: 1).send(2) }
      await expect(["p-1", "p-2", "p-0"] + (forgets ? ["p-1", "p-2"] : []), in: mesh["eu"])
    }
  }
}
