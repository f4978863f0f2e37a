/// A final answer about a transaction. A failure that may pass is a ``BrokerError`` instead.
package struct TransactionError: Error, Codable, Hashable, Sendable, CustomStringConvertible {
  package enum Kind: String, Codable, Sendable {
    /// This broker does not run the coordinator.
    case coordinatorNotFound
    /// The transaction has ended. Flink takes this for success, so it never answers the commit of an uncommitted one.
    case invalidStatus
    /// Unknown, or not committed and never going to be.
    case notFound
    /// A message is already acknowledged, or another transaction is about to acknowledge it.
    case conflict
    /// A limit, a policy or the transaction's role forbids it.
    case notAllowed
  }

  package let kind: Kind
  package let message: String

  package init(_ kind: Kind, _ message: String) { (self.kind, self.message) = (kind, message) }

  package var description: String { message }
}
