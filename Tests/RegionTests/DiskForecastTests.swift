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

  @Test func aQuietTenantIsNotBlamedForAnotherProgramsWrites() {
    var forecast = DiskForecast()
    for step: Int64 in 0..<4 {
      forecast.observe(free: (50 - step) << 30, total: 100 << 30, now: .uptimeNanoseconds(0) + .seconds(10 * step))
    }
    #expect(!forecast.isLasting && !forecast.isCaused(byWrites: 1000) && forecast.isCaused(byWrites: 5e6))
  }

  @Test func onlyADiskThatKeepsFillingHasAForecast() {
    #expect(secondsLeft([50, 49, 48, 47]) == 2520)
    #expect(secondsLeft([50, 49, 48]) == nil)
    #expect(secondsLeft([50, 49, 48, 47, 47, 47, 47, 47]) == nil)
    #expect(secondsLeft([50, 49, 48, 47, 46, 50, 49, 48, 47]) == nil)
  }
}
