import TestSupport
@testable import Catalog
import EventLoops
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct PolicyTellingTests {
  private func policies(_ topic: String, _ timeMs: Int64 = 1) -> GlobalTopicPolicies {
    GlobalTopicPolicies(topic: topic, policies: TopicPolicies(), stamp: PolicyStamp(timeMs: timeMs, region: "us"))
  }

  @Test func everythingIsToldOnceAndWhatChangesAgain() {
    var telling = PolicyTelling()
    let now = NIODeadline.now()
    // The same to a reader, and two topics.
    let all = [policies("é"), policies("e\u{301}")]
    #expect(telling.next(of: all, now: now) == all)
    #expect(telling.next(of: all, now: now) == [])
    telling.answered(isTaken: true, now: now)
    #expect(telling.next(of: all, now: now) == [])
    let changed = policies("é", 2)
    #expect(telling.next(of: [changed, all[1]], now: now) == [changed])
    telling.restart()
    #expect(telling.next(of: [changed, all[1]], now: now) == [changed, all[1]])
  }

  @Test func whatIsRefusedWaitsAndKeepsNothingElseOut() {
    var telling = PolicyTelling()
    let now = NIODeadline.now()
    let (bad, good) = (policies("bad"), policies("good"))
    #expect(telling.next(of: [bad, good], now: now).count == 2)
    telling.answered(isTaken: false, now: now)
    #expect(telling.next(of: [bad, good], now: now) == [bad])
    telling.answered(isTaken: false, now: now)
    #expect(telling.next(of: [bad, good], now: now) == [good])
    telling.answered(isTaken: true, now: now)
    #expect(telling.next(of: [bad, good], now: now) == [])
    #expect(telling.next(of: [bad, good], now: now + PolicyTelling.pause) == [bad])
    telling.answered(isTaken: false, now: now + PolicyTelling.pause)
    // Set anew, it does not wait.
    #expect(telling.next(of: [policies("bad", 2)], now: now) == [policies("bad", 2)])
  }
}
