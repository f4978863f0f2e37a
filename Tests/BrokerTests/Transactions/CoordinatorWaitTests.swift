import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore, .virtualTime) struct CoordinatorWaitTests {
  @Test func anArrivalCheckEndsAlthoughReplicationAlwaysLags() async throws {
    let lagMs: Int64 = 25_000
    let start = NIODeadline.now()
    let lastSkipMs = try await CoordinatorLink.awaitDelivery { beforeMs in
      let nowMs = (NIODeadline.now() - start).nanoseconds / 1_000_000
      return .init(beforeMs: beforeMs ?? nowMs, lastSkipMs: nowMs - lagMs >= beforeMs ?? nowMs ? 7 : nil)
    }
    #expect(lastSkipMs == 7 && NIODeadline.now() - start >= .milliseconds(lagMs))
  }

  @Test func aLastingDelayIsReportedOnceAMinuteAndThenForgotten() throws {
    let (id, topic) = (TransactionID(coordinator: 0, number: 1), try TopicName("persistent://a/b/c"))
    var delays = OrderDelays()
    let warned = (Int64(0)...100).filter { delays.note("busy", of: id, in: topic, nowMs: $0 * 1000) }
    #expect(warned == [10, 70])
    #expect(delays.reason(for: id, nowMs: 100_000) == "Topic persistent://a/b/c: busy")
    #expect(delays.reason(for: id, nowMs: 160_000) == nil)
  }
}
