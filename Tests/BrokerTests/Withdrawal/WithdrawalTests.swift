import Bytes
import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Election
@testable import Failover
@testable import Topics

private func at(_ entry: Int64) -> Position { Position(ledgerID: 7, entryID: entry) }

/// The record with which `eu`, in its incarnation 5, takes over from `us`.
private func elected(
  _ cause: ElectionCause = .silence, isCollected: Bool? = true, holds: Bool = false, abandoned: Int64 = 0,
  heard: Set<String> = ["us"]
) -> NamespaceHome {
  let address = BrokerAddress(serviceURL: "pulsar://eu:1", serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")
  let old: NamespaceHome = NamespaceHome().activating("us", at: address, nowMs: 1)
  var mandate = NamespaceMandate(
    holder: "eu", policy: ElectionPolicy(regions: ["us", "eu", "ap"], witness: nil), home: old)
  mandate.takeover = .init(from: "us", abandoned: abandoned, cause: cause)
  var decision = FailoverDecision(old.activating("eu", at: address, lost: ["us"], holds: holds, nowMs: 2), basedOn: old)
  decision.isCollected = isCollected
  return decision.activation(under: mandate, incarnation: 5, heard: heard)
}

private func verdict(_ change: (inout WithdrawalRule) -> Void) -> WithdrawalRule.Verdict {
  var rule = WithdrawalRule(
    home: elected(), local: "us", unsettled: .init(after: at(1), isExact: false),
    destinations: ["eu": .stores(through: at(4), incarnation: 5), "ap": .stores(through: at(2), incarnation: 6)],
    hasEnteredEpoch: true, compactedThrough: .earliest)
  change(&rule)
  return rule.verdict
}

/// A gate that has taken over a log with ten entries.
private func gate(saved: ReplicationQuorum?, needsLease: Bool = true) -> ReceiptGate {
  var gate = ReceiptGate(
    ReplicationQuorum(regions: 2), regions: ["eu"], saved: saved.map { QuorumRecord(quorum: $0, settled: at(3)) },
    head: at(9), hasLocalEntries: true, now: .distantPast)
  gate.apply(needsLease ? QuorumFence(permit: nil) : nil, now: .distantPast)
  gate.hold(.init(position: at(10), sender: .init("p")), now: .distantPast)
  return gate
}

/// - Parameter fields: encoded fields of `MessageMetadata`, apart from the required ones.
private func entry(_ id: Int64, fields: [UInt8] = [], _ change: (inout BrokerEntryMetadataView) -> Void = { _ in })
  -> LogEntry
{
  var (header, bytes) = (BrokerEntryMetadataView(brokerTimestampMs: 1), ByteBuffer())
  change(&header)
  header.encode(into: &bytes)
  bytes.writeInteger(UInt32(6 + fields.count))
  bytes.writeBytes([10, 0, 16, 0, 24, 0] + fields)
  return LogEntry(position: at(id), payload: bytes, cumulativeLength: 0)
}

@Suite(.oneCore) struct WithdrawalTests {
  @Test func neitherTheWinnersMessagesNorSettledOnesAreWithdrawn() {
    #expect(verdict { _ in } == .withdraw(after: at(4)))
    #expect(verdict { $0.unsettled.after = at(6) } == .withdraw(after: at(6)))
  }

  @Test func onlyTheLoserOfACompleteElectionWithdraws() {
    let others: [NamespaceHome] = [
      elected(.operatorOrder), elected(.operatorAcceptsLoss), elected(isCollected: nil), elected(holds: true),
      elected(abandoned: 1), elected().beginning(to: "us", nowMs: 3),
    ]
    for home in others { #expect(verdict { $0.home = home } == .deliver) }
    #expect(verdict { $0.local = "ap" } == .deliver)
  }

  @Test func aRecordThatHasLostItsMarkIsTheSameRecord() {
    #expect(Set([elected(), elected(isCollected: nil), elected(heard: [])]).count == 1)
  }

  @Test func theRecordSaysIfTheWinnerHasNotHeardTheLoserSinceItsStart() {
    #expect([elected(), elected(heard: ["ap"])].map(\.takeover?.isAfterRestart) == [nil, true])
  }

  @Test func aRestartedWinnerReliesOnlyOnVotersThatHadTimeToRepairIt() throws {
    let (old, new) = (try NamespaceName("a/old"), try NamespaceName("a/new"))
    var check = RestartCheck(withVotesOn: [old], at: BootTime(milliseconds: 5))
    check.note(answering: ["us", "ap"], at: BootTime(milliseconds: 60_004))
    #expect(check.voters(satisfiedWith: old) == [] && check.voters(satisfiedWith: new) == ["us", "ap"])
    check.note(answering: ["ap"], at: BootTime(milliseconds: 60_005))
    check.note(answering: [], at: BootTime(milliseconds: 90_000))
    #expect(check.voters(satisfiedWith: old) == ["ap"])
  }

  @Test func doubtDelivers() {
    #expect(verdict { $0.destinations["ap"] = .stores(through: at(5), incarnation: 6) } == .deliver)
    #expect(verdict { $0.destinations["ap"] = .doubtful } == .deliver)
    #expect(verdict { $0.destinations["eu"] = nil } == .deliver)
    #expect(verdict { $0.destinations["eu"] = .stores(through: at(4), incarnation: 8) } == .deliver)
    #expect(verdict { $0.destinations = ["eu": .stores(through: .earliest, incarnation: 5)] } == .deliver)
    #expect(verdict { $0.compactedThrough = at(5) } == .deliver)
  }

  @Test func missingFactsAreWaitedFor() {
    #expect(verdict { $0.destinations["ap"] = .unknown } == .wait)
    #expect(verdict { $0.destinations["eu"] = .unknown } == .wait)
    #expect(verdict { $0.hasEnteredEpoch = false } == .wait)
    #expect(verdict { $0.compactedThrough = nil } == .wait)
  }

  @Test func onlyASynchronousQuorumInForceUnderALeaseCounts() {
    #expect(gate(saved: .init(regions: 2)).unsettled == .init(after: at(3), isExact: false))
    #expect(gate(saved: nil).unsettled == nil)
    #expect(gate(saved: .init(regions: 2, maxLagMs: 500)).unsettled == nil)
    #expect(gate(saved: .init(regions: 2), needsLease: false).unsettled == nil)
  }

  @Test func aLaterWatermarkReleasesNoWithdrawnMessage() {
    var gate: ReceiptGate = gate(saved: .init(regions: 2), needsLease: false)
    gate.forgetUnsettled(through: at(10))
    gate.update(ReplicatorProgress(region: "eu", passed: at(11), watermark: at(11)), head: at(11), now: .distantPast)
    #expect(gate.next() == nil)
    #expect(!gate.holdsMessages(of: .init("p")))
  }

  @Test func onlyPlainLocalMessagesInTheRangeAreHidden() throws {
    var properties: [String: Int64] = [:]
    WithdrawnMessages.write(after: at(4), through: at(6), epoch: 2, trimmedThrough: .earliest, into: &properties)
    let withdrawn = try #require(WithdrawnMessages(properties: properties, trimmedThrough: at(5)))
    #expect((3...7).filter { withdrawn.contains(entry($0)) } == [5, 6])
    let kept: [LogEntry] = [
      entry(5, fields: [58, 9] + Array("__local__".utf8)), entry(5, fields: [42, 2] + Array("ap".utf8)),
      entry(5) { $0.origin = OriginStamp(region: "eu", incarnation: 5, ledgerID: 1, entryID: 1) },
      entry(5) { $0.transaction = TransactionID(coordinator: 1, number: 2) },
    ]
    for entry in kept { #expect(!withdrawn.contains(entry)) }
  }

  @Test func aRangeIsKeptUntilItIsTrimmed() {
    var properties: [String: Int64] = [:]
    WithdrawnMessages.write(after: at(1), through: at(2), epoch: 2, trimmedThrough: .earliest, into: &properties)
    WithdrawnMessages.write(after: at(3), through: at(4), epoch: 4, trimmedThrough: .earliest, into: &properties)
    WithdrawnMessages.write(after: at(5), through: at(6), epoch: 6, trimmedThrough: at(2), into: &properties)
    let withdrawn = WithdrawnMessages(properties: properties, trimmedThrough: .earliest)
    #expect((0...7).filter { withdrawn?.covers(at($0)) == true } == [4, 6])
    #expect(WithdrawnMessages(properties: properties, trimmedThrough: at(6)) == nil)
  }
}
