import TestSupport
import Testing

@testable import MetadataStore

@Suite("Patience with etcd", .oneCore)
struct EtcdPatienceTests {
  private let now = ContinuousClock.now

  @Test("An operation is tried again until its time is over")
  func limit() {
    var patience = EtcdPatience(.seconds(10), now: now)
    #expect(patience.pause(now: now) == .milliseconds(10))
    #expect(patience.pause(now: now) == .milliseconds(20))
    #expect(patience.attempt(.seconds(3), now: now + .seconds(8)) == .seconds(2))
    #expect(patience.pause(now: now + .seconds(10)) == nil)
  }

  @Test("When the process is about to end nothing is tried again, and what is asked then has little time")
  func end() {
    let end = now + .seconds(4)
    var patience = EtcdPatience(.seconds(10), now: now, end: { end })
    #expect(patience.pause(now: now) == .milliseconds(10))
    #expect(patience.attempt(.seconds(3), now: now + .seconds(2)) == .seconds(3))
    #expect(patience.pause(now: end) == nil)
    #expect(patience.attempt(.seconds(3), now: end) == .milliseconds(500))
  }
}
