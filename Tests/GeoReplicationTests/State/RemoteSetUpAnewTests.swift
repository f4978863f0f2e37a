import TestSupport
@testable import Statistics
import EventLoops
import Testing
import TopicLog

@testable import GeoReplication

private typealias World = ReplicatorWorld

/// What a remote gets that has nothing any more.
@Suite(.oneCore) struct RemoteSetUpAnewTests {
  /// Four entries, all stored there; then the remote has none of them.
  private func emptied() -> World {
    var world = World()
    for _ in 0..<4 { world.append() }
    world.perform(world.state.start())
    world.open()
    while !world.wire.isEmpty { world.arrive() }
    world.hear()
    world.remote = []
    world.lose()
    world.perform(world.state.failed(epoch: world.epoch, reason: "gone", now: world.now))
    world.append()
    world.perform(world.state.retry())
    return world
  }

  @Test func itGetsTheWholeLogAndNothingIsSaidToBeLost() {
    var world = emptied()
    world.open(owed: .history(isWhole: true))
    #expect(world.gaps.isEmpty)
    #expect(world.cursor == .earliest, "what goes again must not be trimmed")
    #expect(world.wire.map(\.position.entryID) == [0, 1, 2, 3, 4])
    #expect(world.wire.first?.previous == .earliest)
    world.arrive()
    world.hear()
    #expect(world.cursor.entryID == 0)
    #expect(world.state.figures(head: world.head, now: world.now)?.messages == 4)
  }

  @Test func whatWasTrimmedIsLost() {
    var world = emptied()
    world.log.removeFirst(2)
    world.open(owed: .history(isWhole: false))
    #expect(world.wire.map(\.position.entryID) == [2, 3, 4])
    let through = Position(ledgerID: 1, entryID: 1)
    #expect(world.gaps == [ReplicationGap(from: .earliest, through: through, recordedAtMs: 0, reason: .lost)])
  }

  @Test(arguments: [ReplicationGap.Reason.deleted, .startsAtLatest])
  func whatPoliciesOrItsOperatorDoNotWantIsNotSentAgain(reason: ReplicationGap.Reason) {
    var world = emptied()
    world.open(owed: .backlog(reason))
    #expect(world.wire.map(\.position.entryID) == [4])
    let through = Position(ledgerID: 1, entryID: 3)
    #expect(world.gaps == [ReplicationGap(from: .earliest, through: through, recordedAtMs: 0, reason: reason)])
  }
}

/// What a remote lacks for good that was restored from an older copy.
@Suite(.oneCore) struct RemoteRestoredTests {
  private func gap(trimmed: Position, firstAvailable: Position?) -> ResumePoint.Gap? {
    let point = ResumePoint(
      watermark: Position(ledgerID: 3, entryID: 99), acknowledged: Position(ledgerID: 7, entryID: 20),
      lastStored: Position(ledgerID: 7, entryID: 19), firstAvailable: firstAvailable, trimmed: trimmed)
    #expect(point.acknowledged == Position(ledgerID: 3, entryID: 99), "what is still here goes again")
    return point.gap
  }

  @Test(arguments: [true, false]) func aCursorBeforeTheFirstEntryLeavesAGapOnlyAfterTrimming(isWhole: Bool) {
    let (cursor, first) = (Position(ledgerID: 5, entryID: -1), Position(ledgerID: 5, entryID: 0))
    let point = ResumePoint(lost: cursor, acknowledged: cursor, firstAvailable: first, owed: .history(isWhole: isWhole))
    #expect(point.acknowledged == .earliest && (point.gap == nil) == isWhole)
  }

  @Test(arguments: [Position.earliest, Position(ledgerID: 7, entryID: 20)])
  func restoredEntriesAfterTheWatermarkAreAGapWhereverTheCursorIs(cursor: Position) {
    let restored = Position(ledgerID: 3, entryID: 5)
    func gap(_ watermark: Position) -> ResumePoint.Gap? {
      ResumePoint(
        watermark: watermark, acknowledged: cursor, lastStored: nil, firstAvailable: Position(ledgerID: 7, entryID: 0),
        trimmed: restored, restored: restored
      ).gap
    }
    let behind = Position(ledgerID: 3, entryID: 2)
    #expect(gap(behind) == .init(from: behind, through: restored, reason: .lost) && gap(restored) == nil)
  }

  @Test func onlyWhatWasTrimmedBehindItsWatermarkIsLost() {
    let watermark = Position(ledgerID: 3, entryID: 99)
    let next = Position(ledgerID: 5, entryID: 0)
    #expect(gap(trimmed: watermark, firstAvailable: next) == nil, "it has the whole ledger that was trimmed")
    let trimmed = Position(ledgerID: 4, entryID: 30)
    #expect(gap(trimmed: trimmed, firstAvailable: next) == .init(from: watermark, through: trimmed, reason: .lost))
    let all = Position(ledgerID: 7, entryID: 20)
    #expect(gap(trimmed: all, firstAvailable: nil) == .init(from: watermark, through: all, reason: .lost))
  }
}

@Suite(.oneCore) struct SkipOrderTests {
  private func position(_ entry: Int64) -> Position { Position(ledgerID: 1, entryID: entry) }

  @Test func itTakesAsManyAsOrderedAndKnowsWhich() {
    var order = SkipOrder(2, nowMs: 7)
    #expect(order.gap == nil)
    var taken: [Int64] = []
    for entry in [Int64(3), 6, 7] where order.takes(position(entry), done: position(entry - 2)) { taken.append(entry) }
    #expect(taken == [3, 6])
    #expect(order.skipped == 2 && order.left == 0)
    #expect(order.gap == ReplicationGap(from: position(1), through: position(6), recordedAtMs: 7, reason: .skipped))
  }

  @Test func recordsOutliveACursorAndTheWayToTheRegion() throws {
    var gaps = ReplicationGaps()
    gaps.add(ReplicationGap(from: .earliest, through: position(1), recordedAtMs: 1, reason: .lost))
    gaps.add(ReplicationGap(from: position(4), through: position(5), recordedAtMs: 2, reason: .skipped))
    // The same finding reaches further now.
    gaps.add(ReplicationGap(from: position(4), through: position(6), recordedAtMs: 2, reason: .skipped))
    #expect(gaps.count == 2)
    #expect([4, 5, 6, 7].map { gaps.isSkipped(position($0)) } == [false, true, true, false])
    var properties: [String: Int64] = [:]
    gaps.write(into: &properties, region: "eu")
    #expect(ReplicationGaps(properties: properties, region: "eu") == gaps)
    #expect(try #require(ReplicationGaps(text: gaps.text, reasons: gaps.reasons)) == gaps)
    #expect(ReplicationGaps(text: gaps.text)?.records.map(\.reason) == [nil, nil], "from an earlier version")
    gaps.keepSkipped()
    #expect(gaps.count == 1 && gaps.records.first?.reason == .skipped)
  }

  /// An earlier version may have sent a Pulsar cluster something and ended before that was written down.
  @Test func onlyOfANewCursorIsItKnownThatNothingWasSent() {
    func mayHaveBegun(_ properties: [String: Int64]) -> Bool {
      ReplicatorRecord(properties: properties, region: "eu").remote.hasBegun
    }
    #expect(mayHaveBegun([:]))
    #expect(!mayHaveBegun(ReplicatorRecord.initialProperties))
    #expect(mayHaveBegun(["meridian.begun": 1]))
  }
}
