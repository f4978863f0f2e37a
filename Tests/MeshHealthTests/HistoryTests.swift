import EventLoops
import TestSupport
import Testing

@testable import Statistics
@testable import MeshHealth

@Suite(.oneCore) struct HistoryTests {
  private func reports(behind: Double, to: [String] = ["eu"]) -> MeshReports {
    var status = Fixture.status("us", to: to)
    status.report.links[0].behindSeconds = behind
    return MeshReports(local: status)
  }

  @Test func aStepKeepsItsPeakAndSkippedStepsAreUnknown() {
    var recorder = HistoryRecorder()
    for (ms, behind) in [(0, 1), (1000, 7.1), (4000, 2), (15_000, 3)] as [(Int64, Double)] {
      recorder.record(reports(behind: behind), nowMs: ms)
    }
    #expect(recorder.history(nowMs: 20_100).links[0].behindSeconds == [7.1, nil, nil, 3])
    #expect(recorder.history(nowMs: 20_100).endMs == 15_000)
    #expect(recorder.history(seconds: 11, nowMs: 25_000).links[0].behindSeconds == [3, nil, nil])
    #expect(recorder.history(to: "ap", nowMs: 25_000).links.isEmpty)
  }

  @Test func theRingKeepsOneHourAndSurvivesClockChanges() {
    var recorder = HistoryRecorder()
    for step in 0..<800 { recorder.record(reports(behind: Double(800 - step)), nowMs: Int64(step) * 5000) }
    #expect(recorder.history(nowMs: 799 * 5000).links[0].behindSeconds == (1...720).reversed().map { Double($0) })
    for step: Int64 in [81, 83] { recorder.record(reports(behind: 0), nowMs: step * 5000) }
    #expect(recorder.history(nowMs: 83 * 5000).links[0].behindSeconds == [720, 719, nil, 0])
    for ms: Int64 in [0, 1 << 50] {
      recorder.record(reports(behind: 1), nowMs: ms)
      #expect(recorder.history(nowMs: ms).links[0].behindSeconds == [1])
    }
  }

  @Test func aSilentSourceIsUnknown() {
    var (recorder, mesh) = (HistoryRecorder(), reports(behind: 0))
    for ms: Int64 in [0, 7000] {
      mesh.others = [RelayedStatus(status: Fixture.status("eu", to: ["us"]), ageMs: ms, via: "eu")]
      recorder.record(mesh, nowMs: ms)
    }
    let link = recorder.history(from: "eu", nowMs: 7000).links[0]
    #expect(link.behindSeconds == [0, nil] && link.messagesPerSecond == [0, nil])
  }

  @Test func linksBeyondTheLimitAreUnknownUntilAnotherIsRemoved() {
    var recorder = HistoryRecorder(maximumLinks: 1)
    recorder.record(reports(behind: 1, to: ["ap", "eu"]), nowMs: 0)
    #expect(recorder.history(nowMs: 0).links.map(\.behindSeconds) == [[1], [nil]])
    recorder.record(reports(behind: 2), nowMs: 0)
    #expect(recorder.history(nowMs: 0).links.map(\.behindSeconds) == [[2]])
  }

  @Test(arguments: [1, 2]) func tenantsGetTheSumOfTheirOwnSeries(limit: Int) {
    var recorder = HistoryRecorder(maximumTenantLinks: limit)
    recorder.record(OverviewTests.twoTenants, nowMs: 0)
    #expect(recorder.history(tenants: ["a"], nowMs: 0).links.map(\.messagesPerSecond) == [[3]])
    #expect(
      recorder.history(tenants: ["a", "secret"], nowMs: 0).links[0].messagesPerSecond == [limit == 2 ? 780 : nil])
    #expect(recorder.history(tenants: ["none"], nowMs: 0).links.isEmpty)
  }

  @Test func theWireRateIsRecentAndIsSummedOverBrokers() {
    let start = NIODeadline.now()
    var window = WireRate.Window(start: start)
    let rates = (1...7).map {
      window.rate(total: .init(bytes: 4000, wireBytes: 1000), now: start + .seconds(Int64($0)))
    }
    #expect(rates.map(\.bytesPerSecond) == [1000, 500, 333, 250, 200, 0, 0])
    #expect(rates[0].compressionRatio == 4 && rates[6].compressionRatio == nil)
    let earlier = Fixture.status("us", to: ["eu"]).report.links[0]
    var link = earlier
    link.wire = rates[0]
    #expect(LinkLag(uniting: [link, link], missing: nil).wire?.bytesPerSecond == 2000)
    #expect(LinkLag(uniting: [link, earlier], missing: nil).wire == nil)
  }
}
