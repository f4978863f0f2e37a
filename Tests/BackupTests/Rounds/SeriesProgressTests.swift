import Catalog
import EventLoops
import Ownership
import Statistics
import TestSupport
import Testing

@testable import Backup

@Suite("The leader's view of a backup series", .oneCore)
struct SeriesProgressTests {
  private struct Series {
    var progress = SeriesProgress(startedAtMs: 0)
    var context = SeriesProgress.Context(keepMs: 1_000_000, idleMs: 100_000)

    var windows: [[Int64]] { progress.coverage.windows.map { [$0.fromMs, $0.throughMs] } }

    /// One whose window has opened and settled.
    static var open: Series {
      var series = Series()
      for timeMs: Int64 in [100, 10_000] { series.round(at: timeMs) }
      return series
    }

    /// A round of 10 ms. Returns whether it needs a manifest.
    @discardableResult
    mutating func round(at timeMs: Int64, _ change: (inout RoundOutcome) -> Void = { _ in }) -> Bool {
      var round = RoundOutcome(coveredThroughMs: timeMs, clocksMs: timeMs...timeMs + 10, isBaseComplete: true)
      change(&round)
      context.restorableThroughMs = round.coveredThroughMs
      guard let next = progress.following(round, context) else { return false }
      progress = next
      return true
    }
  }

  private func report(_ ranges: [HashRange]?, at timeMs: Int64, through: Int64?) -> CaptureReport {
    CaptureReport(ranges: ranges, startedAtMs: timeMs, finishedAtMs: timeMs + 1, coveredThroughMs: through)
  }

  @Test func theWindowOpensAfterTheFirstBase() {
    var series = Series()
    series.round(at: 100) { $0.isBaseComplete = false }
    series.round(at: 200)
    #expect(series.windows == [])
    series.round(at: 300)
    #expect(series.windows == [[210, 300]])
    series.round(at: 400) { $0.holdBack(because: "no answer") }
    #expect(series.windows == [[210, 300]])
  }

  @Test func anIdleSeriesWritesRarely() {
    var series: Series = .open
    var written: [Bool] = [series.round(at: 20_000), series.round(at: 109_999), series.round(at: 110_000)]
    series.context.isDemanded = true
    written.append(series.round(at: 110_001))
    #expect(written == [false, false, true, true])
  }

  @Test func theWindowPassesTheLastChangeFarEnoughForItsSubscriptions() {
    var series: Series = .open
    series.context.hasChanges = true
    series.round(at: 20_000)
    series.context.hasChanges = false
    let written: [Bool] = [24_000, 25_010, 30_000].map { series.round(at: $0) }
    #expect(written == [true, true, false])
  }

  @Test func skipsMakeOneHoleUntilANewBaseIsComplete() throws {
    var series: Series = .open
    for timeMs: Int64 in [20_000, 30_000] { series.round(at: timeMs) { $0.skipReason = "full" } }
    #expect(series.progress.base == 5)
    series.round(at: 40_000) { $0.isBaseComplete = false }
    #expect(series.windows == [[110, 10_000]])
    for timeMs: Int64 in [50_000, 60_000] { series.round(at: timeMs) }
    #expect(series.windows == [[110, 10_000], [50_010, 60_000]])

    var record = SeriesRecord(series: "ab", nowMs: 60_000)
    (record.progress, record.skipReason) = (series.progress, "again")
    let policy = BackupPolicy(to: BackupLocation("s3://b"), keyFile: "/k")
    let status: BackupStatus = record.status(of: try NamespaceName("a/b"), policy, intervalMs: 1000, nowMs: 80_000)
    #expect(status.holes.map(\.fromMs) == [10_000, 60_000])
    #expect(status.holes.map(\.untilMs) == [50_010, nil])
    #expect(status.ageMs == 20_000)
    #expect(status.problem?.hasPrefix("no round has finished for 20 s") == true)
  }

  @Test func aPeriodOrDamageStartsOneBase() {
    var series: Series = .open
    for timeMs: Int64 in [1_000_100, 1_000_200, 1_000_300] { series.round(at: timeMs) }
    series.context.damagedThrough = series.progress.number
    for timeMs: Int64 in [1_000_400, 1_000_500, 1_000_600, 1_000_700] { series.round(at: timeMs) }
    #expect(series.progress.coverage.bases.map(\.firstManifest) == [1, 4, 7])
    #expect(series.progress.baseStartedAtMs == nil)
  }

  @Test func theStatusOmitsWhatACommandMayHaveExpired() throws {
    var series: Series = .open
    for timeMs: Int64 in [1_000_200, 1_000_300, 1_000_400] { series.round(at: timeMs) }
    let policy = BackupPolicy(to: BackupLocation("s3://b"), keyFile: "/k", keepMs: 1_000_000)
    for (nowMs, startMs): (Int64, Int64) in [(2_000_309, 110), (2_000_310, 1_000_310)] {
      var record = SeriesRecord(series: "ab", nowMs: nowMs)
      record.progress = series.progress
      #expect(
        record.status(of: try NamespaceName("a/b"), policy, intervalMs: 1000, nowMs: nowMs).windowStartMs == startMs)
    }
  }

  @Test func aWaitOutlastsClocksThatAreAheadOrSetBack() {
    func status(at nowMs: Int64, end: Int64, changed: Int64) -> BackupStatus {
      var status = BackupStatus(namespace: "a/b", to: "", series: "ab", keepMs: 1, asOfMs: nowMs, enabledAtMs: 0)
      (status.windowEndMs, status.lastChangeMs) = (end, changed)
      return status
    }
    var wait = BackupWait(since: status(at: 10_000, end: 60_000, changed: 0))
    let setBack: [Bool] = [10_100, 60_001].map {
      wait.isOver(at: status(at: $0, end: max($0, 60_000), changed: 10_050))
    }
    wait = BackupWait(since: status(at: 10_000, end: 9000, changed: 0))
    let ahead: [Bool] = [10_100, 17_999, 18_000].map { wait.isOver(at: status(at: $0, end: $0, changed: 13_000)) }
    #expect(setBack == [false, true] && ahead == [false, false, true])
  }

  @Test func aWindowThatWaitsForTheClockIsAProblem() throws {
    var series: Series = .open
    series.round(at: 500_000)
    var record = SeriesRecord(series: "ab", nowMs: 500_000)
    record.progress = series.progress
    let policy = BackupPolicy(to: BackupLocation("s3://b"), keyFile: "/k")
    let problems = try [496_000, 400_000].map {
      record.status(of: try NamespaceName("a/b"), policy, intervalMs: 1000, nowMs: $0).problem
    }
    #expect(problems == [nil, "the window ends 100 s in the future; check the brokers' clocks"])
  }

  @Test func noticesAClockThatWasSetBack() {
    var series: Series = .open
    series.round(at: 500_000)
    #expect(!series.progress.isAhead(of: 400_000...400_010))
    #expect(series.progress.isAhead(of: 300_000...500_010))
  }

  @Test func coverageNeedsEveryBundle() {
    let low: CaptureReport = report([HashRange(0, 9)], at: 1000, through: 990)
    let high: CaptureReport = report([HashRange(9, .max)], at: 5000, through: 4900)
    let partial = RoundOutcome([low], failures: ["silent"], startedAtMs: 1000, durationMs: 50)
    #expect(partial.coveredThroughMs == nil && !partial.isBaseComplete && partial.obstacle == "silent")
    let idle: CaptureReport = report([], at: 1000, through: nil)
    let whole = RoundOutcome([low, high, idle], failures: ["silent"], startedAtMs: 1000, durationMs: 50)
    #expect(whole.coveredThroughMs == 990 && whole.isBaseComplete && whole.obstacle == nil)
    #expect(whole.lagMs == 100)
    #expect(whole.clocksMs == 1000...5050)
  }

  @Test func transactionsWaitUntilAllTopicsAreCoveredThroughTheirPacking() {
    let origin: NIODeadline = .now()
    var horizon = TransactionHorizon(now: origin)
    func round(at timeMs: Int64, lagMs: Int64, transactions: Bool) -> Int64? {
      let outcome = RoundOutcome(
        coveredThroughMs: timeMs - lagMs, lagMs: lagMs, clocksMs: 0...0, hasTransactions: transactions)
      return horizon.advance(
        by: outcome, started: origin + .milliseconds(timeMs), finished: origin + .milliseconds(timeMs + 10))
    }
    #expect(round(at: 50, lagMs: 60, transactions: false) == nil)
    #expect(round(at: 100, lagMs: 0, transactions: false) == 100)
    #expect(round(at: 200, lagMs: 0, transactions: true) == nil)
    #expect(round(at: 300, lagMs: 95, transactions: true) == nil)
    #expect(round(at: 400, lagMs: 150, transactions: false) == 200)
    #expect(round(at: 500, lagMs: 0, transactions: false) == 500)
  }
}
