import EventLoops
import Testing

@testable import Region

struct DiskForecastTests {
  private func secondsLeft(_ freeEachMinute: [Int64]) -> Double? {
    var (forecast, now) = (DiskForecast(), NIODeadline.uptimeNanoseconds(0))
    for free in freeEachMinute {
      now = now + .seconds(60)
      forecast.observe(free: free, total: 100, now: now)
    }
    return forecast.secondsLeft(now: now)
  }

  @Test func onlyADiskThatKeepsFillingHasAForecast() {
    #expect(secondsLeft([50, 49, 48, 47]) == 2520)
    #expect(secondsLeft([50, 49, 48]) == nil)
    #expect(secondsLeft([50, 49, 48, 47, 47, 47, 47, 47]) == nil)
    #expect(secondsLeft([50, 49, 48, 47, 46, 50, 49, 48, 47]) == nil)
  }
}
