import Catalog
import EventLoops
import Statistics
import TestSupport
import Testing
import TopicLog
import Topics

@testable import GeoReplication

@Suite(.oneCore) struct BacklogLimitStateTests {
  private func share(_ sizes: Int64..., age: Double = 5) -> BacklogShare {
    sizes.reduce(into: BacklogShare()) { $0.addTopic(bytes: $1, seconds: age) }
  }

  private func at(_ seconds: Int64) -> NIODeadline { .distantPast + .seconds(1000 + seconds) }
  private func entry(_ id: Int64) -> Position { Position(ledgerID: 1, entryID: id) }

  @Test func onlyTheLargestBacklogsAreCut() {
    #expect(share(10, 90, 500, 2000).topicLimit(forTotal: 900) == 400)
    #expect(share(10, 90, 400, 2000).topicLimit(forTotal: 900) == 400)
    #expect(share(10, 90).topicLimit(forTotal: 900) == nil)
  }

  @Test func aTopicThatIsCountedTwiceWhileItMovesLosesNothing() {
    var state = BacklogLimitState(.init(maxBytes: 1000, action: .drop))
    let cuts = [600, 0, 600, 600].enumerated().map {
      state.measure(own: share(600), others: [share($1)], now: at(Int64($0)))?.bytes
    }
    #expect(cuts == [nil, nil, nil, 450])
  }

  @Test func producersResumeBelowNinetyPercent() {
    var state = BacklogLimitState(.init(maxBytes: 1000, action: .hold))
    for (second, (size, isHeld)) in [(999, false), (1000, true), (900, true), (899, false)].enumerated() {
      let cut = state.measure(own: share(Int64(size)), others: [], now: at(Int64(second)))
      #expect(cut == nil && state.holdsProducers == isHeld)
    }
  }

  @Test func aSilentBrokerKeepsProducersHeldForAMinute() {
    var state = BacklogLimitState(.init(maxAgeSeconds: 10, action: .hold))
    _ = state.measure(own: share(), others: [share(1, age: 11)], now: at(0))
    _ = state.measure(own: share(), others: [nil], now: at(59))
    #expect(state.holdsProducers && !state.status.isComplete)
    _ = state.measure(own: share(), others: [nil], now: at(60))
    #expect(!state.holdsProducers)
  }

  @Test func theNearerLimitGivesTheTimeLeft() {
    func left(_ before: BacklogShare, _ after: BacklogShare) -> Double? {
      var state = BacklogLimitState(.init(maxBytes: 1000, maxAgeSeconds: 100, action: .hold))
      _ = state.measure(own: before, others: [], now: at(0))
      _ = state.measure(own: after, others: [], now: at(10))
      return state.status.secondsLeft
    }
    #expect(left(share(100, age: 5), share(300, age: 15)) == 35)
    #expect(left(share(100, age: 5), share(100, age: 15)) == 85)
    #expect(left(share(300, age: 15), share(100, age: 5)) == nil)
    #expect(left(share(1, age: 0.01), share(50, age: 0.2)) == nil)
  }

  @Test func anIncompleteCountNeitherStartsNorErasesTheEstimate() {
    var state = BacklogLimitState(.init(maxBytes: 1000, action: .hold))
    let left = [nil, share(200), nil, share(400)].enumerated().map {
      _ = state.measure(own: share(), others: [$1], now: at(Int64($0)))
      return state.status.secondsLeft
    }
    #expect(left == [nil, nil, nil, 6])
  }

  @Test func aRecordGrowsUntilReplicationHasRecovered() {
    var (drops, gaps) = (BacklogDrops(), ReplicationGaps())
    func drop(_ from: Int64, _ through: Int64, stored: Int64, since: Int64) {
      let gap = drops.prepare(
        after: entry(from), through: entry(through), lastStored: entry(stored), gaps: gaps, since: at(since),
        nowMs: from)
      #expect(drops.including(gaps).isSkipped(entry(through)))
      drops.commit(since: at(since))
      gaps.add(gap)
    }
    drop(5, 10, stored: 5, since: 0)
    drop(10, 20, stored: 5, since: 1)
    drop(25, 30, stored: 25, since: 1)
    drop(90, 95, stored: 90, since: 2)
    #expect(gaps.records.map { [$0.fromEntryId, $0.throughEntryId] } == [[5, 30], [90, 95]])

    var (late, properties) = (gaps.records[0], [String: Int64]())
    gaps.write(into: &properties, region: "eu")
    late.throughEntryId = 10
    gaps.add(late)
    #expect(ReplicationGaps(properties: properties, region: "eu") == gaps)
    // Earlier releases reject any new reason.
    #expect(gaps.reasons == "skipped;skipped")
  }

  @Test func droppedEntriesAreResentOrStayOnRecord() {
    func gaps(_ owed: ReplicatorState.Owed, first: Int64 = 0, watermark: Position? = nil) -> [String] {
      var state = ReplicatorState(
        markDelete: entry(50), lastStored: entry(5), head: entry(99), epoch: 0, configuration: .init(), now: at(0),
        nowMs: 0)
      var gap = ReplicationGap(from: entry(5), through: entry(50), recordedAtMs: 0, reason: .skipped)
      gap.byBacklogLimit = true
      state.noteGap(gap)
      _ = state.resume(
        watermark: watermark, firstAvailable: entry(first), trimmed: .earliest, head: entry(99), owed: owed, nowMs: 1)
      return state.remote.gaps.records.map { "\($0.reason ?? .lost) \($0.throughEntryId)" }
    }
    #expect(gaps(.history(isWhole: true)) == [])
    #expect(gaps(.history(isWhole: false), first: 30) == ["lost 29"])
    #expect(gaps(.entries(after: entry(20))) == ["startsAtLatest 20"])
    #expect(gaps(.backlog(.startsAtLatest)) == ["skipped 50", "startsAtLatest 5"])
    #expect(gaps(.backlog(.deleted), watermark: entry(2)) == [])
    #expect(gaps(.backlog(.deleted), watermark: entry(5)) == ["skipped 50"])
  }

  @Test func droppingEntriesWhoseReceiptsWereLostIsNotALossInTheRemote() {
    var state = ReplicatorState(
      markDelete: .earliest, head: entry(99), epoch: 0, configuration: .init(), now: at(0), nowMs: 0)
    _ = state.start()
    var gap = ReplicationGap(from: .earliest, through: entry(50), recordedAtMs: 0, reason: .skipped)
    gap.byBacklogLimit = true
    let last = ReplicatorState.EntryFacts(
      position: entry(50), bytes: 0, messages: 0, storedAtMs: 1, localMessages: 51, localBytes: 51)
    _ = state.drop(through: last, recording: gap)
    _ = state.opened(
      epoch: state.epoch, watermark: entry(3), firstAvailable: entry(41), trimmed: entry(40), head: entry(99))
    #expect(state.remote.gaps.records == [gap] && state.acknowledged == entry(50))
  }
}
