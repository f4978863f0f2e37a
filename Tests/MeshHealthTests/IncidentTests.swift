import Catalog
import Failover
import Members
import Statistics
import TestSupport
import Testing
import Transport

@testable import Election
@testable import MeshHealth

@Suite(.oneCore) struct IncidentTests {
  private static let safe: String = "No acknowledged message of a/b is at risk."

  /// A site in a mesh where us is active, with a synchronous quorum and the witness w.
  private func site(_ name: String, _ change: (inout AutoFailoverState) -> Void = { _ in }) -> RegionStatus {
    let policy = ElectionPolicy(regions: ["us", "eu"], witness: "w")
    let mandate = NamespaceMandate(holder: "us", policy: policy, home: NamespaceHome())
    var state = AutoFailoverState(
      namespace: "a/b", voter: name, vote: NamespaceVote(promised: mandate.version.term, mandate: mandate))
    (state.eligibleStandbys, state.leaseLeftMs, state.readiness) = (["eu"], 7000, [])
    change(&state)
    var status = Fixture.status(name, to: [name == "us" ? "eu" : "us"])
    var quorum = ReplicationQuorumStats(regions: 2, maxLagMs: 0)
    quorum.isInForce = true
    status.votes = [VoterReport(state, nowMs: 0)]
    status.quorums = [NamespaceQuorum(quorum, of: "a/b/t", in: "a/b")]
    status.deployment = "site:\(name).example.com"
    return status
  }

  private func view(_ statuses: RegionStatus...) -> MeshView { MeshView(statuses.map { Fixture.answer($0) }) }

  private func brief(_ view: MeshView) -> [String] {
    let lag = view.lag(asOfMs: 100_000)
    return LagScreen(lag: lag, verdict: lag.verdict(), style: .init(color: false, unicode: false, columns: 200))
      .briefLines
  }

  private func doctor(_ view: MeshView, _ change: (inout InspectionFacts) -> Void = { _ in }) -> [String] {
    var facts = InspectionFacts()
    for status in view.currentStatuses {
      let region = InspectionFacts.Region(
        brokers: [.init(name: "b", reach: .reachable("here"), version: "1", skewMs: 0, health: "ok")],
        settings: .success([:]), owners: .success(["bundle": "b"]),
        recovery: .success(.init(underReplicatedLedgers: 0, isEnabled: true, auditor: "b")), objectStores: .success([]))
      facts.regions[status.region] = .success(region)
    }
    change(&facts)
    return DoctorReport(HealthFacts(view, nowMs: 100_000, inspection: facts)).lines(columns: 100, color: false)
  }

  private func failures(_ lines: [String]) -> [String] { lines.filter { $0.hasPrefix("FAIL ") } }

  @Test func aHealthyMeshNeedsFewLines() {
    let healthy = view(site("us"), site("eu"))
    let (lag, checks) = (brief(healthy), doctor(healthy))
    #expect(lag.count <= 8 && lag.allSatisfy { $0.count <= 100 } && lag.contains(Self.safe), "\(lag)")
    #expect(checks[0].hasPrefix("OK: "))
    #expect(Array(checks.dropFirst()) == ["us serves a/b, and eu can take over automatically.", Self.safe])
  }

  @Test func noMessageIsAtRiskOnlyWithEverySafeguard() {
    func isSafe(_ us: RegionStatus) -> Bool { view(us, site("eu") { $0.revision = -1 }).lag(asOfMs: 0).isProtected }
    #expect(isSafe(site("us")))
    #expect(!isSafe(site("us") { $0.policy.allowsLoss = true }))
    #expect(!isSafe(site("us") { $0.eligibleStandbys = [] }))
    #expect(!isSafe(site("us") { $0.policy.mode = .observing }))
    for (maxLagMs, isInForce) in [(Int64(1000), true), (0, false)] {
      var us = site("us")
      var quorum = ReplicationQuorumStats(regions: 2, maxLagMs: maxLagMs)
      quorum.isInForce = isInForce
      us.quorums = [NamespaceQuorum(quorum, of: "a/b/t", in: "a/b")]
      #expect(!isSafe(us))
    }
    var partial = site("us")
    partial.isComplete = false
    #expect(!isSafe(partial))
  }

  @Test func aStandbyThatDoesNotHearTheActiveRegionPromisesNothing() {
    #expect(!view(site("us"), site("eu") { $0.silentVoters = ["us"] }).lag(asOfMs: 0).isProtected)
  }

  @Test func withoutAQuorumTheBacklogHasOneCopy() {
    var us = Fixture.status("us", to: ["eu"])
    us.report.links[0].behindMessages = 2
    let lines = brief(view(us, Fixture.status("eu", to: ["us"])))
    #expect(lines[1] == "Only us has a copy of at most 2 messages (0.00s, 0B).")
  }

  @Test func aRegionThatStartedEmptyAndOpenIsOneFinding() {
    var us = site("us") { ($0.silentVoters, $0.eligibleStandbys) = (["eu"], []) }
    us.report.links[0].state = .down
    var eu = Fixture.status("eu", incarnation: 2)
    eu.namespaces = []
    let lines = doctor(view(us, eu))
    #expect(failures(lines) == ["FAIL  eu has lost its data, and is open to clients without it."], "\(lines)")
    #expect(lines.contains("        meridian mesh rebuild mesh.yaml --region eu"))
  }

  @Test func withoutAMajorityNoElectionIsPromised() {
    let eu = site("eu") { $0.silentVoters = ["us", "w"] }
    let situation = Situation(lag: Fixture.view(eu, relaying: [(site("us"), 45_000)]).lag(asOfMs: 100_000))
    #expect(situation.lacksMajority("a/b"))
    #expect(situation.sentences[0] == "us is the active region of a/b. If it is down, the applications are stopped.")
  }

  @Test func aReplacementNamesItsFirstTopic() {
    let command = "`meridian replication refill persistent://a/b/t --region eu --replace`"
    let partitions = ["persistent://a/b/t-partition-1", "persistent://a/b/t-partition-0"]
    #expect(RepairCommand.replacing(partitions, in: "eu") == command)
    #expect(
      RepairCommand.replacing(partitions + ["persistent://a/b/u"], in: "eu")
        == command + ", and repeat it for the other topics")
    #expect(RepairCommand.replacing(["persistent://a/b/$(x)"], in: "eu").contains("refill TOPIC "))
  }

  @Test func aDeadRegionIsOneFinding() {
    var us = site("us") { ($0.silentVoters, $0.eligibleStandbys) = (["eu"], []) }
    us.report.links[0].state = .down
    let dead = Fixture.view(us, relaying: [(site("eu") { $0.revision = -1 }, 45_000)])
    let lines = doctor(dead)
    #expect(failures(lines) == ["FAIL  eu is down or cut off. Its last report is 45.0s old."])
    #expect(lines.contains("      us serves a/b.") && !lines.joined().contains("at risk"))
    #expect(lines.contains("      Only us has a copy of the messages that it accepts now."))
    #expect(lines.filter { $0.hasPrefix("        ") } == ["        ssh eu.example.com meridian/docker/site.sh up"])
    #expect(brief(dead).filter { $0.hasPrefix("CRIT") || $0.hasPrefix("WARN") || $0.hasPrefix("UNKNOWN") }.count == 1)
  }

  @Test func lostMembersAreOneFinding() {
    let members: [Member] = [Member(.etcd, "etcd-2"), Member(.bookie, "bookie-2")].map { member in
      var lost = member
      lost.mark(.missing, "gone")
      lost.sinceMs = 0
      return lost
    }
    let lines = doctor(view(site("us"), site("eu"))) { facts in
      guard case .success(var region)? = facts.regions["eu"] else { return }
      region.members = .success(MemberList(asOfMs: 120_000, members: members))
      region.brokers[0].health = "ok, but bookie-2 is down: start it."
      region.recovery = .success(.init(underReplicatedLedgers: 3, isEnabled: true, auditor: "b"))
      facts.regions["eu"] = .success(region)
    }
    #expect(failures(lines) == ["FAIL  In eu, etcd-2 is missing: gone (for 2m00s)."])
    let expected: [String] = ["up", "replace etcd-2", "replace bookie-2"]
    #expect(
      lines.filter { $0.contains("ssh") } == expected.map { "        ssh eu.example.com meridian/docker/site.sh \($0)" }
    )
  }

  @Test func onlyAnOutageOfApplicationsIsCritical() {
    func verdict(failing region: String, isDead: Bool) -> MeshLag.Verdict {
      var address = AddressStatus()
      (address.failing, address.deadForMs) = (["host"], isDead ? 5000 : nil)
      let change: (inout AutoFailoverState) -> Void = { if $0.voter == region { $0.publicAddress = address } }
      return view(site("us", change), site("eu", change)).lag(asOfMs: 0).verdict()
    }
    #expect(verdict(failing: "us", isDead: true) == .critical)
    #expect(verdict(failing: "us", isDead: false) == .warning && verdict(failing: "eu", isDead: true) == .warning)
    let sick = view(site("us") { $0.sickVoters = ["us"] }, site("eu"))
    #expect(
      sick.lag(asOfMs: 0).verdict() == .critical && brief(sick).joined().contains("Applications of a/b are stopped"))
  }

  @Test func aDeadActiveRegionIsAnOutageAndADeadStandbyIsNot() {
    func lag(active: String) -> MeshLag {
      let address = BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://host:6650"))
      var (us, eu) = (Fixture.status("us", to: ["eu"]), Fixture.status("eu", to: ["us"]))
      us.namespaces[0].active = NamespaceState.Activation(NamespaceHome().activating(active, at: address, nowMs: 1))
      eu.namespaces[0].active = us.namespaces[0].active
      (us.report.links[0].state, us.report.links[0].sinceMs) = (.down, 95_000)
      return MeshView([Fixture.answer(us, relaying: [(eu, 9000)]), .init(name: "eu", adminURL: "http://eu")]).lag(
        asOfMs: 0)
    }
    let (outage, standby) = (lag(active: "eu"), lag(active: "us"))
    #expect(outage.verdict() == .critical && standby.verdict() == .unknown)
    #expect(Situation(lag: outage).sentences.last?.contains("may have no other copy") == true)
    #expect(
      Situation(lag: standby).sentences == [
        "us serves a/b.", "Only us has a copy of the messages that it accepts now.",
      ])
  }

  @Test func aRegionThatFailsItsTestWriteDoesNotServe() {
    let lines = doctor(view(site("us"), site("eu"))) { facts in
      guard case .success(var region)? = facts.regions["us"] else { return }
      region.brokers[0].health = "Messages cannot be stored"
      facts.regions["us"] = .success(region)
    }
    #expect(failures(lines).count == 1 && lines.joined().contains("Applications of a/b are stopped"), "\(lines)")
  }

  @Test func doctorChecksTheCertificateOfTheWitness() {
    let end = CertificateEnd(file: "w.crt", expiresAtMs: 100_000 + 3 * 86_400_000)
    let lines = doctor(view(site("us"), site("eu"))) {
      $0.witnesses["w"] = .success(.init(health: "ok", certificates: [end]))
    }
    #expect(failures(lines) == ["FAIL  w: the certificate in w.crt expires in 3 days."])
  }

  @Test func onlyObserversSeeLostMembers() {
    let names = MemberChecks.troubled(["bookie/bookie-2": 0, "etcd/e1": 0, "proxy/proxy": 90_000], nowMs: 100_000)
    #expect(names == ["bookie-2", "etcd e1"])
    var eu = site("eu")
    eu.troubledMembers = names
    var reports = MeshReports(local: site("us"))
    reports.others = [RelayedStatus(status: eu, ageMs: 100, via: "eu")]
    let (all, tenant) = (MeshOverview(reports, tenants: nil), MeshOverview(reports, tenants: ["a"]))
    #expect(all.regions.map(\.troubledMembers) == [names, nil] && all.problems.map(\.level) == ["WARN"])
    #expect(all.risk == Self.safe && tenant.problems.isEmpty && tenant.regions.allSatisfy { $0.troubledMembers == nil })
  }

  @Test func unrecoverableLedgersNeedARefill() {
    var eu = site("eu")
    eu.unrecoverableLedgers = 2
    let lag = view(site("us"), eu).lag(asOfMs: 0)
    #expect(lag.verdict() == .warning && !lag.isProtected)
    #expect(lag.links.filter { !FailoverRisk($0, in: lag).isNone }.map(\.lag.to) == ["eu"])
    // An earlier release reports them only when it is inspected.
    let lines = doctor(view(site("us"), site("eu"))) { facts in
      guard case .success(var region)? = facts.regions["eu"] else { return }
      region.recovery = .success(
        .init(underReplicatedLedgers: 3, unrecoverableLedgers: 2, isEnabled: true, auditor: "b"))
      facts.regions["eu"] = .success(region)
    }
    #expect(lines.contains { $0.contains("--replace") })
  }

  @Test func theHistorySaysWhoStartedAPlannedMove() {
    let decision = AutoFailoverState.Decision(.promoted(from: "us", .planned), atMs: 0, origin: "us is stopping")
    #expect(decision.text == "took over from us: us is stopping")
    let elected = AutoFailoverState.Decision(.promoted(from: "us", .silence), atMs: 0, origin: "us is stopping")
    #expect(elected.text == "took over from us: the active region stopped renewing its lease")
    // An earlier release drops the origin.
    #expect(NamespaceHome().beginning(to: "eu", nowMs: 1, origin: "x") == NamespaceHome().beginning(to: "eu", nowMs: 1))
  }
}
