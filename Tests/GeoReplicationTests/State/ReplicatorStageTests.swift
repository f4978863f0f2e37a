import EventLoops
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import GeoReplication

/// Idle replicators, gap reports, skipping and rebuilt regions in the state machine.
@Suite(.oneCore) struct ReplicatorStageTests {
  private let now: NIODeadline = .uptimeNanoseconds(1_000_000_000)
  private let head: Position = Position(ledgerID: 1, entryID: 4)

  /// A started replicator whose remote, incarnation 7, has acknowledged the whole log.
  private func caughtUp(_ remote: RemoteRecord = RemoteRecord(incarnation: 7)) -> ReplicatorState {
    ReplicatorState(
      markDelete: head, lastStored: head, head: head, remote: remote, epoch: 0, configuration: .init(), now: now,
      nowMs: 0)
  }

  private func open(
    _ state: inout ReplicatorState, watermark: Position?, incarnation: UInt64 = 7,
    _ delivery: ReplicatorStage.GapDelivery = .message, owed: ReplicatorState.Owed = .backlog(.deleted),
    first: Position? = Position(ledgerID: 1, entryID: 0)
  ) -> [ReplicatorState.Action] {
    _ = state.start()
    return state.opened(
      epoch: state.epoch, watermark: watermark, firstAvailable: first, head: head, owed: owed, incarnation: incarnation,
      gapDelivery: delivery, nowMs: 9)
  }

  private func entry(_ id: Int64) -> ReplicatorState.EntryFacts {
    .init(
      position: Position(ledgerID: 1, entryID: id), bytes: 1, messages: 1, storedAtMs: 0, localMessages: UInt64(id + 1),
      localBytes: UInt64(id + 1))
  }

  @Test func restsOnlyWhenTheRemoteHasEverything() {
    var state = caughtUp()
    _ = open(&state, watermark: head)
    #expect(state.rest(head: entry(5).position).isEmpty)
    #expect(state.rest(head: head) == [.closeStream(epoch: 1)])
    #expect(state.stage.isIdle && state.remote.wasIdle)
    #expect(state.wake() == [.openStream(epoch: 2)])
    #expect(state.stage == .connecting(.replicate) && state.remote.wasIdle)
    _ = open(&state, watermark: head)
    #expect(!state.remote.wasIdle)
  }

  @Test func startsIdleOnlyIfNothingHasChanged() {
    func startsIdle(wasIdle: Bool = true, head: Position, incarnation: UInt64?) -> Bool {
      var state = caughtUp(RemoteRecord(incarnation: 7, wasIdle: wasIdle))
      return state.startIdle(head: head, incarnation: incarnation)
    }
    #expect(startsIdle(head: head, incarnation: 7) && startsIdle(head: head, incarnation: nil))
    #expect(!startsIdle(head: head, incarnation: 8))
    #expect(!startsIdle(head: entry(5).position, incarnation: 7))
    #expect(!startsIdle(wasIdle: false, head: head, incarnation: 7))
  }

  @Test func anIdleReportSurvivesAFailureAndEndsIdle() {
    var state = caughtUp(RemoteRecord(incarnation: 7, wasIdle: true))
    _ = state.startIdle(head: head, incarnation: 7)
    _ = state.reportIdle()
    _ = state.failed(epoch: state.epoch, reason: "reset", now: now)
    _ = state.retry()
    #expect(state.stage.isReportingIdle)
    #expect(open(&state, watermark: head) == [.closeStream(epoch: 2)])
    #expect(state.stage.isIdle)

    _ = state.reportIdle()
    #expect(state.topicIsMissing(epoch: 3, head: head) == [.closeStream(epoch: 3)])
    _ = state.reportIdle()
    _ = state.wake()
    #expect(state.topicIsMissing(epoch: 4, head: head) == nil, "a woken replicator creates the topic")
  }

  @Test func aDeletedCopyIsAGapAndIsCreatedOnlyForEntries() {
    var state = caughtUp()
    _ = state.start()
    #expect(state.owesNothing(to: 7, head: head) && !state.owesNothing(to: 7, head: entry(5).position))
    #expect(!state.owesNothing(to: 8, head: head) && !state.owesNothing(to: nil, head: head))
    var (relay, first) = (state, entry(0).position)
    #expect(state.copyWasDeleted(epoch: 0, firstAvailable: first, head: head, owed: .backlog(.deleted), nowMs: 9) == [])
    _ = state.copyWasDeleted(epoch: 1, firstAvailable: first, head: head, owed: .backlog(.deleted), nowMs: 9)
    #expect(state.stage.isIdle && state.isCopyDeleted && state.remote.gaps.records.map(\.reason) == [.deleted])
    _ = state.wake()
    #expect(open(&state, watermark: nil) == [.reportGaps(epoch: 2)] && state.remote.gaps.count == 1)

    let actions = relay.copyWasDeleted(
      epoch: 1, firstAvailable: first, head: head, owed: .entries(after: first), nowMs: 9)
    #expect(actions.last == .openStream(epoch: 2) && !relay.owesNothing(to: 7, head: head))
  }

  @Test func pausesBetweenIdleReportsDouble() {
    var schedule = IdleReportSchedule()
    let due = (0...70).filter { schedule.advance(now: now + .seconds(Int64($0)), firstPause: .seconds(4)) }
    #expect(due == [4, 12, 28, 60])
  }

  @Test func nothingIsSentUntilTheRemoteHasStoredAGap() {
    var state = caughtUp()
    let actions = open(&state, watermark: nil)
    #expect(actions == [.gap(from: .earliest, through: head, reason: .deleted), .reportGaps(epoch: 1)])
    #expect(state.remote.gaps.records.map(\.recordedAtMs) == [9])
    #expect(state.send(entry(5), now: now) == nil && state.rest(head: head).isEmpty)
    #expect(state.gapsReported(epoch: 0).isEmpty)

    // The report is repeated on the next stream, because it may have been lost.
    _ = state.failed(epoch: 1, reason: "reset", now: now)
    _ = state.retry()
    #expect(open(&state, watermark: nil) == [.reportGaps(epoch: 2)])
    #expect(state.gapsReported(epoch: 2) == [.read])
    #expect(state.send(entry(5), now: now) == .earliest)
  }

  @Test func thePreviousReleaseGetsAGapWithANewStream() {
    var state = caughtUp()
    let actions = open(&state, watermark: nil, .onOpen)
    #expect(actions.contains(.closeStream(epoch: 1)) && !actions.contains(.read))
    #expect(state.stage.isBackingOff && state.refusals == 0)
    _ = state.retry()
    #expect(open(&state, watermark: nil, .onOpen) == [.read])
  }

  @Test func skippedEntriesBecomeOneGapThatIsReported() {
    var state = caughtUp()
    state.beginSkip(SkipOrder(2, nowMs: 3))
    _ = open(&state, watermark: head)
    let skipped = (5...7).filter { state.skipsByOrder(entry($0).position) && state.skip(entry($0)) }
    #expect(skipped == [5, 6] as [Int64])
    #expect(state.endSkip() == [.reportGaps(epoch: 1)])
    let gap = ReplicationGap(from: head, through: entry(6).position, recordedAtMs: 3, reason: .skipped)
    #expect(state.remote.gaps.records == [gap] && state.skipOrder == nil)
  }

  @Test(arguments: [false, true])
  func theLagToARebuiltRegionIsNeverZero(isIdle: Bool) {
    var state = caughtUp()
    _ = open(&state, watermark: head)
    if isIdle { _ = state.rest(head: head) } else { _ = state.failed(epoch: 1, reason: "reset", now: now) }
    let log = LagState.Head(position: head, localMessages: 5, localBytes: 5)
    #expect(state.figures(head: log, incarnation: 7, now: now) == LagState.Figures.none)
    #expect(state.figures(head: log, incarnation: 8, now: now) == nil)
    _ = isIdle ? state.wake() : state.retry()
    #expect(state.figures(head: log, incarnation: 8, now: now) == nil)
    _ = open(&state, watermark: nil, incarnation: 8, owed: .history(isWhole: true))
    #expect(state.figures(head: log, incarnation: 8, now: now) == nil)
    state.noteOldest(position: entry(0).position, storedAtMs: 0, before: (0, 0), now: now)
    #expect(state.figures(head: log, incarnation: 8, now: now)?.messages == 5)
  }

  @Test func anEmptyLogLeavesAGapAndAKnownLagAfterARebuild() {
    var state = caughtUp()
    let actions = open(&state, watermark: nil, incarnation: 8, owed: .history(isWhole: false), first: nil)
    #expect(actions.first == .gap(from: .earliest, through: head, reason: .lost))
    let log = LagState.Head(position: head, localMessages: 5, localBytes: 5)
    #expect(state.figures(head: log, incarnation: 8, now: now) == LagState.Figures.none)
  }

  @Test func aStoppedReplicatorStaysStopped() {
    var state = caughtUp()
    _ = open(&state, watermark: head)
    #expect(state.stop(reason: "closed") == [.closeStream(epoch: 1)])
    let actions = state.start() + state.wake() + state.retry() + state.linkIsUp()
    #expect(actions.isEmpty && state.stage == .stopped)
  }
}
