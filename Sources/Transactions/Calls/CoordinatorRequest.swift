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

  package init(role: String, isSuperuser: Bool = false) { (self.role, self.isSuperuser) = (role, isSuperuser) }
}

/// Takes the reports of topics to their coordinators, wherever those run. Thread-safe.
package protocol TransactionReporter: Sendable {
  /// Does not wait. A report may be lost, so topics repeat it. The answer is a ``ParticipantOrder``.
  func report(_ parts: [TransactionPart])
}
