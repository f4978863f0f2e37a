import Access
import EventLoops
import Failover
import Foundation
import GeoReplication
import Statistics
import TestSupport
import Testing
import TopicLog
import Transport

@testable import Broker
@testable import Catalog
@testable import Topics

/// Replicated topics that the regions unload because they are idle.
@Suite(.oneCore, .virtualTime) struct UnloadedTopicTests {
  private let topic: TopicName

  init() throws { topic = try GeoPair.topic("idle") }

  @Sendable private static func unloadSoon(_ configuration: inout BrokerConfiguration) {
    configuration.topicIdleUnloadTime = .seconds(2)
    configuration.retentionCheckInterval = .seconds(1)
  }

  /// Runs `body` when `us` has published ten messages and both regions have unloaded the topic.
  private func withUnloadedTopic(
    prepare: (GeoPair) async throws -> Void = { _ in }, body: (GeoPair, TestProducer) async throws -> Void
  ) async throws {
    try await GeoPair.with(
      configureUS: Self.unloadSoon, configureEU: Self.unloadSoon,
      body: { pair in
        try await prepare(pair)
        let producer = TestProducer("us", to: topic, in: pair.us)
        try await producer.send(10)
        await unloaded(in: pair.us, pair.eu)
        try await body(pair, producer)
      })
  }

  private func unloaded(in regions: GeoRegion..., sourceLocation: SourceLocation = #_sourceLocation) async {
    await eventually(sourceLocation: sourceLocation) {
      regions.allSatisfy { !$0.broker.directory.isPresent(topic) && $0.broker.idleTopics[topic]?.summary != nil }
    }
  }

  /// Requires that a condition is true at every moment of a period of virtual time.
  private func always(
    seconds: Int, sourceLocation: SourceLocation = #_sourceLocation, _ condition: () async throws -> Bool
  ) async throws {
    for step in 0..<seconds * 20 {
      let isTrue = try await condition()
      try #require(isTrue, "after \(step * 50) ms", sourceLocation: sourceLocation)
      try await pause(for: .milliseconds(50))
    }
  }

  /// The statistics of the topic while it is unloaded; nil while it is loaded.
  private func idleStats(in region: GeoRegion) async -> TopicStats? {
    await region.broker.statistics.idleTopicStats()[topic]
  }

  private func isCaughtUp(_ region: GeoRegion) async -> Bool {
    let lag = await region.replication.lag()
    return lag.links.map(\.behindMessages) == [0] && lag.links.map(\.topics) == [1]
      && lag.namespaces.map(\.behindMessages) == [0] && lag.namespaces.map(\.topics) == [1]
  }

  private func setLinks(of pair: GeoPair, areUp: Bool) async throws {
    for relay in [pair.toEU, pair.toUS] {
      try await relay.setRefusing(!areUp)
      if !areUp { try await relay.reset() }
    }
  }

  private func change(_ regions: GeoRegion..., to change: @escaping @Sendable (inout NamespacePolicies) -> Void)
    async throws
  {
    for region in regions { try await region.policies.updateNamespace(topic.namespace) { change(&$0) } }
  }

  @Test func itStaysUnloadedAndCountsAsCaughtUp() async throws {
    try await withUnloadedTopic { pair, _ in
      let regions = [pair.us, pair.eu]
      for region in regions { await eventually { await isCaughtUp(region) } }
      try await always(seconds: 10) { !regions.contains { $0.broker.directory.isPresent(topic) } }
      for restarted in regions {
        try await restarted.stop()
        try await restarted.start()
        try await always(seconds: 5) { !regions.contains { $0.broker.directory.isPresent(topic) } }
        for region in regions { #expect(await isCaughtUp(region)) }
      }
      #expect(try await pair.eu.stored(topic).map(\.sequence) == Array(0..<10))
    }
  }

  @Test func laterMessagesOfEitherRegionArriveExactlyOnce() async throws {
    try await withUnloadedTopic { pair, inUS in
      let inEU = TestProducer("eu", to: topic, in: pair.eu)
      for producer in [inEU, inUS, inEU] {
        try await producer.send(5)
        await unloaded(in: pair.us, pair.eu)
      }
      for region in [pair.us, pair.eu] {
        #expect(sequences(try await region.stored(topic)) == ["us": Array(0..<15), "eu": Array(0..<10)])
        await eventually { await isCaughtUp(region) }
        #expect(await pair.link(from: region)?.gaps == 0)
      }
    }
  }

  @Test func aReplicationBacklogIsNeverReportedAsCaughtUp() async throws {
    try await withUnloadedTopic { pair, producer in
      func isNotCaughtUp() async -> Bool { await pair.link(from: pair.us)?.behindMessages ?? .max >= 5 }
      try await setLinks(of: pair, areUp: false)
      try await producer.send(5)
      try await always(seconds: 6, isNotCaughtUp)
      try await pair.us.broker.operations.unloadTopic(topic)
      try await always(seconds: 6, isNotCaughtUp)
      try await pair.us.stop()
      try await pair.us.start()
      try await always(seconds: 6, isNotCaughtUp)

      try await setLinks(of: pair, areUp: true)
      await eventually(within: .seconds(60)) { await isCaughtUp(pair.us) }
      #expect(try await pair.eu.stored(topic).map(\.sequence) == Array(0..<15))
      await unloaded(in: pair.us, pair.eu)
    }
  }

  enum Addition: CaseIterable { case namespace, topic, liftedDenial }

  @Test(arguments: Addition.allCases) func anAddedRegionGetsTheMessages(by addition: Addition) async throws {
    try await GeoPair.with(
      namespaceInUS: {
        ($0.replicationClusters, $0.replicationStartAt) = (["us"], .earliest)
        if addition == .liftedDenial { $0.residencyDeny = ["eu"] }
      }, configureUS: Self.unloadSoon, configureEU: Self.unloadSoon,
      body: { pair in
        func listEU() async throws {
          try await pair.us.policies.updateTopicPolicies(topic) { $0.replicationClusters = ["us", "eu"] }
        }
        try await TestProducer("us", to: topic, in: pair.us).send(10)
        if addition == .liftedDenial { try await listEU() }
        await unloaded(in: pair.us)
        #expect(try await !pair.eu.broker.catalog.exists(topic))
        switch addition {
        case .namespace: try await change(pair.us) { $0.replicationClusters = ["us", "eu"] }
        case .topic: try await listEU()
        case .liftedDenial: try await change(pair.us) { $0.residencyDeny = [] }
        }
        await unloaded(in: pair.us, pair.eu)
        await eventually { await isCaughtUp(pair.us) }
        #expect(try await pair.eu.stored(topic).map(\.sequence) == Array(0..<10))
      })
  }

  @Test func aRemovedRegionLeavesNoCursorAndGetsNothingMore() async throws {
    try await withUnloadedTopic { pair, producer in
      try await change(pair.us) { $0.replicationClusters = ["us"] }
      await eventually { pair.us.broker.idleTopics[topic]?.summary?.visitedMs ?? 0 > 0 }
      await eventually { pair.us.broker.inventory.idleUnservedCursors.isEmpty }
      #expect(await pair.us.replication.lag().namespaces.isEmpty)
      try await producer.send(5)
      let cursors = try await pair.us.broker.topics.existingTopic(topic).onLoop { $0.log.cursors.map(\.key) }
      #expect(!cursors.contains(Topic.replicatorCursorName("eu")))
      await unloaded(in: pair.us)
      #expect(try await pair.eu.stored(topic).count == 10)
    }
  }

  @Test(arguments: [false, true]) func aRebuiltRegionGetsTheMessagesAgain(afterRestart: Bool) async throws {
    try await TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      func start(_ name: String) async throws -> GeoRegion {
        let region = try await GeoRegion(name, in: directory, authority: authority, configureBroker: Self.unloadSoon)
        try await region.start()
        return region
      }
      func join(_ region: GeoRegion, to other: GeoRegion) async throws {
        try await region.know(other)
        try await region.policies.createTenant("demo", TenantInfo(allowedClusters: ["us", "eu"]))
        var policies = NamespacePolicies()
        (policies.replicationClusters, policies.replicationStartAt) = (["us", "eu"], .earliest)
        policies.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
        try await region.policies.createNamespace(topic.namespace, policies)
      }
      let (us, lost) = (try await start("us"), try await start("eu"))
      try await join(us, to: lost)
      try await join(lost, to: us)
      try await TestProducer("us", to: topic, in: us).send(10)
      await unloaded(in: us, lost)

      try await lost.end()
      try FileManager.default.removeItem(atPath: directory.file("eu"))
      if afterRestart {
        try await us.stop()
        try await us.start()
      }
      let eu = try await start("eu")
      try await join(eu, to: us)
      try await us.know(eu)
      await unloaded(in: us, eu)
      await eventually { await isCaughtUp(us) }
      #expect(try await eu.stored(topic).map(\.sequence) == Array(0..<10))
      for region in [us, eu] { try await region.end() }
    }
  }

  @Test func acknowledgementsOfAReplicatedSubscriptionArrive() async throws {
    try await withUnloadedTopic { pair in
      try await pair.us.broker.subscriptions.createSubscription("s", on: topic, at: .earliest, isReplicated: true)
    } body: { pair, _ in
      func waitForBacklog(of count: Int64, in region: GeoRegion) async {
        await eventually(within: .seconds(60)) { await idleStats(in: region)?.subscriptions["s"]?.msgBacklog == count }
      }
      await waitForBacklog(of: 10, in: pair.eu)
      try await pair.us.broker.subscriptions.skip(3, of: "s", on: topic)
      await waitForBacklog(of: 7, in: pair.eu)
      await unloaded(in: pair.us, pair.eu)

      // Acknowledgements that could not be sent load the topic when the link returns, even after a restart.
      try await setLinks(of: pair, areUp: false)
      try await pair.eu.broker.subscriptions.skip(3, of: "s", on: topic)
      await unloaded(in: pair.eu)
      #expect(pair.eu.broker.inventory.idleInventory()[topic.namespace]?.staleCopies == ["us": 1])
      try await pair.eu.stop()
      try await pair.eu.start()
      try await setLinks(of: pair, areUp: true)
      for region in [pair.us, pair.eu] { await waitForBacklog(of: 4, in: region) }
    }
  }

  @Test func messagesExpireAndRetentionEndsWithoutAClient() async throws {
    try await withUnloadedTopic { pair in
      for region in [pair.us, pair.eu] {
        try await region.broker.subscriptions.createSubscription("s", on: topic, at: .earliest)
      }
      try await change(pair.us, pair.eu) {
        $0.messageTTLInSeconds = 20
        $0.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: 1, retentionSizeInMB: -1)
      }
    } body: { pair, _ in
      let regions = [pair.us, pair.eu]
      for region in regions { #expect(await idleStats(in: region)?.subscriptions["s"]?.msgBacklog == 10) }
      for region in regions {
        await eventually { await idleStats(in: region)?.subscriptions["s"]?.msgBacklog == 0 }
        await eventually { await idleStats(in: region)?.storageSize ?? 0 > 0 }
      }
      for region in regions {
        await eventually(within: .seconds(90)) { await idleStats(in: region)?.storageSize == 0 }
      }
      await unloaded(in: pair.us, pair.eu)
      for region in regions {
        await eventually { await isCaughtUp(region) }
        #expect(await pair.link(from: region)?.gaps == 0)
      }
    }
  }

  private func replicateSubscription(_ pair: GeoPair) async throws {
    try await pair.us.broker.subscriptions.createSubscription("s", on: topic, at: .earliest, isReplicated: true)
  }

  private func failOver(to target: GeoRegion, from others: [GeoRegion]) async throws {
    var options: FailoverCoordinator.Options = FailoverCoordinator.Options()
    options.isForced = others.isEmpty
    options.address = BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(target.port)"))
    var sites: [String: any FailoverSite] = [:]
    for region in others + [target] { sites[region.name] = region.broker.failover }
    _ = try await FailoverCoordinator(topic.namespace, sites: sites).run(to: target.name, options)
  }

  /// Puts topics in the index that are never due.
  private func index(_ count: Int, _ profile: IdleProfile, _ summary: IdleSummary? = nil, in region: GeoRegion) throws {
    for number in 0..<count {
      region.broker.idleTopics.set(
        try GeoPair.topic("indexed-\(number)"), IdleTopics.Record(profile: profile, summary: summary, dueMs: nil))
    }
  }

  @Test(arguments: [false, true], [false, true])
  func aFailoverLoadsNoSettledTopic(isForced: Bool, deduplicates: Bool) async throws {
    try await withUnloadedTopic { pair in
      try await change(pair.us, pair.eu) { $0.deduplicationEnabled = deduplicates }
      try await replicateSubscription(pair)
    } body: { pair, producer in
      let regions: [GeoRegion] = [pair.us, pair.eu]
      for region in regions {
        let facts: FailoverFacts = try await region.broker.failover.facts(of: topic.namespace, to: "eu")
        #expect(facts.problems.isEmpty && facts.topics.map(\.hasRetention) == [true])
        #expect(facts.topics.first?.backlog?.messages == (region === pair.us ? 0 : nil))
      }
      if isForced { try await setLinks(of: pair, areUp: false) }
      try await failOver(to: pair.eu, from: isForced ? [] : [pair.us])
      try await always(seconds: 5) { !regions.contains { $0.broker.directory.isPresent(topic) } }
      guard isForced else {
        // The send times out.
        try? await producer.send(1, within: .seconds(1))
        #expect(producer.acknowledged == 10)
        return
      }
      // The late messages load the topic, which saves its cut first.
      try await producer.send(3)
      try await setLinks(of: pair, areUp: true)
      await eventually(within: .seconds(60)) {
        await isCaughtUp(pair.us) && pair.us.broker.resolver.homeEpoch(of: topic.namespace) == 1
      }
      let cuts: [FailoverCut] = try await pair.eu.broker.failover.cuts(of: topic.namespace)
      #expect(try await pair.us.broker.failover.divergence(of: topic.namespace, cuts: cuts).map(\.messages) == [3])
    }
  }

  /// Only a region that was left behind stores the two repeated sequence IDs.
  @Test(arguments: [false, true]) func aTopicWithDeduplicationSleepsThroughEpochs(isForced: Bool) async throws {
    try await withUnloadedTopic { pair, _ in
      let regions: [GeoRegion] = [pair.us, pair.eu]
      for (index, target) in [pair.eu, pair.us, pair.eu, pair.us].enumerated() {
        try await failOver(to: target, from: isForced && index == 0 ? [] : regions.filter { $0 !== target })
        try await always(seconds: 5) { !regions.contains { $0.broker.directory.isPresent(topic) } }
        for region in regions { await eventually { await isCaughtUp(region) } }
      }
      try await TestProducer("us", to: topic, in: pair.us).send(2)
      #expect(try await pair.us.stored(topic).count == (isForced ? 12 : 10))
    }
  }

  @Test func aSystemTopicStopsNeitherAFailoverNorARefill() async throws {
    try await withUnloadedTopic { pair, _ in
      let events: TopicName = try TopicName.changeEvents(of: topic.namespace)
      try await pair.us.broker.topics.open(events)
      let answer = try await pair.us.broker.refillSteps.performRefill(RefillStep(events, .describe(target: "eu")))
      #expect(answer.topic?.excludesTarget == true)
      let facts: FailoverFacts = try await pair.us.broker.failover.facts(of: topic.namespace, to: "eu")
      #expect(facts.topics.map(\.name) == [topic.description])
    }
  }

  @Test func uncheckedTopicsAreUnknownAndDoNotStopAForcedFailover() async throws {
    try await withUnloadedTopic { pair, _ in
      await eventually { await isCaughtUp(pair.eu) }
      try index(2005, IdleProfile(hasUnknownLag: true), in: pair.eu)
      #expect(await pair.eu.replication.lag().namespaces.map(\.behindMessages) == [nil])
      let facts: FailoverFacts = try await pair.eu.broker.failover.facts(of: topic.namespace, to: "us")
      #expect(facts.problems == ["1005 unloaded topics have not been checked"] && facts.uncheckedTopics == 1005)
      try await failOver(to: pair.eu, from: [])
    }
  }

  @Test(arguments: [false, true]) func aMissingCopyIsAGapUnlessItsDeletionWasAgreed(isAgreed: Bool) async throws {
    try await withUnloadedTopic { pair, producer in
      if isAgreed {
        try await change(pair.us, pair.eu) { $0.retentionPolicies = nil }
        for (region, seconds) in [(pair.us, 3600), (pair.eu, 1)] {
          try await change(region) {
            $0.inactiveTopicPolicies = InactiveTopicPolicies(
              inactiveTopicDeleteMode: "delete_when_no_subscriptions", maxInactiveDurationSeconds: seconds,
              deleteWhileInactive: true)
          }
        }
        await eventually(within: .seconds(60)) { try await !pair.eu.broker.catalog.exists(topic) }
        await unloaded(in: pair.us)
      } else {
        try await pair.eu.broker.deleter.deleteTopic(topic, force: true)
      }
      try await producer.send(1)
      await eventually { await isCaughtUp(pair.us) }
      #expect(await pair.link(from: pair.us)?.gaps == (isAgreed ? 0 : 1))
    }
  }

  @Test func aCopyThatWouldSkipKeepsTheTopicLoaded() async throws {
    try await withUnloadedTopic { pair, _ in
      try await pair.us.broker.subscriptions.createSubscription("s", on: topic, at: .earliest)
      try await pair.eu.broker.subscriptions.createSubscription("s", on: topic, at: .latest)
      try await pair.us.broker.subscriptions.setReplicated(true, subscription: "s", on: topic)
      try await always(seconds: 15) { pair.us.broker.directory.isLoaded(topic) }
      #expect(await pair.us.broker.inventory.loadedInventory().flatMap(\.inventory.copies).map(\.wouldSkip) == [true])
      try await pair.us.broker.subscriptions.skipAll(of: "s", on: topic)
      await unloaded(in: pair.us, pair.eu)
    }
  }

  @Test func unloadedTopicsReportTheirQuorum() async throws {
    try await withUnloadedTopic { pair, _ in
      func state() -> ReplicationQuorumStats? {
        pair.us.broker.inventory.idleInventory()[topic.namespace]?.quorums.first?.state
      }
      #expect(state() == nil)
      try await change(pair.us) { $0.replicationQuorum = ReplicationQuorum(regions: 2) }
      #expect(state()?.isInForce != true)
      await eventually { state()?.isInForce == true && state()?.refusesProducers == false }
      try await pair.us.policies.updateTopicPolicies(topic) { $0.replicationClusters = ["us"] }
      await eventually { state()?.refusesProducers == true }
    }
  }

  @Test(arguments: [false, true]) func aChangedSubscriptionIsNeverStoredAsSettled(isNew: Bool) async throws {
    try await withUnloadedTopic { pair in
      if !isNew { try await replicateSubscription(pair) }
    } body: { pair, _ in
      let broker: Broker = pair.us.broker
      func isStoredAsSettled() async throws -> Bool {
        let log: StoredLog = try #require(
          await StoredLog.read(name: topic.storagePath, metadata: broker.context.metadata))
        let policies: EffectivePolicies = try #require(broker.resolver.cachedEffectivePolicies(of: topic))
        return IdleTopic(log, idleSinceMs: 0).settledReplicas(policies) != nil
      }
      #expect(try await isStoredAsSettled())
      _ = try await broker.topics.existingTopic(topic)
      #expect(try await isStoredAsSettled() == isNew)
      if isNew { try await replicateSubscription(pair) }
      #expect(try await !isStoredAsSettled())
    }
  }

  @Test func loadedTopicsDoNotHideALoss() async throws {
    try await withUnloadedTopic { pair, _ in
      let broker: Broker = pair.eu.broker
      let lost: Set<OriginKey> = [OriginKey(region: "us", incarnation: pair.us.incarnation)]
      func holdOne() async throws { try await broker.holder.holdTopics(in: topic.namespace, among: .max, lost: lost) }
      for name in ["a", "b"] { try await TestProducer("eu", to: GeoPair.topic(name), in: pair.eu).send(1) }
      try index(3, IdleProfile(), in: pair.eu)
      await #expect(throws: BrokerError.self) { try await holdOne() }
      try index(3, IdleProfile(), IdleSummary(lastClosedMs: 7), in: pair.eu)
      try await holdOne()
      #expect(broker.holder.omittedThroughMs(in: topic.namespace) == 7 && broker.directory.isLoaded(topic))
      try await broker.holder.holdTopics(in: topic.namespace, among: 1, lost: lost)
      #expect(broker.holder.omittedThroughMs(in: topic.namespace) == nil)
    }
  }

  @Test func aboveTheLimitATopicIsNotLoadedForALinkThatIsDown() async throws {
    try await GeoPair.with(
      configureUS: { $0.maxLoadedTopics = 1 },
      body: { pair in
        try await setLinks(of: pair, areUp: false)
        for name in ["a", "b", "idle"] { try await TestProducer("us", to: GeoPair.topic(name), in: pair.us).send(1) }
        try await pair.us.broker.operations.unloadTopic(topic)
        let (broker, others) = (pair.us.broker, try ["a", "b"].map(GeoPair.topic))
        func requireLag() async throws {
          let behind = await pair.link(from: pair.us)?.behindMessages
          try #require(behind ?? .max >= 3)
        }
        try await always(seconds: 10) {
          // Requests keep the other topics loaded, and so the broker above its limit.
          for other in others { _ = try await broker.topics.existingTopic(other) }
          try await requireLag()
          return broker.directory.count == 2 && !broker.directory.isPresent(topic)
        }
        // Parking them makes room to load a topic that was closed before it could be parked.
        for (seconds, limit) in [(15, 2), (10, 1)] {
          try await always(seconds: seconds) {
            try await requireLag()
            return broker.directory.count <= limit
          }
        }
        #expect(await pair.link(from: pair.us)?.behindMessages == 3)
        try await setLinks(of: pair, areUp: true)
        for name in others + [topic] {
          await eventually(within: .seconds(60)) { try await pair.eu.stored(name).count == 1 }
        }
      })
  }

  @Test func theCaughtUpModeKeepsNoTopicLoadedThatItCannotDelete() async throws {
    try await withUnloadedTopic { pair in
      try await change(pair.us, pair.eu) {
        $0.inactiveTopicPolicies = InactiveTopicPolicies(
          inactiveTopicDeleteMode: "delete_when_subscriptions_caught_up", maxInactiveDurationSeconds: 60,
          deleteWhileInactive: true)
      }
    } body: { pair, _ in
      try await always(seconds: 10) { !pair.us.broker.directory.isPresent(topic) }
    }
  }

  @Test func summedTopicsReportTheAgeOfTheirBacklog() async throws {
    try await withUnloadedTopic(prepare: replicateSubscription) { pair, _ in
      try index(10_000, IdleProfile(), IdleSummary(), in: pair.us)
      let sum: TopicStats? = try await pair.us.broker.statistics.idleTopicStats()[GeoPair.topic("__unloaded__")]
      #expect((2...60).contains(sum?.oldestBacklogMessageAgeSeconds ?? -1))
    }
  }

  @Test func theReplicatedNamespacesFollowThePolicies() async throws {
    try await GeoPair.with(namespaceInUS: { $0.replicationClusters = ["us"] }) { pair in
      #expect(pair.us.policies.replicatedNamespaces().isEmpty)
      try await pair.us.policies.updateTopicPolicies(topic) { $0.replicationClusters = ["us", "eu"] }
      #expect(pair.us.policies.replicatedNamespaces() == [topic.namespace])
    }
  }
}
