import Bytes
import TestSupport
import Testing

@testable import Subscriptions
@testable import TopicLog

/// Subscriptions with many more delayed messages than they keep in memory.
@Suite(.oneCore, .virtualTime) struct SpilledDelayTests {
  private static let count: Int = 300
  private static let startMs: Int64 = 2_000_000

  /// Appends messages whose text is their delay after `startMs`, then an undelayed one, and waits for that one.
  private func fill(
    _ harness: SubscriptionHarness, type: SubscriptionType = .shared, delay: (Int) -> Int = { $0 * 7 % count }
  ) async throws -> (Subscription, RecordingSink) {
    var configuration: SubscriptionConfiguration = SubscriptionConfiguration()
    configuration.maxDelayedEntries = 16
    let subscription: Subscription = try await harness.open(configuration: configuration)
    let entries: [ByteBuffer] = try (0..<Self.count).map(delay).map {
      try StoredEntry.make("\($0)", key: "k", deliverAtMs: Self.startMs + Int64($0))
    }
    try await harness.append(entries + [StoredEntry.make("now", key: "k")])
    let (_, sink): (SubscriptionConsumer, RecordingSink) = try await harness.consumer(subscription, type: type)
    await harness.wait(sink, count: 1)
    return (subscription, sink)
  }

  @Test(arguments: [SubscriptionType.shared, .keyShared]) func eachComesOnceAtItsTime(type: SubscriptionType)
    async throws
  {
    try await SubscriptionHarness.with(entriesPerLedger: 37) { harness in
      let (subscription, sink) = try await fill(harness, type: type)
      for due in [0, 5, 120, Self.count] {
        harness.clockMs.withLockedValue { $0 = Self.startMs + Int64(due) - 1 }
        await harness.wait(sink, count: due + 1)
        await eventually(on: harness.loop) { !subscription.isRefillingDelayed && !subscription.isRoundScheduled }
        try await harness.on {
          #expect(sink.texts.dropFirst().compactMap { Int($0) }.sorted() == Array(0..<due))
          #expect(subscription.stats().msgDelayed == Int64(Self.count - due))
          #expect((subscription.stats().delayedMessageIndexSizeInBytes > 0) == (due < Self.count))
          #expect(subscription.shared.delayed.indexedCount <= 16)
        }
      }
    }
  }

  @Test func aKeyKeepsItsOrderUnderAFixedDelay() async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 37) { harness in
      let (_, sink) = try await fill(harness, type: .keyShared) { $0 }
      harness.clockMs.withLockedValue { $0 = Self.startMs + 1_000 }
      try await harness.append([StoredEntry.make("last", key: "k", deliverAtMs: Self.startMs + 999)])
      await harness.wait(sink, count: Self.count + 2)
      #expect(try await harness.texts(sink) == ["now"] + (0..<Self.count).map(String.init) + ["last"])
    }
  }

  @Test func skippedMessagesAreNeitherCountedNorDelivered() async throws {
    try await SubscriptionHarness.with { harness in
      let (subscription, sink) = try await fill(harness) { $0 }
      _ = try await subscription.skip(100)
      await eventually(on: harness.loop) { subscription.stats().msgDelayed == 200 }
      harness.clockMs.withLockedValue { $0 = Self.startMs + 1_000 }
      await harness.wait(sink, count: 201)
      #expect(try await harness.texts(sink) == ["now"] + (100..<Self.count).map(String.init))
    }
  }

  @Test func aFailedRefillLosesNothingAndDelaysNoUndelayedMessage() async throws {
    try await SubscriptionHarness.with(entriesPerLedger: 37) { harness in
      let (subscription, sink) = try await fill(harness) { $0 }
      try await harness.on { harness.log.dropCaches() }
      // The log retries a read once by itself.
      harness.ledgers.failReads(2)
      // Skipping the indexed entries makes the refill the next read.
      _ = try await subscription.skip(20)
      await eventually(on: harness.loop) { harness.ledgers.failuresLeft == 0 }
      try await harness.append([StoredEntry.make("meanwhile")])
      await harness.wait(sink, count: 2)
      try await harness.on { #expect(subscription.shared.delayed.indexedCount == 0) }
      harness.clockMs.withLockedValue { $0 = Self.startMs + 1_000 }
      await harness.wait(sink, count: 282)
      #expect(try await harness.texts(sink) == ["now", "meanwhile"] + (20..<Self.count).map(String.init))
    }
  }
}
