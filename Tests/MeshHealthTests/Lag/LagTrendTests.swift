import TestSupport
import Testing

@testable import MeshHealth
@testable import Statistics

@Suite(.oneCore) struct LagTrendTests {
  /// nil is an old report that showed no lag.
  private func lag(_ seconds: Double?, at second: Int) -> MeshLag {
    var figures = LinkLag(to: "eu", state: .catchingUp, reason: "", sinceMs: 0, connected: true)
    figures.behindSeconds = seconds ?? 0
    let link = MeshLag.Link(from: "us", isCurrent: seconds != nil, ageSeconds: 0, lag: figures)
    return MeshLag(asOfMs: 1_000_000 + Int64(second) * 1000, regions: [], links: [link], namespaces: [])
  }

  private func trend(_ samples: [Double?], every seconds: Int = 5) -> LagTrend {
    var trend = LagTrend(interval: .seconds(1))
    for (index, sample) in samples.enumerated() { trend.record(lag(sample, at: index * seconds)) }
    return trend
  }

  private func ascii(_ trend: LagTrend) -> String { trend.sparkline(from: "us", to: "eu", unicode: false) }

  @Test func noiseIsFlatAndUnknownIsNotZero() {
    let trend = trend([0, 0.002, 0.4, nil, 1, 2, 5, 10, 30, 60, 300])
    #expect(trend.sparkline(from: "us", to: "eu", unicode: true) == " ▁▁▁?▂▃▄▅▆▇█")
    #expect(ascii(trend) == " ___?.:-=+*#")
  }

  @Test func aStepShowsItsPeakAndTimeWithoutSamplesIsUnknown() {
    #expect(ascii(trend([0, 40, 0], every: 1)).hasSuffix(" +"))
    #expect(ascii(trend([0, nil], every: 1)).hasSuffix(" ?"))
    #expect(ascii(trend([0, 0], every: 20)).hasSuffix(" _???_"))
    #expect(ascii(trend([500] + Array(repeating: 0, count: 20), every: 6)) == "____________")
  }

  @Test func historyFillsThePastWhateverTheBrokersClockSays() {
    var trend = trend([0])
    let link = MeshHistory.Link(from: "us", to: "eu", behindSeconds: [nil, 0, nil, 45])
    for stepMs in [0, -1, Int64.max, 10_000] {
      trend.seed(MeshHistory(stepMs: stepMs, endMs: 7, links: [link]), nowMs: 1_000_000)
    }
    #expect(ascii(trend) == "     __??++_")
  }

  @Test(arguments: [80, 100]) func theSparklineSurvivesLongNamesAndReasons(columns: Int) {
    var lag = lag(3, at: 0)
    lag.links[0].lag.via = [String(repeating: "ap-southeast-", count: 6)]
    lag.links[0].lag.reason = String(repeating: "no answer ", count: 20)
    var style = LagScreen.Style(color: false, unicode: true, columns: columns)
    style.trend = trend(Array(repeating: 3, count: 12))
    let lines = LagTables(lag, style).links
    #expect(lines[0].contains("LAST 1m") && lines[1].contains("▃▃▃▃▃▃▃▃▃▃▃▃"))
    #expect(lines.allSatisfy { $0.count <= columns })
  }
}
