import EventLoops
import Testing

@testable import Topics

struct LagWindowTests {
  /// A flood of 100 MB/s before a link with a round trip of 80 ms, in steps of 10 ms.
  private struct Model {
    var window = LagWindow()
    var published = Array(repeating: 0, count: 8)
    var confirmed = 0
    private var oldest = 0

    /// Returns the published rate and the longest lag.
    mutating func run(seconds: Int, linkRate: Int) -> (rate: Int, lagMs: Int) {
      let before = published[published.count - 1]
      var longest = 0
      for step in published.count..<published.count + seconds * 100 {
        confirmed = min(published[step - 8], confirmed + linkRate / 100)
        while oldest < step, published[oldest] <= confirmed { oldest += 1 }
        longest = max(longest, (step - oldest) * 10)
        let flow = ReplicationFlow(
          confirmedBytes: confirmed, lag: .milliseconds(Int64(step - oldest) * 10), roundTrip: .milliseconds(80))
        let allowed = window.allowance(
          published: published[step - 1], flow, limit: .seconds(2), now: .uptimeNanoseconds(UInt64(step) * 10_000_000))
        let bytes = min(allowed ?? .max, 1_000_000)
        if bytes > 0 { window.admitted(bytes) }
        published.append(published[step - 1] + bytes)
      }
      return ((published[published.count - 1] - before) / seconds, longest)
    }
  }

  @Test(arguments: [1_000_000, 50_000_000]) func theLagHoldsAndTheLinkIsFull(rate: Int) {
    var model = Model()
    for linkRate in [rate, rate / 2] {
      let result = model.run(seconds: 20, linkRate: linkRate)
      #expect(result.lagMs < 2000 && result.rate > linkRate * 9 / 10)
    }
  }

  @Test func aSilentLinkEndsThePacingAndABacklogLeavesProducersHalf() {
    var model = Model()
    _ = model.run(seconds: 5, linkRate: 10_000_000)
    #expect(model.run(seconds: 5, linkRate: 0).rate > 0)
    #expect(model.run(seconds: 2, linkRate: 0).rate == 100_000_000)
    #expect((4_500_000...5_500_000).contains(model.run(seconds: 10, linkRate: 10_000_000).rate))
  }
}
