import EventLoops
import TestSupport
import Testing

@testable import TopicLog

@Suite(.oneCore) struct LogActivityTests {
  @Test func anEntryCountsInOneClassAndFadesInTheNextMinute() {
    var activity = LogActivity()
    let start = NIODeadline.uptimeNanoseconds(0) + .seconds(600)
    activity.stored(0..<4, after: .milliseconds(5), now: start) { [128, 129, 512, 2 << 20][$0] }
    func figures(after seconds: Int64) -> [Double] {
      [LogActivity.Figure.within5ms, .within10ms, .upTo128, .upTo512, .larger].map {
        activity.lastMinute(now: start + .seconds(seconds))[$0.rawValue]
      }
    }
    #expect(figures(after: 59) == [4, 0, 1, 2, 1])
    #expect(figures(after: 90) == [2, 0, 0.5, 1, 0.5])
    #expect(figures(after: 120) == [0, 0, 0, 0, 0])
  }
}
