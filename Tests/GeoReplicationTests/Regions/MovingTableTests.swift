import Catalog
import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Subscriptions
@testable import Topics

extension SubscriptionCopy {
  /// A `readCompacted` consumer attaches, is sent as many messages as it acknowledges, and leaves.
  func readTable(_ texts: [String]) async throws {
    var options = ConsumerOptions(consumerID: 2, name: "table")
    options.wantsCompacted = true
    let spec = SubscribeSpec(
      subscription: "s", type: .exclusive, options: options, isDurable: true, initial: .earliest, rollbackSeconds: 0,
      isReplicated: true, properties: [:])
    let ids = try await entries().filter { texts.contains($0.text) }.map { Acknowledgement($0.position) }
    let consumer = try await topic.subscriptions.subscribe(spec, sink: SilentSink())
    if !texts.isEmpty {
      try await topic.onLoop { _ in consumer.flow(permits: texts.count) }
      await eventually { try await topic.onLoop { _ in consumer.firstSentMs != nil } }
    }
    try await topic.onLoop { _ in
      _ = consumer.acknowledge(ids)
      consumer.close()
    }
  }

  /// Why another region's copy would skip; nil if none would.
  func skipProblem() async throws -> String? {
    let subscription = try await subscription
    return try await topic.onLoop { $0.subscriptionSync.copies(of: subscription)?.first(where: \.wouldSkip)?.problem }
  }
}

/// A table consumes `us-0` to `us-3` in `us`, moves to `eu` while the link is down, and stops there after `us-1`.
@Suite(.oneCore, .virtualTime) struct MovingTableTests {
  private func withStoppedTable(_ body: (GeoMesh, _ us: SubscriptionCopy, _ eu: SubscriptionCopy) async throws -> Void)
    async throws
  {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let (us, eu) = try (SubscriptionCopy(mesh["us"]), SubscriptionCopy(mesh["eu"]))
      try await us.producer.send(5)
      try await us.subscribe()
      await eu.wait(entries: 5)
      try await us.flush()
      try await mesh.cut("us", "eu")
      try await us.readTable(["us-0", "us-1", "us-2", "us-3"])
      // Less than the interval at which acknowledgements are translated.
      try await pause(for: .milliseconds(10))
      try await eu.readTable(["us-0", "us-1"])
      try await pause(for: .milliseconds(10))
      try await body(mesh, us, eu)
    }
  }

  @Test func theRegionKeepsWhatTheTableHasYetToRepeat() async throws {
    try await withStoppedTable { mesh, us, eu in
      try await mesh.restart("eu")
      try await mesh.heal("us", "eu")
      await eventually { try await eu.skipProblem()?.contains("must repeat here") == true }
      #expect(try await eu.backlog() == ["us-2", "us-3", "us-4"])
      try await eu.readTable(["us-2", "us-3"])
      try await eu.flush()
      try await us.readTable(["us-4"])
      await eventually { try await eu.backlog() == [] }
      for copy in [us, eu] { #expect(try await copy.skipProblem() == nil) }
    }
  }

  @Test(arguments: [false, true])
  func aTableThatContinuesElsewhereIsReportedUntilAReset(duringOutage: Bool) async throws {
    try await withStoppedTable { mesh, us, eu in
      if duringOutage { try await us.readTable(["us-4"]) }
      try await mesh.heal("us", "eu")
      if !duringOutage {
        await eventually { try await eu.skipProblem() != nil }
        try await us.readTable(["us-4"])
      }
      await eventually { try await eu.skipProblem()?.contains("may have kept old values") == true }
      #expect(try await eu.backlog() == [])
      try await mesh.restart("eu")
      await eventually { try await eu.skipProblem()?.contains("may have kept old values") == true }

      try await us.region.broker.subscriptions.resetCursor("s", on: us.name, to: .earliest)
      await eventually { try await eu.backlog().count == 5 }
      await eventually { try await eu.skipProblem() == nil }
    }
  }

  @Test func aConsumerOfTheLogEndsTheWait() async throws {
    try await withStoppedTable { mesh, us, eu in
      try await mesh.heal("us", "eu")
      await eventually { try await eu.skipProblem() != nil }
      let spec = SubscribeSpec(
        subscription: "s", type: .exclusive, options: ConsumerOptions(consumerID: 3, name: "log"), isDurable: true,
        initial: .earliest, rollbackSeconds: 0, isReplicated: true, properties: [:])
      _ = try await us.topic.subscriptions.subscribe(spec, sink: SilentSink())
      await eventually { try await eu.backlog() == ["us-4"] }
      #expect(try await eu.skipProblem() == nil)
    }
  }
}
