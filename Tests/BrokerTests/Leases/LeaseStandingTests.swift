import Testing

@testable import Broker
@testable import Catalog
@testable import Election

@Suite(.oneCore) struct LeaseStandingTests {
  private static func at(_ ms: Int64) -> BootTime { BootTime(milliseconds: ms) }

  private static func home(_ region: String, epoch: Int = 1) -> NamespaceHome {
    var home = NamespaceHome()
    (home.region, home.epoch) = (region, epoch)
    home.address = BrokerAddress(
      serviceURL: "pulsar://\(region):6650", serviceURLTLS: "", webServiceURL: "", webServiceURLTLS: "")
    return home
  }

  private static func vote(
    _ holder: String, term: Term = 3, home: NamespaceHome = home("us"), from: String? = nil,
    mode: ElectionPolicy.Mode = .enforcing
  ) -> NamespaceVote {
    var mandate = NamespaceMandate(
      holder: holder, policy: ElectionPolicy(regions: ["us", "eu"], witness: "w", mode: mode), home: home)
    mandate.version.term = term
    mandate.takeover = from.map { .init(from: $0, cause: .planned) }
    return NamespaceVote(promised: term, mandate: mandate)
  }

  private static func permit(_ term: Term) -> Permit { Permit(term: term, awaited: [], backers: ["w"]) }

  /// A holder whose lease ends at 8 s.
  private static func serving() -> LeaseStanding {
    var standing = LeaseStanding(vote("us"), in: "us", at: at(0))
    standing.renew(permit(3), until: at(8000), home: home("us"), at: at(0))
    return standing
  }

  private func outcome(
    _ standing: LeaseStanding, _ ms: Int64, home: NamespaceHome = home("us"), silent: [String: Int64] = [:]
  ) -> String {
    switch standing.verdict(for: .producer, home: home, silentSince: silent.mapValues(Self.at), at: Self.at(ms)) {
    case .asRecorded: "as recorded"
    case .park: "park"
    case .refuse: "refuse"
    }
  }

  @Test func aFencedHolderSendsItsClientsAwayBeforeAnElection() {
    var standing = Self.serving()
    #expect([7999, 8000, 9500].map { outcome(standing, $0) } == ["as recorded", "park", "refuse"])
    let dismissals = [9499, 9500, 9750].map { standing.dismissesClients(at: Self.at($0)) }
    #expect(dismissals == [false, true, false])
    #expect(ElectionTiming.lease + LeaseStanding.lapseGrace < ElectionTiming.promise)
    standing.renew(Self.permit(3), until: Self.at(20_000), home: Self.home("us"), at: Self.at(12_000))
    #expect(outcome(standing, 12_000) == "as recorded")
    let again = standing.dismissesClients(at: Self.at(21_500))
    #expect(again)
  }

  @Test func aWithdrawnPermitEndsTheLeaseAtOnce() {
    var standing = Self.serving()
    standing.renew(nil, until: .distantPast, home: Self.home("us"), at: Self.at(1000))
    #expect([1000, 4000].map { outcome(standing, $0) } == ["park", "refuse"])
    #expect(standing.terms.permit == Self.permit(3))
    standing.take(Self.vote("eu", term: 7, from: "us"), at: Self.at(5000))
    #expect(standing.terms == .init(needsLease: true, permit: nil, promised: 7))
  }

  @Test(arguments: [home("eu", epoch: 4), home("us", epoch: 1), NamespaceHome()])
  func aPermitIsNotEnoughWithAnotherRecord(record: NamespaceHome) {
    var standing = LeaseStanding(Self.vote("us", home: Self.home("us", epoch: 3)), in: "us", at: Self.at(0))
    standing.renew(Self.permit(3), until: Self.at(8000), home: record, at: Self.at(0))
    #expect(standing.end == .distantPast)
  }

  @Test func aNewTermOfTheSameHolderDoesNotInterruptIt() {
    var standing = Self.serving()
    standing.renew(Self.permit(6), until: Self.at(9000), home: Self.home("us"), at: Self.at(1000))
    #expect(standing.end == Self.at(8000))
    standing.take(Self.vote("us", term: 6), at: Self.at(1000))
    standing.renew(Self.permit(3), until: Self.at(8000), home: Self.home("us"), at: Self.at(1000))
    #expect(standing.end == Self.at(8000))
  }

  @Test func aPermitFromBeforeAnotherRegionServedIsVoid() {
    var standing = Self.serving()
    let back = Self.home("us", epoch: 3)
    standing.take(Self.vote("us", term: 9, home: back), at: Self.at(2000))
    standing.renew(Self.permit(3), until: Self.at(8000), home: back, at: Self.at(2000))
    #expect(standing.end == .distantPast)
  }

  @Test func aStandbyParksClientsForALimitedTime() {
    let standing = LeaseStanding(Self.vote("us"), in: "eu", at: Self.at(0))
    #expect(outcome(standing, 5000, silent: ["w": 3000]) == "as recorded")
    #expect([5000, 23_000].map { outcome(standing, $0, silent: ["us": 3000]) } == ["park", "as recorded"])
  }

  @Test func aWinnerRefusesNobodyOnItsWayToThePermit() {
    var standing = LeaseStanding(Self.vote("us"), in: "eu", at: Self.at(0))
    let next = Self.home("eu", epoch: 2)
    standing.take(Self.vote("eu", term: 7, from: "us"), at: Self.at(60_000))
    #expect(outcome(standing, 60_000) == "park")
    #expect(outcome(standing, 65_000, home: next) == "park")
    standing.take(Self.vote("eu", term: 7, home: next), at: Self.at(65_000))
    #expect(outcome(standing, 65_200, home: next) == "park")
    standing.renew(Self.permit(7), until: Self.at(73_000), home: next, at: Self.at(65_200))
    #expect(outcome(standing, 65_200, home: next) == "as recorded")
  }

  @Test func aFormerHolderRedirectsToAWinnerThatItCannotHear() {
    var standing = Self.serving()
    let next = Self.home("eu", epoch: 2)
    standing.take(Self.vote("eu", term: 7, home: next), at: Self.at(12_000))
    #expect(outcome(standing, 12_000, silent: ["eu": 3000]) == "refuse")
    #expect(outcome(standing, 12_000, home: next, silent: ["eu": 3000]) == "as recorded")
  }

  @Test(arguments: [true, false]) func anOverruledHolderWaitsForTheRecord(arrives: Bool) {
    var standing = Self.serving()
    standing.take(Self.vote("eu", term: 1 << 20, mode: .off), at: Self.at(10_000))
    standing.renew(nil, until: .distantPast, home: Self.home("us"), at: Self.at(10_000))
    #expect(outcome(standing, 10_000) == "refuse" && standing.terms.needsLease)
    let (home, ms): (NamespaceHome, Int64) = arrives ? (Self.home("eu", epoch: 2), 11_000) : (Self.home("us"), 30_000)
    standing.renew(nil, until: .distantPast, home: home, at: Self.at(ms))
    #expect(outcome(standing, ms, home: home) == "as recorded" && !standing.terms.needsLease)
  }

  @Test(arguments: ["us", "eu"]) func observingGatesNothing(local: String) {
    var standing = LeaseStanding(Self.vote("us", mode: .observing), in: local, at: Self.at(0))
    #expect(outcome(standing, 9000, silent: ["us": 3000]) == "as recorded")
    let dismisses = standing.dismissesClients(at: Self.at(60_000))
    #expect(!dismisses && !standing.terms.needsLease)
  }
}
