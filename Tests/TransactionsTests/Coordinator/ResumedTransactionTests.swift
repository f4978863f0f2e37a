import Catalog
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct ResumedTransactionTests {
  let a = CoordinatorBench.a
  let b = CoordinatorBench.b
  let id = CoordinatorBench.foreign
  let committed = RegionAnswer.Status.ended(.committed, isFinished: true, isVerdict: true)

  @Test(arguments: [NamespaceStanding.Entry.drained, .collected])
  func onlyALoggedAdoptionAfterADrainResumes(entry: NamespaceStanding.Entry) {
    let bench = CoordinatorBench(region: "eu", NamespaceStanding(epoch: 1, activeRegion: "eu", entry: entry))
    let asking = [a, b].map { CoordinatorBench.part($0, nil) { $0.awaitsResume = true } }
    let expected: [ParticipantOrder] = entry == .drained ? [.resume(id, epoch: 1)] : []
    bench.writesAtOnce = false
    bench.handle(.reported([asking[0]]))
    bench.survey([asking[0]])
    bench.handle(.reported(asking))
    #expect(bench.reply(.applied) == [])
    bench.write()
    #expect(bench.reply(.applied) == expected)
    bench.reload()
    bench.handle(.reported(asking))
    #expect(bench.reply(.applied) == expected)
  }

  @Test func theOriginAnswersACommitAtOnceAndAppliesItWhenItIsWhole() throws {
    let bench = CoordinatorBench(NamespaceStanding(activeRegion: "us"))
    let id = try bench.open([a])
    bench.standing = NamespaceStanding(epoch: 1, activeRegion: "eu")
    var part = CoordinatorBench.part(a, nil, id: id) { $0.isLocal = true }
    bench.handle(.reported([part]))
    let end = bench.send(.end(id, commits: true))
    bench.answer { if case .status = $0 { .statuses([committed]) } else { .ended(.committed) } }
    #expect(bench.result(end) == .done(id))
    (part.marker, part.contents) = (.init(outcome: .committed, epoch: 1, region: "eu", participants: 1), .awaited)
    bench.handle(.reported([part]))
    #expect(bench.reply(.applied) == [])
    part.contents = .whole
    bench.handle(.reported([part]))
    #expect(Set(bench.reply(.applied)) == [.resolve(id, .committed)])
  }

  @Test(arguments: [(1, ["ap"]), (2, ["ap", "eu"]), (3, ["ap", "eu", "sa"])])
  func arrivalsAndGapsCoverEveryPossibleWriter(epoch: Int, writers: [String]) {
    var standing = NamespaceStanding(epoch: epoch, activeRegion: "ap")
    (standing.previousRegion, standing.peers) = (epoch == 1 ? "us" : "eu", ["ap", "eu", "sa"])
    var rules = ReplicaRules(
      parts: [CoordinatorBench.part(a, nil) { $0.isLocal = true }], standing: standing, region: "us",
      nowMs: 1_800_000_000_000, wasOwn: true, told: committed, isSurveyed: true)
    #expect(rules.step == .checkArrival(writers))
    rules.arrival = .delivered(lastGapMs: rules.nowMs)
    #expect(rules.step == .end(.void, .lost))
    rules.parts[0].hasIntents = true
    #expect(rules.step == .end(.committed, .failover))
  }
}
