import Catalog
import PulsarWire

/// What a client asks of a coordinator.
package enum CoordinatorRequest: Codable, Hashable, Sendable {
  case open(timeoutMs: Int64)
  /// For sending and for acknowledging alike.
  case add(TransactionID, topics: [TopicName])
  case end(TransactionID, commits: Bool)
}

/// Who makes a ``CoordinatorRequest``.
package struct TransactionCaller: Codable, Hashable, Sendable {
  /// Empty without authentication.
  package var role: String
  /// A superuser may end the transactions of others.
  package var isSuperuser: Bool
  /// Set for another region's shared credential, which stands for its role only in these namespaces. Sorted.
  package var scope: [NamespaceName]?
  /// The region whose credential proves the role; nil for the region that has the request.
  package var issuer: String?

  package init(role: String, isSuperuser: Bool = false, scope: [NamespaceName]? = nil) {
    (self.role, self.isSuperuser, self.scope) = (role, isSuperuser, scope)
  }

  /// Whether it may add to or end a transaction of `owner` that has topics in `namespaces`.
  package func mayUse(transactionOf owner: String, in namespaces: some Sequence<NamespaceName>) -> Bool {
    if isSuperuser { return true }
    guard role.utf8.elementsEqual(owner.utf8) else { return false }
    guard let scope else { return true }
    return namespaces.allSatisfy(scope.contains)
  }
}

/// Takes the reports of topics to their coordinators, wherever those run. Thread-safe.
package protocol TransactionReporter: Sendable {
  /// Does not wait. A report may be lost, so topics repeat it. The answer is a ``ParticipantOrder``.
  func report(_ parts: [TransactionPart])
}
