import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker
@testable import Subscriptions
@testable import TopicLog
@testable import Topics

extension SubscriptionCopy {
  func attachTable() async throws -> SubscriptionConsumer {
    var options = ConsumerOptions(consumerID: 2, name: "table")
    options.wantsCompacted = true
    let spec = SubscribeSpec(
      subscription: "s", type: .exclusive, options: options, isDurable: true, initial: .earliest, rollbackSeconds: 0,
      isReplicated: true, properties: [:])
    return try await topic.subscriptions.subscribe(spec, sink: SilentSink())
  }

  /// A `readCompacted` consumer attaches, is sent as many messages as it acknowledges, and leaves.
  func readTable(_ texts: [String]) async throws {
    let ids = try await entries().filter { texts.contains($0.text) }.map { Acknowledgement($0.position) }
    let consumer: SubscriptionConsumer = try await attachTable()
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
  private typealias Body = (GeoMesh, _ us: SubscriptionCopy, _ eu: SubscriptionCopy) async throws -> Void

  /// Holds a cursor's next save, and with it all later ones.
  private final class CursorStall: @unchecked Sendable {
    var save: JointSave.Part?
  }

  private func withOutage(_ body: Body) async throws {
    try await GeoMesh.with(["us-eu"], relays: false) { mesh in
      let (us, eu) = try (SubscriptionCopy(mesh["us"]), SubscriptionCopy(mesh["eu"]))
      try await us.producer.send(5)
      try await us.subscribe()
      await eu.wait(entries: 5)
      try await us.flush()
      try await mesh.cut("us", "eu")
      try await body(mesh, us, eu)
    }
  }

  private func withStoppedTable(_ body: Body) async throws {
    try await withOutage { mesh, us, eu in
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

  @Test(arguments: ["us", "eu"])
  func everyRegionKeepsTheVerdictUntilAReset(in region: String) async throws {
    try await withStoppedTable { mesh, us, eu in
      try await us.readTable(["us-4"])
      try await mesh.heal("us", "eu")
      await eventually { try await us.skipProblem()?.contains("may have kept old values") == true }
      try await mesh.cut("us", "eu")
      try await mesh.restart("us")
      await eventually { try await us.skipProblem()?.contains("may have kept old values") == true }

      // The other region still reports the verdict when the link returns.
      try await mesh[region].broker.subscriptions.resetCursor("s", on: us.name, to: .earliest)
      try await mesh.heal("us", "eu")
      for copy in [us, eu] { await eventually { try await copy.backlog().count == 5 } }
      for copy in [us, eu] { try await copy.flush() }
      for copy in [us, eu] { #expect(try await copy.skipProblem() == nil) }
    }
  }

  @Test(arguments: [false, true])
  func aTableThatLeavesALostRegionIsReportedUnlessThatReturnsWithItsProgress(hasCaughtUp: Bool) async throws {
    try await withStoppedTable { mesh, us, eu in
      try await mesh.heal("us", "eu")
      await eventually { try await eu.skipProblem()?.contains("must repeat here") == true }
      try await eu.flush()
      try await mesh.cut("us", "eu")
      if hasCaughtUp { try await eu.readTable(["us-2", "us-3"]) }
      try await mesh.kill("eu")
      try await mesh.restart("us")
      #expect(try await us.skipProblem() == nil)
      try await us.readTable(["us-4"])
      #expect(try await us.skipProblem()?.contains("may have kept old values") == true)

      try await mesh.restart("eu")
      try await mesh.heal("us", "eu")
      await eventually { try await eu.backlog() == [] }
      for copy in [us, eu] { try await copy.flush() }
      for copy in [us, eu] { #expect(try await (copy.skipProblem() == nil) == hasCaughtUp) }
    }
  }

  @Test func aTableIsSentNothingUntilItsRunIsSaved() async throws {
    try await withOutage { mesh, us, eu in
      try await mesh.restart("eu")
      let (consumer, subscription) = (try await eu.attachTable(), try await eu.subscription)
      let stall = CursorStall()
      await eventually {
        try await eu.topic.onLoop { _ -> Bool in
          // Only a cursor with changes has a save to hold.
          subscription.cursor.properties[.usedAfterTakeover] = 0
          stall.save = subscription.cursor.beginJointSave()
          return stall.save != nil
        }
      }
      try await eu.topic.onLoop { _ in consumer.flow(permits: 5) }
      await eventually { try await eu.topic.onLoop { _ in subscription.replica?.record.table.isRunning == true } }
      try await eu.topic.onLoop { _ in
        #expect(consumer.firstSentMs == nil)
        stall.save?.end(nil)
      }
      await eventually { try await eu.topic.onLoop { _ in consumer.counters.entriesOut == 5 } }
      #expect(try await eu.topic.onLoop { _ in subscription.replica?.record.table.reported.all.count } == 1)
    }
  }

  @Test func aClockThatIsSetBackDuringTheOutageHidesNoRun() async throws {
    try await withOutage { mesh, us, eu in
      let process: VirtualProcess = try #require(VirtualProcess.current)
      process.clockErrorMs = 3_600_000
      // The clock changes with the next turn of the loop.
      try await pause(for: .milliseconds(10))
      try await us.readTable(["us-0", "us-1", "us-2", "us-3"])
      process.clockErrorMs = 0
      try await pause(for: .milliseconds(10))
      try await eu.readTable(["us-0", "us-1"])
      try await mesh.heal("us", "eu")
      await eventually { try await eu.skipProblem()?.contains("must repeat here") == true }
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
