import Bytes
import Catalog
import EventLoops

/// Changes the policies and grants of a synced namespace in all regions while faults strike, and checks rule R13: the
/// regions converge on values that were set, and a revoked grant never returns.
///
/// Each role is granted once and revoked at most once, so a role that reappears is a fault whatever the clocks say.
final class PolicyOperator: @unchecked Sendable {
  private static let name = "sim/synced"
  /// Granted before sync was enabled, so only its revocation has a stamp.
  private static let oldRole: String = "role-0"

  private let stage: Stage
  private var roles = 0
  /// The roles that each life of a region has had in its metadata, and those that have disappeared from it.
  private var seen: [Int: (present: Set<String>, revoked: Set<String>)] = [:]
  /// Changes that a broker has confirmed. They must survive unless their region is lost.
  private var confirmed: [(life: RegionLife, role: String, isGrant: Bool)] = []
  private var revocationsTried: Set<String> = []
  private var timesToLive: Set<Int> = []

  init(_ stage: Stage) { self.stage = stage }

  /// Does what a superuser does once in each region. It may be interrupted and repeated.
  static func setUp(_ policies: PolicyStore, regions: [String]) async throws {
    let namespace = try NamespaceName(name)
    if policies.cachedPolicies(for: namespace) == nil {
      var initial: NamespacePolicies = NamespacePolicies(replicationClusters: [policies.localCluster])
      initial.authPolicies = AuthPolicies()
      initial.authPolicies?.namespaceAuth[oldRole] = ["consume"]
      try await policies.createNamespace(namespace, initial)
    }
    try await PolicySyncStore(policies).enable(namespace, regions: regions)
  }

  /// Makes one random change at any broker of the region.
  func change(in region: RegionLife) {
    let (dice, broker) = (stage.dice, stage.dice.pick(region.brokers))
    guard region.isSetUp, let policies = broker.core?.broker.policies, let namespace = try? NamespaceName(Self.name),
      let topic = try? TopicName("\(Self.name)/t")
    else { return }
    func run(_ what: String, _ body: @escaping @Sendable () async throws -> Void) {
      stage.tally.note("policyChanges")
      stage.note("POLICY \(what) at \(broker.name)")
      broker.machine?.run { [stage] in await stage.logger("operator").attempt(what, body) }
    }
    let granted = Self.grants(in: region).sorted()
    switch dice.number(0...4) {
    case 0:
      let seconds = dice.number(1...1_000_000)
      timesToLive.insert(seconds)
      run("set a time to live") { try await policies.updateNamespace(namespace) { $0.messageTTLInSeconds = seconds } }
    case 1:
      let (key, value) = ("k\(dice.number(1...2))", dice.percent(30) ? nil : "\(dice.number(1...1000))")
      run("change a topic property") { try await policies.updateProperties(of: topic) { $0[key] = value } }
    case 2 where !granted.isEmpty, 3 where !granted.isEmpty:
      let role = dice.pick(granted)
      revocationsTried.insert(role)
      run("revoke \(role)") { [self] in
        try await policies.updateNamespace(namespace) { $0.authPolicies?.namespaceAuth[role] = nil }
        stage.tally.note("revocations")
        if role == Self.oldRole { stage.tally.note(.oldGrantRevoked) }
        confirmed.append((region, role, false))
      }
    default:
      roles += 1
      let role = "role-\(roles)"
      run("grant \(role)") { [self] in
        try await policies.updateNamespace(namespace) {
          var auth = $0.authPolicies ?? AuthPolicies()
          auth.namespaceAuth[role] = ["consume"]
          $0.authPolicies = auth
        }
        confirmed.append((region, role, true))
      }
    }
  }

  /// To be called whenever a region's metadata has changed.
  func checkGrants(after key: String, in region: RegionLife) {
    guard key == PolicyKey.namespaces + Self.name else { return }
    let (present, before) = (Self.grants(in: region), seen[region.number] ?? ([], []))
    if let role = present.intersection(before.revoked).min() {
      stage.fail("R13: the revoked grant of \(role) has returned in \(region.name)")
    }
    if let role = before.present.subtracting(present).subtracting(revocationsTried).min() {
      stage.fail("R13: the grant of \(role) has disappeared in \(region.name), but was not revoked")
    }
    seen[region.number] = (present, before.revoked.union(before.present.subtracting(present)))
  }

  /// What keeps the regions from having converged; nil if they have.
  func divergence(of regions: [RegionLife]) -> String? {
    let values = regions.map { region -> [NameMap<String>] in
      let topic = (try? TopicName("\(Self.name)/t")).map(PolicyKey.topicPolicies)?.path ?? ""
      return [
        region.read(NamespacePolicies.self, PolicyKey.namespaces + Self.name)?.sharedValues(in: region.name),
        region.read(TopicPolicyRecord.self, topic)?.local.sharedValues(in: region.name),
      ].map { $0 ?? [:] }
    }
    if let index = values.firstIndex(where: { $0 != values[0] }) {
      return "R13: the policies of \(regions[index].name) and \(regions[0].name) differ"
    }
    if let seconds = values[0][0]["messageTTL"].flatMap({ Int($0) }), !timesToLive.contains(seconds) {
      return "R13: nobody has set a time to live of \(seconds) s"
    }
    let present = Self.grants(in: regions[0])
    for (life, role, isGrant) in confirmed where !life.isLost {
      if isGrant, !present.contains(role), !revocationsTried.contains(role) {
        return "R13: the grant of \(role) is lost"
      }
      if !isGrant, present.contains(role) { return "R13: the revocation of \(role) is lost" }
    }
    return nil
  }

  private static func grants(in region: RegionLife) -> Set<String> {
    Set(region.read(NamespacePolicies.self, PolicyKey.namespaces + name)?.authPolicies?.namespaceAuth.keys ?? [])
  }
}
