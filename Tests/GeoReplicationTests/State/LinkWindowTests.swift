import EventLoops
import GeoReplication
import TestSupport
import Testing

@Suite(.oneCore) struct LinkWindowTests {
  @Test(arguments: zip([0, 75, 300, 5000], [4_000_000, 30_000_000, 120_000_000, 128_000_000]))
  func aNewStreamFillsALongPathUntilItsFirstAnswer(milliseconds: Int64, size: Int) {
    var window = LinkWindow(bounds: .init(minimum: 4_000_000, maximum: 128_000_000))
    window.begin(roundTrip: .milliseconds(milliseconds))
    #expect(window.size == size)
    window.acknowledged(bytes: 100, sentAt: .distantPast, deliveredWhenSent: 0, now: .distantPast + .seconds(1))
    #expect(window.size == 4_000_000)
  }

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
