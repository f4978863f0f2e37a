import AdminAPI
import EventLoops
import GeoReplication
import PulsarWire
import Schemas
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Catalog
@testable import Topics

/// A namespace that is protected in `eu`.
@Suite(.oneCore, .virtualTime) struct ProtectionTests {
  private let topic: TopicName

  init() throws { topic = try GeoPair.topic("t") }

  private func protect(_ region: GeoRegion) async throws {
    try await region.policies.updateNamespace(topic.namespace) { $0.protection = NamespaceProtection(keepSeconds: 30) }
    await region.broker.policyUpdater.policiesChanged(topic.namespace)
  }

  /// Both regions retain five messages, in `eu` in a closed ledger.
  private func withPair(unloads: Bool = false, _ body: (GeoPair) async throws -> Void) async throws {
    let configure: @Sendable (inout BrokerConfiguration) -> Void = {
      $0.retentionCheckInterval = .seconds(1)
      if unloads { $0.topicIdleUnloadTime = .seconds(2) }
    }
    try await GeoPair.with(
      configureUS: configure, configureEU: configure,
      body: { pair in
        try await protect(pair.eu)
        try await retain(true, in: pair.eu)
        try await TestProducer("app", to: topic, in: pair.us).send(5)
        await eventually { try await pair.eu.stored(topic).count == 5 }
        try await pause(for: .seconds(3))
        try await pair.eu.broker.operations.unloadTopic(topic)
        try await body(pair)
      })
  }

  private func retain(_ isOn: Bool, in region: GeoRegion) async throws {
    try await region.policies.updateNamespace(topic.namespace) {
      $0.retentionPolicies = isOn ? RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1) : .init()
    }
  }

  /// Does not load the topic.
  private func hasMessages(in region: GeoRegion, after seconds: Int64) async throws -> Bool {
    try await pause(for: TimeAmount.seconds(seconds))
    let log = try await StoredLog.read(name: topic.storagePath, metadata: region.policies.metadata)
    return try #require(log).totalSize > 0
  }

  private func expectRefusal(_ location: SourceLocation = #_sourceLocation, _ body: () async throws -> Void) async {
    let error = await #expect(throws: BrokerError.self, sourceLocation: location) { try await body() }
    #expect(error?.code == .namespaceProtected, sourceLocation: location)
  }

  @Test(arguments: [false, true])
  func eachWrongRetentionGetsTheWholeDelayThroughARestart(unloads: Bool) async throws {
    try await withPair(unloads: unloads) { pair in
      try await retain(false, in: pair.eu)
      #expect(try await hasMessages(in: pair.eu, after: 20))
      try await retain(true, in: pair.eu)
      #expect(try await hasMessages(in: pair.eu, after: 15))
      try await retain(false, in: pair.eu)
      #expect(try await hasMessages(in: pair.eu, after: 20))
      try await pair.eu.stop()
      try await pair.eu.start()
      #expect(try await hasMessages(in: pair.eu, after: 6))
      #expect(try await !hasMessages(in: pair.eu, after: 15))
    }
  }

  @Test(arguments: [false, true])
  func aTruncationTakesEffectLaterUnlessItIsUndone(isUndone: Bool) async throws {
    try await withPair(unloads: true) { pair in
      let eu = pair.eu.broker
      try await eu.subscriptions.createSubscription("s", on: topic, at: .latest)
      try await eu.operations.truncateTopic(topic)
      try await eu.operations.unloadTopic(topic)
      #expect(try await hasMessages(in: pair.eu, after: 25))
      if isUndone {
        try await eu.subscriptions.resetCursor("s", on: topic, toTimestampMs: 0)
        try await eu.subscriptions.skipAll(of: "s", on: topic)
      }
      #expect(try await hasMessages(in: pair.eu, after: 40) == isUndone)
    }
  }

  @Test func aResetAfterTheTruncatedLedgersUndoesTheTruncation() async throws {
    try await withPair(unloads: true) { pair in
      let eu = pair.eu.broker
      try await eu.operations.truncateTopic(topic)
      try await eu.subscriptions.createSubscription("s", on: topic, at: .latest)
      try await eu.subscriptions.resetCursor("s", on: topic, toTimestampMs: WallClock.nowMs())
      try await eu.subscriptions.deleteSubscription("s", on: topic, force: true)
      try await eu.operations.unloadTopic(topic)
      #expect(try await hasMessages(in: pair.eu, after: 65))
    }
  }

  /// The operator undoes the truncation in the new active region, while the region that truncated is down.
  @Test(arguments: [false, true], [(false, false), (true, false), (false, true), (true, true)])
  func aFailoverCancelsATruncationEvenIfItsRegionLearnsOfItLate(failsOver: Bool, mode: (Bool, Bool)) async throws {
    let (unloads, unprotects) = mode
    try await withPair(unloads: unloads) { pair in
      try await pair.eu.broker.operations.truncateTopic(topic)
      try await pair.eu.stop()
      if failsOver {
        var home = NamespaceHome()
        (home.epoch, home.region, home.address, home.sinceMs) = (
          1, "us", pair.us.broker.ports.address, WallClock.nowMs()
        )
        _ = try await pair.us.broker.failover.store(home, of: topic.namespace)
      }
      try await pair.us.stop()
      try await pause(for: TimeAmount.seconds(60))
      try await pair.eu.start()
      if unprotects { try await pair.eu.policies.updateNamespace(topic.namespace) { $0.protection = nil } }
      #expect(try await hasMessages(in: pair.eu, after: 60))
      try await pair.us.start()
      #expect(try await hasMessages(in: pair.eu, after: 90) == failsOver)
    }
  }

  @Test func anInactiveTopicGoesOnlyAfterUnprotect() async throws {
    try await withPair(unloads: true) { pair in
      for region in [pair.us, pair.eu] {
        try await retain(false, in: region)
        try await region.policies.updateNamespace(topic.namespace) {
          $0.inactiveTopicPolicies = InactiveTopicPolicies(
            inactiveTopicDeleteMode: "delete_when_no_subscriptions", maxInactiveDurationSeconds: 1,
            deleteWhileInactive: true)
        }
      }
      #expect(try await hasMessages(in: pair.eu, after: 15))
      try await pair.eu.policies.updateNamespace(topic.namespace) { $0.protection = nil }
      await eventually { try await !pair.eu.broker.catalog.exists(topic) }
    }
  }

  @Test(arguments: [false, true]) func refusesEveryDeletion(force: Bool) async throws {
    try await withPair { pair in
      let (eu, parts) = (pair.eu.broker, try GeoPair.topic("parts"))
      try await eu.creator.createPartitionedTopic(parts, partitions: 2)
      try await eu.operations.compactTopic(topic)
      await expectRefusal { try await eu.deleter.deleteTopic(topic, force: force) }
      await expectRefusal { try await eu.deleter.deleteTopic(parts.partition(0), force: force) }
      await expectRefusal { try await eu.deleter.deletePartitionedTopic(parts, force: force) }
      await expectRefusal { try await eu.deleter.deleteNamespace(topic.namespace, force: force) }
      await expectRefusal { try await eu.policies.mark(.namespace(topic.namespace)) }
      await expectRefusal { try await eu.deleter.deleteTenant(topic.namespace.tenant, force: force) }
      await expectRefusal { try await eu.subscriptions.deleteSubscription("__compaction", on: topic, force: force) }
      for region in [pair.us, pair.eu] {
        await expectRefusal { try await region.broker.schemas.deleteSchema(of: topic, force: force) }
        await expectRefusal {
          _ = try await region.broker.globalDeleter.deleteInAllRegions(topic, isPartitioned: false, force: force)
        }
        #expect(try await region.stored(topic).count == 5)
      }
    }
  }

  @Test func aRegionThatCouldNotBeAskedRefusesLater() async throws {
    try await withPair { pair in
      let (us, typed) = (pair.us.broker, try GeoPair.topic("typed"))
      try await us.schemas.postSchema(SchemaDefinition(type: .string, data: []), to: typed)
      await eventually { try await pair.eu.broker.schemas.schemaVersions(of: typed).count == 1 }
      try await pair.eu.stop()
      try await us.schemas.deleteSchema(of: typed, force: true)
      try await us.schemas.postSchema(SchemaDefinition(type: .int32, data: []), to: typed)
      _ = try await us.globalDeleter.deleteInAllRegions(topic, isPartitioned: false, force: true)
      try await pair.eu.start()
      await eventually {
        try await us.context.loader.deletions.refresh(topic)?.all.last?.targets.map(\.outcome) == [.protected]
      }
      await eventually {
        try await pair.eu.broker.schemas.schemaVersions(of: typed).map(\.schema.type) == [.string, .int32]
      }
      try await TestProducer("new", to: topic, in: pair.us).send(1)
      await eventually { try await pair.eu.stored(topic).count == 6 }
    }
  }

  @Test func theCheckPassesThroughRelays() async throws {
    try await GeoMesh.with(GeoMesh.chain) { mesh in
      try await protect(mesh["eu"])
      try await TestProducer("app", to: topic, in: mesh["us"]).send(1)
      await eventually { try await mesh["eu"].stored(topic).count == 1 }
      await expectRefusal {
        _ = try await mesh["us"].broker.globalDeleter.deleteInAllRegions(topic, isPartitioned: false, force: true)
      }
    }
  }
}
