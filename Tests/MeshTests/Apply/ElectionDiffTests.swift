import Catalog
import Failover
import Mesh
import TestSupport
import Testing

@testable import Election
@testable import MeshOperations

@Suite(.oneCore) struct ElectionDiffTests {
  /// us and eu replicate `a/b` with a quorum, and have failed over to eu.
  private func plan(
    _ keys: String, isOn: Bool = true, prunes: Bool = false, mode: ElectionPolicy.Mode = .enforcing,
    witness: String = "ap", isMoving: Bool = false, sharesIDs: Bool = false, lost: String? = nil
  ) throws -> ApplyPlan {
    let name = try NamespaceName("a/b")
    var (policies, home) = (NamespacePolicies(replicationClusters: ["us", "eu"]), NamespaceHome())
    (policies.replicationQuorum, home.region) = (ReplicationQuorum(regions: 2), "eu")
    if sharesIDs { home.sharedIDs = SharedMessageIDs() }
    if isOn { policies.replicateSubscriptions = true }
    if isMoving { home.transition = .init(to: "us", step: .draining, sinceMs: 1) }
    let policy = ElectionPolicy(
      regions: ["us", "eu"], witness: witness, mode: mode, continuesAlone: false, failsBack: false)
    let vote = NamespaceVote(promised: 1, mandate: Mandate(holder: "eu", policy: policy, home: home, after: 0))
    var regions = ["ap": RegionSnapshot(name: "ap", isWitness: true)]
    for (own, other) in [("us", "eu"), ("eu", "us")] {
      regions[own] = RegionSnapshot(
        name: own, clusters: [other: ClusterData(), "ap": ClusterData()],
        tenants: ["a": TenantInfo(allowedClusters: ["us", "eu"])],
        namespaces: [name: .init(policies: policies, home: home)],
        votes: isOn ? ["a/b": AutoFailoverState(namespace: "a/b", voter: own, vote: vote)] : [:])
    }
    if let lost { regions[lost]?.votes["a/b"]?.isVoteLost = true }
    let text =
      "regions: { us: {}, eu: {} }\nwitness: ap\nlinks: [{ between: [us, eu] }]\ntenants: { a: {} }\nnamespaces: { a/b: { \(keys) } }"
    var plan = ApplyPlan(prunes: prunes)
    try MeshDiff(spec: TopologyFile.parse(applying: text, file: "f").spec(), regions: regions).addSteps(to: &plan)
    return plan
  }

  @Test func aFailoverIsNoDrift() throws {
    #expect(try plan("replicationQuorum: 2, autoFailover: true", prunes: true).steps == [])
    let steps = try plan("replicationQuorum: 2, autoFailover: true", isOn: false).steps
    #expect(steps.first?.hasSuffix("eu stays active") == true)
    #expect(steps.dropFirst() == ["turn on replicateSubscriptions of a/b for its automatic failover"])
  }

  @Test func aLostVoteIsReportedAndHoldsNoStepBack() throws {
    let lacking = try plan("replicationQuorum: 2, autoFailover: true, deduplication: true", lost: "us")
    #expect(lacking.unreachable.count == 1 && lacking.unreachable[0].contains("enable a/b --active eu --witness ap`"))
    #expect(lacking.steps.count == 2)
    #expect(try plan("replicationQuorum: 2, autoFailover: false", lost: "us").unreachable.isEmpty)
  }

  @Test(arguments: [("us", "eu"), ("eu", "us")]) func thePlanNamesTheFirstActiveRegion(first: String, second: String)
    throws
  {
    let steps = try plan("}, a/new: { regions: [\(first), \(second)], replicationQuorum: 2, autoFailover: true").steps
    #expect(steps.contains { $0.hasSuffix("; \(first) becomes active") })
  }

  @Test func electionsAcceptLossBeforeTheQuorumGoes() throws {
    let phases = try plan("replicationQuorum: off, autoFailover: { allowLoss: true }").work.map(\.phase)
    #expect(phases == [.loosenElections, .quorums, .quorums])
  }

  @Test func whatTheVotersWouldRefuseIsAProblemOfThePlan() throws {
    #expect(try plan("replicationQuorum: off").hasProblems)
    let pruning = try plan("replicationQuorum: off", prunes: true)
    #expect(!pruning.hasProblems && pruning.steps.first == "turn off the automatic failover of a/b")
  }

  @Test func aFailoverInProgressIsNotDisturbed() throws {
    for (keys, isOn) in [("", true), ("autoFailover: false", true), ("regions: [eu]", false)] {
      #expect(try !plan(keys, isOn: isOn, prunes: true).hasProblems)
      let moving = try plan(keys, isOn: isOn, prunes: true, isMoving: true)
      #expect(moving.hasProblems && moving.findings.contains { $0.text == "a failover of a/b is in progress" })
    }
  }

  @Test func anotherTargetOfFailBackGetsAWarning() throws {
    let findings = try plan("replicationQuorum: 2, autoFailover: { failBack: true }").findings
    #expect(findings.map(\.text) == ["a/b will fail back to eu, which is active now, and not to us"])
  }

  @Test func theRecordsKeptForALostVoterAreNoDrift() throws {
    #expect(try plan("autoFailover: false", mode: .off).steps == ["turn off the automatic failover of a/b"])
    #expect(try plan("autoFailover: false", mode: .off, witness: "lost").steps == [])
  }

  @Test func onlyAnotherChoiceOfMessageIDsIsDrift() throws {
    func steps(_ key: String, sharesIDs: Bool) throws -> [String] {
      try plan("replicationQuorum: 2, autoFailover: true, \(key)", prunes: true, sharesIDs: sharesIDs).steps
    }
    #expect(try steps("messageIds: Shared", sharesIDs: false) == ["give a/b shared message IDs; eu stays active"])
    #expect(try steps("messageIds: local", sharesIDs: true) == ["give a/b local message IDs; eu stays active"])
    for (key, sharesIDs) in [("", true), ("messageIds: shared", true), ("messageIds: local", false)] {
      #expect(try steps(key, sharesIDs: sharesIDs) == [])
    }
    #expect(try plan("messageIds: shared", sharesIDs: true).findings.map(\.severity) == [.warning])
    #expect(try plan("messageIds: shared", isMoving: true).hasProblems)
  }

  @Test(arguments: ["true", "~", "[shared]", "shared, regions: [eu]"]) func invalidMessageIDsAreRefused(value: String) {
    let error = #expect(throws: (any Error).self) { try plan("messageIds: \(value)") }
    #expect(String(describing: error).contains("messageIds"))
  }

  @Test func theActiveRegionIsNotPruned() throws {
    #expect(try plan("regions: [us]", prunes: true).findings.contains { $0.text.contains("its active region eu") })
  }
}
