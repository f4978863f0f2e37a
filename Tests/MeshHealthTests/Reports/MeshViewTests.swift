import Catalog
import Statistics
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct MeshViewTests {
  private let us = Fixture.status("us", to: ["eu"])
  private let eu = Fixture.status("eu", to: ["us"])

  private func verdict(_ view: MeshView) -> MeshLag.Verdict { view.lag(asOfMs: 1).verdict() }

  private func failure(httpStatus: Int? = nil, atMs: Int64 = 0) -> MeshView.Answer {
    var answer = MeshView.Answer(name: "eu", adminURL: "http://eu")
    (answer.problem, answer.httpStatus, answer.atMs) = ("failed", httpStatus, atMs)
    return answer
  }

  @Test func aRelayedReportIsCurrentUntilItIsOldOrTheLinkFails() {
    #expect(Fixture.view(us, relaying: [(eu, 900)]).lag(asOfMs: 1).links.map(\.ageSeconds) == [0, 0.9])
    #expect(verdict(Fixture.view(us, relaying: [(eu, 6000)])) == .ok)
    #expect(verdict(Fixture.view(us, relaying: [(eu, 6001)])) == .unknown)
    var cut = us
    (cut.report.links[0].state, cut.report.links[0].sinceMs) = (.down, 99_000)
    #expect(verdict(Fixture.view(cut, relaying: [(eu, 1500)])) == .unknown)
    #expect(verdict(Fixture.view(cut, relaying: [(eu, 500)])) == .warning, "eu has reported since")
    let link = Fixture.view(cut, relaying: [(eu, 1500)]).lag(asOfMs: 1).filtered(link: ("us", "eu"), namespace: nil)
    #expect(link.verdict() == .warning, "this direction is known")
  }

  @Test func aRegionThatDoesNotAnswerIsCurrentOnlyByALaterReport() {
    let early = MeshView([Fixture.answer(us, relaying: [(eu, 900)]), failure()])
    #expect(early.isProvisional && verdict(early) == .unknown)
    let later = MeshView([Fixture.answer(us, relaying: [(eu, 900)]), failure(atMs: -1000)])
    #expect(!later.isProvisional && verdict(later) == .ok)
    #expect(verdict(MeshView([Fixture.answer(us, relaying: [(eu, 900)]), failure(httpStatus: 401)])) == .ok)
    #expect(verdict(MeshView([Fixture.answer(us), failure(httpStatus: 401)])) == .unknown)
  }

  @Test func aFailedAddressIsMatchedWithItsRegion() {
    var answer = Fixture.answer(us)
    answer.reports?.adminUrls = ["us": ["http://127.0.0.1:8081"]]
    let other = MeshView.Answer(name: nil, adminURL: "http://localhost:8081/")
    #expect(MeshView([other, answer]).members.map(\.region.answered) == [true])
  }

  @Test func aFirstReportThatIsDueMakesTheMeshUnknown() {
    var answer = Fixture.answer(us)
    answer.reports?.awaited = ["eu"]
    #expect(MeshView([answer]).isProvisional && verdict(MeshView([answer])) == .unknown)
  }

  @Test func aSilentOneWaySourceIsUnknownUntilItsLossIsAccepted() {
    var destination = Fixture.status("eu")
    let view = Fixture.view(destination, relaying: [(us, 60_000)])
    #expect(verdict(view) == .unknown)
    destination.acceptedLosses = view.acceptances(for: "us")
    #expect(verdict(Fixture.view(destination, relaying: [(us, 60_000)])) == .ok)
  }

  @Test func onlyADestinationThatKeepsNothingGetsANotice() {
    var (source, destination) = (us, Fixture.status("eu"))
    (source.namespaces[0].hasRetention, destination.namespaces[0].hasRetention) = (false, false)
    func notices() -> [RetentionNotice] { Fixture.view(source, relaying: [(destination, 0)]).retentionNotices }
    #expect(notices() == [RetentionNotice(namespace: "a/b", region: "eu")])
    destination.namespaces[0].topics = 3
    #expect(notices().isEmpty, "every topic has a subscription")
    destination.namespaces[0].unkeptTopics = 2
    #expect(notices().map(\.topics) == [2])
  }

  @Test func driftNamesNoRoleUnlessTheValuesWereRead() throws {
    var (us, eu) = (us, eu)
    us.namespaces[0].setPolicies(["grant/app": "[1]", "retention": "1"], overrides: [])
    eu.namespaces[0].setPolicies(["retention": "1"], overrides: ["grant/app"])
    let drift = try #require(PolicyDrift.find(in: [us, eu]).first)
    #expect(drift.description(values: [:]) == "grant differs (eu: not set, overridden locally; us: set)")
    #expect(
      drift.description(values: ["us": ["grant/app": "[1]"], "eu": [:]])
        == "grant/app differs (eu: not set, overridden locally; us: [1])")
    #expect(PolicyDrift.find(in: [us, us]).isEmpty)
  }

  @Test func aStandbyThatOmitsAnotherOneIsAWarning() {
    func severities(active: String?, eu destinations: [String]) -> [Finding.Severity] {
      var home = NamespaceHome()
      home.region = active
      var statuses = [("us", ["eu", "ap"]), ("eu", destinations), ("ap", ["us", "eu"])].map {
        Fixture.status($0, to: $1)
      }
      for index in statuses.indices { statuses[index].namespaces[0].active = .init(home) }
      return ConfigurationChecks(statuses: statuses, policies: [:]).findings.with(.oneSided).map(\.severity)
    }
    #expect(severities(active: "us", eu: ["us"]) == [.warning])
    #expect(severities(active: "us", eu: ["us", "ap"]).isEmpty)
    #expect(severities(active: nil, eu: ["us"]) == [.notice])
    #expect(severities(active: "us", eu: []) == [.notice, .notice], "one-way replication")
  }

  @Test func theRemedyForAnOmittedStandbyListsEveryRegion() {
    var home = NamespaceHome()
    home.region = "us"
    var statuses = [Fixture.status("eu", to: ["us", "sa"]), Fixture.status("ap", to: ["us", "eu", "sa"])]
    for index in statuses.indices { statuses[index].namespaces[0].active = .init(home) }
    let remedies = ConfigurationChecks(statuses: statuses, policies: [:]).findings.with(.oneSided).map(\.remedy)
    #expect(remedies == ["Run: meridian replication enable a/b --regions ap,eu,sa,us"])
  }

  @Test func aCursorWithoutAReplicatorIsAFault() {
    var us = us
    us.unservedCursors = [UnservedCursor(topic: "persistent://a/b/t", remote: "ap")]
    #expect(
      DoctorRow.all(in: HealthFacts(Fixture.view(us), nowMs: 1)).filter { $0.status == .fail }.map(\.check) == [
        "replication cursor"
      ])
  }
}
