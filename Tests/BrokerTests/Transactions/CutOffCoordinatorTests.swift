import Catalog
import EventLoops
import PulsarWire
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct CutOffCoordinatorTests {
  private let id: TransactionID = TransactionID(coordinator: 1, number: 7)
  private let start: NIODeadline = .now()
  private var afterGrace: NIODeadline { start + CoordinatorWaits.grace }

  private func add(to waits: inout CoordinatorWaits, at now: NIODeadline) -> UInt64 {
    waits.begin(.addTopics(id, []), requestID: 1, adding: .publicDefault, at: now) ?? 0
  }

  private func committing() -> CoordinatorWaits {
    var waits = CoordinatorWaits()
    let ticket = add(to: &waits, at: start)
    _ = waits.end(ticket)
    _ = waits.begin(.end(id, commits: true), requestID: 2, adding: nil, at: start)
    return waits
  }

  @Test func onlyTheFirstAddWaitsForTheLink() {
    var waits = CoordinatorWaits()
    let ticket = add(to: &waits, at: start)
    let early = waits.review(at: start + .seconds(1)) { _ in .interrupted }
    let first = waits.review(at: afterGrace) { _ in .interrupted }
    let needsResponse = waits.end(ticket)
    #expect(early.failed.isEmpty && first.failed.count == 1 && first.moves && !needsResponse)
    _ = add(to: &waits, at: afterGrace)
    let second = waits.review(at: afterGrace) { _ in .interrupted }
    #expect(second.failed.count == 1)
  }

  @Test func aCommitWaitsOnlyWhileAnElectionCanHelp() {
    func fails(_ reach: CoordinatorWaits.Reach, after seconds: Int64) -> Bool {
      var waits = committing()
      return !waits.review(at: start + .seconds(seconds), reach: { _ in reach }).failed.isEmpty
    }
    #expect(!fails(.interrupted, after: 13) && fails(.interrupted, after: 14))
    #expect(!fails(.remote, after: 19) && !fails(.local, after: 19))
    #expect(fails(.cutOff, after: 2))
  }

  @Test func aClientThatComesBackIsRefusedOnlyAFewTimesAndOnlyDuringTheCut() {
    var waits = committing()
    _ = waits.review(at: afterGrace) { _ in .cutOff }
    var healed = waits
    let afterHealing = healed.refuseConnect(to: 1) { _ in .remote }
    let other = waits.refuseConnect(to: 0) { _ in .cutOff }
    let refused = (0..<5).map { _ in waits.refuseConnect(to: 1, reach: { _ in .cutOff }) != nil }
    #expect(afterHealing == nil && other == nil)
    #expect(refused == [true, true, true, false, false])
  }

  @Test func aClientWithTransactionsInThisRegionStays() throws {
    let (served, other) = (try NamespaceName("acme/local"), TransactionID(coordinator: 1, number: 8))
    var waits = committing()
    _ = waits.begin(.addTopics(other, []), requestID: 3, adding: served, at: start)
    let result = waits.review(at: afterGrace) { $0 == served ? .local : .cutOff }
    let refusal = waits.refuseConnect(to: 1) { _ in .cutOff }
    #expect(result.failed.map(\.requestID) == [2])
    #expect(!result.moves && refusal == nil)
  }

  @Test func theEndOfAnUnknownTransactionIsLeftToTheCoordinator() {
    var waits = CoordinatorWaits()
    let ticket = waits.begin(.end(id, commits: true), requestID: 1, adding: nil, at: start)
    #expect(ticket == nil && waits.isEmpty)
  }
}
