import Statistics
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct TransactionTextTests {
  private func row(heldSeconds: Double?) -> TransactionSummary {
    var row = TransactionSummary(id: "1:7", state: "open")
    (row.role, row.ageSeconds, row.topics) = ("app", 700, ["persistent://a/b/c", "persistent://a/b/d"])
    row.holdsBack = heldSeconds.map { [.init(topic: "persistent://a/b/d", seconds: $0)] }
    return row
  }

  private func codes(_ answer: Result<TransactionList, InspectionFacts.Failure>) -> [Finding.Code] {
    TransactionChecks(subject: .init(region: "us"), answer: answer).findings.map(\.code)
  }

  @Test func tablesDistinguishUnknownFromNothing() {
    let (held, unknown, age) = (row(heldSeconds: 700), row(heldSeconds: nil), Humanize.seconds(700))
    #expect(TransactionText.table([held]).rows == [["1:7", "open", "app", age, "-", "a/b/c,+1", "a/b/d"]])
    #expect(TransactionText.table([unknown]).rows[0].last == "?")
    #expect(TransactionText.topics(of: held).rows.map { $0[1] } == ["-", age])
    #expect(TransactionText.fields(of: held).rows.map { $0[0] } == ["id", "state", "role", "age"])
  }

  @Test func onlyAnAbortThatCanSplitRegionsNeedsConfirmation() {
    #expect(TransactionText.abortWarning(for: row(heldSeconds: 1)) == nil)
    #expect(TransactionText.abortWarning(for: TransactionSummary(id: "1:7", state: "undecided")) != nil)
  }

  @Test func theDoctorReportsLongWaitsAndWhatItCouldNotCheck() {
    func list(_ seconds: Double?) -> TransactionList {
      .init(isEnabled: true, transactions: [row(heldSeconds: seconds)])
    }
    #expect(codes(.success(list(599))) == [])
    #expect(codes(.success(list(600))) == [.heldBackTopic])
    #expect(codes(.success(list(nil))) == [.unchecked])
    #expect(codes(.failure(.init(description: "timed out"))) == [.unchecked])
    #expect(codes(.failure(.init(description: "", httpStatus: 404))) == [])
  }
}
