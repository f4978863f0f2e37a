/// How far the policies of a namespace differ from those in one region that it is replicated to.
package struct PolicyDifference: Equatable, Sendable {
  package let namespace: String
  package let remote: String
  /// The groups of keys that differ and that neither region overrides. Nil without a current report of the namespace.
  package let count: Int?

  package static func find(in own: [NamespaceState], others: [RelayedStatus]) -> [PolicyDifference] {
    var reported: [String: [String: NamespaceState]] = [:]
    for other in others where other.isFresh {
      for state in other.status.namespaces where state.exists {
        reported[other.status.region, default: [:]][state.namespace] = state
      }
    }
    return own.flatMap { local in
      local.destinations.map { remote in
        let count: Int? = reported[remote]?[local.namespace].map { other in
          Set(local.policies.keys).union(other.policies.keys).subtracting(local.overrides + other.overrides)
            .count { local.policies[$0] != other.policies[$0] }
        }
        return PolicyDifference(namespace: local.namespace, remote: remote, count: count)
      }
    }
  }
}
