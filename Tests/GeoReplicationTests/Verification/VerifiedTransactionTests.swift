import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Verification

@Suite(.oneCore, .virtualTime) struct VerifiedTransactionTests {
  private let us = MemoryCopy("us", 1, to: ["eu"])
  private let eu = MemoryCopy("eu", 2, to: ["us"])

  private func verify() async throws -> VerifyReport {
    try await Verifier(sites: ["us": us, "eu": eu]).verify([GeoPair.topic("t")])
  }

  @Test func aLogWithRecordsAndAbortedMessagesEqualsItsCommittedMessages() async throws {
    us.publish(6)
    try eu.receive([1, 3, 5], from: us)
    try us.hide(0, as: TransactionMarkerType.begin.rawValue)
    try us.hide(2)
    try us.hide(4, as: TransactionMarkerType.abort.rawValue)
    let report = try await verify()
    #expect(report.verdict == .equal && report.comparedMessages == 3)
  }

  @Test(arguments: ["us", "eu"]) func heldBackMessagesAreNeitherMissingNorEqual(region: String) async throws {
    us.publish(6)
    try eu.receive(0..<6, from: us)
    (region == "us" ? us : eu).firstUndecided = 3
    let report = try await verify()
    #expect(report.verdict == .notCompared && report.differences.isEmpty && report.comparedMessages == 3)
    #expect(report.notCompared.map(\.region) == [region])
  }

  @Test func aLossBeforeAnUndecidedMessageIsFound() async throws {
    us.publish(6)
    try eu.receive([0, 2, 3, 4, 5], from: us)
    eu.firstUndecided = 3
    #expect(try await verify().findings == ["eu missing 1"])
  }

  @Test func itWaitsForAnOutcomeButNotForLaterTransactions() async throws {
    us.publish(6)
    try eu.receive(0..<6, from: us)
    eu.firstUndecided = 3
    var surveys = 0
    eu.beforeSurvey = {
      surveys += 1
      guard surveys > 4 else { return }
      $0.publish(1)
      $0.firstUndecided = $0.log.count - 1
    }
    let report = try await verify()
    #expect(report.verdict == .equal && report.comparedMessages == 6)
  }

  @Test func aReloadThatHoldsMessagesBackIsNoDifference() async throws {
    us.publish(6)
    try eu.receive(0..<6, from: us)
    eu.beforePage = { copy, _ in copy.firstUndecided = 2 }
    let report = try await verify()
    #expect(report.verdict == .notCompared && report.differences.isEmpty)
  }

  @Test func voidMessagesExplainOnlyThemselves() async throws {
    us.publish(6)
    try eu.receive(0..<6, from: us)
    for index in [1, 3] { try eu.hide(index) }
    let report = try await verify()
    #expect(report.verdict == .explained && report.findings == ["eu void 2"])
    eu.log.remove(at: 2)
    #expect(try await verify().findings == ["eu missing 1", "eu void 2"])
  }

  @Test func showingAMessageThatItsOriginAbortedIsADifference() async throws {
    us.publish(3)
    try eu.receive(0..<3, from: us)
    try us.hide(1)
    #expect(try await verify().verdict == .different)
  }
}
