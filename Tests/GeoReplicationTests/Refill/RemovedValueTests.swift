import Catalog
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Failover
@testable import Subscriptions
@testable import Topics

/// `eu` has compacted away `us-1`, which `us-2` replaces. A consumer that got only `us-1` again would keep that old value.
@Suite(.oneCore, .virtualTime) struct RemovedValueTests {
  private struct Killed: Error {}

  /// - Parameter regions: those of `us-1`; empty for all.
  private func withRemovedValue(
    for regions: [String] = [], _ body: (GeoMesh, _ us: SubscriptionCopy, _ ap: SubscriptionCopy) async throws -> Void
  ) async throws {
    try await GeoMesh.with(["us-eu", "us-ap", "eu-ap"], relays: false) { mesh in
      let (us, eu, ap) = try (SubscriptionCopy(mesh["us"]), SubscriptionCopy(mesh["eu"]), SubscriptionCopy(mesh["ap"]))
      for (count, key) in zip(1..., ["other", "key", "key"]) {
        try await us.producer.send(1) { ($0.partitionKey, $0.replicateTo) = (key, count == 2 ? regions : []) }
        await eu.wait(entries: count)
        if count < 3 { try await eu.topic.onLoop { $0.log.endLedger() } }
      }
      await ap.wait(entries: regions.isEmpty ? 3 : 2)
      let compacted = try await eu.topic
      let removed = try await eu.position("us-1")
      try await compacted.compactor.compact()
      await eventually {
        try await compacted.snapshots.save()
        try await compacted.log.truncate()
        return await compacted.perform { $0.log.trimmedThrough } == removed
      }
      try await body(mesh, us, ap)
    }
  }

  @Test func aCopyPassesOnTheOriginsAcknowledgementOfARemovedValue() async throws {
    try await withRemovedValue { mesh, us, ap in
      try await mesh.cut("us", "ap")
      try await us.subscribe()
      for (acknowledged, backlog) in [(["us-0"], ["us-1", "us-2"]), (["us-1", "us-2"], [])] {
        try await us.acknowledge(Set(acknowledged))
        try await us.flush()
        try await SubscriptionCopy(mesh["eu"]).topic.subscriptionSync.flush(to: "ap")
        #expect(try await ap.backlog() == backlog)
      }
    }
  }

  @Test func aTableInAnotherRegionAcknowledgesARemovedValueToo() async throws {
    try await withRemovedValue { mesh, us, ap in
      try await us.subscribe()
      for region in ["eu", "ap"] { try await us.topic.subscriptionSync.flush(to: region) }
      try await mesh.cut("us", "ap")
      let subscription = try await ap.subscription
      try await ap.topic.onLoop { _ in subscription.replica?.readView(through: .earliest, nowMs: 0) }
      try await ap.acknowledge(["us-0"])
      try await ap.topic.subscriptionSync.flush(to: "eu")
      // It has passed its view, and must know that after a restart.
      try await mesh.restart("eu")
      try await ap.acknowledge(["us-1", "us-2"])
      await eventually { try await us.backlog() == [] }
    }
  }

  /// Returns the backlog that a `readCompacted` consumer starts with.
  private func backlog(ofTableIn copy: SubscriptionCopy, readsCompacted: Bool = true) async throws -> [String] {
    var options = ConsumerOptions(consumerID: 2, name: "table")
    options.wantsCompacted = readsCompacted
    let spec = SubscribeSpec(
      subscription: "s", type: .exclusive, options: options, isDurable: true, initial: .earliest, rollbackSeconds: 0,
      isReplicated: true, properties: [:])
    let consumer = try await copy.topic.subscriptions.subscribe(spec, sink: SilentSink())
    try await copy.topic.onLoop { _ in consumer.close() }
    return try await copy.backlog()
  }

  @Test func aTableThatMovesGetsTheReplacementOfAValueThatAThirdRegionHasOmitted() async throws {
    try await withRemovedValue { mesh, us, ap in
      try await us.subscribe()
      for region in ["eu", "ap"] { try await us.topic.subscriptionSync.flush(to: region) }
      try await mesh.cut("us", "ap")
      try await ap.acknowledge(["us-0", "us-1", "us-2"])
      await eventually { try await us.backlog() == ["us-1"] }
      try await mesh.restart("us")
      #expect(try await backlog(ofTableIn: us) == ["us-1", "us-2"])

      // Its own acknowledgements stay.
      try await us.acknowledge(["us-2"])
      #expect(try await backlog(ofTableIn: us) == ["us-1"])
    }
  }

  @Test func aTableWithTransactionsIsReportedInsteadOfRewound() async throws {
    try await withRemovedValue { mesh, us, ap in
      try await us.subscribe()
      for region in ["eu", "ap"] { try await us.topic.subscriptionSync.flush(to: region) }
      try await mesh.cut("us", "ap")
      try await ap.readTable(["us-0", "us-1", "us-2"])
      await eventually { try await us.backlog() == ["us-1"] }
      let subscription = try await us.subscription
      try await us.topic.onLoop { _ in subscription.requireBarrier() }
      #expect(try await backlog(ofTableIn: us) == ["us-1"])
      #expect(try await us.topic.onLoop { _ in subscription.replica?.hasStaleTable } == false)
      try await us.readTable(["us-1"])
      #expect(try await us.topic.onLoop { _ in subscription.replica?.hasStaleTable } == true)
    }
  }

  @Test func aConsumerOfTheLogAcknowledgesNoRemovedValueThatItsRegionNeverGot() async throws {
    try await withRemovedValue(for: ["us", "eu"]) { mesh, us, ap in
      // The view's last entry now follows the removed one.
      let eu = try SubscriptionCopy(mesh["eu"])
      let compacted = try await eu.topic
      let last = try await eu.position("us-2")
      try await compacted.onLoop { $0.log.endLedger() }
      try await us.producer.send(1) { $0.partitionKey = "last" }
      await eventually { try await eu.entries().last?.text == "us-3" }
      await ap.wait(entries: 3)
      await eventually {
        try await compacted.snapshots.save()
        try await compacted.log.truncate()
        return await compacted.perform { $0.log.trimmedThrough } == last
      }
      try await us.subscribe()
      for region in ["eu", "ap"] { try await us.topic.subscriptionSync.flush(to: region) }
      try await ap.acknowledge(["us-0", "us-2", "us-3"])
      for region in ["eu", "us"] { try await ap.topic.subscriptionSync.flush(to: region) }
      try await eu.flush()
      #expect(try await us.backlog() == ["us-1"])
    }
  }

  @Test func aRefillIsRefusedWhileARemovedValueIsUnacknowledged() async throws {
    try await withRemovedValue { mesh, us, ap in
      func plan(allowsLoss: Bool = false) async throws -> RefillPlan {
        for region in ["eu", "us"] { try await ap.topic.subscriptionSync.flush(to: region) }
        var options = RefillPlan.Options()
        options.allowsLoss = allowsLoss
        return try await mesh.refiller(of: "us").plan(mesh.order("us"), options)
      }
      try await ap.subscribe()
      try await ap.acknowledge(["us-0", "us-2"])
      #expect(try await plan().refusal?.contains("eu may have compacted away") == true)
      let allowed = try await plan(allowsLoss: true)
      #expect(allowed.refusal == nil && allowed.warnings.contains { $0.hasPrefix("eu may have compacted away") })
      try await ap.acknowledge(["us-1"])
      let caughtUp = try await plan()
      #expect(caughtUp.refusal == nil && caughtUp.warnings == [])
    }
  }

  @Test func onlyTheLastConsumerDecidesWhetherALaggingSubscriptionStopsARefill() async throws {
    try await withRemovedValue { mesh, us, ap in
      func plan() async throws -> RefillPlan {
        for (copy, others) in [(us, ["eu", "ap"]), (ap, ["eu", "us"])] {
          for region in others { try await copy.topic.subscriptionSync.flush(to: region) }
        }
        return try await mesh.refiller(of: "us").plan(mesh.order("us"))
      }
      try await us.subscribe()
      _ = try await backlog(ofTableIn: us)
      let ofTable = try await plan()
      #expect(ofTable.refusal == nil && ofTable.warnings == [])
      // The other regions would know that after the loss of `us`.
      let subscription = try await ap.subscription
      #expect(try await ap.topic.perform { _ in subscription.replica?.hasTableConsumer } == true)

      _ = try await backlog(ofTableIn: ap, readsCompacted: false)
      try await ap.topic.subscriptionSync.flush(to: "us")
      #expect(try await plan().refusal?.contains("eu may have compacted away") == true)
    }
  }

  @Test(arguments: [true, false]) func theRefillOfAnEmptyRegionWarnsOfTables(readsCompacted: Bool) async throws {
    try await withRemovedValue { mesh, us, ap in
      try await us.subscribe()
      _ = try await backlog(ofTableIn: us, readsCompacted: readsCompacted)
      try await mesh.cut("us", "ap")
      try await mesh.cut("eu", "ap")
      try await mesh["ap"].broker.deleter.deleteTopic(ap.name, force: true)
      let warnings = try await mesh.refiller(of: "ap").plan(mesh.order("ap")).warnings
      #expect(warnings.contains { $0.contains("kept old values") && $0.hasSuffix("\(ap.name)") } == readsCompacted)
    }
  }

  @Test func aRefillWarnsOfASourceThatHasExpiredWhatAnotherCopyKeeps() throws {
    func copy(hasDiscarded: Bool?, isTable: Bool? = nil) -> RefillTopic {
      var (copy, subscription) = (RefillTopic(), RefillTopic.Subscription(name: "s", properties: [:], report: ""))
      (subscription.hasDiscarded, subscription.isTable) = (hasDiscarded, isTable)
      (copy.table, copy.subscriptions) = (RefillTopic.Table(beganLate: false), [subscription])
      return copy
    }
    var topic = RefillPlan.Copies(try GeoPair.topic("t"))
    topic.sources = ["eu": copy(hasDiscarded: true), "ap": copy(hasDiscarded: nil)]
    #expect(topic.viewMayOmitExpired(in: "eu") && !topic.viewMayOmitExpired(in: "ap"))
    topic.sources["ap"] = copy(hasDiscarded: true)
    #expect(topic.viewMayOmitExpired(in: "eu"))
    for other in [nil, copy(hasDiscarded: nil, isTable: true)] {
      topic.sources["ap"] = other
      #expect(!topic.viewMayOmitExpired(in: "eu"))
    }
  }

  @Test func aRefillAppliesEverySourcesAcknowledgementsBeforeTheMessages() async throws {
    try await withRemovedValue { mesh, us, ap in
      let old = try await us.position("us-1")
      try await us.subscribe()
      for region in ["eu", "ap"] { try await us.topic.subscriptionSync.flush(to: region) }
      // Only `ap` reports to `eu`, and then no report of `us` can overtake the refill.
      try await mesh.cut("us", "eu")
      try await ap.acknowledge(["us-0", "us-1", "us-2"])
      for region in ["eu", "us"] { try await ap.topic.subscriptionSync.flush(to: region) }
      try await mesh.cut("us", "ap", silently: true)
      try await mesh["ap"].broker.deleter.deleteTopic(ap.name, force: true)
      var coordinator = mesh.refiller(of: "ap")
      coordinator.onProgress = { _ in throw Killed() }
      await #expect(throws: Killed.self) {
        try await coordinator.run(coordinator.plan(mesh.order("ap", topic: ap.name)))
      }
      let early = try await ap.topic.perform { $0.subscriptions["s"]?.replica?.record.early ?? [:] }
      #expect(early.values.flatMap(\.entries.values).contains { $0.contains(old) })

      try await mesh.heal("us", "ap")
      try await mesh.refill("ap", topic: ap.name)
      #expect(try await ap.entries().map(\.text) == ["us-0", "us-1", "us-2"])
      #expect(try await ap.backlog() == [])
    }
  }
}
