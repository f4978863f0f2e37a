import TestSupport
import Testing

@testable import Election

@Suite(.oneCore) struct LoanTests {
  private let permit = Permit(term: 3, awaited: ["b"], backers: ["c"])
  private func at(_ time: Milliseconds) -> BootTime { BootTime(milliseconds: time) }

  private var table: LeaseTable {
    var table = LeaseTable(version: ElectionTicket(run: 1))
    table.set(.init(permit: permit, remainder: .distantPast), for: "n")
    table.sessionEnds["c"] = at(5000)
    return table
  }

  @Test func aLoanCountsFromTheRequestOnTheBorrowersClock() {
    var borrower = LeaseBorrower(run: 2)
    borrower.receive(table.lend(borrower.request(at: at(100_000)), at: at(2000)))
    #expect(borrower.table.permit(for: "n", at: at(102_999)) == permit)
    #expect(borrower.table.permit(for: "n", at: at(103_000)) == nil)
  }

  @Test func aLateLoanIsNotTakenForTheAnswerToALaterRequest() {
    var borrower = LeaseBorrower(run: 2)
    let late = table.lend(borrower.request(at: at(0)), at: at(0))
    _ = borrower.request(at: at(9000))
    borrower.receive(late)
    #expect(borrower.table.permit(for: "n", at: at(9000)) == nil)
  }

  @Test func aLoanLongerThanALeaseIsRefused() {
    var borrower = LeaseBorrower(run: 2)
    var loan = table.lend(borrower.request(at: at(0)), at: at(0))
    loan.sessions["c"] = .max
    borrower.receive(loan)
    #expect(borrower.table.permit(for: "n", at: at(0)) == nil)
  }

  @Test func aBrokerThatNoLongerLeadsPromisesNothing() {
    let bench = Bench(voter: "b", leadsUntil: at(1000))
    #expect(bench.renew(from: "a", claiming: bench.first, at: 999) != nil)
    #expect(bench.renew(from: "a", at: 1000) == nil)
    bench.handle(.leads(until: at(2000)), at: 1001)
    #expect(bench.renew(from: "a", at: 1002) != nil)
  }
}
