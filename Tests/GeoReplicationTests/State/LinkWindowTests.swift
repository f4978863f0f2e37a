import EventLoops
import GeoReplication
import TestSupport
import Testing

@Suite(.oneCore) struct LinkWindowTests {
  @Test func itGrowsFastUntilAQueueShows() {
    var window = LinkWindow(bounds: .init(minimum: 1000, maximum: 1_000_000))
    var now = NIODeadline.distantPast
    func size(afterRoundOf time: TimeAmount) -> Int {
      window.acknowledged(bytes: window.size, sentAt: now, deliveredWhenSent: window.deliveredBytes, now: now + time)
      now = now + time
      return window.size
    }
    #expect(size(afterRoundOf: .milliseconds(250)) == 32_000)
    #expect(size(afterRoundOf: .milliseconds(250)) == 1_000_000)
    // The path takes 250,000 bytes in a round trip.
    #expect(size(afterRoundOf: .seconds(1)) == 500_000)
  }
}
