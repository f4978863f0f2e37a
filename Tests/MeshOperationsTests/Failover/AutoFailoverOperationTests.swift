import Catalog
import Election
import Failover
import MeshHealth
import Statistics
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct AutoFailoverOperationTests {
  private let voters = FakeVoters()

  private func enable(witness: String? = "w", _ change: (inout AutoFailoverOperation.Settings) -> Void = { _ in })
    -> AutoFailoverOperation
  {
    var settings = AutoFailoverOperation.Settings(active: "us", witness: witness)
    change(&settings)
    return AutoFailoverOperation(.enable(settings), of: .publicDefault, in: voters.regions)
  }

  private var disable: AutoFailoverOperation { AutoFailoverOperation(.disable, of: .publicDefault, in: voters.regions) }

  @discardableResult
  private func run(_ operation: AutoFailoverOperation) async throws -> AutoFailoverStatus {
    try await operation.run { _ in }
  }

  private func texts(_ operation: AutoFailoverOperation, _ severity: Finding.Severity) async throws -> String {
    try await operation.plan().findings.filter { $0.severity == severity }.flatMap(\.lines).joined()
  }

  private func expectEnforcing(witness: String = "w") {
    for name in ["us", "eu", witness] {
      let vote = voters.vote(of: name)
      #expect(vote?.policy.mode == .enforcing && vote?.eligibleStandbys == ["eu"] && vote?.policy.witness == witness)
    }
    #expect(voters.vote(of: "us")?.leaseLeftMs != 0)
  }

  private var hasVotes: Bool { ["us", "eu", "w"].contains { voters.vote(of: $0) != nil } }

  @Test func itEnablesReconfiguresAndDisables() async throws {
    let text = try await run(enable()).lines(TableLayout()).joined(separator: "\n")
    expectEnforcing()
    #expect(text.hasPrefix("Automatic failover: enforcing, us is active") && text.contains("w (witness)"))
    #expect(voters.state.withLockedValue { $0.replicatingSubscriptions } == ["us", "eu"])
    let term = voters.vote(of: "us")?.term
    try await run(enable(witness: nil) { $0.continuesAlone = true })
    #expect(voters.vote(of: "w")?.policy.continuesAlone == true && voters.vote(of: "us")?.term == term)
    #expect(try await run(disable).headline == "Automatic failover: off" && !hasVotes)
    #expect(try await disable.plan().steps.isEmpty)
  }

  @Test func theStatusSaysWhenASilentWitnessPreventsAFailover() async throws {
    var status = try await run(enable())
    func warns(whenSilent silent: [String]) -> Bool {
      var standby = status.voters["eu"]
      standby?.silentVoters = silent
      status.add(.success(standby), of: "eu")
      return status.lines(TableLayout()).contains { $0.contains("the loss of us would cause no failover") }
    }
    let answers = [[], ["us"], ["w"]].map(warns)
    #expect(answers == [false, false, true])
  }

  @Test func anElectionIsNotCalledForced() {
    var home = NamespaceHome()
    home.takeover = .init(regions: ["us"], lateMessages: .hold)
    #expect(home.takeoverLines(.publicDefault)[0].hasPrefix("The failover was forced."))
    #expect(home.takeoverLines(.publicDefault, hasVoters: true)[0].hasPrefix("The failover did not wait for us."))
    home.takeover = .init(regions: ["us"], lateMessages: .deliver)
    home.takeover?.losslessIn = "1"
    let line = home.takeoverLines(.publicDefault)[0]
    #expect(line.hasPrefix("The failover did not wait for us.") && line.contains("withdrawn"))
  }

  @Test func onlyAllOtherVotersCanRuleOutThatARegionContinuedAlone() async throws {
    let all = try await run(enable { $0.continuesAlone = true })
    var (standby, witness) = (try #require(all.voters["eu"]), try #require(all.voters["w"]))
    (standby.eligibleStandbys, witness.eligibleStandbys) = (["eu"], ["eu"])
    (standby.needsLease, witness.needsLease) = (true, true)
    func risk(_ states: [AutoFailoverState], overrules: Bool = false) -> SoleCopyRisk? {
      var status = AutoFailoverStatus()
      for state in states { status.add(.success(state), of: state.voter) }
      return SoleCopyRisk(lost: "us", target: "eu", voters: status, overrules: overrules)
    }
    #expect(risk([standby, witness]) == nil && risk([standby, witness], overrules: true) != nil)
    #expect(risk([standby]) != nil && risk([standby])?.refusal == nil)
    (witness.eligibleStandbys, witness.revision) = ([], standby.revision + 1)
    #expect(risk([standby, witness])?.refusal?.contains("--allow-loss") == true)
  }

  @Test func thePlanNeedsThreeVotersAndConsentToLoss() async throws {
    #expect(try await texts(enable(witness: nil), .critical).contains("add --witness NAME"))
    #expect(try await texts(enable(witness: "eu"), .critical).contains("cannot be its witness"))
    #expect(try await texts(enable(witness: "typo"), .critical).contains("no witness with that name"))
    #expect(try await texts(enable(), .warning).contains("the survivor will hold producers"))
    #expect(try await !texts(enable { $0.continuesAlone = true }, .warning).contains("hold producers"))
    for quorum in [nil, ReplicationQuorum(regions: 2, maxLagMs: 5000)] {
      voters.change { $0.quorum = quorum }
      #expect(try await texts(enable(), .critical).contains("--allow-loss"))
      #expect(try await texts(enable { $0.allowsLoss = true }, .critical).isEmpty)
      await #expect(throws: MeshError.self) { try await run(enable()) }
    }
    #expect(!hasVotes)
  }

  @Test func aProblemOfTheFailoverPlanIsAProblem() async throws {
    let skipping = SubscriptionCopyStats(subscription: "s", region: "eu", staleSeconds: 0, wouldSkip: true)
    voters.data["us"]?.state.withLockedValue { $0.copies = (skipping, skipping) }
    #expect(try await texts(enable(), .critical).contains("would skip messages in eu"))
  }

  @Test(arguments: [false, true]) func votersThatCannotHearEachOtherNeverNeedALease(wasObserving: Bool) async throws {
    if wasObserving { try await run(enable { $0.observes = true }) }
    voters.change {
      $0.unlinked = ["us"]
      $0.pass(ticks: 20)
    }
    var operation = enable()
    operation.stepTimeout = .seconds(1)
    await #expect(throws: MeshError.self) { try await run(operation) }
    #expect(voters.state.withLockedValue { !$0.hasNeededLease })
    voters.change { $0.unlinked = [] }
    try await run(enable())
    expectEnforcing()
  }

  @Test(arguments: 1...4, [false, true]) func anInterruptedEnableCanBeRepeatedOrUndone(orders: Int, undoes: Bool)
    async throws
  {
    var operation = enable()
    let mesh = try await FailoverMesh(voters.regions, timeout: .seconds(5))
    _ = try await FailoverOperation(.publicDefault, to: "us", in: mesh).run { _ in }
    let plan = try await operation.plan()
    operation.stepTimeout = .seconds(1)
    voters.change { $0.ordersLeft = orders }
    await #expect(throws: MeshError.self) { _ = try await operation.run(plan) { _ in } }
    voters.change { $0.ordersLeft = .max }
    try await run(undoes ? disable : enable())
    if undoes { #expect(!hasVotes) } else { expectEnforcing() }
  }

  @Test(arguments: ["w", "eu", "us"]) func aLostVoterHearsOfTheDisablingWhenItReturns(lost: String) async throws {
    try await run(enable())
    voters.change { $0.down = [lost] }
    try await run(disable)
    #expect(["us", "eu", "w"].allSatisfy { voters.vote(of: $0)?.isDisabled == ($0 != lost) })
    voters.change {
      $0.down = []
      $0.pass(ticks: 40)
    }
    #expect(voters.vote(of: lost)?.isDisabled == true)
    try await run(disable)
    #expect(!hasVotes)
  }

  @Test(arguments: [false, true]) func aLostWitnessCanBeReplaced(disablesFirst: Bool) async throws {
    try await run(enable())
    voters.change { $0.down = ["w"] }
    if disablesFirst { try await run(disable) }
    try await run(enable(witness: "w2"))
    expectEnforcing(witness: "w2")
  }

  @Test func disablingNeedsAMajority() async throws {
    try await run(enable())
    voters.change { $0.down = ["eu", "w"] }
    #expect(try await texts(disable, .critical).contains("--without-majority"))
  }
}
