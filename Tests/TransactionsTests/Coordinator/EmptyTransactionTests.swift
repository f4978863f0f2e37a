import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct EmptyTransactionTests {
  let bench = CoordinatorBench(NamespaceStanding(activeRegion: "us"))

  func send(_ number: UInt64, _ request: CoordinatorRequest, issuer: String) -> UInt64 {
    var caller = TransactionCaller(role: "app", scope: [CoordinatorBench.a.namespace])
    caller.issuer = issuer
    bench.handle(.request(number, request, by: caller))
    return number
  }

  @Test func aSharedCredentialCannotUseThatOfALocalRole() throws {
    let id = try bench.open()
    bench.log = try CoordinatorLog.entries(of: bench.state.checkpoint()).flatMap { try CoordinatorLog.records(in: $0) }
    bench.reload()
    #expect(bench.refusal(send(101, .end(id, commits: false), issuer: "eu")) == .notAllowed)
    #expect(bench.refusal(send(102, .add(id, topics: [CoordinatorBench.a]), issuer: "eu")) == .notAllowed)
    // This region's own token, as another region passes it on.
    #expect(bench.result(send(103, .end(id, commits: true), issuer: "us")) == .done(id))
  }

  @Test func aSharedCredentialUsesItsOwn() throws {
    _ = send(101, .open(timeoutMs: 60_000), issuer: "eu")
    let id = try #require(bench.state.view().open.first).id
    #expect(bench.refusal(send(102, .end(id, commits: false), issuer: "ap")) == .notAllowed)
    #expect(bench.result(send(103, .end(id, commits: true), issuer: "eu")) == .done(id))
  }

  @Test func aTopicInASharedNamespaceMakesTheRolesTheSame() throws {
    let id = try bench.open([CoordinatorBench.a])
    let end = send(101, .end(id, commits: true), issuer: "eu")
    bench.reply(.applied)
    #expect(bench.result(end) == .done(id))
  }
}
