import Catalog
import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Failover
@testable import Topics

/// Failovers of namespaces whose topics are unloaded. The tests count loads and requests.
@Suite(.oneCore, .virtualTime) struct LargeNamespaceTests {
  private let namespace: NamespaceName
  private let topics: [TopicName]

  init() throws {
    namespace = try NamespaceName(GeoPair.namespace)
    topics = try (0..<6).map { try GeoPair.topic("t\($0)") }
  }

  @Sendable private static func unloadSoon(_ configuration: inout BrokerConfiguration) {
    configuration.topicIdleUnloadTime = .seconds(2)
  }

  /// Each topic has two messages of `us`. The first also has a later one of `eu`.
  private func withUnloadedTopics(
    deduplicates: Bool = true, replicatesSubscriptions: Bool = true, _ body: (GeoPair) async throws -> Void
  ) async throws {
    try await GeoPair.with(
      configureUS: Self.unloadSoon, configureEU: Self.unloadSoon,
      body: { pair in
        for region in [pair.us, pair.eu] {
          try await region.policies.updateNamespace(namespace) { $0.deduplicationEnabled = deduplicates }
        }
        for topic in topics {
          try await TestProducer("us", to: topic, in: pair.us).send(2)
          try await pair.us.broker.subscriptions.createSubscription(
            "s", on: topic, at: .earliest, isReplicated: replicatesSubscriptions)
        }
        try await TestProducer("eu", to: topics[0], in: pair.eu).send(1)
        await unloaded(pair)
        try await body(pair)
      })
  }

  private func unloaded(_ pair: GeoPair) async {
    await eventually(within: .seconds(120)) {
      [pair.us.broker, pair.eu.broker].allSatisfy { broker in
        topics.allSatisfy {
          !broker.directory.isPresent($0) && broker.idleTopics[$0]?.profile.isReadyForFailover == true
        }
      }
    }
  }

  private func loads(_ pair: GeoPair) -> [Int64] {
    [pair.us, pair.eu].map { $0.broker.counters.current.topicLoads.times.count }
  }

  private func failOver(to target: GeoRegion, from others: [GeoRegion]) async throws {
    var options = FailoverCoordinator.Options()
    options.isForced = others.isEmpty
    options.address = BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(target.port)"))
    var sites: [String: any FailoverSite] = [:]
    for region in others + [target] { sites[region.name] = region.broker.failover }
    var coordinator = FailoverCoordinator(namespace, sites: sites)
    coordinator.onEvent = { if case .waiting(_, let reason) = $0, !others.isEmpty { Issue.record("\(reason)") } }
    _ = try await coordinator.run(to: target.name, options)
  }

  @Test(arguments: [false, true]) func aFailoverAndAFailbackNeitherLoadNorRecheck(deduplicates: Bool) async throws {
    try await withUnloadedTopics(deduplicates: deduplicates) { pair in
      // These are not stored, so a look at their metadata would remove them.
      for broker in [pair.us.broker, pair.eu.broker] {
        let profile = try #require(broker.idleTopics[topics[1]]?.profile)
        for number in 0..<3000 {
          broker.idleTopics.set(try GeoPair.topic("indexed-\(number)"), IdleTopics.Record(profile: profile, dueMs: nil))
        }
      }
      let before = loads(pair)
      try await failOver(to: pair.eu, from: [pair.us])
      try await failOver(to: pair.us, from: [pair.eu])
      #expect(loads(pair) == before)
      for region in [pair.us, pair.eu] { #expect(region.broker.idleTopics.totals[namespace]?.topics == 3006) }
    }
  }

  @Test func thePlanReadsUncheckedTopicsAndListsUnreplicatedSubscriptions() async throws {
    try await withUnloadedTopics(replicatesSubscriptions: false) { pair in
      let before = loads(pair)
      for topic in topics { pair.us.broker.indexer.recheckIdleTopic(topic) }
      let facts = try await pair.us.broker.failover.facts(of: namespace, to: "eu")
      #expect(facts.problems.isEmpty && facts.uncheckedTopics == nil && loads(pair) == before)
      #expect(facts.topics.flatMap(\.subscriptions).map(\.isReplicated) == topics.map { _ in false })
    }
  }

  @Test(arguments: [false, true]) func theTargetFindsTheUnloadedTopicsThatHoldProducers(onTopic: Bool) async throws {
    try await withUnloadedTopics { pair in
      let (eu, size) = (pair.eu.broker, BacklogQuota.destinationStorage)
      let quota = BacklogQuota(limitSize: 1, policy: .producerRequestHold)
      if onTopic {
        try await pair.eu.policies.updateTopicPolicies(topics[1]) { $0.backlogQuotaMap = [size: quota] }
      } else {
        try await pair.eu.policies.updateNamespace(namespace) { $0.backlogQuotaMap[size] = quota }
      }
      await unloaded(pair)
      // Topics without a backlog are not read, however many they are.
      var profile = try #require(eu.idleTopics[topics[1]]?.profile)
      profile.replicatedSubscriptions = 0
      for number in 0..<60 {
        let record = IdleTopics.Record(profile: profile, summary: IdleSummary(), dueMs: nil)
        eu.idleTopics.set(try GeoPair.topic("indexed-\(number)"), record)
      }
      let facts = await TopicGlance(at: [Standby(namespace: namespace, region: "eu")]).facts(around: eu)[0]
      let held: [String] = facts.admission?.holds(unlikeIn: [[:]]).map(\.topic) ?? []
      let expected: [String] = (onTopic ? [topics[1]] : topics).map(\.description)
      #expect(facts.problems.isEmpty && held == expected)
    }
  }

  @Test(arguments: [false, true]) func theDivergenceLoadsOnlyTopicsThatHaveOne(deduplicates: Bool) async throws {
    try await withUnloadedTopics(deduplicates: deduplicates) { pair in
      for relay in [pair.toEU, pair.toUS] {
        try await relay.setRefusing(true)
        try await relay.reset()
      }
      try await TestProducer("late", to: topics[2], in: pair.us).send(3)
      try await failOver(to: pair.eu, from: [])
      for relay in [pair.toEU, pair.toUS] { try await relay.setRefusing(false) }
      await eventually(within: .seconds(120)) { try await pair.eu.stored(topics[2]).count == 5 }
      await eventually { pair.us.broker.resolver.homeEpoch(of: namespace) == 1 }
      await unloaded(pair)

      let (us, eu, before) = (pair.us.broker, pair.eu.broker, loads(pair))
      let found = try await DivergenceScan(
        namespace, epoch: 1, active: eu.failover, lost: us.failover, lister: us.refill
      )
      .run()
      #expect(found?.map(\.topic) == ["\(topics[2])"] && found?.map(\.messages) == [3])
      // The loaded topic may report its subscription to `eu`.
      #expect(loads(pair)[0] == before[0] + 1 && loads(pair)[1] <= before[1] + 1)

      let stored = try await eu.failover.cuts(of: namespace)
      for topic in topics { _ = try await eu.topics.existingTopic(topic) }
      #expect(try await eu.failover.cuts(of: namespace) == stored && stored.count == topics.count)
      await #expect(throws: BrokerError.self) {
        try await eu.failover.answer(DivergenceRequest(epoch: 2, topics: topics), in: namespace)
      }
    }
  }

  @Test func aComparisonOfWatermarksLoadsNothingAndEndsAtItsDeadline() async throws {
    try await withUnloadedTopics { pair in
      let (us, eu, before) = (pair.us.broker.failover, pair.eu.broker.failover, loads(pair))
      // Only `us` has a watermark of `eu`, in the first topic.
      var comparison = WatermarkComparison(namespace: namespace, origins: ["eu"], target: eu)
      let complete = await comparison.complete(topics, in: us)
      #expect(!complete.contains(topics[0]) && !complete.isEmpty)
      #expect(loads(pair) == before)
      comparison.deadline = .now()
      #expect(await comparison.complete(topics, in: us).isEmpty)
    }
  }

  /// Finishes some topics in each request, which takes five seconds.
  private struct Region: DivergenceSite, RefillSite {
    let count: Int
    let finishes: Int
    let requests = NIOLockedValueBox(0)

    func answer(_ request: DivergenceRequest, in _: NamespaceName) async throws -> DivergenceAnswer? {
      requests.withLockedValue { $0 += 1 }
      try await pause(for: .seconds(5))
      var answer = DivergenceAnswer()
      answer.divergence = request.topics.prefix(finishes).map { TopicDivergence(topic: "\($0)", cut: .earliest) }
      answer.unfinished = Array(request.topics.dropFirst(finishes))
      return answer
    }

    func refillTopics(in _: NamespaceName, after: TopicName?) throws -> RefillListing {
      let numbers = (after.flatMap { Int($0.localName) }.map { $0 + 1 } ?? 0)..<count
      return RefillListing(
        stored: try numbers.prefix(RefillListing.pageSize).map { try GeoPair.topic("\($0)") }, loaded: [])
    }

    func refillState(of _: NamespaceName, to _: String) -> RefillState { RefillState(incarnation: 1) }
    func store(_: RefillOrder, in _: NamespaceName) -> RefillState { RefillState(incarnation: 1) }
    func removeOrder(_: Int64, in _: NamespaceName, restored _: String?) -> RefillState { RefillState(incarnation: 1) }
    func perform(_: [RefillStep], in _: NamespaceName) -> [RefillAnswer] { [] }
  }

  @Test func aScanTimesOutOnlyWithoutProgress() async throws {
    let (active, slow) = (Region(count: 0, finishes: 500), Region(count: 6000, finishes: 50))
    let found = try await DivergenceScan(namespace, epoch: 1, active: active, lost: slow, lister: slow).run()
    #expect(found?.count == 6000 && Set(found ?? []).count == 6000)
    #expect([active, slow].map { $0.requests.withLockedValue { $0 } } == [13, 121])

    let stuck = Region(count: 1, finishes: 0)
    await #expect(throws: FailoverError.self) {
      try await DivergenceScan(namespace, epoch: 1, active: active, lost: stuck, lister: stuck).run()
    }
  }

  @Test func onlyANewLowPostponesADeadline() {
    let start = NIODeadline.now()
    var deadline = ProgressDeadline(.seconds(30), now: start)
    let counts: [(seconds: Int64, remaining: Int?)] = [(10, 9), (20, 8), (40, 0), (45, 9), (49, 8), (50, nil)]
    let passed = counts.map { deadline.hasPassed(remaining: $0.remaining, now: start + .seconds($0.seconds)) }
    #expect(passed == [false, false, false, false, false, true])
  }

  @Test func theOrdersOfAnEarlierReleaseCoverTheNamespace() throws {
    for text in [#"{"cuts":{}}"#, #"{"divergence":{"cuts":{}}}"#] {
      switch try PolicyJSON.decode(FailoverOrder.self, from: Array(text.utf8), what: "order") {
      case .cuts(let topics), .divergence(_, let topics): #expect(topics == nil)
      default: Issue.record("\(text) became another order")
      }
    }
  }
}
