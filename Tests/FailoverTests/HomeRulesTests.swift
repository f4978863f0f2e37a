import FailoverFixtures
import Catalog
import Election
import Failover
import TestSupport
import Testing

@Suite(.oneCore) struct HomeRulesTests {
  private let home = MandateSketch.activeInUS
  private var draining: NamespaceHome { home.beginning(to: "eu", nowMs: 2) }
  private var inEU: NamespaceHome { home.activating("eu", at: MandateSketch.address("eu"), lost: ["us"], nowMs: 3) }

  private var observing: MandateSketch {
    var sketch = MandateSketch(needsLease: false)
    sketch.policy.mode = .observing
    return sketch
  }

  private func handingOver(in term: Term) -> NamespaceHome {
    var decided = draining.movingSubscriptions()
    decided.transition?.handoverTerm = term
    return decided
  }

  private func rules(_ sketch: MandateSketch = MandateSketch(), in region: String = "us") throws -> HomeRules {
    HomeRules(of: .publicDefault, in: region, vote: try sketch.vote())
  }

  private func step(
    _ rules: HomeRules, _ home: NamespaceHome, rival: NamespaceHome? = nil, hasLease: Bool = true,
    silent: Set<String> = []
  ) -> HomeRules.Step? {
    rules.step(
      from: home, rival: rival, hasLease: hasLease, silent: silent, address: MandateSketch.address("us"), nowMs: 9)
  }

  @Test func aCommandThatDoesNotAskTheVotersStopsNoClient() throws {
    let rules = try rules()
    #expect(rules.refusal(of: draining, over: home, asksVoters: false)?.contains("meridian failover run") == true)
    #expect(rules.refusal(of: draining, over: home, asksVoters: true) == nil)
    #expect(rules.refusal(of: draining.movingSubscriptions(), over: draining, asksVoters: false) == nil)
    #expect(rules.refusal(of: draining.cancelling(), over: draining, asksVoters: false) == nil)
  }

  @Test func onlyAFinishedTakeoverChangesTheRegion() throws {
    #expect(try rules().refusal(of: inEU, over: home, asksVoters: true) != nil)
    #expect(try rules(.won()).refusal(of: inEU, over: home, asksVoters: true) != nil)
    #expect(try rules(MandateSketch(holder: "eu")).refusal(of: inEU, over: home, asksVoters: false) == nil)
    #expect(try rules(observing).refusal(of: inEU, over: home, asksVoters: false) == nil)
  }

  @Test func aReleaseIsRefusedUntilElectionsAreOff() throws {
    let released = home.releasing(nowMs: 2)
    for sketch in [MandateSketch(), observing] {
      #expect(try rules(sketch).refusal(of: released, over: home, asksVoters: true)?.contains("auto disable") == true)
    }
    var off = observing
    off.policy.mode = .off
    #expect(try rules(off).refusal(of: released, over: home, asksVoters: false) == nil)
  }

  @Test func epochsCanBeResetWhileATakeoverWaitsForOne() throws {
    #expect(
      try rules(.won(), in: "eu").refusal(of: home.resettingEpochs(nowMs: 2), over: home, asksVoters: false) == nil)
  }

  @Test func aHandoverCanBeNeitherCancelledNorDeclaredByACommand() throws {
    let (rules, decided) = (try rules(), handingOver(in: 6))
    #expect(draining.movingSubscriptions() < decided && decided < decided.cancelling())
    #expect(rules.refusal(of: decided.cancelling(), over: decided, asksVoters: true) != nil)
    #expect(rules.refusal(of: decided, over: draining, asksVoters: true) != nil)
    #expect(step(rules, decided, silent: ["eu"]) == .handOver(to: "eu"))
  }

  @Test func theHolderEndsAFailoverThatCannotFinish() throws {
    let rules = try rules()
    #expect(step(rules, handingOver(in: 3)) == .store(handingOver(in: 3).cancelling()))
    #expect(step(rules, handingOver(in: 3), hasLease: false) == nil)
    #expect(step(rules, draining, silent: ["eu"]) == .store(draining.cancelling()))
    #expect(step(rules, draining, silent: ["w"]) == .report(draining))
  }

  @Test func aReturningHolderAdoptsTheElectedRecord() throws {
    let rules = try rules(MandateSketch(holder: "eu", home: inEU))
    #expect(step(rules, handingOver(in: 3), hasLease: false) == .adopt(inEU))
    #expect(step(rules, inEU, hasLease: false) == nil)
  }

  @Test func onlyAHolderWithALeaseOutranksAnotherRegionsRecord() throws {
    #expect(step(try rules(), home, rival: inEU, hasLease: false) == nil)
    guard case .store(let next)? = step(try rules(), home, rival: inEU) else {
      Issue.record("the holder gave way")
      return
    }
    #expect(next > inEU && next.region == "us" && next.takeover == nil)
    #expect(step(try rules(), next, rival: inEU) == .report(next))
  }

  @Test func observingVotersFollowAManualFailover() throws {
    #expect(step(try rules(observing), inEU) == .handOver(to: "eu"))
    #expect(step(try rules(observing, in: "eu"), inEU) == nil)
    #expect(step(try rules(observing, in: "eu"), inEU, silent: ["us"]) == .takeOver)
    #expect(step(try rules(observing, in: "eu"), home, silent: ["us"]) == nil)
  }
}
