import Telemetry
import TestSupport
import Testing

@testable import Subscriptions
@testable import TopicLog
@testable import Topics

@Suite(.mostlyWaiting) struct BacklogEvictionTests {
  private static let small: [Int] = Array(repeating: 1, count: 100)
  private static let large: [Int] = Array(repeating: 100_000, count: 4)

  /// The messages that remain under a quota of `percent` of all messages. A size of 0 is a record.
  private func remaining(of sizes: [Int], skipping: Int = 0, percent: Int64, perLedger: Int64 = 50_000) async throws
    -> Int64
  {
    var left: Int64 = -1
    try await SubscriptionHarness.with(entriesPerLedger: perLedger) { harness in
      if sizes.contains(0) { _ = await FakeVisibility(for: harness.log) }
      let subscription = try await harness.open()
      var total: Int64 = 0
      for size in sizes {
        let entry = try size == 0 ? StoredEntry.make(marker: 21) : StoredEntry.make(String(repeating: "x", count: size))
        if size > 0 { total += Int64(entry.readableBytes) }
        try await harness.append([entry])
      }
      try await subscription.skip(skipping)
      try await BacklogEviction(log: harness.log, limit: total * percent / 100, logger: harness.log.logger)
        .run(on: [subscription])
      left = try await harness.on { subscription.stats().msgBacklog }
    }
    return left
  }

  @Test func littleMoreThanTheExcessIsEvicted() async throws {
    for (percent, left): (Int64, Int64) in [(101, 100), (99, 95), (50, 48), (0, 0)] {
      #expect(try await remaining(of: Self.small, percent: percent) == left)
      let mixed: Int64 = try await remaining(of: Self.small.flatMap { [$0, 0, 0] }, percent: percent)
      #expect(mixed == left || mixed == left + 1)
      #expect(try await remaining(of: Self.small + Self.small.map { _ in 0 }, percent: percent) == left)
      #expect((left...left + 4).contains(try await remaining(of: Self.small, percent: percent, perLedger: 7)))
    }
  }

  @Test func theRealSizesDecide() async throws {
    #expect(try await remaining(of: Self.large + Self.small, percent: 60) == 102)
    #expect(try await remaining(of: Self.small + Self.large, percent: 60) == 2)
    #expect(try await remaining(of: Self.large + Self.small, skipping: 4, percent: 10) == 100)
    #expect(try await remaining(of: Self.large + Self.small + [0], skipping: 4, percent: 10) == 100)
  }
}
