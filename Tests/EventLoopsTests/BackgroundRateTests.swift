import EventLoops
import TestSupport
import Testing

@Suite(.oneCore) struct BackgroundRateTests {
  private static let minimum = 8_000_000

  /// Publishes every 5 ms beside background work that takes what it is allowed.
  private struct Rig {
    var rate = BackgroundRate(minimum: minimum)
    var now = NIODeadline.uptimeNanoseconds(100_000_000_000)

    /// Returns the mean rate, and the share of publishes above 6 ms.
    @discardableResult
    mutating func run(seconds: Int, demand: Int = .max, latencyMs: (Int) -> Int64) -> (rate: Int, slow: Double) {
      var (bytes, slow) = (0, 0)
      for _ in 0..<seconds * 200 {
        now = now + .milliseconds(5)
        let used = min(demand, rate.bytesPerSecond)
        if used > 0 { rate.worked(used / 200, now: now) }
        let latency = latencyMs(used)
        rate.published(after: .milliseconds(latency), now: now)
        bytes += used / 200
        if latency > 6 { slow += 1 }
      }
      return (bytes / seconds, Double(slow) / Double(seconds * 200))
    }
  }

  @Test(arguments: [20_000_000, 100_000_000, 1_000_000_000]) func itSettlesBelowWhatTheDiskTolerates(knee: Int) {
    var rig = Rig()
    rig.run(seconds: 10) { $0 > knee ? 30 : 3 }
    let settled = rig.run(seconds: 60) { $0 > knee ? 30 : 3 }
    #expect((knee / 2...knee).contains(settled.rate))
    #expect(settled.slow < 0.01)
  }

  @Test func latencyWithAnotherCauseDoesNotHoldTheRateDown() {
    var rig = Rig()
    rig.run(seconds: 5, demand: 0) { _ in 3 }
    #expect(rig.run(seconds: 1) { _ in 50 }.rate >= Self.minimum)
    rig.run(seconds: 15, demand: 200_000_000) { _ in 50 }
    #expect(rig.rate.bytesPerSecond >= 200_000_000)
  }

  @Test func anUnusedRateDoesNotGrowAndAnOldOneIsForgotten() {
    var rig = Rig()
    rig.run(seconds: 30, demand: 40_000_000) { _ in 3 }
    #expect((40_000_000...110_000_000).contains(rig.rate.bytesPerSecond))
    rig.run(seconds: 6, demand: 0) { _ in 3 }
    #expect(rig.rate.bytesPerSecond == Self.minimum)
  }

  @Test func onlySteadyPublishesSetALimit() {
    var rig = Rig()
    for _ in 0..<100 {
      rig.now = rig.now + .milliseconds(200)
      rig.rate.published(after: .milliseconds(3), now: rig.now)
      #expect(rig.rate.limitedUntil < rig.now)
    }
    rig.run(seconds: 1) { _ in 3 }
    #expect(rig.rate.limitedUntil > rig.now && rig.rate.limitedUntil < rig.now + .milliseconds(500))
  }
}
