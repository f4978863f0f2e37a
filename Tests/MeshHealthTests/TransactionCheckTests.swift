import Catalog
import TestSupport
import Testing

@testable import Failover
@testable import MeshHealth

@Suite(.oneCore) struct TransactionCheckTests {
  private typealias Part = FailoverFacts.Transaction

  private func findings(
    _ topics: [[Part]?], capable: [String] = ["us", "eu"], lost: [String] = [],
    quorum: ReplicationQuorum? = ReplicationQuorum(regions: 2),
    crossing: FailoverFacts.Crossing? = nil
  ) -> [Finding]? {
    var survey = FailoverSurvey()
    for name in ["us", "eu"] {
      var state = FailoverState(
        namespace: "public/default", region: name, home: NamespaceHome(), address: BrokerAddress(ClusterData()),
        destinations: [])
      state.hasTransactions = capable.contains(name) ? true : nil
      survey.states[name] = state
    }
    for name in lost { survey.unreachable[name] = "down" }
    let listed = topics.map { parts -> FailoverFacts.Topic in
      var topic = FailoverFacts.Topic(name: "t")
      topic.transactions = parts
      return topic
    }
    var facts = FailoverFacts(topics: listed, clients: [], problems: [])
    facts.crossNamespaceTransactions = crossing
    return TransactionCheck(
      namespace: .publicDefault, target: "eu", survey: survey,
      facts: ["us": facts], quorum: quorum
    ).findings
  }

  @Test func onlyARegionThatAFailoverMayHaveLeftBehindIsReadForVoidOutput() {
    func isRead(_ region: String, lost: Set<String>, isLossless: Bool = false, wasForced: Bool = true) -> Bool {
      let address = BrokerAddress(ClusterData())
      var home = NamespaceHome().activating("eu", at: address, nowMs: 1)
        .activating("us", at: address, lost: lost, nowMs: 2)
      if isLossless { home.takeover?.losslessIn = "1" }
      var state = FailoverState(
        namespace: "public/default", region: region, home: home, address: address, destinations: [])
      (state.hasTransactions, state.mayHaveVoidOutput) = (true, wasForced ? true : nil)
      return VoidOutput.isPossible(in: state, home)
    }
    #expect(isRead("eu", lost: ["eu"]) && isRead("eu", lost: ["eu"], wasForced: false))
    #expect(isRead("ap", lost: ["eu"]) && isRead("ap", lost: []))
    #expect(!isRead("us", lost: ["eu"]) && !isRead("ap", lost: [], wasForced: false))
    #expect(!isRead("eu", lost: []) && !isRead("eu", lost: ["eu"], isLossless: true))
  }

  @Test(arguments: [false, true]) func voidOutputStopsOnlyAPlannedFailover(isForced: Bool) throws {
    var output = VoidOutput(active: "us")
    (output.void, output.topics) = (["0:1"], [try TopicName("persistent://public/default/t")])
    var readiness = Readiness(.publicDefault, to: "eu", isForced: isForced)
    readiness.voidOutput = output
    #expect(readiness.findings.map(\.severity) == [isForced ? .warning : .critical])
    #expect(readiness.findings[0].remedy.contains("refill persistent://public/default/t --region eu --replace"))
  }

  @Test func aNamespaceWithoutTransactionsGetsNoCheck() {
    #expect(findings([nil], capable: ["us"]) == nil)
    #expect(findings([[]]) == [])
  }

  @Test func severalNamespacesAreAWarningEvenIfNoTopicIsLoaded() {
    #expect(findings([nil], crossing: .seen)?.map(\.severity) == [.warning])
    #expect(findings([[]], crossing: .unchecked)?.map(\.code) == [.unchecked])
  }

  @Test func transactionsWithoutASynchronousQuorumAreAWarning() {
    var bounded = ReplicationQuorum(regions: 2)
    bounded.maxLagMs = 5000
    for quorum in [nil, bounded] {
      #expect(findings([[]], quorum: quorum)?.atLeast(.warning).map(\.code) == [.transactionQuorum])
      #expect(findings([nil], quorum: quorum) == nil)
    }
  }

  @Test func aTargetWithoutTransactionsIsAProblem() {
    #expect(findings([[]], capable: ["us"])?.map(\.code) == [.noTransactions])
    #expect(findings([[]], capable: ["us"])?.map(\.severity) == [.critical])
  }

  @Test func eachTransactionIsCountedOnceByAllItsParts() throws {
    let first = ["1", "2", "3", "4"].map { Part(id: $0, kind: .sending) }
    let second = [Part(id: "1", kind: .sending), Part(id: "2", kind: .unadoptable), Part(id: "3", kind: .ending)]
    let all = try #require(findings([first, second, [Part(id: "5", kind: .holdsReplication)]]))
    #expect(all.map(\.items) == [["5"], ["2"], ["1", "4"]] && all.map(\.severity) == [.warning, .warning, .notice])
    #expect(all[2].text.hasPrefix("2 open transactions would be adopted by eu"))
  }

  @Test func aForcedFailoverAdoptsOnlyWhatAQuorumHasConfirmed() {
    let parts = [Part(id: "1", kind: .sending, isSynchronous: true), Part(id: "2", kind: .sending)]
    let quorum = ReplicationQuorum(regions: 2)
    #expect(findings([parts], lost: ["ap"], quorum: quorum)?.map(\.items) == [["2"], ["1"]])
    #expect(findings([parts], lost: ["ap", "sa"], quorum: quorum)?.map(\.items) == [["1", "2"]])
    #expect(findings([parts], lost: ["ap"], quorum: nil)?.map(\.items) == [["1", "2"], []])
  }
}
