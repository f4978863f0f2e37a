import Catalog
import EventLoops
import TopicLog

/// When this broker last had the failover records of each other region. Thread-safe.
package final class PeerContacts: Sendable {
  /// A region is asked every second, or every five seconds through relays.
  private static let recent: TimeAmount = .seconds(15)

  private let times: NIOLockedValueBox<[String: NIODeadline]> = NIOLockedValueBox([:])

  /// Call it after the region's records are stored.
  package func heard(_ region: String) { times.withLockedValue { $0[region] = .now() } }

  func epoch(of namespace: NamespaceName, in policies: PolicyStore) -> FailoverEpoch {
    // Before the epoch is read, so that a contact in between cannot vouch for an earlier one.
    let peers: Set<String> = policies.replicationPlan(in: namespace)?.remoteClusters ?? []
    let isCurrent: Bool = times.withLockedValue { times in
      peers.allSatisfy { peer in times[peer].map { .now() < $0 + Self.recent } == true }
    }
    return FailoverEpoch(number: Int64(policies.cachedPolicies(for: namespace)?.home?.epoch ?? 0), isCurrent: isCurrent)
  }
}
