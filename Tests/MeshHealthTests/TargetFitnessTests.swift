import Catalog
import Failover
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct TargetFitnessTests {
  private let topic: TopicName
  private let size = BacklogQuota.destinationStorage

  init() throws { topic = try TopicName("persistent://public/default/t") }

  private func facts(limit: Int64) -> FailoverFacts {
    var facts = FailoverFacts(topics: [], clients: [], problems: [])
    facts.admission = ProducerHolds(quotas: [size: BacklogQuota(limitSize: limit, policy: .producerRequestHold)])
    return facts
  }

  private func readiness(_ target: FailoverFacts, copy: CopyRecord? = nil) -> Readiness {
    var survey = FailoverSurvey()
    survey.states["eu"] = FailoverState(
      namespace: "public/default", region: "eu", home: NamespaceHome(), address: BrokerAddress(ClusterData()),
      destinations: ["us"])
    survey.states["eu"]?.copy = copy
    var readiness = Readiness(.publicDefault, to: "eu")
    readiness.target = Readiness.Target(survey: survey, facts: target, policies: NamespacePolicies())
    readiness.add(.topics(facts(limit: 100)), of: "us")
    return readiness
  }

  @Test(arguments: [(false, 100, true), (true, 100, false), (true, 50, true)] as [(Bool, Int64, Bool)])
  func aHoldCountsUnlessTheActiveRegionSharesIt(isReplicated: Bool, limit: Int64, counts: Bool) {
    var target = facts(limit: limit)
    target.admission?.add([.init(on: topic, subscription: "old", isReplicated: isReplicated, quota: size)])
    var judged = readiness(target)
    let item = "\(topic) (subscription old exceeds the backlog size quota)"
    #expect(judged.problems.flatMap(\.items) == (counts ? [item] : []))
    judged.leavesFailingRegion = true
    #expect(judged.problems.isEmpty)
  }

  @Test(arguments: [Shortfall.Kind.discarded, .keys]) func aDiscardedBacklogStopsAPlannedMove(kind: Shortfall.Kind) {
    var record = CopyRecord()
    record.conclude(Shortfalls([Shortfall(kind, in: topic)]), isWhole: true, by: "us")
    var judged = readiness(facts(limit: 100), copy: record)
    #expect(judged.problems.map(\.code) == (kind == .discarded ? [.discards] : []))
    judged.leavesFailingRegion = true
    #expect(judged.problems.isEmpty && judged.findings.contains { $0.code == .discards })
  }
}
