import Catalog
import Election

/// A namespace policy that automatic failover relies on, and that enabling it turns on where it is unset.
package enum AutoFailoverPolicy: String, Codable, Sendable {
  case replicateSubscriptions
  /// Each standby then keeps what the other one lacks, and sends it in order when the active region is lost.
  case relay

  package static func unset(in policies: NamespacePolicies, for election: ElectionPolicy) -> [AutoFailoverPolicy] {
    (policies.replicateSubscriptions == nil ? [.replicateSubscriptions] : [])
      + (election.witness == nil && policies.relay == nil ? [.relay] : [])
  }

  /// - Parameter policies: by region.
  package func regionsToChange(in policies: [String: NamespacePolicies], for election: ElectionPolicy) -> [String] {
    // Policy sync would carry the new value into a region that has turned it off.
    if self == .replicateSubscriptions, policies.values.contains(where: { $0.replicateSubscriptions == false }) {
      return []
    }
    return policies.filter { Self.unset(in: $1, for: election).contains(self) }.keys.sorted()
  }

  /// What it means that the policy is unset.
  var consequence: String {
    switch self {
    case .replicateSubscriptions: "new subscriptions are not replicated unless their consumers ask for it"
    case .relay: "relays are off, so the second survivor of a failover may need a refill"
    }
  }
}
