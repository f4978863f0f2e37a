@testable import Topics
@testable import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Broker

/// What is stored is looked after and shown, also in topics that nobody has asked for since the broker started.
@Suite(.oneCore, .virtualTime) struct IdleTopicTests {
  private func publish(_ region: TestRegion, _ count: UInt64, to name: TopicName) async throws {
    let client = try await region.connect()
    try await client.producer(name.description)
    for sequence in 0..<count {
      try await client.send(
        SendCommand(producerID: 1, sequenceID: sequence), try WireClient.entry("m\(sequence)", sequence: sequence))
      _ = try await client.receipt()
    }
    try await client.close()
  }

  /// Runs `body` with a region that has been restarted after `prepare`.
  private func restarted(
    _ configure: (inout BrokerConfiguration) -> Void = { _ in }, _ prepare: (TestRegion) async throws -> Void,
    then body: (TestRegion) async throws -> Void
  ) async throws {
    try await TemporaryDirectory.with { directory in
      let before = try await TestRegion.start(in: directory)
      try await prepare(before)
      try await before.stop()
      let region = try await TestRegion.start(in: directory, configure)
      do {
        try await body(region)
      } catch {
        try? await region.stop()
        throw error
      }
      try await region.stop()
    }
  }

  @Test func aTopicWithoutClientsIsUnloadedAndKeepsItsBacklog() async throws {
    let (idle, busy) = (try TopicName("idle"), try TopicName("busy"))
    try await restarted({ $0.topicIdleUnloadTime = .seconds(1) }, { _ in }) { region in
      let broker = region.broker
      let client = try await region.connect()
      try await client.producer(busy.description)
      try await broker.subscriptions.createSubscription("s", on: idle, at: .earliest)
      try await publish(region, 3, to: idle)
      await eventually {
        await broker.statistics.idleTopicStats()[idle]?.subscriptions["s"]?.msgBacklog == 3
      }
      #expect(broker.topics.loadedTopics == [busy])
      #expect(try await broker.statistics.topicStats(idle).subscriptions["s"]?.msgBacklog == 3)
      try await client.close()
    }
  }

  @Test func theLeastRecentlyUsedTopicsAreUnloadedAboveTheLimit() async throws {
    let names = try ["a", "b", "c"].map { try TopicName($0) }
    try await restarted({ $0.maxLoadedTopics = 1 }, { _ in }) { region in
      for name in names { try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest) }
      await eventually { region.broker.topics.loadedTopics == [names[2]] }
    }
  }

  @Test func theLastTopicUsedStaysWhenTopicsWithClientsFillTheLimit() async throws {
    let idle = try ["a", "b", "c"].map { try TopicName($0) }
    let busy = try (0..<10).map { try TopicName("t\($0)") }
    try await restarted({ $0.maxLoadedTopics = 10 }, { _ in }) { region in
      var clients: [WireClient] = []
      for name in busy {
        clients.append(try await region.connect())
        _ = try await clients.last?.producer(name.description)
      }
      for name in idle { try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest) }
      await eventually { region.broker.topics.loadedTopics == [idle[2]] + busy }
      for client in clients { try await client.close() }
    }
  }

  @Test func aBacklogIsShownWithoutLoadingItsTopic() async throws {
    let name = try TopicName("t")
    try await restarted { region in
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      try await publish(region, 3, to: name)
    } then: { region in
      let broker = region.broker
      await eventually { await broker.statistics.idleTopicStats()[name]?.subscriptions["s"]?.msgBacklog == 3 }
      #expect(broker.topics.loadedTopics.isEmpty)
      let idle = try #require(await broker.statistics.idleTopicStats()[name])
      let loaded = try await broker.statistics.topicStats(name)
      #expect(idle.storageSize == loaded.storageSize && idle.backlogSize == loaded.backlogSize)
      #expect(await broker.statistics.idleTopicStats().isEmpty)
      try await broker.subscriptions.skip(1, of: "s", on: name)
      try await broker.operations.unloadTopic(name)
      #expect(await broker.statistics.idleTopicStats()[name]?.subscriptions["s"]?.msgBacklog == 2)
    }
  }

  @Test func messagesExpireAndAreTrimmedInATopicThatNobodyTouches() async throws {
    let name = try TopicName("t")
    try await restarted {
      $0.retentionCheckInterval = .milliseconds(100)
    } _: { region in
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      try await publish(region, 3, to: name)
    } then: { region in
      let broker = region.broker
      await eventually { await broker.statistics.idleTopicStats()[name]?.subscriptions["s"]?.msgBacklog == 3 }
      try await region.policies.updateNamespace(.publicDefault) { $0.messageTTLInSeconds = 1 }
      await eventually {
        let stats = await broker.statistics.idleTopicStats()[name]
        return stats?.subscriptions["s"]?.msgBacklog == 0 && stats?.storageSize == 0
      }
      await eventually { broker.topics.loadedTopics.isEmpty }
    }
  }

  @Test func aBacklogBeyondItsQuotaIsDroppedInATopicThatNobodyTouches() async throws {
    let name = try TopicName("t")
    try await restarted {
      $0.retentionCheckInterval = .milliseconds(100)
    } _: { region in
      try await region.broker.subscriptions.createSubscription("s", on: name, at: .earliest)
      try await publish(region, 8, to: name)
    } then: { region in
      let broker = region.broker
      await eventually { await broker.statistics.idleTopicStats()[name]?.subscriptions["s"]?.msgBacklog == 8 }
      let size = try #require(await broker.statistics.idleTopicStats()[name]?.backlogSize)
      try await region.policies.updateNamespace(.publicDefault) {
        $0.backlogQuotaMap[BacklogQuota.destinationStorage] = BacklogQuota(
          limitSize: size / 2, policy: .consumerBacklogEviction)
      }
      await eventually {
        (await broker.statistics.idleTopicStats()[name]?.subscriptions["s"]?.msgBacklog).map { 1...4 ~= $0 } ?? false
      }
    }
  }

  @Test func theBrokersQuotaIsShownOfATopicThatIsNotLoaded() async throws {
    let name = try TopicName("t")
    try await restarted {
      $0.retentionCheckInterval = .milliseconds(100)
      $0.backlogQuotaDefaultLimitBytes = 12_345
    } _: { region in
      try await region.broker.subscriptions.createSubscription("s", on: name)
    } then: { region in
      await eventually { await region.broker.statistics.idleTopicStats()[name]?.backlogQuotaLimitSize == 12_345 }
    }
  }

  @Test func whatNobodyHasUsedSinceTheStartIsDeleted() async throws {
    let (unused, subscribed) = (try TopicName("unused"), try TopicName("subscribed"))
    try await restarted {
      $0.retentionCheckInterval = .milliseconds(100)
      $0.brokerDeleteInactiveTopicsFrequency = .seconds(1)
    } _: { region in
      try await region.broker.creator.createTopic(unused)
      try await region.broker.subscriptions.createSubscription("s", on: subscribed)
    } then: { region in
      await eventually { try await region.broker.catalog.listTopics(in: .publicDefault) == [subscribed] }
      #expect(await region.broker.statistics.idleTopicStats()[unused] == nil)
    }
  }
}

@Suite(.oneCore) struct IdleTopicEpochTests {
  /// Whether a topic in us that last saw epoch 1 forgets its producers.
  private func forgets(at epoch: Int, active: String?, previous: String?) -> Bool {
    var (home, properties) = (NamespaceHome(), [String: Int64]())
    home.epoch = 1
    EpochEntry.write(home, cuts: [:], into: &properties)
    (home.epoch, home.region, home.previous) = (epoch, active, previous)
    return EpochEntry.hasMissedEpoch(before: home, local: "us", in: properties)
  }

  @Test func aTopicThatWasUnloadedThroughAFailoverForgetsItsProducers() {
    #expect(forgets(at: 3, active: "us", previous: "eu"))
    #expect(forgets(at: 3, active: "ap", previous: "eu"))
    #expect(forgets(at: 4, active: "us", previous: nil))
  }

  @Test func theNextEpochAndOneSkippedByTheActiveRegionKeepThem() {
    #expect(!forgets(at: 2, active: "us", previous: "eu"))
    #expect(!forgets(at: 2, active: "eu", previous: "us"))
    #expect(!forgets(at: 3, active: "us", previous: "us"))
    #expect(!forgets(at: 3, active: "us", previous: nil))
  }

  /// Whether a topic in us that entered the first of these records forgets its producers at the last.
  private func forgets(
    through homes: [NamespaceHome], logEpoch: Int64 = 1, isSnapshotComplete: Bool = true, trailMisses: Int = 0
  ) -> Bool {
    var (trail, properties) = (EpochTrail?.none, [String: Int64]())
    EpochEntry.write(homes[0], cuts: [:], into: &properties)
    properties[.logEpoch] = logEpoch
    for (old, new) in zip([NamespaceHome()] + homes, homes.dropLast(trailMisses)) {
      trail = EpochTrail.extending(trail, from: old, to: new, in: "us")
    }
    return EpochEntry.forgetsProducers(
      entering: homes[homes.count - 1], trail, local: "us", properties, isSnapshotComplete: isSnapshotComplete)
  }

  /// Odd epochs are active in us.
  private func home(_ epoch: Int, isForced: Bool = false) -> NamespaceHome {
    var home = NamespaceHome()
    let (active, other) = epoch % 2 == 1 ? ("us", "eu") : ("eu", "us")
    (home.epoch, home.sinceMs, home.region, home.previous) = (epoch, Int64(epoch), active, other)
    if isForced { home.takeover = .init(regions: [other], lateMessages: .deliver) }
    return home
  }

  @Test func theTrailTellsASleepingTopicWhetherItsRegionWasAway() {
    #expect(!forgets(through: [home(1), home(2), home(3), home(4)]))
    #expect(!forgets(through: [home(1), home(2), home(3, isForced: true), home(4), home(5)]))
    #expect(!forgets(through: [home(2, isForced: true), home(3), home(4)]))
    #expect(forgets(through: [home(1), home(2, isForced: true), home(3), home(4)]))
    #expect(forgets(through: [home(1), home(3), home(4)]))
    var rival = home(2, isForced: true)
    rival.sinceMs += 1
    #expect(forgets(through: [home(2), rival, home(3)]))
  }

  @Test func theTrailDoesNotAnswerForWhatItHasNotSeen() {
    let homes = [home(1), home(2), home(3)]
    #expect(forgets(through: homes, isSnapshotComplete: false))
    #expect(forgets(through: homes, logEpoch: 2))
    #expect(forgets(through: homes, trailMisses: 1))
  }
}
