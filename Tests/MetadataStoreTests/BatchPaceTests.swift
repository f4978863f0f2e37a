import EventLoops
import TestSupport
import Testing

@testable import MetadataStore

@Suite(.oneCore) struct BatchPaceTests {
  private let now = NIODeadline.now()

  @Test(arguments: 1...3) func fewCallersNeverWaitForMore(_ callers: Int) {
    var pace = BatchPace(limit: 64)
    #expect(pace.delay(of: 1, now: now) == nil)
    pace.begin(now: now)
    pace.end(count: 1, waiting: callers - 1, now: now)
    #expect(pace.delay(of: 1, now: now) == nil)
  }

  @Test func aRunningBatchHoldsTheNextUntilItIsFullOrOverdue() {
    var pace = BatchPace(limit: 64)
    pace.begin(now: now)
    #expect(pace.delay(of: 63, now: now) == BatchPace.longestWait)
    #expect(pace.delay(of: 64, now: now) == nil)
    #expect(pace.delay(of: 1, now: now + BatchPace.longestWait) == nil)
    pace.begin(now: now)
    pace.end(count: 1, waiting: 1, now: now)
    #expect(pace.delay(of: 1, now: now) == BatchPace.longestWait)
  }

  @Test func aCrowdIsAwaitedBrieflyAndThenForgotten() {
    var pace = BatchPace(limit: 64)
    pace.begin(now: now)
    pace.end(count: 20, waiting: 12, now: now)
    #expect(pace.delay(of: 31, now: now) == .milliseconds(5))
    #expect(pace.delay(of: 32, now: now) == nil)
    let later = now + .milliseconds(5)
    #expect(pace.delay(of: 1, now: later) == nil)
    pace.begin(now: later)
    pace.end(count: 1, waiting: 0, now: later)
    #expect(pace.delay(of: 1, now: later) == nil)
  }
}
