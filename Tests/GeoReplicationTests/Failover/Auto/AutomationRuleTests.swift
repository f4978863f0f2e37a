import Catalog
import Election
import EventLoops
import Failover
import MeshHealth
import TestSupport
import Testing

@testable import FailoverService

@Suite(.oneCore) struct AutomationRuleTests {
  private func at(_ seconds: Int64) -> NIODeadline { .uptimeNanoseconds(1) + .seconds(seconds) }

  @Test func anAddressIsDeadOnlyIfEveryHostHasWorkedAndFailsWithoutABreak() {
    var history = AddressHistory()
    history.note("a", problem: nil, at: at(0))
    for host in ["a", "b"] { history.note(host, problem: "refused", at: at(1)) }
    #expect(history.status(at: at(5)).failing == [])
    let partial = history.status(at: at(60))
    #expect(partial.failing == ["a (refused)"] && partial.unchecked == ["b"] && partial.deadForMs == nil)
    history.note("b", problem: nil, at: at(60))
    #expect(history.status(at: at(60)).works)
    for time: Int64 in [70, 90] { history.note("b", problem: "refused", at: at(time)) }
    #expect(history.status(at: at(100)).deadForMs == 30_000)
    history.note("a", problem: nil, at: at(101))
    #expect(history.status(at: at(101)).deadForMs == nil)
  }

  @Test func aProblemCountsAtTheSecondCheckAndOutlastsAFailedOne() {
    var verdict = StandbyVerdict(of: "eu")
    let found = [Finding(.rolledBack, .critical, "restored", items: ["a", "b", "c"])]
    verdict.take(found, unchecked: ["x"])
    #expect(verdict.findings.map(\.text) == ["not checked: x"] && verdict.incompleteness == nil && verdict.isUnsettled)
    verdict.take(found, unchecked: [])
    verdict.fail("down")
    #expect(verdict.findings.map(\.text) == ["restored: a; b; and more", "not checked: eu: down"])
    #expect(verdict.findings.map(\.isProblem) == [true, false] && verdict.incompleteness == "restored")
    #expect(!verdict.isUnsettled)
    let local = Finding(.unreplicatedSubscription, .critical, "local")
    for _ in 0..<2 { verdict.fail("down", local: [local]) }
    #expect(verdict.findings.map(\.text) == ["local", "restored: a; b; and more", "not checked: eu: down"])
    verdict.take([], unchecked: [])
    #expect(verdict.findings == [] && verdict.incompleteness == nil)
  }

  @Test(arguments: [(false, false, 1), (true, false, 0), (false, true, 0)])
  func aMissingGrantKeepsNoClientInAFailingRegion(isForced: Bool, isDeparture: Bool, problems: Int) throws {
    var readiness = Readiness(try NamespaceName("a/b"), to: "eu", isForced: isForced)
    readiness.leavesFailingRegion = isDeparture
    readiness.add(.refusals(clients: ["shop"], grants: []), of: "us")
    #expect(readiness.findings.map(\.code) == [.missingGrant])
    #expect(readiness.problems.count == problems)
  }

  @Test func refusedCredentialsStopOnlyAnOperatorsPlannedMove() throws {
    func findings(isForced: Bool = false, isUnattended: Bool = false) throws -> [Finding] {
      var readiness = Readiness(try NamespaceName("a/b"), to: "eu", isForced: isForced)
      readiness.isUnattended = isUnattended
      readiness.add(.credentials(refused: ["admin"]), of: "us")
      return readiness.findings
    }
    let all = try findings() + findings(isForced: true) + findings(isUnattended: true)
    #expect(all.map(\.severity) == [.critical, .warning, .notice])
    var verdict = StandbyVerdict(of: "eu")
    for _ in 0..<2 { verdict.take([all[2]], unchecked: []) }
    #expect(verdict.findings.map(\.isProblem) == [false])
  }

  @Test func aRegionLeavesOnlyForAStandbyThatCanServeWithoutIt() {
    func isFree(_ reason: MoveReason, _ change: (inout AutoFailoverState) -> Void = { _ in }) -> Bool {
      let policy = ElectionPolicy(regions: ["us", "eu"], witness: "ap", continuesAlone: true)
      let vote = NamespaceVote(lost: NamespaceMandate(holder: "us", policy: policy, home: NamespaceHome()))
      var state = AutoFailoverState(namespace: "a/b", voter: "eu", vote: vote)
      change(&state)
      return Departure.obstacle(to: reason, target: state, quorum: ReplicationQuorum(regions: 2)) == nil
    }
    var working = AddressStatus()
    working.works = true
    let results = [
      isFree(.shutdown), isFree(.deadAddress) { $0.publicAddress = working }, isFree(.deadAddress),
      isFree(.shutdown) { $0.policy.continuesAlone = false }, isFree(.shutdown) { $0.silentVoters = ["ap"] },
      isFree(.shutdown) { $0.sickVoters = ["ap"] }, isFree(.shutdown) { $0.isLeaving = true },
    ]
    #expect(results == [true, true, false, false, false, false, false])
  }

  @Test(arguments: [false, true]) func exemptionsAndMissingAnswersStopOnlyAnOperator(isUnattended: Bool) {
    var topic = FailoverFacts.Topic(name: "t")
    (topic.isReplicated, topic.subscriptions) = (true, [.init(name: "s", isReplicated: false, copy: nil)])
    topic.subscriptions[0].isExempt = true
    var readiness = Readiness(.publicDefault, to: "eu")
    readiness.isUnattended = isUnattended
    readiness.add(
      .topics(FailoverFacts(topics: [topic, .init(name: "local")], clients: [], problems: ["down"])), of: "us")
    #expect(readiness.findings.count == 3 && readiness.problems.count == (isUnattended ? 0 : 3))
  }

  @Test func aNewlyReplicatedNamespaceWaitsBrieflyForEachNewPeer() {
    var contact = FirstContact(known: [.publicDefault: ["eu"]])
    func awaited(_ peers: Set<String>, _ time: Int64) -> String? {
      contact.awaited(among: peers, for: .publicDefault, at: at(time))
    }
    #expect(awaited(["eu"], 0) == nil)
    #expect([1, 3, 4].map { awaited(["eu", "ap"], $0) } == ["ap", "ap", nil])
    #expect(awaited(["eu", "sa"], 5) == "sa")
    contact.asked("sa", about: [.publicDefault], hasAnswered: false)
    #expect(awaited(["eu", "sa"], 5) == nil && contact.unasked(of: "sa") == [.publicDefault])
    contact.asked("sa", about: [.publicDefault], hasAnswered: true)
    #expect(contact.unasked(of: "sa").isEmpty)
  }
}
