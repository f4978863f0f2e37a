import Access
import EventLoops
import Failover
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import GeoReplication
@testable import Subscriptions
@testable import Topics

@Suite(.oneCore) struct SeriesMarkRuleTests {
  private let enrolment = SeriesEnrolment(series: 7, regions: ["us", "eu", "ap"], epoch: 1)

  private var policies: NamespacePolicies {
    var (home, shared, policies) = (NamespaceHome(), SharedMessageIDs(), NamespacePolicies())
    shared.series = MessageIDSeries(id: 7, firstEpoch: 2, firstRegion: "us", hasLocalHistory: false)
    (home.epoch, home.region, home.sharedIDs) = (3, "eu", shared)
    policies.home = home
    policies.replicationClusters = ["us", "eu", "ap"]
    policies.replicateSubscriptions = true
    return policies
  }

  @Test func onlyMessagesOutOfTurnMark() throws {
    let home = try #require(policies.home)
    func reason(_ local: String, _ origin: String, _ epoch: Int, overtaken: Bool = false, inTransaction: Bool = false)
      -> SeriesMark.Reason?
    {
      enrolment.reason(
        receivingIn: local, from: origin, publishedIn: epoch, isOvertaken: overtaken, isTransactional: inTransaction,
        under: home)
    }
    #expect(reason("ap", "us", 2) == nil && reason("ap", "eu", 3) == nil && reason("eu", "us", 4) == nil)
    #expect(reason("eu", "us", 2) == .lateMessage && reason("ap", "us", 2, overtaken: true) == .lateMessage)
    #expect(reason("eu", "us", 2, inTransaction: true) == nil)
    for (origin, epoch) in [("us", 1), ("us", 3), ("sa", 4)] { #expect(reason("ap", origin, epoch) == .foreignMessage) }
  }

  @Test func theEnrolmentFollowsTheNamespaceRecord() {
    func after(_ change: (inout NamespacePolicies) -> Void) -> SeriesEnrolment? {
      var new = policies
      change(&new)
      return enrolment.following(policies, to: new, in: "us")
    }
    #expect(policies.seriesMark(in: "us")?.reason == .notEnrolled)
    #expect(after { $0.replicationClusters = ["us", "eu", "ap", "sa"] } == enrolment)
    #expect(after { $0.replicationClusters = ["us", "eu"] }?.mark?.reason == .regionRemoved)
    #expect(after { $0.replicateSubscriptions = false }?.mark?.reason == .unreplicatedSubscription)
    #expect(after { $0.home?.region = "ap" }?.mark?.reason == .rivalActivation)
    #expect(after { $0.home?.sharedIDs = nil } == nil)
  }

  @Test func aMetadataDumpLeavesOutTheEnrolment() throws {
    var enrolled = policies
    enrolled.seriesEnrolment = enrolment
    let (key, plain) = (PolicyKey.namespace(.publicDefault).path, try PolicyJSON.encodeStored(policies))
    #expect(try SeriesEnrolment.removed(from: PolicyJSON.encodeStored(enrolled), at: key) == plain)
    #expect(try SeriesEnrolment.removed(from: plain, at: key) == nil)
  }

  @Test func aMarkFromAPeerIsChecked() throws {
    var request = TurnRequest(
      origin: .init(region: "eu", incarnation: 1), epoch: 2, storedAtMs: 0, owed: OwedEntries(incarnation: 1))
    request.mark = .init(SeriesMark(.gap, region: "ap-1", topic: try GeoMesh.topic("t")), series: .max)
    let text = String(decoding: try PolicyJSON.encode(request), as: UTF8.self)
    #expect(try TurnRequest(decoding: Array(text.utf8)) == request)
    #expect(try TurnRequest(decoding: Array(text.replacing("gap", with: "new").utf8)).mark?.mark.reason == .other)
    for good in ["ap-1", "persistent"] {
      #expect(throws: PolicyError.self) { try TurnRequest(decoding: Array(text.replacing(good, with: "a b").utf8)) }
    }
  }
}

@Suite(.oneCore, .virtualTime) struct SeriesMarkTests {
  private let name: TopicName

  init() throws { name = try GeoMesh.topic("marks") }

  private func failOver(_ mesh: GeoMesh, to target: String) async throws {
    var options = FailoverCoordinator.Options()
    (options.isForced, options.messageIDs) = (mesh.regions.count < mesh.names.count, .shared)
    options.address = BrokerAddress(
      ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(mesh[target].port)"))
    var sites: [String: any FailoverSite] = [:]
    for region in mesh.regions { sites[region.name] = region.broker.failover }
    _ = try await FailoverCoordinator(mesh.namespace, sites: sites).run(to: target, options)
  }

  /// `us` is active in a series, and every region has its two messages.
  private func with(_ links: [String] = ["us-eu"], body: (GeoMesh, TestProducer) async throws -> Void) async throws {
    try await GeoMesh.with(
      links, relays: links == GeoMesh.hub, namespace: { $0.replicateSubscriptions = true },
      body: { mesh in
        for region in mesh.regions { try await region.useOwnLedgerIDs() }
        try await failOver(mesh, to: "us")
        let producer = TestProducer("p", to: name, in: mesh["us"])
        try await producer.send(2)
        await wait(for: 2, in: mesh.regions)
        try #require(try await marks(mesh).isEmpty)
        try await body(mesh, producer)
      })
  }

  private func wait(for count: Int, in regions: [GeoRegion]) async {
    for region in regions { await eventually { try await region.stored(name).count == count } }
  }

  private func marks(_ mesh: GeoMesh) async throws -> [String: SeriesMark.Reason] {
    var all: [String: SeriesMark.Reason] = [:]
    for region in mesh.regions {
      let policies = try await region.policies.policies(for: mesh.namespace)
      try #require(policies.home?.series != nil, "\(String(describing: policies.home?.sharedIDs))")
      all[region.name] = policies.seriesMark(in: region.name)?.reason
    }
    return all
  }

  @Test(arguments: [GeoMesh.triangle, GeoMesh.hub]) func ordinaryUseMarksNoRegion(links: [String]) async throws {
    try await with(links) { mesh, producer in
      try await producer.send(1) { $0.replicateTo = ["eu", "ap"] }
      _ = try await mesh["us"].broker.topics.existingTopic(name).subscriptions.open(
        "s", initial: .earliest, properties: [:])
      await #expect(throws: BrokerError.self) { try await mesh["us"].broker.deleter.deleteTopic(name, force: false) }
      for (index, target) in ["eu", "ap", "us"].enumerated() {
        try await failOver(mesh, to: target)
        try await mesh.restart(target)
        try await TestProducer(target, to: name, in: mesh[target]).send(1)
        await wait(for: 4 + index, in: mesh.regions)
        #expect(try await marks(mesh) == [:])
      }
      _ = try await mesh["us"].broker.globalDeleter.deleteInAllRegions(name, isPartitioned: false, force: true)
      try await TestProducer("again", to: name, in: mesh["us"]).send(1)
      await wait(for: 1, in: mesh.regions)
      #expect(try await marks(mesh) == [:])
    }
  }

  @Test(arguments: [GeoMesh.triangle, GeoMesh.hub]) func aMarkTravelsAheadOfTheNextEntry(links: [String]) async throws {
    try await with(links) { mesh, producer in
      try await producer.send(20) { if $0.sequenceID == 5 { $0.replicateTo = ["us"] } }
      #expect(try await marks(mesh)["us"] == .partialMessage)
      #expect(sequences(try await mesh["us"].stored(name))["p"] == Array(0..<22))
      await wait(for: 21, in: [mesh["eu"], mesh["ap"]])
      #expect(try await marks(mesh) == ["us": .partialMessage, "ap": .partialMessage, "eu": .partialMessage])
    }
  }

  @Test func aMarkSurvivesARestartAndARepeatedEnrolment() async throws {
    try await with { mesh, producer in
      try await producer.send(1) { $0.replicateTo = ["us"] }
      try await mesh.restart("us")
      let series = try #require(mesh["us"].policies.cachedPolicies(for: mesh.namespace)?.home?.series)
      try await mesh["us"].policies.enrol(mesh.namespace, inSeries: series.id, regions: mesh.names)
      #expect(try await marks(mesh) == ["us": .partialMessage])
      try await producer.send(1)
      await wait(for: 3, in: [mesh["eu"]])
      #expect(try await marks(mesh)["eu"] == .partialMessage)
    }
  }

  @Test func aMarkReachesARegionThatMissedALaterEnrolment() async throws {
    try await with { mesh, producer in
      let series = try #require(mesh["us"].policies.unmarkedSeries(of: mesh.namespace))
      try await mesh["us"].policies.enrol(mesh.namespace, inSeries: series + 1, regions: mesh.names)
      await mesh["us"].broker.policyUpdater.policiesChanged(mesh.namespace)
      try await producer.send(1) { $0.replicateTo = ["us"] }
      try await producer.send(1)
      await wait(for: 3, in: [mesh["eu"]])
      #expect(try await marks(mesh)["eu"] == .partialMessage)
    }
  }

  @Test(arguments: ["eu", "ap"]) func aLateTransactionMarksIfNoConfirmationWouldFindIt(region: String) async throws {
    try await with(GeoMesh.triangle) { mesh, _ in
      try await failOver(mesh, to: "eu")
      try await TestProducer("eu", to: name, in: mesh["eu"]).send(1)
      await wait(for: 3, in: mesh.regions)
      let topic = try await mesh[region].broker.topics.existingTopic(name)
      let (origin, last) = try #require(await topic.perform { $0.watermarks.first { $0.key.region == "us" } })
      func isMarked(beyondStart offset: Int64, isHidden: Bool = false) async -> Bool {
        await topic.perform {
          $0.marks.willStore(
            at: Position(ledgerID: last.ledgerID, entryID: last.entryID + offset), of: origin, epoch: 1,
            isOvertaken: true, isTransactional: true, isHidden: isHidden)
          return $0.marks.notice != nil
        }
      }
      #expect(await !isMarked(beyondStart: 0, isHidden: true))
      #expect(await isMarked(beyondStart: 1) == (region == "eu"))
      #expect(await isMarked(beyondStart: 0))
    }
  }

  @Test(arguments: [Int64(-1), 0, 1]) func aRivalsAcknowledgementRaisesTheConsumerAndMarks(range: Int64) async throws {
    try await with { mesh, _ in
      let broker = mesh["us"].broker
      let topic = try await broker.topics.existingTopic(name)
      let subscription = try await topic.subscriptions.open("s", initial: .earliest, properties: [:])
      await topic.perform {
        let ledger = $0.log.lastConfirmed.ledgerID + range << 33
        subscription.replica?.idFloor.raise(to: MessageIDLevel(epoch: 1, ledgerID: ledger))
      }
      var spec = SubscribeSpec(
        subscription: "s", type: .exclusive, options: ConsumerOptions(consumerID: 1, name: "c"), isDurable: true,
        initial: .earliest, rollbackSeconds: 0, isReplicated: true, properties: [:])
      _ = try await broker.idResolver.prepareIDs(for: &spec, on: .persistent(topic))
      let consumer = try await LoadedTopic.persistent(topic).subscribe(spec, sink: SilentSink())
      #expect(consumer.options.idEpoch == (range == 0 ? 1 : 2))
      await eventually { try await marks(mesh)["us"] == (range == 0 ? nil : .rivalActivation) }
    }
  }

  @Test func aRefillOfTheActiveRegionEndsTheSeriesEvenInAStandbyThatMissedIt() async throws {
    try await with(GeoMesh.triangle) { mesh, _ in
      try await mesh.kill("ap")
      try await mesh.refill("us", topic: name, replaces: true)
      try await mesh.kill("us")
      try await mesh.restart("ap")
      #expect(try await marks(mesh) == ["eu": .refill])
      try await failOver(mesh, to: "ap")
      #expect(try await mesh["ap"].policies.policies(for: mesh.namespace).home?.series == nil)
    }
  }

  @Test func aForcedFailoverMarksTheRegionsThatGetMessagesOutOfOrder() async throws {
    try await with(GeoMesh.triangle) { mesh, producer in
      try await mesh.cut("us", "ap")
      try await producer.send(1)
      await wait(for: 3, in: [mesh["eu"]])
      try await mesh.cut("us", "eu")
      try await producer.send(1)
      try await mesh.kill("us")
      try await failOver(mesh, to: "eu")
      try await TestProducer("eu", to: name, in: mesh["eu"]).send(1)
      await wait(for: 3, in: [mesh["ap"]])
      #expect(try await marks(mesh) == ["ap": .missingMessages])
      try await mesh.heal("us", "eu")
      try await mesh.restart("us")
      await wait(for: 5, in: [mesh["eu"]])
      #expect(try await marks(mesh)["eu"] == .lateMessage)
    }
  }

  @Test(arguments: [SeriesMark.Reason.deletion, .truncation, .gap, .unreplicatedSubscription, .notEnrolled, .refill])
  func aChangeToOneCopyMarksItsRegion(reason: SeriesMark.Reason) async throws {
    try await with { mesh, _ in
      let topic = try await mesh["eu"].broker.topics.existingTopic(name)
      switch reason {
      case .deletion:
        try await mesh["eu"].broker.deleter.deleteTopic(name, force: true)
        try await mesh["eu"].broker.topics.open(name)
      case .truncation: try await topic.maintenance.truncate()
      case .refill: try await mesh.refill("eu", topic: name, replaces: true)
      case .gap:
        try await topic.recordGaps(
          [.init(from: .earliest, through: Position(ledgerID: 1, entryID: 1), recordedAtMs: 1, reason: .lost)],
          from: "us")
      case .notEnrolled:
        let copy = try await mesh["eu"].policies.policies(for: mesh.namespace)
        try await mesh.rebuild("eu") { $0 = copy }
      default: _ = try await topic.subscriptions.open("s", initial: .earliest, properties: [:], isExempt: true)
      }
      #expect(try await marks(mesh)["eu"] == reason)
    }
  }
}
