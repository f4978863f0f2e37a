import Catalog
import Failover
import Statistics
import TestSupport
import Testing

@testable import Election
@testable import MeshHealth

@Suite(.oneCore) struct AutoFailoverHealthTests {
  private static let nowMs: Int64 = 10_000_000

  /// A healthy `a/b` that is active in us.
  private func state(of voter: String) -> AutoFailoverState {
    let policy = ElectionPolicy(regions: ["us", "eu"], witness: "w")
    let mandate = NamespaceMandate(holder: "us", policy: policy, home: NamespaceHome())
    var state = AutoFailoverState(
      namespace: "a/b", voter: voter, vote: NamespaceVote(promised: mandate.version.term, mandate: mandate))
    (state.eligibleStandbys, state.leaseLeftMs) = (["eu"], voter == "us" ? 7000 : 0)
    return state
  }

  private func statuses(_ change: (inout AutoFailoverState) -> Void = { _ in }) -> [RegionStatus] {
    [("us", "eu"), ("eu", "us")].map { name, other in
      var (status, own) = (Fixture.status(name, to: [other]), state(of: name))
      change(&own)
      status.votes = [VoterReport(own, nowMs: Self.nowMs)]
      return status
    }
  }

  private func lag(_ statuses: [RegionStatus]) -> MeshLag {
    MeshView(statuses.map { Fixture.answer($0) }).lag(asOfMs: 100_000)
  }

  /// Checks that `lag`, `doctor` and the console agree.
  private func expect(_ verdict: MeshLag.Verdict, _ text: String, _ statuses: [RegionStatus]) {
    let lag = lag(statuses)
    let screen = LagScreen(lag: lag, verdict: verdict, style: .init(color: false, unicode: false)).lines.joined()
    #expect(lag.verdict() == verdict && screen.contains(text), "\(screen)")
    let rows = DoctorRow.all(in: HealthFacts(lag)).filter { $0.check == "automatic failover" }
    #expect(rows.contains { $0.found.contains(text) && $0.status == (verdict == .ok ? .ok : .fail) }, "\(rows)")
    var reports = MeshReports(local: statuses[0])
    reports.others = [RelayedStatus(status: statuses[1], ageMs: 100, via: "eu")]
    for tenants: Set<String>? in [nil, ["a"]] {
      let overview = MeshOverview(reports, tenants: tenants)
      #expect(overview.verdict == verdict.name && overview.autoFailover?.count == 1)
      #expect(verdict == .ok || overview.problems.contains { $0.text.contains(text) })
    }
    #expect(MeshOverview(reports, tenants: ["other"]).autoFailover == nil)
    #expect(MeshOverview(reports, tenants: ["other"]).witnesses.isEmpty)
  }

  private func decision(_ decision: ElectionDecision, secondsAgo: Int64) -> AutoFailoverState.Decision {
    .init(decision, atMs: Self.nowMs - secondsAgo * 1000)
  }

  @Test func aHealthyNamespaceIsOK() { expect(.ok, "enforcing, us is active, eu is eligible", statuses()) }

  @Test func namespacesThatCannotFitAreNotEncoded() throws {
    var status = Fixture.status("us", to: ["eu"])
    let votes = (0..<1000).map { index in
      var own = state(of: "us")
      own.decisions = [decision(.withheld(.sickness, .noStandby), secondsAgo: 5)]
      if index == 999 { own.silentVoters = ["w"] }
      return VoterReport(own, nowMs: Self.nowMs)
    }
    (status.votes, status.namespaces) = (votes, (0..<1000).map { NamespaceState(namespace: "a/n\($0)") })
    // A bound that is too high would drop namespaces that fit.
    #expect(try votes[0].leastSize <= PolicyJSON.encode(votes[0]).count)
    #expect(try status.namespaces[0].leastSize <= PolicyJSON.encode(status.namespaces[0]).count)
    #expect(try status.leastSize <= PolicyJSON.encode(status).count)
    #expect(status.leastSize > 4 * RegionStatus.maximumSize)
    let sent = try RegionStatus(decoding: status.encoded())
    #expect(sent.isTruncated && sent.votes?.first?.silentVoters == ["w"])
  }

  @Test func aLostVoterIsNeverOK() {
    expect(.warning, "the voter w does not answer eu", statuses { if $0.voter == "eu" { $0.silentVoters = ["w"] } })
    var wiped = statuses()
    wiped[1].votes = nil
    expect(.warning, "eu has no vote", wiped)
    wiped[1].votes = [VoterReport(state(of: "eu"), isLive: false, nowMs: Self.nowMs)]
    expect(.unknown, "leader broker of eu", wiped)
  }

  @Test func aNamespaceThatCannotFailOverIsAWarning() {
    expect(.warning, "would cause no failover", statuses { $0.eligibleStandbys = [] })
  }

  @Test func dampingWarnsOnlyIfAnEarlierReleaseWouldKeepADeadRegion() {
    var all = statuses { $0.dampedForMs = 300_000 }
    #expect(lag(all).verdict() == .ok)
    all[1].votes?[0].knowsSickness = nil
    expect(.warning, "will not move by itself for 5m00s", all)
  }

  @Test func aNamespaceThatIsNotServedIsCritical() {
    expect(.critical, "us has no lease", statuses { $0.leaseLeftMs = 0 })
    for (seconds, verdict) in [(Int64(5), MeshLag.Verdict.warning), (31, .critical)] {
      let json = #"{"from":"eu","cause":"silence","sinceMs":\#(Self.nowMs - seconds * 1000),"problem":"no source"}"#
      let takeover = try? PolicyJSON.decode(AutoFailoverState.Takeover.self, from: Array(json.utf8), what: "takeover")
      expect(verdict, "no source", statuses { ($0.leaseLeftMs, $0.takeover) = (0, takeover) })
    }
  }

  @Test func theOnlyVoteIsNotBlamedOnALink() {
    var restored = statuses { $0.leaseLeftMs = 0 }
    restored[1].votes = nil
    let found = AutoFailoverHealth.all(in: restored).flatMap(\.findings).atLeast(.critical)
    #expect(found.map { $0.remedy.hasPrefix("Run `meridian failover auto disable a/b`") } == [true])
  }

  @Test func aHandoverThatNobodyTakesIsCritical() {
    func handingOver(secondsAgo: Int64) -> [RegionStatus] {
      statuses {
        ($0.leaseLeftMs, $0.successor) = (0, "eu")
        $0.decisions = [decision(.handingOver(to: "eu", .sickness), secondsAgo: secondsAgo)]
      }
    }
    #expect(lag(handingOver(secondsAgo: 5)).verdict() == .ok)
    expect(.critical, "us has no lease", handingOver(secondsAgo: 31))
  }

  @Test func anObservedDecisionWarnsForTenMinutes() {
    func observing(secondsAgo: Int64) -> [RegionStatus] {
      statuses {
        ($0.policy.mode, $0.needsLease, $0.leaseLeftMs) = (.observing, false, 0)
        $0.decisions = [decision(.observed(.elected(term: 4, .silence)), secondsAgo: secondsAgo)]
      }
    }
    expect(.warning, "only observed: won term 4: the active region stopped", observing(secondsAgo: 599))
    expect(.ok, "observing, us is active", observing(secondsAgo: 601))
  }

  @Test func aWithheldFailoverWarnsWhileItsCauseMayLast() {
    let sick = decision(.withheld(.sickness, .noStandby), secondsAgo: 20)
    var all = statuses { $0.decisions = [sick] }
    expect(.ok, "eu is eligible", all)
    all[0].votes?[0].knowsSickness = nil
    expect(.warning, "cannot write to its storage", all)
    #expect(lag(statuses { ($0.decisions, $0.sickVoters) = ([sick], ["us"]) }).verdict() != .ok)
    let silent = decision(.withheld(.silence, .notEligible), secondsAgo: 20)
    expect(.ok, "eu is eligible", statuses { $0.decisions = [silent] })
  }

  @Test func aDisabledNamespaceIsNotShown() {
    let lag = lag(statuses { ($0.policy.mode, $0.needsLease, $0.silentVoters) = (.off, false, ["w"]) })
    #expect(lag.verdict() == .ok && lag.autoFailover.isEmpty)
  }

  @Test func aRelayedReportKeepsTheNamespaceInTrouble() throws {
    var status = statuses()[0]
    status.votes = (0..<1000).map { index in
      var own = state(of: "us")
      (own.namespace, own.leaseLeftMs) = ("a/n\(index)", index == 999 ? 0 : 7000)
      return VoterReport(own, nowMs: Self.nowMs)
    }
    let relayed = try RegionStatus(decoding: status.encoded())
    #expect(relayed.isTruncated && relayed.votes?.first?.namespace == "a/n999")
  }

  @Test func doctorNamesASkippingSubscriptionOnce() {
    var skipping = SubscriptionLag(namespace: "a/b", to: "eu")
    skipping.add(SubscriptionCopyStats(subscription: "s", region: "eu", wouldSkip: true), of: "persistent://a/b/t")
    let remedy = SubscriptionLag.skipRemedy(for: "a/b", in: "us")
    let known = StandbyFinding(standby: "eu", code: "wouldSkip", isProblem: true, text: "would skip", remedy: remedy)
    for (readiness, check) in [([], "subscriptions to eu"), ([known], "automatic failover")] {
      var all = statuses { $0.readiness = readiness }
      all[0].subscriptions = [skipping]
      let rows = DoctorRow.all(in: HealthFacts(MeshView(all.map { Fixture.answer($0) }), nowMs: 100_000))
      #expect(rows.filter { $0.found.contains("would skip") && $0.status == .fail }.map(\.check) == [check])
    }
  }

  @Test func aHoldIsNeverOK() {
    let address = BrokerAddress(ClusterData(serviceUrl: nil, brokerServiceUrl: "pulsar://us:6650"))
    let home = NamespaceHome().activating("us", at: address, lost: ["eu"], holds: true, nowMs: 1)
    expect(.warning, "messages of eu are held", statuses { $0.home = home })
  }

  @Test func anEligibleStandbyIsNoPromiseWhileLossIsAllowed() {
    expect(.ok, "eu is eligible, allows loss", statuses { $0.policy.allowsLoss = true })
  }

  @Test func theElectionOfAHeldRegionSaysThatTheHoldEnds() {
    func endsHold(_ decision: ElectionDecision, isHeld: Bool) -> Bool {
      AutoFailoverState.Decision(decision, atMs: 0, isHeld: isHeld).text.hasSuffix("ends the hold on its messages")
    }
    #expect(endsHold(.elected(term: 4, .silence), isHeld: true))
    #expect(!endsHold(.elected(term: 4, .silence), isHeld: false) && !endsHold(.steppedDown(term: 4), isHeld: true))
  }
}
