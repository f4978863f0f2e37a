import TestSupport
import Testing

@testable import Failover
@testable import MeshOperations

@Suite(.oneCore) struct DivergenceTextTests {
  @Test func aVoidTransactionIsOneLine() {
    var verdicts = TransactionVerdicts()
    verdicts.void["0:1"] = .init(topics: ["a"], topicCount: 3, messages: 1)
    #expect(
      DivergentTransaction.all(verdicts, []).map(\.text) == [
        "0:1: perhaps committed in the old region, 1 message in a, and 2 more"
      ])
  }
}
