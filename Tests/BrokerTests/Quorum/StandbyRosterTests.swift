import Catalog
import TestSupport
import Testing

@testable import Broker
@testable import Election

@Suite(.oneCore) struct StandbyRosterTests {
  private let standby: Standby

  init() throws { standby = Standby(namespace: try NamespaceName("a/b"), region: "eu") }

  private func roster(holder: String = "us", isEligible: Bool, mode: ElectionPolicy.Mode = .enforcing) -> StandbyRoster
  {
    var mandate = NamespaceMandate(
      holder: holder, policy: ElectionPolicy(regions: ["us", "eu"], witness: "w", mode: mode), home: NamespaceHome())
    if isEligible { mandate.makeEligible("eu") }
    var roster = StandbyRoster(of: "us")
    roster.take(mandate, of: standby.namespace)
    return roster
  }

  private func review(_ roster: inout StandbyRoster, at ms: Int64 = 0, backers: [String]?, silent: Set<String> = [])
    -> StandbyRoster.Review
  {
    roster.review(silent: silent, now: BootTime(milliseconds: ms)) { _ in backers }
  }

  @Test func onlyTheHolderWatchesAndAlsoWhileObserving() {
    #expect(roster(holder: "eu", isEligible: false).isEmpty)
    #expect(roster(isEligible: false, mode: .off).isEmpty)
    #expect(roster(isEligible: false, mode: .observing).contains(standby))
  }

  @Test func aCandidateAnswersAndHasItsVote() {
    var roster = roster(isEligible: false)
    #expect(review(&roster, backers: nil) == .init())
    #expect(review(&roster, backers: ["w"]) == .init())
    #expect(review(&roster, backers: ["eu"], silent: ["eu"]) == .init())
    #expect(review(&roster, backers: ["eu"]) == .init(candidates: [standby]))
  }

  @Test func aRebuiltStandbyIsFoundButALostOneIsNot() {
    var roster = roster(isEligible: true)
    #expect(review(&roster, at: 0, backers: ["w"]) == .init())
    #expect(review(&roster, at: 60_000, backers: ["w"], silent: ["eu"]) == .init())
    #expect(review(&roster, at: 61_000, backers: ["w"]) == .init())
    #expect(review(&roster, at: 71_000, backers: ["w"]) == .init(voteless: [standby]))
  }

  @Test func aHealthyNamespaceIsLeftAloneUntilThePermitsChange() {
    var (roster, looks) = (roster(isEligible: true), 0)
    for second in 0..<10 {
      if second == 5 { roster.permitsChanged() }
      _ = roster.review(silent: [], now: BootTime(milliseconds: Int64(second) * 1000)) { _ in
        looks += 1
        return ["eu", "w"]
      }
    }
    #expect(looks == 2)
  }
}
