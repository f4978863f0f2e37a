import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct UnknownPartTests {
  private let id = CoordinatorBench.foreign

  private func report(_ topic: TopicName, _ marker: TransactionOutcome?, to bench: CoordinatorBench, messages: Int = 3)
  {
    bench.handle(.reported([CoordinatorBench.part(topic, marker) { ($0.isLocal, $0.messages) = (true, messages) }]))
  }

  @Test func aCommitMarkerInOneNamespaceCommitsTheOthers() {
    let bench = CoordinatorBench(NamespaceStanding(activeRegion: "us"))
    report(CoordinatorBench.other, .committed, to: bench)
    report(CoordinatorBench.a, nil, to: bench)
    #expect(bench.reply(.applied) == [.resolve(id, .committed), .resolve(id, .committed)])
    #expect(bench.state.view().void.isEmpty)
  }

  @Test func anAbortInOneNamespaceOutranksAMarkerThatHasNotTakenEffect() {
    let bench = CoordinatorBench(NamespaceStanding(activeRegion: "us"))
    report(CoordinatorBench.a, nil, to: bench)
    bench.reply(.applied)
    bench.reload()
    report(CoordinatorBench.other, .committed, to: bench)
    #expect(bench.reply(.applied) == [.resolve(id, .aborted)])
  }

  @Test(arguments: [0, 3]) func messagesThatAreAbortedForLackOfAnOutcomeAreListed(messages: Int) {
    let bench = CoordinatorBench(NamespaceStanding(activeRegion: "us"))
    report(CoordinatorBench.a, nil, to: bench, messages: messages)
    bench.reload()
    #expect(bench.state.view().void.map(\.cause) == (messages > 0 ? [.lost] : []))
  }
}
