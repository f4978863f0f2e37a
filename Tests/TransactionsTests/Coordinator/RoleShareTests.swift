import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct RoleShareTests {
  let bench = CoordinatorBench {
    ($0.maximumOpen, $0.maximumOpenPerRole, $0.maximumOutcomeRanges, $0.maximumParked) = (100, 50, 40, 30)
    $0.maximumParts = 12
  }

  @discardableResult func open(by role: String, adding topic: TopicName? = nil) -> TransactionID? {
    guard case .done(let id) = bench.result(bench.send(.open(timeoutMs: 86_400_000), by: role)) else { return nil }
    if let topic { bench.send(.add(id, topics: [topic]), by: role) }
    bench.reply(.enrolled(destinations: []))
    return id
  }

  func restart() throws {
    bench.log = try CoordinatorLog.entries(of: bench.state.checkpoint()).flatMap { try CoordinatorLog.records(in: $0) }
    bench.reload()
  }

  @Test func emptyTransactionsGiveWay() throws {
    let first = try #require(open(by: "one"))
    for role in ["one", "two"] { for _ in 0..<50 { open(by: role) } }
    try restart()
    #expect((0..<25).allSatisfy { _ in open(by: "app", adding: CoordinatorBench.a) != nil })
    #expect(bench.refusal(bench.send(.end(first, commits: true), by: "one")) == .notFound)
    #expect(bench.state.view().openCount <= 100)
  }

  @Test func transactionsWithTopicsStayAndLeaveAReserve() {
    let roles = ["one", "two"] + (0..<15).map { "role \($0)" }
    let counts = roles.map { role in (0..<50).count { _ in open(by: role, adding: CoordinatorBench.a) != nil } }
    #expect(counts == [50, 25, 5, 4, 4, 3, 2, 2, 1, 1, 1, 1, 1, 0, 0, 0, 0])
    #expect(bench.state.view().openCount == 100)
  }

  @Test func anotherRegionsRolesCountAsOne() {
    for number in UInt64(1000)..<1200 {
      var caller = TransactionCaller(role: number < 1050 ? "app" : "role \(number)", scope: [])
      caller.issuer = "eu"
      bench.handle(.request(number, .open(timeoutMs: 86_400_000), by: caller))
    }
    #expect((0..<50).allSatisfy { _ in open(by: "app", adding: CoordinatorBench.a) != nil })
  }

  @Test(arguments: [nil, CoordinatorBench.b]) func aRoleDisplacesOnlyItsOwnOutcomes(topic: TopicName?) throws {
    let id = try bench.open([CoordinatorBench.a])
    bench.send(.end(id, commits: true))
    bench.reply(.applied)
    for round in 0..<200 {
      let role = round % 3 == 0 ? "one" : "two"
      bench.send(.end(try #require(open(by: role, adding: topic)), commits: round % 2 == 0), by: role)
      bench.reply(.applied)
      if round % 30 == 10 { bench.reload() } else if round % 30 == 20 { try restart() }
    }
    #expect(bench.result(bench.send(.end(id, commits: true))) == .done(id))
    #expect(bench.state.view().outcomeRanges <= 40)
  }

  @Test func waitingRequestsLeaveAReserve() throws {
    let (stuck, id) = (try #require(open(by: "one")), try bench.open())
    let adds = (0..<50).map { _ in bench.send(.add(stuck, topics: [CoordinatorBench.a]), by: "one") }
    #expect(adds.count { bench.result($0) == nil } == 30)
    #expect(bench.result(bench.send(.end(id, commits: true))) == .done(id))
  }

  @Test func reportedPartsLeaveAReserve() {
    let ids = (UInt64(1)...30).map { TransactionID(coordinator: 0, number: CoordinatorBench.foreign.number + $0) }
    bench.handle(.reported(ids.map { CoordinatorBench.part(CoordinatorBench.a, nil, id: $0) }))
    bench.handle(.reported([CoordinatorBench.part(CoordinatorBench.other, nil)]))
    #expect(bench.state.view().undecidedCount == 13)
  }
}
