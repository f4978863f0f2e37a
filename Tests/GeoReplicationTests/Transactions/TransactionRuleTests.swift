import Catalog
import PulsarWire
import TestSupport
import Testing
import TopicLog
import Topics
import Transactions

@testable import GeoReplication

private func at(_ entry: Int64) -> Position { Position(ledgerID: 7, entryID: entry) }

private func entry(_ position: Int64, isAtomic: Bool = true, isRecord: Bool = false) -> TransactionRule.Entry {
  .init(id: TransactionID(coordinator: 1, number: 9), position: at(position), isAtomic: isAtomic, isRecord: isRecord)
}

extension SentTransactions {
  /// Passes an entry of a committed transaction. Each entry is one local message.
  fileprivate mutating func pass(_ entry: TransactionRule.Entry, isCapable: Bool) -> TransactionRule.Treatment {
    let treatment = rule(isCapable: isCapable).treatment(of: entry, .committed(isAtomic: entry.isAtomic))
    let facts = ReplicatorState.EntryFacts(
      position: entry.position, bytes: 1, messages: 1, storedAtMs: 0, localMessages: UInt64(entry.position.entryID + 1),
      localBytes: 0)
    note(treatment, of: entry, facts, isCapable: isCapable)
    var properties: [String: Int64] = [:]
    write(into: &properties)
    #expect(SentTransactions(properties: properties) == self)
    return treatment
  }
}

@Suite(.oneCore) struct TransactionRuleTests {
  @Test func aRefillFollowsOnlyAMarkerThatNoOtherRegionCanOverrule() throws {
    func disposition(_ change: (inout TransactionPart) -> Void) throws -> TransactionDisposition? {
      var part = TransactionPart(id: entry(1).id, topic: try GeoPair.topic("t"), region: "us", epoch: 1, isLocal: false)
      (part.destinations, part.enteredEpoch) = (["us"], 2)
      part.marker = .init(outcome: .committed, epoch: 2, region: "eu", participants: 1)
      change(&part)
      return part.disposition(inRefillOf: "us", by: "eu")
    }
    #expect(try disposition { _ in } == .committed(isAtomic: true))
    #expect(try disposition { $0.marker?.outcome = .aborted } == .hidden(isAtomic: true))
    #expect(try disposition { $0.marker?.outcome = .void } == .hidden(isAtomic: true))
    #expect(try disposition { $0.marker = nil } == nil)
    #expect(try disposition { $0.marker?.region = "us" } == nil)
    #expect(try disposition { $0.enteredEpoch = 3 } == nil)
    #expect(try disposition { $0.contents = .awaited } == nil)
    #expect(try disposition { $0.destinations = ["ap", "us"] } == nil)
  }

  @Test func onlyRegionsThatSupportThemGetResumeRecords() {
    var resume = entry(1, isRecord: true)
    resume.isResume = true
    let (current, earlier) = (TransactionRule(peer: .capable), TransactionRule(peer: .capable, peerResumes: false))
    #expect(current.treatment(of: resume, .undecided(isAtomic: true)) == .sendWithID)
    #expect(earlier.treatment(of: resume, .undecided(isAtomic: true)) == .skip)
    #expect(earlier.treatment(of: entry(2), .undecided(isAtomic: true)) == .sendWithID)
  }

  /// For an undecided, a committed and a hidden transaction.
  private func treatments(_ rule: TransactionRule, _ entry: TransactionRule.Entry) -> [TransactionRule.Treatment] {
    let all: [TransactionDisposition] = [
      .undecided(isAtomic: entry.isAtomic), .committed(isAtomic: entry.isAtomic), .hidden(isAtomic: entry.isAtomic),
    ]
    return all.map { rule.treatment(of: entry, $0) }
  }

  @Test func aCapablePeerGetsEveryAtomicEntryWithItsID() {
    var void = entry(5)
    void.isVoid = true
    for each in [entry(5), entry(5, isRecord: true), void] {
      #expect(
        treatments(.init(peer: .capable, historyThrough: at(4)), each) == [.sendWithID, .sendWithID, .sendWithID])
    }
  }

  @Test func anOldAbortedMessageIsLeftOutButItsRecordsAreSent() {
    var (message, record) = (entry(5), entry(6, isRecord: true))
    (message.isOld, record.isOld) = (true, true)
    #expect(treatments(.init(peer: .capable), message) == [.sendWithID, .sendWithID, .skip])
    #expect(treatments(.init(peer: .capable), record) == [.sendWithID, .sendWithID, .sendWithID])
  }

  @Test func everyOtherStreamCarriesOnlyCommittedMessages() {
    var inView = entry(5)
    inView.isInView = true
    let cases: [(TransactionRule, TransactionRule.Entry)] = [
      (.init(peer: .incapable), entry(5)), (.init(peer: .capable), entry(5, isAtomic: false)),
      (.init(peer: .lapsed), entry(5, isAtomic: false)), (.init(peer: .capable, historyThrough: at(5)), entry(5)),
      (.init(peer: .capable), inView),
    ]
    for (rule, message) in cases {
      var (record, void) = (message, message)
      (record.isRecord, void.isVoid) = (true, true)
      #expect(treatments(rule, message) == [.wait, .sendPlain, .skip])
      #expect(treatments(rule, record) == [.skip, .skip, .skip])
      #expect(treatments(rule, void) == [.skip, .skip, .skip])
    }
  }

  @Test func aPeerThatLosesTheCapabilityGetsNoHalfOfATransaction() {
    var sent = SentTransactions()
    #expect(sent.pass(entry(0), isCapable: true) == .sendWithID)
    #expect(sent.pass(entry(1), isCapable: false) == .waitForPeer)
    #expect(sent.pass(entry(1), isCapable: true) == .sendWithID)
    sent.noteAllEnded()
    #expect(sent.pass(entry(2), isCapable: false) == .sendPlain)
  }

  @Test func whatAnIncapablePeerWasSentBecomesHistory() {
    var sent = SentTransactions()
    #expect(sent.pass(entry(0), isCapable: false) == .sendPlain)
    #expect(sent.historyThrough == at(0) && sent.wasCommittedOnly)
    sent.beginHistory(through: at(2))
    #expect(sent.pass(entry(2, isRecord: true), isCapable: true) == .skip)
    #expect(sent.pass(entry(3, isRecord: true), isCapable: true) == .sendWithID)
    sent.beginHistory(through: at(1))
    #expect(sent.historyThrough == at(2) && !sent.mayHaveParts)
  }

  @Test func onlyEntriesSkippedFromTheStartAreLeading() {
    var sent = SentTransactions()
    for (position, isRecord) in [(0, true), (1, true), (1, true), (2, false), (3, true)] as [(Int64, Bool)] {
      _ = sent.pass(entry(position, isAtomic: false, isRecord: isRecord), isCapable: true)
    }
    #expect(sent.leadingMessages == 2 && sent.historyThrough == .earliest)
  }

  @Test func aVouchOutlastsAFreezeButNotALoss() {
    var confirmations = Confirmations()
    confirmations.note(Vouch(rawValue: 2), through: at(5))
    confirmations.note(.withheld, through: at(8))
    #expect(confirmations.vouchedThrough == at(5) && confirmations.vouch.epoch == 1)
    confirmations.note(.withheld, through: at(3))
    #expect(confirmations.vouchedThrough == at(3))
  }
}
