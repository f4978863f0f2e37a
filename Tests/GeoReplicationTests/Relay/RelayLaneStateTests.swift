import Access
import EventLoops
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import GeoReplication

private func at(_ entry: Int64) -> Position { entry < 0 ? .earliest : Position(ledgerID: 7, entryID: entry) }
private func mark(_ entry: Int64) -> Watermark {
  Watermark(position: at(entry), storedAtMs: entry < 0 ? 0 : 1000 + entry)
}
private func note(_ region: String, _ entry: Int64) -> MissingEntries {
  .init(region: region, ledgerID: 7, entryID: entry)
}

/// A relay's lane for the entries of `us`.
private struct Lane {
  static let us = OriginKey(region: "us", incarnation: 1)
  var state: RelayLaneState

  init(to destination: String = "ap", at watermark: Int64 = 0, _ change: (inout RelayPermit) -> Void = { _ in }) {
    var permit = RelayPermit(epoch: 5, head: .earliest, terms: .init())
    change(&permit)
    state = RelayLaneState(origin: Self.us, destination: destination, permit: permit)
    state.observe(mark(watermark), of: 2)
  }

  mutating func open(passing: Int64 = -1, through: Int64 = -1) {
    let known = state.place.delivered
    _ = state.accept(
      RelayAcceptance(origin: Self.us, after: known.position, passing: at(passing), through: at(through)))
    state.opened(at: known, of: 2)
  }

  /// - Parameter previous: nil for an entry without a chain.
  @discardableResult
  mutating func read(
    _ entry: Int64, after previous: Int64?, for regions: [String]? = nil, missing: [MissingEntries]? = nil,
    epoch: Int64 = 5, treatment: TransactionRule.Treatment? = nil
  ) -> RelayLaneState.Verdict {
    let before = at(previous ?? -1)
    var stamp = OriginStamp(
      region: "us", incarnation: 1, ledgerID: 7, entryID: entry, previousLedgerID: before.ledgerID,
      previousEntryID: before.entryID, storedAtMs: 1000 + entry)
    (stamp.hasChain, stamp.missing, stamp.grantEpoch) = (previous != nil, missing, epoch)
    let part = TransactionRule.Entry(
      id: .init(coordinator: 0, number: 1), position: at(entry), isAtomic: true, isRecord: false)
    let verdict = state.judge(stamp, replicateTo: regions, at: at(entry), transaction: treatment.map { (part, $0) })
    if case .send = verdict {
      state.sent(mark(entry), at: at(entry), bytes: 10, messages: 1, deliveredBytes: 0, now: .distantPast)
    }
    return verdict
  }

  mutating func reload() throws {
    let route = RelayRoute(origin: Self.us, destination: state.destination)
    let saved = try RelayRecord(decoding: RelayRecord(places: [route: state.place]).encoded())
    state = RelayLaneState(
      origin: Self.us, destination: state.destination, place: try #require(saved.places[route]), permit: state.permit)
  }

  mutating func change(_ change: (inout RelayPermit) -> Void) {
    var permit = state.permit
    change(&permit)
    state.apply(permit)
  }
}

@Suite(.oneCore) struct RelayLaneStateTests {
  @Test func aLaneLeavesOutAbortedEntriesAndWaitsAtUndecidedOnes() {
    var lane = Lane()
    lane.read(0, after: -1)
    lane.open()
    #expect(lane.read(1, after: 0, treatment: .skip) == .passed)
    #expect(lane.read(2, after: 1, treatment: .waitForPeer) == .halted)
    lane.state.endWait()
    #expect(lane.read(2, after: 1, treatment: .wait) == .halted)
    #expect(lane.state.lastRead == at(1) && lane.state.offer.kind == .busy)
    lane.state.endWait()
    #expect(lane.state.halt == nil)
    #expect(lane.read(2, after: 1, treatment: .sendPlain) == .send(previous: at(0), missing: [note("#", 1)]))
  }

  @Test func aRelayThatGotOnlyHistoryServesARegionWhoseLastEntryIsAMarker() {
    var lane = Lane(at: 2)
    lane.read(1, after: -1)
    lane.open()
    #expect(lane.read(3, after: 1, missing: [note("#", 2)]) == .send(previous: at(2), missing: nil))
  }

  @Test func aViewIsNoBarrierForADestinationThatStartedEmpty() throws {
    var lane = Lane(at: -1)
    lane.state.noteView(through: at(9))
    lane.open()
    #expect(lane.read(2, after: 1) == .send(previous: .earliest, missing: [note("*", 1), note("^", 1), note("~", 1)]))
    _ = lane.state.stored(through: at(2))
    try lane.reload()
    lane.state.noteView(through: at(9))
    lane.open()
    #expect(lane.read(5, after: 4) == .send(previous: at(2), missing: [note("~", 4)]))
    // The log that was trimmed under the lane may have had deletions.
    lane.state.noteView(through: at(20))
    #expect(lane.read(15, after: 14) == .halted)
  }

  @Test func aViewCostsOneGapForADestinationWithOlderEntries() {
    var lane = Lane { $0.passage = .all }
    lane.state.noteView(through: at(9))
    lane.read(2, after: 1)
    #expect(lane.state.halt == .barrier(next: at(2), offer: .afterHole))
    lane.open(passing: 2)
    #expect(lane.read(2, after: 1) == .send(previous: at(0), missing: [note("*", 1)]))
    #expect(lane.read(5, after: 4) == .send(previous: at(2), missing: [note("~", 4)]))
  }

  @Test func aRelayThatLacksAnEntryWaitsUntilTheDestinationHasIt() {
    var lane = Lane()
    lane.read(2, after: 0, missing: [note("ap", 1)])
    #expect(lane.state.halt == .barrier(next: at(2), offer: .nothing))
    lane.state.observe(mark(1), of: 2)
    lane.open()
    #expect(lane.read(2, after: 0, missing: [note("ap", 1)]) == .send(previous: at(1), missing: nil))
  }

  @Test func notesSurviveARestartAndATrimmedEntryIsNoBarrier() throws {
    var lane = Lane()
    #expect(lane.read(1, after: 0, for: ["eu", "sa"]) == .passed)
    try lane.reload()
    lane.open()
    #expect(lane.read(2, after: 1) == .send(previous: at(0), missing: [note("eu", 1), note("sa", 1), note("us", 1)]))
  }

  @Test func aHoleBlocksUntilTheOriginSaysThatNothingInItIsOwed() {
    var lane = Lane()
    lane.open()
    #expect(lane.read(4, after: 3) == .halted)
    lane.change { $0.terms = .init(incarnation: 2, stored: at(0), done: at(3)) }
    #expect(lane.read(4, after: 3) == .send(previous: at(0), missing: [note("*", 3)]))
  }

  @Test func theFirstEntryOfATopicNeedsNoWordFromItsOrigin() {
    var (first, late) = (Lane(at: -1), Lane(at: -1))
    first.read(3, after: -1, missing: [note("*", 2), note("^", 2)])
    late.read(3, after: -1, missing: [note("*", 2)])
    #expect(first.state.offer.kind == .next)
    #expect(late.state.offer.kind == .nothing)
  }

  @Test(arguments: [6, 0]) func anEntryThatIsNewerThanTheGrantWaits(epoch: Int64) {
    var lane = Lane()
    lane.read(1, after: 0, epoch: epoch)
    #expect(lane.state.halt == .awaitingGrant)
    lane.change { ($0.epoch, $0.head) = (6, at(1)) }
    lane.read(1, after: 0, epoch: epoch)
    #expect(lane.state.halt == .offering(at(1)))
  }

  @Test func aDeletedTopicGetsOnlyNewEntriesUnlessItIsRefilled() {
    var lane = Lane(at: 2)
    lane.state.confirm(Watermark(), of: 2, expected: at(2))
    lane.open()
    #expect(lane.read(2, after: 1) == .passed)
    #expect(lane.read(3, after: 2) == .send(previous: .earliest, missing: [note("*", 2)]))
    lane.change { ($0.orderID, $0.restores) = (9, true) }
    #expect(lane.state.lastRead == .earliest && lane.state.place.floor == .earliest && lane.state.flow == .closed)
  }

  @Test func deletedEntriesAreResentOnlyIfALivingOriginKeepsWaitingForThem() {
    var lane = Lane(at: 2) { $0.terms?.done = at(0) }
    lane.state.confirm(Watermark(), of: 2, expected: at(2))
    lane.change { $0.version = 2000 }
    #expect(lane.state.offer.after == at(2))
    lane.change { $0.version = 12_000 }
    #expect(lane.state.offer.after == .earliest && lane.state.place.floor == at(0))
  }

  @Test func anAnswerThatReceiptsHaveOvertakenIsNoLoss() {
    var lane = Lane()
    lane.open()
    lane.read(1, after: 0)
    _ = lane.state.stored(through: at(1))
    lane.state.confirm(mark(0), of: 2, expected: at(0))
    #expect(lane.state.flow == .open && lane.state.lastRead == at(1))
    lane.state.confirm(mark(0), of: 2, expected: at(1))
    #expect(lane.state.flow == .closed && lane.state.lastRead == .earliest)
  }

  @Test func aLateMarkOfADeletedCopyTakesAnotherAnswer() {
    var lane = Lane(at: -1) { ($0.orderID, $0.restores, $0.terms) = (9, true, nil) }
    let expected = lane.state.place.delivered.position
    lane.state.observe(mark(1 << 40), of: 2)
    lane.state.confirm(Watermark(), of: 2, expected: expected)
    #expect(!lane.state.isSettled(by: Watermark(), expected: expected))
    lane.state.confirm(Watermark(), of: 2, expected: at(1 << 40))
    #expect(lane.state.isSettled(by: Watermark(), expected: .earliest) && lane.state.lastRead == .earliest)
  }

  @Test func entriesOfARestoredOriginAreNotMixed() {
    var sameSlot = Lane()
    sameSlot.state.observe(Watermark(position: at(6), storedAtMs: 9999), of: 2)
    sameSlot.read(6, after: 5)
    sameSlot.read(7, after: 6)
    #expect(sameSlot.state.halt == .diverged)
    var otherSlot = Lane(at: 6)
    otherSlot.read(7, after: 5)
    #expect(otherSlot.state.halt == .diverged)
  }

  @Test func aDestinationThatKeepsUpCostsNoReads() {
    var lane = Lane()
    for step: Int64 in 1...20 {
      let now = NIODeadline.distantPast + .seconds(step)
      lane.state.observe(mark(step * 10 - 5), of: 2)
      lane.state.advance(to: .init(local: at(step * 10), origin: mark(step * 10)), now: now)
      #expect(!lane.state.wantsToRead(isEager: false, now: now))
    }
    #expect(lane.state.place.scan.read == at(190))
    #expect(lane.state.wantsToRead(isEager: false, now: .distantPast + .seconds(21)))
  }

  @Test func aRefillWaitsOnlyForWhatAnotherSourceMayHold() {
    var lane = Lane(to: "us") { ($0.terms, $0.passage, $0.otherSources) = (nil, .all, ["ap"]) }
    lane.open()
    #expect(lane.read(2, after: 0, for: ["eu"], missing: [note("us", 1)]) != .halted)
    lane.read(4, after: 2, missing: [note("ap", 3), note("us", 3)])
    #expect(lane.state.halt == .barrier(next: at(4), offer: .afterHole))
  }

  @Test func oneAcceptanceCoversManyEntriesWithoutAChainButOnlyOneHole() {
    var lane = Lane(to: "us") { ($0.terms, $0.passage) = (nil, .all) }
    lane.open(passing: 2, through: 8)
    #expect(lane.read(2, after: nil) != .halted)
    #expect(lane.read(4, after: nil) != .halted)
    #expect(lane.read(6, after: 5) == .halted)
  }
}

@Suite(.oneCore) struct RelayArbiterTests {
  private func time(_ ms: Int64) -> NIODeadline { .distantPast + .milliseconds(1_000_000 + ms) }

  @Test func aRelayTakesOverOnlyFromAStreamThatStandsStill() {
    var arbiter = RelayArbiter()
    let chosen = [(1, 0), (2, 1000), (3, 2000), (3, 3000), (3, 3500)].map {
      arbiter.choose("ap", .init(watermark: at($0), expectsDirect: true, hasDirect: true), now: time($1))
    }
    #expect(chosen == [false, false, false, false, true])
  }

  @Test func anOriginWithRestoredEntriesComesBeforeARelay() {
    var arbiter = RelayArbiter()
    let chosen = [("ap", 0), ("us", 100), ("ap", 1550)].map {
      arbiter.choose($0, isOrigin: $0 == "us", .init(watermark: at($1 / 1000), expectsDirect: true), now: time($1))
    }
    #expect(chosen == [false, true, false])
    let offer = RelayOffer(origin: Lane.us, after: at(0), kind: .afterBarrier, entries: [at(2)])
    let passes = [(true, 2), (true, 1), (false, 2)].map { isOrigin, first in
      let rival = RelayOffer(origin: Lane.us, after: at(0), kind: .next, entries: [at(Int64(first))])
      return RelayArbiter.passage(for: offer, isOrigin: isOrigin, others: [rival]) != nil
    }
    #expect(passes == [true, false, false])
  }

  @Test func ofTwoRelaysOneIsChosen() {
    var arbiter = RelayArbiter()
    let chosen = ["ap", "sa"].map { arbiter.choose($0, .init(watermark: at(1)), now: time(0)) }
    let opened = ["sa", "ap"].map { arbiter.relayOpened($0) }
    #expect(chosen == [true, false] && opened == [false, true])
  }

  @Test func slowRelaysGetMoreAndMoreTime() {
    var (arbiter, current, changes) = (RelayArbiter(), "ap", [Int64]())
    for ms in stride(from: Int64(0), to: 30_000, by: 500) {
      let other = current == "ap" ? "sa" : "ap"
      guard arbiter.choose(other, .init(watermark: at(1), relay: current), now: time(ms)) else { continue }
      _ = arbiter.relayOpened(other)
      current = other
      changes.append(ms)
    }
    #expect(changes == [1500, 3000, 4500, 7500, 13500, 25500])
  }

  @Test func theLowestEntryPassesABarrierFirst() {
    func offer(_ kind: RelayOffer.Kind, _ entries: Int64...) -> RelayOffer {
      RelayOffer(origin: Lane.us, after: at(0), kind: kind, entries: entries.map(at))
    }
    let own = offer(.afterBarrier, 3, 5, 9)
    #expect(RelayArbiter.passage(for: own, others: [offer(.afterBarrier, 2)]) == nil)
    #expect(RelayArbiter.passage(for: own, others: [offer(.busy)]) == nil)
    #expect(RelayArbiter.passage(for: own, others: [offer(.nothing)])?.through == at(9))
    #expect(RelayArbiter.passage(for: own, others: [offer(.afterBarrier, 3, 7, 9)])?.through == at(7))
  }
}

@Suite(.oneCore) struct RelayTableTests {
  @Test func aDenialOutranksEarlierGrantsEvenIfTheClockGoesBack() {
    var grant = RelayGrant(origin: Lane.us)
    grant.renew(as: RelayGrant(origin: Lane.us, terms: ["ap": .init(), "eu": .init()]), rewound: [], nowMs: 9000)
    let old = grant
    grant.renew(as: old, rewound: [], nowMs: 9500)
    #expect(grant == old)
    grant.renew(as: RelayGrant(origin: Lane.us, terms: ["eu": .init()]), rewound: [], nowMs: 10)
    var table = RelayTable(grants: [Lane.us: grant])
    table.merge(RelayTable(grants: [Lane.us: old]))
    #expect(grant.epoch > old.epoch && table.grants[Lane.us] == grant)
  }

  @Test(arguments: 0..<20) func exchangesSurviveEncodingAndDamageNeverCrashes(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    func position() -> Position { at(.random(in: -1...300, using: &random)) }
    var terms = RelayGrant.Terms(incarnation: 2, generation: 3, stored: position(), done: position(), isDirect: true)
    terms.gaps.add(.init(from: position(), through: position(), recordedAtMs: 5, reason: .skipped))
    var exchange = RelayExchange(orderID: 4)
    exchange.table.grants[Lane.us] = RelayGrant(
      origin: Lane.us, epoch: 3, version: 8, head: position(), terms: ["ap": terms], denied: ["cn"], isWaiting: true)
    exchange.table.marks["ap"] = RegionMarks(
      region: OriginKey(region: "ap", incarnation: 2), version: 6,
      marks: [
        Lane.us: .init(watermark: mark(3), carrier: "eu", epoch: 3, disputed: seed == 0 ? .earliest : position())
      ],
      problems: [.init(origin: "us", destination: "sa", reason: "why")])
    exchange.offers = [
      RelayOffer(origin: Lane.us, after: position(), kind: .afterHole, entries: [position(), position()])
    ]
    exchange.acceptances = [
      RelayAcceptance(origin: Lane.us, after: position(), passing: position(), through: position())
    ]
    let bytes = try exchange.encoded()
    #expect(try RelayExchange(decoding: bytes) == exchange)
    for _ in 0..<50 {
      var damaged = bytes
      damaged[.random(in: bytes.indices, using: &random)] = .random(in: 0...255, using: &random)
      guard let decoded = try? RelayExchange(decoding: damaged) else { continue }
      #expect(try RelayExchange(decoding: decoded.encoded()) == decoded)
    }
  }

  @Test func aVersionThatCannotBeRaisedIsRefused() {
    let exchange = RelayExchange(table: RelayTable(grants: [Lane.us: RelayGrant(origin: Lane.us, epoch: .max)]))
    #expect(throws: LinkError.self) { try RelayExchange(decoding: exchange.encoded()) }
  }
}
