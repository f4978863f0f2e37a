import Catalog
import EventLoops

/// The namespaces in which another region may act for its clients: those that are replicated in both directions.
/// Thread-safe.
final class PeerScopes: Sendable {
  private let policies: PolicyStore
  private let cache: NIOLockedValueBox<(revision: UInt64, scopes: [String: [NamespaceName]])?> = NIOLockedValueBox(nil)

  init(policies: PolicyStore) { self.policies = policies }

  /// Sorted.
  func namespaces(of region: String) -> [NamespaceName] {
    let revision: UInt64 = policies.revision
    if let known = cache.withLockedValue({ $0 }), known.revision == revision { return known.scopes[region] ?? [] }
    var scopes: [String: [NamespaceName]] = [:]
    for namespace in policies.namespaces().sorted() {
      guard let plan = policies.replicationPlan(in: namespace) else { continue }
      for peer in plan.remoteClusters where plan.acceptedClusters?.contains(peer) != false {
        scopes[peer, default: []].append(namespace)
      }
    }
    cache.withLockedValue { $0 = (revision, scopes) }
    return scopes[region] ?? []
  }
}
