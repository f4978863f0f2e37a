@testable import Catalog
import EventLoops
import Failover
import MetadataStore
import PulsarClient
import Statistics
import Subscriptions
import TestSupport
import Testing
import TopicLog
@testable import Topics
import Transport

@testable import Broker

/// Failover between real regions.
@Suite(.oneCore, .virtualTime) struct RegionFailoverTests {
  private let topic: TopicName
  private var namespace: NamespaceName { topic.namespace }

  init() throws { topic = try GeoPair.topic("moving") }

  private func coordinator(_ regions: [GeoRegion]) -> FailoverCoordinator {
    var sites: [String: any FailoverSite] = [:]
    for region in regions { sites[region.name] = region.broker.failover }
    return FailoverCoordinator(namespace, sites: sites)
  }

  /// Forced if there are no other regions.
  private func failOver(to target: GeoRegion, from others: GeoRegion..., holds: Bool = false) async throws {
    var options = FailoverCoordinator.Options()
    (options.isForced, options.holds) = (others.isEmpty, holds)
    options.address = BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://127.0.0.1:\(target.port)"))
    _ = try await coordinator(others + [target]).run(to: target.name, options)
  }

  private func cut(_ pair: GeoPair, _ isCut: Bool) async throws {
    for relay in [pair.toEU, pair.toUS] {
      try await relay.setRefusing(isCut)
      if isCut { try await relay.reset() }
    }
  }

  private func expectFenced(_ region: GeoRegion) async {
    let producer = TestProducer("fenced", to: topic, in: region)
    try? await producer.send(1, within: .seconds(1))
    #expect(producer.acknowledged == 0)
  }

  /// `us` is active, and has the messages 0 to 11 of producer `p`, of which `eu` has the first five. The link is cut.
  private func diverge(_ pair: GeoPair) async throws {
    try await failOver(to: pair.us, from: pair.eu)
    let producer = TestProducer("p", to: topic, in: pair.us)
    try await producer.send(5)
    await eventually { try await pair.eu.stored(topic).count == 5 }
    try await cut(pair, true)
    try await producer.send(7)
  }

  private func divergence(_ pair: GeoPair) async throws -> [TopicDivergence] {
    try await pair.us.broker.failover.divergence(of: namespace, cuts: pair.eu.broker.failover.cuts(of: namespace))
  }

  @Test func aClientRetriesAPartitionThatOnlyTheLostRegionHas() async throws {
    try await GeoPair.with { pair in
      func refusal(of name: TopicName, in region: GeoRegion, creates: Bool = true) async -> BrokerError.Kind? {
        do {
          _ = try await region.broker.topics.clientTopic(name, createIfMissing: creates)
          return nil
        } catch { return BrokerError.wrap(error).kind }
      }
      let partition: TopicName = topic.partition(2)
      try await failOver(to: pair.us, from: pair.eu)
      #expect(await refusal(of: partition, in: pair.us) == .topicNotFound)
      try await cut(pair, true)
      try await pair.us.broker.creator.createPartitionedTopic(topic, partitions: 3)
      try await TestProducer("p", to: partition, in: pair.us).send(1)
      try await failOver(to: pair.eu)
      #expect(await refusal(of: partition, in: pair.eu) == .notReady)
      #expect(await refusal(of: partition, in: pair.eu, creates: false) == .topicNotFound)
      await eventually {
        _ = await refusal(of: partition, in: pair.eu)
        return pair.eu.broker.topics.missingTopics()?.map(\.topic) == [partition]
      }
      #expect(try await pair.eu.broker.resolver.partitionedMetadata(of: topic) == nil)
      try await cut(pair, false)
      try await TestProducer("moved", to: partition, in: pair.eu).send(1, within: .seconds(120))
      #expect(pair.eu.broker.topics.missingTopics() == nil)
      await eventually { try await pair.eu.stored(partition).count == 2 }
    }
  }

  @Test func aTopicThatIsPartitionedInOneRegionBlocksTheLinkUntilOneCopyIsDeleted() async throws {
    try await GeoPair.with { pair in
      try await failOver(to: pair.us, from: pair.eu)
      try await cut(pair, true)
      try await pair.us.broker.creator.createPartitionedTopic(topic, partitions: 2)
      try await TestProducer("lost", to: topic.partition(0), in: pair.us).send(1)
      try await failOver(to: pair.eu)
      try await TestProducer("kept", to: topic, in: pair.eu).send(3)
      try await cut(pair, false)
      await eventually { await pair.link(from: pair.us)?.reason.contains("only in the source: delete") == true }
      await eventually { await pair.link(from: pair.eu)?.reason.contains("only in the destination: delete") == true }
      try await pair.us.broker.deleter.deletePartitionedTopic(topic, force: true)
      await eventually(within: .seconds(120)) { try await pair.us.stored(topic).count == 3 }
    }
  }

  @Test func aTerminatedCopyStoresTheMessagesOfTheActiveRegion() async throws {
    try await GeoPair.with { pair in
      try await failOver(to: pair.us, from: pair.eu)
      try await TestProducer("before", to: topic, in: pair.us).send(1)
      _ = try await pair.us.broker.operations.terminateTopic(topic)
      try await failOver(to: pair.eu, from: pair.us)
      try await TestProducer("after", to: topic, in: pair.eu).send(2)
      await eventually { try await pair.us.stored(topic).count == 3 }
      try await failOver(to: pair.us, from: pair.eu)
      await expectFenced(pair.us)
      #expect(try await pair.us.stored(topic).map(\.id) == ["before/0", "after/0", "after/1"])
    }
  }

  @Test func aSkipByAnOperatorIsNoLossOfTheStandby() async throws {
    try await GeoPair.with { pair in
      let producer = TestProducer("p", to: topic, in: pair.us)
      try await producer.send(1)
      await eventually { await pair.link(from: pair.us)?.behindMessages == 0 }
      _ = try await pair.eu.broker.operations.terminateTopic(topic)
      try await producer.send(1)
      await eventually { await pair.link(from: pair.us)?.state == .blocked }
      try await pair.us.broker.subscriptions.skip(1, of: "pulsar.repl.eu", on: topic)
      await eventually { await pair.link(from: pair.us)?.gapRecords?.map(\.gap.reason) == [.skipped] }
      let loaded: Topic = try await pair.us.broker.topics.existingTopic(topic)
      let reasons: [String] = await loaded.eventLoop.perform { StandbyCopy.losses(of: loaded).map(\.reason) }
      #expect(reasons.isEmpty)
    }
  }

  @Test func threeActiveRegionsAreDrainedBeforeTheActivation() async throws {
    try await TemporaryDirectory.with { directory in
      let (authority, names) = (try CertificateAuthority(), ["us", "ap", "eu"])
      var all: [GeoRegion] = []
      for name in names { all.append(try await GeoRegion(name, in: directory, authority: authority)) }
      let (us, ap, eu) = (all[0], all[1], all[2])
      var policies = NamespacePolicies(replicationClusters: names)
      policies.retentionPolicies = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
      let relay = try await TCPRelay.start(to: eu.tlsPort, delay: .milliseconds(100))
      for region in all {
        try await region.start()
        for other in all where other !== region {
          try await region.know(other, through: region === ap && other === eu ? relay.port : nil)
        }
        try await region.policies.createTenant("demo", TenantInfo(allowedClusters: names))
        try await region.policies.createNamespace(namespace, policies)
      }
      for region in all { try await TestProducer(region.name, to: topic, in: region).send(100) }
      #expect(try await eu.stored(topic).count < 300)
      try await failOver(to: eu, from: us, ap)
      #expect(try await eu.stored(topic).count == 300)
      for region in [us, ap] { await expectFenced(region) }
      // A region that the command does not reach learns the record over its links.
      _ = try await coordinator([eu]).release()
      try await TestProducer("released", to: topic, in: ap).send(1)
      #expect(ap.broker.resolver.homeEpoch(of: namespace) == 2)
      try await relay.stop()
      for region in all { try await region.end() }
    }
  }

  private func withClient(of region: GeoRegion, _ body: (PulsarClient) async throws -> Void) async throws {
    let client = try PulsarClient(serviceURL: "pulsar://127.0.0.1:\(region.port)")
    do { try await body(client) } catch {
      await client.close()
      throw error
    }
    await client.close()
  }

  @Test func aMovedProducerIsNotJudgedByItsPredecessor() async throws {
    try await GeoPair.with { pair in
      try await TestProducer("shop", to: topic, in: pair.eu).send(200)
      try await withClient(of: pair.us) { client in
        var configuration = ProducerConfiguration()
        configuration.name = "shop"
        let producer = try await client.producer(topic: "\(topic)", configuration: configuration)
        try await failOver(to: pair.eu, from: pair.us)
        var message = Message("first")
        message.sequenceID = 0
        for _ in 0..<2 { try await producer.send(message) }
        #expect(try await pair.eu.stored(topic).count == 201)
      }
    }
  }

  /// As the Java and C++ clients do for a message that was being processed during a move. The Swift client drops such IDs.
  private func acknowledgeForeignID(in region: GeoRegion) async throws {
    let loaded = try await region.broker.topics.existingTopic(topic)
    let count: Int = try await loaded.onLoop { local -> Int in
      guard let subscription = local.subscriptions["s"], let consumer = subscription.consumers.first else { return 0 }
      _ = subscription.acknowledgeCumulative(consumer, Acknowledgement(Position(ledgerID: 1, entryID: 0)))
      return 1
    }
    #expect(count == 1)
  }

  /// A consumer moves to the region with the lower IDs during a cut, after `rounds` earlier round trips.
  @Test(arguments: [(0, false), (0, true), (2, true)])
  func aConsumerThatOvertakesItsReportGetsHigherIDs(rounds: Int, isForced: Bool) async throws {
    try await GeoPair.with { pair in
      let regions = [pair.us, pair.eu].sorted {
        LedgerNumbers.range(incarnation: $0.broker.configuration.incarnation).lowerBound
          > LedgerNumbers.range(incarnation: $1.broker.configuration.incarnation).lowerBound
      }
      for region in regions {
        try await LedgerNumbers.begin(
          incarnation: region.broker.configuration.incarnation, in: region.broker.context.metadata)
      }
      try await TestProducer("p", to: topic, in: pair.us).send(20)
      await eventually { try await pair.eu.stored(topic).count == 20 }
      var (configuration, acknowledged) = (ConsumerConfiguration(), Int64(0))
      (configuration.initialPosition, configuration.replicateSubscriptionState) = (.earliest, true)
      for step in 0...2 * rounds + 1 {
        // Virtual time for the report.
        try await pause(for: .seconds(2))
        if step == 2 * rounds { try await cut(pair, true) }
        try await withClient(of: regions[step % 2]) { client in
          let consumer = try await client.consumer(topic: "\(topic)", subscription: "s", configuration: configuration)
          if step > 2 * rounds {
            try await acknowledgeForeignID(in: regions[1])
            try await isForced ? failOver(to: regions[1]) : cut(pair, false)
          }
          var message: ReceivedMessage
          repeat {
            message = try #require(try await consumer.receive(timeout: .seconds(60)))
          } while message.id.ledgerID < acknowledged
          try await consumer.acknowledgeCumulativeAndWait(message)
          acknowledged = message.id.ledgerID
        }
      }
      #expect(acknowledged >> 53 == rounds + 1)
    }
  }

  @Test func aDrainThatCannotFinishIsCancelled() async throws {
    try await GeoPair.with { pair in
      try await diverge(pair)
      #expect(try await pair.us.broker.failover.facts(of: namespace, to: "eu").topics.map(\.name) == ["\(topic)"])
      await #expect(throws: FailoverError.self) { try await failOver(to: pair.eu, from: pair.us) }
      for region in [pair.us, pair.eu] { await expectFenced(region) }
      #expect(try await coordinator([pair.us, pair.eu]).cancel().home.epoch == 1)
      try await TestProducer("again", to: topic, in: pair.us).send(1)
    }
  }

  @Test(arguments: [false, true])
  func aRestartedRegionAsksBeforeItAdmitsProducers(wasOnlyActive: Bool) async throws {
    try await GeoPair.with(delay: .milliseconds(75)) { pair in
      if wasOnlyActive { try await failOver(to: pair.us, from: pair.eu) }
      try await pair.us.stop()
      try await failOver(to: pair.eu)
      try await pair.us.start()
      await expectFenced(pair.us)
      #expect(pair.us.broker.resolver.home(of: namespace).region == "eu")
    }
  }

  @Test func aRestartedRegionServesWithoutItsStandby() async throws {
    try await GeoPair.with { pair in
      try await failOver(to: pair.us, from: pair.eu)
      for region in [pair.eu, pair.us] { try await region.stop() }
      try await pair.us.start()
      #expect(pair.us.broker.router.clientAccess(to: namespace, for: .producer) != .serve)
      try await TestProducer("p", to: topic, in: pair.us).send(1)
    }
  }

  @Test func resendsAreDroppedAndLateMessagesDoNotHideNewOnes() async throws {
    try await GeoPair.with { pair in
      func published(in region: GeoRegion) async throws -> [UInt64] {
        try await region.stored(topic).filter { $0.replicatedFrom == nil }.map(\.sequence)
      }
      try await diverge(pair)
      try await failOver(to: pair.eu)
      let moved = TestProducer("p", to: topic, in: pair.eu)
      try await moved.send(6)
      #expect(try await published(in: pair.eu) == [5])
      try await cut(pair, false)
      await eventually {
        try await pair.eu.stored(topic).count == 13 && pair.us.broker.resolver.homeEpoch(of: namespace) == 2
      }
      try await pair.eu.broker.operations.unloadTopic(topic)
      try await moved.send(2)
      #expect(try await published(in: pair.eu) == [5, 6, 7])
      await eventually { try await divergence(pair).map { [$0.messages, $0.pendingMessages] } == [[7, 0]] }
      try await failOver(to: pair.us, from: pair.eu)
      try await TestProducer("p", to: topic, in: pair.us).send(10)
      #expect(try await published(in: pair.us).dropFirst(12) == [8, 9])
    }
  }

  @Test func aRegionThatMissedTheTakeoverForgetsItsProducers() async throws {
    try await GeoPair.with { pair in
      try await diverge(pair)
      try await failOver(to: pair.eu)
      _ = try await coordinator([pair.eu]).release()
      _ = try await coordinator([pair.us, pair.eu]).release()
      try await TestProducer("p", to: topic, in: pair.us).send(8)
      #expect(try await pair.us.stored(topic).last?.sequence == 7)
    }
  }

  @Test func activeRegionsMayShareAProducerName() async throws {
    try await GeoPair.with { pair in
      try await failOver(to: pair.us, from: pair.eu)
      _ = try await coordinator([pair.us, pair.eu]).release()
      try await TestProducer("p", to: topic, in: pair.us).send(5)
      await eventually { try await pair.eu.stored(topic).count == 5 }
      try await TestProducer("p", to: topic, in: pair.eu).send(5)
      #expect(try await pair.eu.stored(topic).count == 10)
    }
  }

  @Test(arguments: [false, true])
  func heldMessagesWaitUntilTheyAreDeliveredOrDiscarded(discards: Bool) async throws {
    try await GeoPair.with { pair in
      try await diverge(pair)
      try await TestProducer("unseen", to: GeoPair.topic("new"), in: pair.us).send(3)
      try await failOver(to: pair.eu, holds: true)
      try await pair.eu.stop()
      try await pair.eu.start()
      try await cut(pair, false)
      await eventually {
        try await pair.us.broker.topics.existingTopic(topic).perform {
          ($0.runningReplicators["eu"] as? any DrainableReplicator)?.stallReason?.contains("are held") == true
        } && pair.us.broker.resolver.homeEpoch(of: namespace) == 2
      }
      let found = try await divergence(pair)
      try #require(found.map(\.pendingMessages) == [7, 3])
      let page = try await pair.us.broker.failover.divergentEntries(of: topic, after: found[0].cut)
      #expect(page.entries.count == 7 && page.next == nil)
      #expect(try await pair.eu.stored(topic).count == 5)
      _ = try await coordinator([pair.us, pair.eu]).endHold(discarding: discards)
      try await failOver(to: pair.us, from: pair.eu)
      try await TestProducer("after", to: topic, in: pair.us).send(1)
      await eventually { try await pair.eu.stored(topic).last?.producer == "after" }
      #expect(try await pair.eu.stored(topic).count == (discards ? 6 : 13))
    }
  }

  @Test func onlyADestinationCanFenceARegion() async throws {
    try await GeoPair.with(namespaceInUS: { $0.replicationClusters = ["us"] }) { pair in
      let shared = try NamespaceName("demo/shared")
      var home = NamespaceHome()
      home.epoch = 1
      try await failOver(to: pair.eu)
      for region in [pair.us, pair.eu] {
        try await region.policies.createNamespace(shared, NamespacePolicies(replicationClusters: ["us", "eu"]))
      }
      _ = try await pair.eu.broker.failover.settle(home, of: shared)
      await eventually { pair.us.broker.resolver.homeEpoch(of: shared) == 1 }
      #expect(pair.us.broker.resolver.home(of: namespace) == NamespaceHome())
    }
  }
}
