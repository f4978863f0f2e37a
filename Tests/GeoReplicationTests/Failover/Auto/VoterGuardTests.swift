import FailoverFixtures
import Catalog
import Election
import TestSupport
import Testing

@Suite(.oneCore) struct VoterGuardTests {
  private let strict = VoterGuard(.publicDefault, MandateSketch.pair)

  private var lenient: VoterGuard {
    var policy = MandateSketch.pair
    policy.allowsLoss = true
    return VoterGuard(.publicDefault, policy)
  }

  private func policies(_ clusters: [String] = ["us", "eu"], maxLagMs: Int64? = 0) -> NamespacePolicies {
    var policies = NamespacePolicies()
    policies.replicationClusters = clusters
    policies.replicationQuorum = maxLagMs.map { ReplicationQuorum(regions: 2, maxLagMs: $0) }
    return policies
  }

  @Test(arguments: [nil, Int64(5000)]) func aWeakerQuorumNeedsAllowLoss(maxLagMs: Int64?) throws {
    let weak = policies(maxLagMs: maxLagMs)
    #expect(throws: PolicyError.self) { try strict.requireFit(weak) }
    #expect(throws: PolicyError.self) { try strict.check(weak, insteadOf: policies()) }
    try lenient.requireFit(weak)
    try lenient.check(weak, insteadOf: policies())
    // Other policies, such as the failover record, must stay writable.
    try strict.check(weak, insteadOf: weak)
  }

  @Test func theVotersStay() throws {
    for clusters in [["us"], ["us", "eu", "ap"]] {
      #expect(throws: PolicyError.self) { try lenient.check(policies(clusters), insteadOf: policies()) }
    }
    try strict.check(policies(["eu", "us"]), insteadOf: policies())
    #expect(throws: PolicyError.self) { try lenient.check(nil, insteadOf: policies()) }
    #expect(throws: PolicyError.self) { try lenient.checkDeletion(ofCluster: "w") }
    try strict.checkDeletion(ofCluster: "ap")
  }

  @Test func aTopicCannotLeaveOutAStandby() throws {
    let topic = try TopicName("persistent://public/default/t")
    #expect(throws: PolicyError.self) { try strict.requireFit(["us"], of: topic) }
    try strict.requireFit(nil, of: topic)
    try lenient.requireFit(["us"], of: topic)
  }
}
