import Access
import Bytes
import Catalog
import PulsarWire
import TestSupport
import Testing
import TopicLog
import Transactions

@testable import Subscriptions
@testable import Topics

private func id(_ number: UInt64) -> TransactionID { TransactionID(coordinator: 1, number: number) }
private func at(_ entry: Int64, ledger: Int64 = 7) -> Position { Position(ledgerID: ledger, entryID: entry) }
private let us = OriginKey(region: "us", incarnation: 5)

private func begin(atomic: Bool = false, synchronous: Bool = false) -> TransactionEntry.Content {
  .record(.begin(.init(role: "app", openedAtMs: 1, deadlineMs: 100, isAtomic: atomic, isSynchronous: synchronous)))
}

private func marker(_ outcome: TransactionOutcome, immediate: Bool = true) -> TransactionEntry.Content {
  .record(.marker(.init(outcome: outcome, isImmediate: immediate, participants: ["eu": 2], entries: 1, first: at(0))))
}

private func intent(_ horizon: Position, bytes: Int = 3) -> TransactionEntry.Content {
  .record(.intent(.init(subscription: Name("s"), horizon: horizon, body: Array(repeating: 1, count: bytes))))
}

/// A buffer and the log that it follows.
private struct Log {
  var buffer = TransactionBuffer()
  var effects: [TransactionBuffer.Effect] = []
  var next: Int64 = 0

  @discardableResult
  mutating func store(
    _ number: UInt64, _ content: TransactionEntry.Content, from origin: OriginKey? = nil, epoch: Int = 0,
    atomic: Bool = false, void: Bool = false
  ) -> Position {
    defer { next += 1 }
    let entry = TransactionEntry(
      id: id(number), content: content, origin: origin, originPosition: origin.map { _ in at(next, ledger: 3) },
      epoch: epoch, isAtomic: atomic || origin != nil, isVoid: void)
    buffer.store(entry, at: at(next), effects: &effects)
    return at(next)
  }

  mutating func resolve(_ number: UInt64, _ outcome: TransactionOutcome) {
    buffer.resolve(id(number), outcome, effects: &effects)
  }
}

@Suite(.oneCore) struct TransactionBufferTests {
  @Test func onlyUndecidedMessagesHoldReadersBack() {
    var log = Log()
    log.store(1, begin())
    log.store(1, intent(at(0)))
    log.store(2, begin())
    #expect(log.buffer.firstUndecided == nil)
    let (first, second) = (log.store(2, .messages(3)), log.store(1, .messages(1)))
    log.store(2, marker(.aborted, immediate: false))
    #expect(log.buffer.firstUndecided == first)
    log.resolve(2, .aborted)
    #expect(log.buffer.firstUndecided == second)
    log.store(1, marker(.committed))
    #expect(log.buffer.firstUndecided == nil)
    #expect(log.buffer.disposition(of: id(1), isAtomic: false) == .committed(isAtomic: false))
    #expect(log.buffer.disposition(of: id(2), isAtomic: false) == .hidden(isAtomic: false))
    #expect(log.buffer.hasWork)
    log.buffer.intentsSaved(id(1))
    #expect(!log.buffer.hasWork && log.buffer.openBytes == 0)
  }

  @Test func aVerdictRevivesTheMessagesAndIntentsOfATimedOutTransaction() {
    var log = Log()
    var found = AdoptedTransactions(verdicts: [id(1): .committed])
    for content in [begin(), intent(at(0)), .messages(1), .messages(1), marker(.aborted)] {
      let position = log.store(1, content)
      found.follow(TransactionEntry(id: id(1), content: content), at: position)
    }
    let revived = RevivedMessages(starts: [at(2)], unreplicated: [at(2)])
    #expect(found.revived(in: log.buffer, replayedAfter: at(4)) == revived)
    #expect(found.correct(&log.buffer).isEmpty)
    #expect(log.buffer.unsaved[id(1)]?.intents.map(\.position) == [at(1)])
    // A later adoption moves no cursor again, unless the snapshot precedes the abort.
    #expect(found.revived(in: log.buffer, replayedAfter: at(4)) == RevivedMessages())
    #expect(found.revived(in: log.buffer, replayedAfter: at(3)) == revived)
  }

  @Test func anotherRegionsMarkerDecidesNothingAndALaterEpochReplacesIt() {
    var log = Log()
    log.store(1, marker(.void), from: OriginKey(region: "ap", incarnation: 1), epoch: 2)
    log.store(1, .messages(1), from: us, epoch: 1)
    log.store(1, marker(.committed), from: us, epoch: 1)
    let part = log.buffer.open[id(1)]
    #expect(part?.origin == us && part?.epoch == 1 && part?.marker?.record.outcome == .void)
    #expect(log.effects == Array(repeating: .changed(id(1)), count: 3))
  }

  @Test func entriesAfterTheOutcomeAndVoidOnesOpenNothing() {
    var log = Log()
    log.resolve(1, .aborted)
    log.store(1, .messages(1), from: us)
    log.store(2, .messages(1), from: us, void: true)
    let late = log.store(2, intent(at(0)), from: us, void: true)
    #expect(log.buffer.open.isEmpty && log.buffer.aborted.contains(id(1)) && !log.buffer.aborted.contains(id(2)))
    #expect(log.effects == [.missedIntent(at: late, epoch: 0)])
  }

  @Test func inputsComeFirst() {
    var log = Log()
    log.store(1, .messages(1), from: us, epoch: 1)
    log.store(2, .messages(1), from: us, epoch: 1)
    log.store(3, intent(at(0, ledger: 3)), from: us, epoch: 1)
    log.store(4, intent(at(1, ledger: 3)), from: us, epoch: 1)
    log.store(5, intent(at(0, ledger: 0)), epoch: 2)
    #expect([3, 4, 5].allSatisfy { log.buffer.awaitsInputs(id($0)) })
    log.resolve(1, .committed)
    #expect(!log.buffer.awaitsInputs(id(3)) && log.buffer.awaitsInputs(id(4)))
    log.resolve(2, .void)
    #expect([3, 4, 5].map { log.buffer.open[id($0)]?.hasVoidInputs } == [false, true, false])
    #expect(!log.buffer.awaitsInputs(id(5)))
  }

  @Test func abortedIDsAreRangesUntilTheirLedgersAreGone() {
    var aborted = AbortedTransactions()
    for number: UInt64 in [5, 7, 6, 9] { aborted.insert(id(number), throughLedger: Int64(number)) }
    #expect(aborted.count == 4 && aborted.bytes == 24)
    #expect((4...10).filter { aborted.contains(id($0)) } == [5, 6, 7, 9])
    #expect(!aborted.contains(TransactionID(coordinator: 2, number: 5)))
    aborted.trim(throughLedger: 6)
    #expect(aborted.count == 4)
    aborted.trim(throughLedger: 7)
    #expect(aborted.count == 1 && aborted.contains(id(9)))
  }

  @Test(arguments: UInt64(0)..<20) func aSnapshotAndTheRestOfTheLogGiveTheSameBuffer(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    var (whole, restored) = (Log(), Log())
    var undecided: [UInt64: Position] = [:]
    for step in 0..<300 {
      let number = UInt64(step / 10) + .random(in: 1...4, using: &random)
      let outcome = [TransactionOutcome.committed, .aborted, .void][Int.random(in: 0..<3, using: &random)]
      let (kind, sequence) = (Int.random(in: 0..<10, using: &random), Int64.random(in: 0..<40, using: &random))
      func take(_ log: inout Log) {
        let origin = number % 2 == 0 ? us : nil
        switch kind {
        case 0: log.store(number, begin(), from: origin)
        case 1: log.store(number, intent(at(sequence, ledger: 3)), from: origin)
        case 2: log.store(number, marker(outcome, immediate: sequence < 20), from: origin, epoch: Int(sequence % 2))
        case 3: log.resolve(number, outcome)
        case 4: _ = log.buffer.store(.init(sequence, through: sequence + 1), of: "p", in: nil)
        default:
          log.store(number, .messages(2), from: origin)
          _ = log.buffer.store(.init(sequence, through: sequence + 2), of: "p", in: id(number))
        }
      }
      take(&whole)
      take(&restored)
      if kind > 4, undecided[number] == nil { undecided[number] = at(whole.next - 1) }
      undecided = undecided.filter { whole.buffer.recent[id($0.key)] == nil }
      #expect(whole.buffer.firstUndecided == undecided.values.min())
      if step % 7 == 0 { restored.buffer = try #require(TransactionBuffer(decoding: restored.buffer.encode())) }
      try #require(restored.buffer == whole.buffer)
    }
    #expect(restored.effects == whole.effects)
    let bytes = whole.buffer.encode()
    for _ in 0..<50 {
      let index = Int.random(in: bytes.indices, using: &random)
      #expect(TransactionBuffer(decoding: Array(bytes[..<index])) == nil)
      var damaged = bytes
      damaged[index] = .random(in: 0...255, using: &random)
      if let read = TransactionBuffer(decoding: damaged) { #expect(TransactionBuffer(decoding: read.encode()) != nil) }
    }
  }

  @Test(arguments: UInt64(0)..<20) func recordsAreReadBackAndTruncatedOnesRefused(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    func number() -> Int64 { Int64(bitPattern: random.next()) >> Int64.random(in: 4...60, using: &random) }
    let position = Position(ledgerID: number(), entryID: number())
    let records: [TransactionRecord] = [
      .begin(.init(role: "é\(seed)", openedAtMs: number(), deadlineMs: .max, isAtomic: seed < 9, isSynchronous: true)),
      .intent(.init(subscription: Name("s\(number())"), horizon: position, body: Array("\(number())".utf8))),
      .marker(
        .init(
          outcome: [.committed, .aborted, .void][Int(seed % 3)], isImmediate: seed < 9,
          participants: ["eu": 1000, "us": Int(seed)], entries: Int(seed), first: position)),
    ]
    for record in records {
      let entry = try EntryHeader.parse(record.entry(publishTimeMs: 1))
      try entry.verifyChecksum()
      #expect(TransactionEntry.Content(entry) == .record(record))
      for length in 0..<entry.payload.readableBytes {
        let cut = entry.payload.subslice(0..<length)
        #expect(TransactionRecord(decoding: cut, markerType: record.markerType.rawValue) == nil)
      }
    }
  }
}

@Suite(.oneCore) struct SequenceHolesTests {
  private func verdict(_ holes: SequenceHoles, _ range: ClosedRange<Int64>, in number: UInt64? = nil, mark: Int64 = 9)
    -> String
  {
    switch holes.verdict(
      on: .init(range.lowerBound, through: range.upperBound), of: "p", in: number.map(id), mark: mark)
    {
    case .duplicate: "duplicate"
    case .fillsHole: "fills"
    case .refused: "refused"
    }
  }

  @Test func abortedIDsCanBeUsedOnceMore() {
    var holes = SequenceHoles()
    _ = holes.stored(.init(3, through: 4), of: "p", in: id(1))
    _ = holes.stored(.init(5, through: 6), of: "p", in: id(1))
    #expect(verdict(holes, 3...4, in: 1) == "duplicate" && verdict(holes, 2...2) == "duplicate")
    #expect(verdict(holes, 3...4, in: 2) == "refused" && verdict(holes, 3...4) == "refused")
    holes.end(id(1), isCommitted: false)
    #expect(verdict(holes, 4...5) == "fills" && verdict(holes, 5...7) == "refused")
    #expect(verdict(holes, 5...7, mark: 6) == "fills")
    let isReused = holes.stored(.init(4, through: 5), of: "p", in: id(2))
    holes.end(id(2), isCommitted: true)
    #expect(isReused && (3...6).map { verdict(holes, $0...$0) } == ["fills", "duplicate", "duplicate", "fills"])
    #expect(holes.openBytes == 0)
  }

  @Test func aHoleTakesEveryChunk() {
    var holes = SequenceHoles()
    _ = holes.stored(.init(3, chunk: (0, 2)), of: "p", in: id(1))
    holes.end(id(1), isCommitted: false)
    _ = holes.stored(.init(3, chunk: (0, 2)), of: "p", in: id(2))
    #expect(verdict(holes, 3...3, in: 2) == "fills")
    _ = holes.stored(.init(3, chunk: (1, 2)), of: "p", in: id(2))
    #expect(verdict(holes, 3...3, in: 2) == "duplicate")
  }

  @Test func aForgottenHoleIsNeitherStoredNorConfirmed() {
    var holes = SequenceHoles()
    let last = Int64(SequenceHoles.holesPerProducer) * 2
    for sequence in stride(from: 0, through: last, by: 2) {
      _ = holes.stored(.init(sequence), of: "p", in: id(UInt64(sequence + 1)))
      holes.end(id(UInt64(sequence + 1)), isCommitted: false)
    }
    let verdicts = [0, 1, last - 1, last].map { verdict(holes, $0...$0, mark: last) }
    #expect(verdicts == ["refused", "refused", "duplicate", "fills"])
  }
}

@Suite(.oneCore) struct TransactionGateTests {
  private let active = TransactionGate.Standing(epoch: 1, hasActiveRegion: true)

  private func mark(
    _ gate: TransactionGate, _ log: Log, _ standing: TransactionGate.Standing, epoch: Int = 1
  ) -> TransactionGate.Step {
    gate.decide(.mark(id(1), .committed, epoch: epoch, isImmediate: true, participants: [:]), log.buffer, standing) {
      _ in nil
    }
  }

  private func stores(immediate: Bool, entries: Int = 0) -> TransactionGate.Step {
    let marker = TransactionRecord.Marker(
      outcome: .committed, isImmediate: immediate, participants: [:], entries: entries, first: at(0))
    return .store(.marker(marker), isAtomic: true)
  }

  private func opened(synchronous: Bool = false) -> Log {
    var log = Log()
    log.store(1, begin(atomic: true, synchronous: synchronous), epoch: 1, atomic: true)
    return log
  }

  @Test func aMarkerCountsEntriesOnTheirWayAndClosesTheTransaction() {
    var (gate, log) = (TransactionGate(), opened())
    log.store(1, .messages(5), epoch: 1)
    let message = TransactionEntry(id: id(1), content: .messages(2))
    gate.pushed(message)
    #expect(mark(gate, log, active) == stores(immediate: true, entries: 2))
    gate.returned(message)
    #expect(mark(gate, log, active) == stores(immediate: true, entries: 1))
    gate.pushed(TransactionEntry(id: id(1), content: marker(.committed)))
    #expect(mark(gate, log, active) == .wait)
    #expect(throws: TransactionError.self) { try gate.admit(to: id(1), role: "app", adding: 0, log.buffer, active) }
  }

  @Test func aMarkerObeysTheFailoverAndTheQuorum() {
    var (log, standing) = (opened(), active)
    let gate = TransactionGate()
    standing.isServing = false
    #expect(mark(gate, log, standing) == .reply(.retry(reason: "the namespace is failing over")))
    (standing.isServing, standing.isSynchronous) = (true, true)
    #expect(mark(gate, log, standing) == stores(immediate: false))
    standing.epoch = 2
    #expect(mark(gate, log, standing) == .reply(.superseded(epoch: 2)))
    #expect(mark(gate, log, standing, epoch: 2) == stores(immediate: true))
    (standing.hasActiveRegion, standing.isSynchronous) = (false, false)
    #expect(mark(gate, log, standing) == stores(immediate: true))
    let position = log.store(1, marker(.committed, immediate: false), epoch: 1)
    (standing.epoch, standing.isSynchronous) = (1, true)
    #expect(mark(gate, log, standing) == .awaitQuorum(position))
  }

  @Test func entriesNeedTheBeginsRoleDeadlineEpochAndQuorum() throws {
    let (gate, log) = (TransactionGate(), opened(synchronous: true))
    func isAdmitted(_ role: String = "app", bytes: Int = 0, _ change: (inout TransactionGate.Standing) -> Void) -> Bool
    {
      var standing = active
      standing.isSynchronous = true
      change(&standing)
      return (try? gate.admit(to: id(1), role: role, adding: bytes, log.buffer, standing)) != nil
    }
    #expect(isAdmitted { _ in })
    #expect(!isAdmitted("other") { _ in })
    #expect(!isAdmitted(bytes: TransactionLimits.openBytesPerTopic) { _ in })
    #expect(!isAdmitted { $0.nowMs = 100 })
    #expect(!isAdmitted { $0.epoch = 2 })
    #expect(!isAdmitted { $0.isSynchronous = false })
    #expect(!isAdmitted { $0.isServing = false })
  }

  @Test(arguments: [Int64(1), 95, 5000]) func aClockThatIsAheadLeavesATransactionItsTimeout(enrolledAtMs: Int64) {
    var log = Log()
    let entry = TransactionEntry(
      id: id(1), content: begin(), epoch: active.epoch, isAtomic: false, storedAtMs: enrolledAtMs)
    log.buffer.store(entry, at: at(0), effects: &log.effects)
    func isAdmitted(afterMs: Int64) -> Bool {
      var standing = active
      standing.nowMs = enrolledAtMs + afterMs
      return (try? TransactionGate().admit(to: id(1), role: "app", adding: nil, log.buffer, standing)) != nil
    }
    #expect(isAdmitted(afterMs: 98))
    #expect(!isAdmitted(afterMs: 99))
  }

  @Test func aRoleThatFillsTheTopicLeavesRoomForOthers() {
    var log = Log()
    func enrols(_ role: String) -> Bool {
      let number = UInt64(log.next + 1)
      let order = ParticipantOrder.enrol(
        id(number), role: role, openedAtMs: 1, deadlineMs: 9, epoch: 0, isAtomic: false)
      guard case .store(let record, _) = TransactionGate().decide(order, log.buffer, .init(), refusal: { _ in nil })
      else { return false }
      log.store(number, .record(record))
      return true
    }
    #expect((0..<6000).count { _ in enrols("reader") } == 5296)
    #expect((0..<300).allSatisfy { _ in enrols("writer") })
  }

  @Test(arguments: [Int64(1), 2]) func awaitedAcknowledgementsAreMerged(stride: Int64) throws {
    var (log, all) = (opened(), AcknowledgementClaim())
    for position in (0..<3000).map({ at($0 * stride, ledger: 2) }) {
      var claim = AcknowledgementClaim()
      claim.insert(position)
      all.insert(position)
      let body = IntentBody(claim, resetToken: 5).encoded
      log.store(1, .record(.intent(.init(subscription: Name("s"), horizon: position, body: body))))
    }
    let part = try #require(log.buffer.open[id(1)])
    let claims = try part.intents.map { try IntentBody(decoding: $0.intent.body).claim }
    #expect(claims.reduce(into: AcknowledgementClaim()) { $0.formUnion($1) } == all)
    #expect(part.entries == 3000 && part.horizon == all.horizon && part.intents.last?.position == at(3000))
    #expect(log.buffer.openBytes < (stride == 1 ? 3000 : 30_000))
    #expect(TransactionBuffer(decoding: log.buffer.encode()) == log.buffer)
    #expect(IntentBody.merging([5, 6].map { IntentBody(all, resetToken: $0).encoded }) == nil)
  }

  @Test func aSharedCredentialMustBeValidInEveryNamespace() throws {
    var gate = TransactionGate()
    let both: Set<NamespaceName> = [.publicDefault, try NamespaceName("a/private")]
    func enrol(_ reach: TransactionReach?) {
      gate.enrolled(
        by: .enrol(id(1), role: "app", openedAtMs: 1, deadlineMs: 9, epoch: 0, isAtomic: false, reach: reach))
    }
    #expect(throws: BrokerError.self) { try gate.requireReach(of: id(1), within: both) }
    enrol(nil)
    try gate.requireReach(of: id(1), within: [.publicDefault])
    enrol(TransactionReach(both))
    enrol(nil)
    #expect(throws: TransactionError.self) { try gate.requireReach(of: id(1), within: [.publicDefault]) }
    try gate.requireReach(of: id(1), within: both)
  }

  @Test func aStreamAtTheLimitWaitsButNotForEver() {
    var (gate, log) = (TransactionGate(), Log())
    log.store(1, intent(at(0), bytes: TransactionLimits.replicatedBytesPerTopic), from: us)
    let waits = [(1, 0), (2, 0), (2, 4999), (2, 5000), (3, 5001)].map {
      gate.streamRefusal(opening: id($0.0), log.buffer, nowMs: $0.1) != nil
    }
    #expect(waits == [false, true, true, false, false])
  }
}

@Suite(.oneCore) struct ResumedPartTests {
  private let eu = OriginKey(region: "eu", incarnation: 6)
  private let terms = TransactionRecord.Begin(
    role: "app", openedAtMs: 1, deadlineMs: 100, isAtomic: true, isSynchronous: false)

  private func adopted() -> Log {
    var log = Log()
    log.store(1, begin(atomic: true), from: us, epoch: 1)
    log.store(1, .messages(1), from: us, epoch: 1)
    return log
  }

  @Test func aResumeRecordIsABeginToEarlierReleases() throws {
    for record in [TransactionRecord.resume(terms), .begin(terms)] {
      let header = try EntryHeader.parse(record.entry(publishTimeMs: 1))
      #expect(TransactionEntry.Content(header) == .record(record))
      #expect(TransactionRecord(decoding: header.payload, markerType: record.markerType.rawValue) == .begin(terms))
    }
  }

  @Test func aResumeRecordAdmitsOnlyMessagesOnTheSameTermsInItsEpoch() {
    var gate = TransactionGate()
    let log = adopted()
    func isAdmitted(role: String = "app", isMessage: Bool = true, epoch: Int = 2, nowMs: Int64 = 0) -> Bool {
      let standing = TransactionGate.Standing(epoch: epoch, hasActiveRegion: true, nowMs: nowMs)
      return (try? gate.admit(to: id(1), role: role, adding: nil, isMessage: isMessage, log.buffer, standing)) != nil
    }
    func step(epoch: Int = 2, refusal: String? = nil) -> TransactionGate.Step {
      gate.decide(.resume(id(1), epoch: 2), log.buffer, .init(epoch: epoch, hasActiveRegion: true)) { _ in refusal }
    }
    #expect(!isAdmitted())
    #expect(step(epoch: 3) == .reply(.superseded(epoch: 3)))
    #expect(step(refusal: "no") == .reply(.retry(reason: "no")))
    #expect(step() == .store(.resume(terms), isAtomic: true))
    gate.resume(id(1), in: 2)
    #expect(isAdmitted() && step() == .reply(.applied))
    #expect(!isAdmitted(role: "other") && !isAdmitted(isMessage: false))
    #expect(!isAdmitted(epoch: 3) && !isAdmitted(nowMs: 100))
  }

  @Test func theRulesNeedADrainAndEveryRegion() {
    func verdict(undrained: Int = 1, peer: Bool? = true, after content: TransactionEntry.Content = .messages(1))
      -> ResumeRules.Verdict?
    {
      var log = adopted()
      log.store(1, content, from: us, epoch: 1)
      return log.buffer.open[id(1)].map(ResumeRules(lastUndrainedEpoch: undrained, peers: [("us", peer)]).verdict)
    }
    #expect(verdict() == .allowed)
    #expect(verdict(undrained: 2) == .refused(reason: "a failover was forced or automatic"))
    #expect(verdict(peer: false) == .refused(reason: "region us runs an earlier release"))
    #expect(verdict(peer: nil) == .unknown(reason: "region us has not answered"))
    #expect(verdict(after: intent(at(0))) == .refused(reason: "it has acknowledgements"))
    #expect(verdict(after: marker(.committed)) == .refused(reason: "it has ended"))
  }

  @Test(arguments: [false, true]) func aSynchronousTransactionWaitsForTheQuorum(isSynchronous: Bool) {
    var log = Log()
    log.store(1, begin(atomic: true, synchronous: isSynchronous), from: us, epoch: 1)
    let verdict = log.buffer.open[id(1)].map(ResumeRules(lastUndrainedEpoch: 0, peers: [], awaitsQuorum: true).verdict)
    #expect(verdict == (isSynchronous ? .unknown(reason: "the quorum is not in force") : .allowed))
  }

  @Test func resumedMessagesMayOvertakeTheBegin() {
    var log = Log()
    log.store(1, .record(.resume(terms)), from: eu, epoch: 2)
    let first = log.store(1, .messages(1), from: eu, epoch: 2)
    #expect(log.buffer.open[id(1)]?.begin == nil)
    log.store(1, begin(atomic: true), from: us, epoch: 1)
    log.store(1, .messages(1), from: us, epoch: 1)
    let part = log.buffer.open[id(1)]
    #expect(part?.origin == us && part?.epoch == 1 && part?.entries == 2)
    #expect(log.buffer.firstUndecided == first)
    #expect(TransactionBuffer(decoding: log.buffer.encode()) == log.buffer)
  }

  @Test(arguments: [false, true]) func aVoidTransactionSpoilsItsConsumersInTheRegionThatCommittedIt(isJudge: Bool) {
    var log = adopted()
    log.store(2, intent(at(0)), from: eu, epoch: 2)
    log.store(1, marker(.committed), from: eu, epoch: 2)
    log.store(3, intent(at(9)), from: eu, epoch: 2)
    #expect(log.buffer.awaitsInputs(id(3)))
    if isJudge { log.store(1, marker(.void), epoch: 3, atomic: true) } else { log.resolve(1, .void) }
    #expect([2, 3].map { log.buffer.open[id($0)]?.hasVoidInputs } == [false, true])
  }
}
