import Catalog
import Failover
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct LibraryCheckTests {
  private func findings(
    _ version: String, isProxied: Bool = true, routes: Bool = false, isForced: Bool = false, isUnattended: Bool = false
  ) -> [Finding] {
    var (survey, facts) = (FailoverSurvey(), FailoverFacts(topics: [], clients: [], problems: []))
    survey.states["eu"] = FailoverState(
      namespace: "public/default", region: "eu", home: NamespaceHome(), address: BrokerAddress(ClusterData()),
      destinations: [])
    survey.states["eu"]?.routesProxiedClients = routes ? true : nil
    var readiness = Readiness(.publicDefault, to: "eu", isForced: isForced)
    readiness.target = Readiness.Target(survey: survey, facts: facts, policies: NamespacePolicies())
    readiness.isUnattended = isUnattended
    facts.libraries = [ConnectedLibrary(version: version, role: "shop", topic: "t", isProxied: isProxied)]
    readiness.add(.topics(facts), of: "us")
    return readiness.findings.filter { $0.code == .clientLibrary }
  }

  @Test func proxiesThatDoNotRouteStopOnlyAnOperatorsPlannedMove() {
    let go = "Pulsar Go v0.20.0"
    #expect(findings(go).map(\.severity) == [.critical])
    #expect(findings(go).first?.items == ["Pulsar Go v0.20.0 as shop on t in us"])
    #expect(findings(go, isForced: true).map(\.severity) == [.warning])
    #expect(findings(go, isUnattended: true).map(\.severity) == [.warning])
    #expect(findings(go, routes: true).isEmpty && findings(go, isProxied: false).isEmpty)
  }

  @Test func otherLibrariesAreJudgedByTheirRows() {
    #expect(findings("Pulsar-Java-v4.0.8").isEmpty && findings("Pulsar-CPP-v4.2.0").isEmpty)
    #expect(findings("pulsar-rs-v6.9.1", routes: true).map(\.severity) == [.notice])
    #expect(findings("DotPulsar 3.0").map(\.severity) == [.warning])
    #expect(findings("DotPulsar 3.0", isProxied: false).isEmpty)
  }

  @Test func manyClientsOfOneLibraryDoNotHideAnother() {
    let java = (0..<500).map { ConnectedLibrary(version: "2.10.6", role: nil, topic: "a\($0)", isProxied: true) }
    let rust = ConnectedLibrary(version: "pulsar-rs-v6.9.1", role: nil, topic: "z", isProxied: true)
    let kept = ConnectedLibrary.examples(of: java + [rust, rust])
    #expect(kept?.count == 21 && kept?.last == rust)
  }
}
