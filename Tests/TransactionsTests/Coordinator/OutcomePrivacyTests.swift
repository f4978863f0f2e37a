import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct OutcomePrivacyTests {
  @Test(arguments: [0, 2]) func onlyANamespaceThatHasHadAnActiveRegionRevealsOutcomes(epoch: Int) throws {
    let bench = CoordinatorBench(NamespaceStanding(epoch: epoch))
    let id = try bench.open([CoordinatorBench.other])
    bench.send(.end(id, commits: true))
    bench.reply(.applied)
    func ask(_ body: RegionQuestion.Body) -> [CoordinatorAction] {
      let question = RegionQuestion(coordinator: 0, namespace: CoordinatorBench.a.namespace, epoch: 0, body: body)
      bench.handle(.question(1, question))
      return bench.take { $0 }
    }
    let status: RegionAnswer.Status = epoch == 0 ? .pending : .ended(.committed, isFinished: true, isVerdict: false)
    #expect(ask(.status([id], .origin)) == [.respond(1, .statuses([status]))])
    #expect(ask(.status([id], .predecessor)) == [.respond(1, .statuses([status]))])
    let answer: RegionAnswer = epoch == 0 ? .unknown : .ended(.committed)
    #expect(ask(.end(id, commits: true, by: TransactionCaller(role: "app"))) == [.respond(1, answer)])
  }
}
