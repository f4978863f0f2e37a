import EventLoops
import Testing

@testable import Ledgers

struct BusyBookieTests {
  @Test func onlyASilentBookieIsQuarantined() {
    var reputation = BookieReputation(
      .init(memory: .seconds(60), interval: .seconds(60), threshold: 10, quarantine: .seconds(600)))
    let now = NIODeadline.uptimeNanoseconds(1)
    reputation.wasBusy("busy", now: now)
    for bookie in ["busy", "silent"] { _ = reputation.failed(bookie, count: 100, now: now) }
    #expect(reputation.quarantined(now: now) == ["silent"])
  }

  @Test func slowBookiesGetFewSpeculativeReads() {
    var (health, speculative) = (BookieReadHealth(maximumOutstanding: 100), 0)
    for _ in 0..<5000 {
      health.asked("a")
      health.answered("a", after: .milliseconds(1), isAnswer: true)
      guard health.speculativeDelay(percentile: 99, shortest: .zero, longest: .seconds(1)) < .seconds(1) else {
        continue
      }
      health.speculated(1)
      speculative += 1
    }
    #expect((250...510).contains(speculative))
  }
}
