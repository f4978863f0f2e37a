import Access
import EventLoops
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Subscriptions

private let us = OriginKey(region: "us", incarnation: 1)
private let eu = OriginKey(region: "eu", incarnation: 2)
private let ap = OriginKey(region: "ap", incarnation: 3)
private let generation = SubscriptionGeneration(in: "eu", startedAtMs: 100)

private func at(_ entry: Int64, _ ledger: Int64 = 7) -> Position { Position(ledgerID: ledger, entryID: entry) }

/// The entry `us:entry` as another region stores it at position `local` of its ledger 9.
private func stored(
  _ entry: Int64, as local: Int64, after previous: Int64?, gap: Int64? = nil, audience: [String]? = nil,
  origin: OriginKey = us
) -> OriginRun {
  var stamp = OriginStamp(region: origin.region, incarnation: origin.incarnation, ledgerID: 7, entryID: entry)
  if let previous { (stamp.hasChain, stamp.previousLedgerID, stamp.previousEntryID) = (true, 7, previous) }
  stamp.missing = gap.map { [MissingEntries(region: "*", ledgerID: 7, entryID: $0)] }
  return OriginRun(at: at(local, 9), stamp: stamp, local: eu, audience: audience)
}

private func acknowledged(
  _ runs: [OriginRun], start: OriginVector = [:], prepare: (inout ReplicaRecord) -> Void = { _ in }
) -> ReplicaRecord {
  var record = ReplicaRecord(generation, start: start, anchor: at(-1, 9))
  prepare(&record)
  repeat { _ = record.translate(runs, through: runs[runs.count - 1].last, local: eu) } while record.skipExpired()
  return record
}

/// Which of `us:0` to `us:5` a third region acknowledges on the report of eu.
private func applied(_ record: ReplicaRecord, onlyForAP: Int64? = nil) -> [Int64] {
  var result: [Int64] = []
  for entry in Int64(0)...5 {
    stored(entry, as: entry, after: entry - 1, audience: entry == onlyForAP ? ["ap"] : nil)
      .match(record.acknowledged, of: "eu") { range, _ in result.append(range.lowerBound.entryID) }
  }
  return result
}

@Suite(.oneCore) struct ReplicationValueTests {
  @Test func anEntryThatWasNotForTheReporterStaysUnacknowledged() {
    let record = acknowledged([stored(2, as: 0, after: 1), stored(4, as: 1, after: 2)])
    #expect(record.acknowledged.entries[us]?.spans.count == 1)
    #expect(applied(record, onlyForAP: 3) == [2, 4])
  }

  @Test func aGapOrAMissingChainEndsTheSpan() {
    #expect(applied(acknowledged([stored(1, as: 0, after: 0), stored(4, as: 1, after: 1, gap: 3)])) == [1, 4])
    #expect(applied(acknowledged([stored(1, as: 0, after: nil), stored(4, as: 1, after: nil)])) == [1, 4])
  }

  @Test func aSpanDoesNotCoverWhatARestoreMayHaveLost() {
    var stamp = OriginStamp(region: "us", incarnation: 1, ledgerID: 8, entryID: 0)
    (stamp.hasChain, stamp.previousLedgerID, stamp.previousEntryID) = (true, 7, 1)
    stamp.missing = [MissingEntries(region: "|", ledgerID: 8, entryID: -1)]
    let record = acknowledged([stored(1, as: 0, after: 0), OriginRun(at: at(1, 9), stamp: stamp, local: eu)])
    #expect(applied(record) == [1])
    #expect(record.acknowledged.entries[us]?.contains(at(0, 8)) == true)
  }

  @Test func localSpansEndWithTheLedgersFromBeforeAStart() {
    let runs: [OriginRun] = [at(0, 9), at(0, 20), at(0, 30)].map { OriginRun(at: $0, stamp: nil, local: eu) }
    var record = ReplicaRecord(generation, start: [:], anchor: at(-1, 9))
    let set = record.translate(runs, through: at(0, 30), local: eu, branchLedger: 15).entries[eu]
    let probes: [Position] = [at(0, 9), at(1, 9), at(0, 12), at(0, 20), at(0, 25)]
    let covered: [Bool] = probes.map { set?.contains($0) == true }
    #expect(covered == [true, false, false, true, true])
  }

  @Test func aReportSaysWhetherAcknowledgementsWereHeld() {
    var progress = SubscriptionReport.Progress(generation: generation, start: [:])
    progress.acknowledged.insert(us, after: at(0), through: at(5))
    let held = [
      progress.removeAcknowledgements(of: us, after: at(5)), progress.removeAcknowledgements(of: us, after: at(2)),
    ]
    #expect(held == [false, true])
    #expect(progress.acknowledged.ends == [us: at(2)])
  }

  @Test func theStartAndExpiredEntriesAreNotAcknowledgements() {
    let runs = (Int64(0)...5).map { stored($0, as: $0, after: $0 - 1) }
    #expect(applied(acknowledged(runs, start: [us: at(2)])) == [3, 4, 5])
    #expect(applied(acknowledged(runs) { $0.expire(after: at(0, 9), through: at(3, 9)) }) == [0, 4, 5])
  }

  @Test func localEntriesMergeAcrossOtherOriginsButNotAcrossExpiry() {
    let runs = (Int64(0)...6).map {
      $0 % 2 == 0 ? OriginRun(at: at($0, 9), stamp: nil, local: eu) : stored($0, as: $0, after: $0 - 2)
    }
    #expect(acknowledged(runs).acknowledged.entries[eu]?.spans.count == 1)
    let set = acknowledged(runs) { $0.expire(after: at(1, 9), through: at(2, 9)) }.acknowledged.entries[eu]
    #expect([0, 2, 4].map { set?.contains(at($0, 9)) } == [true, false, true])
  }

  @Test func positionsOfARebuiltPulsarClusterAreNotTakenForAcknowledged() {
    let pulsar = OriginKey(region: "pulsar", incarnation: 0)
    var record = acknowledged([stored(5, as: 0, after: nil, origin: pulsar)])
    record.forgetReused([pulsar: at(5)])
    #expect(!record.acknowledged.isEmpty)
    record.forgetReused([pulsar: at(0)])
    #expect(record.acknowledged.isEmpty)
  }

  @Test func earlyAcknowledgementsAreSavedAndBounded() throws {
    var record = acknowledged([stored(1, as: 0, after: 0)]) { $0.expire(after: at(3, 9), through: at(5, 9)) }
    var (few, many) = (MessageSet(), MessageSet())
    few.insert(us, after: at(8), through: at(9))
    few.insert(us, batch: at(11), remaining: [0b110])
    few.insert(us, batch: at(11), remaining: [0b011])
    for entry in Int64(0)..<30_000 { many.insert(ap, after: at(2 * entry), through: at(2 * entry + 1)) }
    let kept = [record.addEarly(few, from: "ap"), record.addEarly(many, from: "ap")]
    #expect(kept == [true, false])
    #expect(record.early["ap"]?.batches[us] == [at(11): [0b010]])
    #expect(try ReplicaRecord(record.saved, markDelete: .earliest) == record)
    #expect(record.saved.pin == at(0, 9))
    #expect(many.coded.encoded.count < 5 * 30_000)
  }

  @Test func aResetWinsWhateverTheClockSays() {
    let reset = generation.reset(in: "us", nowMs: 5)
    #expect(generation.relation(of: reset) == .newer)
    #expect(reset.relation(of: generation) == .outdated)
    let deletion = reset.nextEpoch(nowMs: 1)
    #expect(reset.isDeleted(by: deletion))
    #expect(!SubscriptionGeneration(in: "us", startedAtMs: 2, after: deletion).isDeleted(by: deletion))
    #expect(!SubscriptionGeneration(in: "ap", startedAtMs: 900).isDeleted(by: deletion))
  }

  @Test func aResetFromBeforeAFailoverDoesNotMoveACopyThatWasUsedSince() throws {
    let reset = try SubscriptionGeneration(generation.reset(in: "us", nowMs: 500, failoverEpoch: 0).coded)
    #expect(generation.relation(of: reset, usedIn: 0) == .newer)
    #expect(generation.relation(of: reset, usedIn: 1) == .concurrent)
    #expect(generation.relation(of: generation.reset(in: "us", nowMs: 500), usedIn: 1) == .newer)
    let substitute = SubscriptionGeneration(in: "eu", startedAtMs: 900, failoverEpoch: 1)
    #expect(substitute.relation(of: reset, usedIn: 1) == .newer)
    var tombstones = SubscriptionTombstones()
    tombstones.add("s", epoch: 10, failoverEpoch: 0)
    #expect(try SubscriptionTombstones(decoding: tombstones.encoded).failoverEpoch(of: "s") == 0)
  }

  @Test func aCreationAfterADeletionMovesOnlyTheCopiesThatWereDeleted() {
    let created = SubscriptionGeneration(in: "us", startedAtMs: 300, after: 200)
    #expect(generation.relation(of: created) == .newer)
    #expect(generation.relation(of: created, isInUse: true) == .concurrent)
    #expect(SubscriptionGeneration(in: "eu", startedAtMs: 250).relation(of: created) == .concurrent)
  }

  @Test(arguments: [false, true]) func aResetToEarliestDoesNotSpreadExpiry(hasExpired: Bool) throws {
    var record = ReplicaRecord(generation, anchor: at(1, 9))
    record.resolve(anchor: [us: at(1)])
    if hasExpired { record.expire(after: at(1, 9), through: at(5, 9)) }
    var reset = try ReplicaRecord(
      record.reset(to: at(5, 9), isEarliest: true, local: eu, nowMs: 200).saved, markDelete: .earliest)
    reset.resolve(anchor: [us: at(5)])
    #expect(reset.start == [us: at(hasExpired ? 1 : 5)])
  }

  @Test func onlyANewlyCreatedSubscriptionTakesAnOlderStart() {
    let existing = SubscriptionGeneration(in: "us", startedAtMs: 0)
    #expect(generation.relation(of: existing) == .startedEarlier)
    #expect(existing.relation(of: generation) == .current)
    #expect(existing.relation(of: SubscriptionGeneration(in: "ap", startedAtMs: 0)) == .current)
  }

  @Test func aTombstoneStaysUntilItIsOldAndEveryRegionHasIt() throws {
    var tombstones = SubscriptionTombstones()
    tombstones.add("s", epoch: 10)
    tombstones.confirm("s", epoch: 10, by: "eu")
    tombstones.prune(regions: ["eu"], nowMs: 20)
    tombstones.prune(regions: ["eu", "ap"], nowMs: 1 << 40)
    #expect(try SubscriptionTombstones(decoding: tombstones.encoded)["s"] == 10)
    tombstones.prune(regions: ["eu"], nowMs: 1 << 40)
    #expect(tombstones.isEmpty)
  }

  @Test func aCopyIsStaleUntilACompleteReportIsApplied() {
    let (start, done) = (NIODeadline.now(), SubscriptionReply.applied(backlogEntries: 0, excluded: [:]))
    var outbox = ReportOutbox(now: start)
    _ = outbox.begin { (MessageSet(through: [us: at(3)]), [at(0)]) }
    outbox.take(block: at(0))
    let first = outbox.takeSpans(bytes: 1000).spans
    outbox.finish(.busy, isComplete: true, now: start)
    #expect(outbox.staleSince == start && !outbox.wasCurrent)
    let again = (outbox.begin { (MessageSet(), []) }, outbox.takeSpans(bytes: 1000).spans)
    #expect(again.0 == [at(0)] && again.1 == first)
    outbox.requestSave(now: start + .seconds(1))
    outbox.finish(done, isComplete: true, now: start + .seconds(2))
    #expect(outbox.staleSince == start + .seconds(1) && outbox.wantsSave)
    _ = outbox.begin { (MessageSet(), []) }
    outbox.finish(done, isComplete: true, now: start + .seconds(3))
    #expect(outbox.dueAt == nil && !outbox.wantsSave)
  }

  @Test func spansBehaveLikeASet() throws {
    let all = (Int64(0)..<60).map { at($0 % 20, $0 / 20) }
    for seed in UInt64(0)..<100 {
      var random = SeededGenerator(seed: seed)
      var (sets, model) = ([SpanSet(), SpanSet()], Set<Position>())
      for step in 0..<12 {
        let low = Int.random(in: 0..<55, using: &random)
        let high = low + Int.random(in: 0...4, using: &random)
        sets[step % 2].insert(after: all[low], through: all[high])
        model.formUnion(all[low...high].dropFirst())
      }
      let cut = all[Int.random(in: 0..<30, using: &random)]
      var set = sets[0]
      set.formUnion(sets[1])
      set.remove(through: cut)
      #expect(all.filter(set.contains) == model.filter { $0 > cut }.sorted(), "seed \(seed)")
      #expect(try SpanSet(bounds: set.bounds) == set, "seed \(seed)")
    }
  }

  @Test func aDamagedReportIsRefusedOrHarmless() throws {
    var progress = SubscriptionReport.Progress(generation: generation, start: [us: at(3), ap: at(.max, .max)])
    for entry in Int64(0)..<5 { progress.acknowledged.insert(us, after: at(3 * entry), through: at(3 * entry + 1)) }
    progress.acknowledged.insert(us, batch: at(2), remaining: [-1, 5])
    progress.tableRuns = TableRuns(
      all: [TableRun(region: "us", beganMs: 5, lastMs: 6, start: [us: at(3)], through: [us: at(4)])],
      dropped: [us: at(1)])
    let report = SubscriptionReport("s", .progress(progress))
    #expect(try SubscriptionReport(decoding: report.encoded) == report)
    var run = stored(0, as: 0, after: -1)
    run.count = 10
    for seed in UInt64(0)..<2000 {
      var (random, bytes) = (SeededGenerator(seed: seed), report.encoded)
      for _ in 0..<2 { bytes[Int.random(in: bytes.indices, using: &random)] = random.next() }
      guard let read = try? SubscriptionReport(decoding: bytes), case .progress(let progress) = read.content else {
        continue
      }
      #expect(try SubscriptionReport(decoding: read.encoded) == read, "seed \(seed)")
      var isInside = true
      run.match(progress.acknowledged, of: "ap") { range, _ in
        isInside = isInside && range.lowerBound >= run.first && range.upperBound <= run.last
      }
      #expect(isInside, "seed \(seed)")
    }
  }

  @Test func confirmedAcknowledgementsAreUnsavedUntilASaveIsConfirmed() {
    var outbox: ReportOutbox = ReportOutbox(now: .now())
    func report() {
      for block in outbox.begin(everything: { (MessageSet(), []) }) { outbox.take(block: block) }
      outbox.finish(.applied(backlogEntries: 0, excluded: [:]), isComplete: true, now: .now())
    }
    report()
    #expect(!outbox.hasUnsaved)
    outbox.changed(blocks: [.earliest], at: .now())
    report()
    #expect(outbox.hasUnsaved && outbox.dueAt == nil)
    outbox.requestSave(now: .now())
    #expect(outbox.hasUnsaved)
    report()
    #expect(!outbox.hasUnsaved)
  }
}
