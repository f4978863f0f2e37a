import Election
import EventLoops

/// What the voters of automatic failover know about a namespace.
package typealias NamespaceMandate = Mandate<NamespaceHome>

/// What one voter stores for a namespace. It has a key of its own, so that a release that rewrites the namespace's
/// policies cannot drop it.
package typealias NamespaceVote = StoredVote<NamespaceHome>

/// Where the votes are in the metadata store.
package enum VoteKeys {
  package static let prefix: String = "/failover-votes/"

  package static func key(of namespace: NamespaceName) -> String { prefix + namespace.description }

  package static func namespace(of key: String) -> NamespaceName? {
    key.hasPrefix(prefix) ? try? NamespaceName(String(key.dropFirst(prefix.count))) : nil
  }
}

extension BootTime {
  package static func now() -> BootTime { BootTime(milliseconds: BootClock.nowMs()) }
}
