import Catalog
import PulsarWire

/// A change of a coordinator's durable state. ``CoordinatorLog`` turns records into log entries.
///
/// Replaying a record that the state already reflects changes nothing. A checkpoint is therefore only more records, and
/// one that a crash cuts short does no harm.
package enum CoordinatorRecord: Hashable, Sendable {
  /// Counters below it may have been issued.
  case reserved(UInt64)
  case opened(TransactionKey, TransactionTerms)
  case joined(TransactionKey, epoch: Int, isAtomic: Bool, topics: [TopicName])
  /// The topic has refused the transaction.
  case left(TransactionKey, TopicName)
  case delegated(TransactionID, NamespaceName, region: String, epoch: Int)
  /// Completes the records of an adoption.
  case adopted(TransactionKey)
  /// The counts for a namespace's markers. They precede the decision.
  case counted(TransactionKey, NamespaceName, participants: [String: Int])
  case decided(TransactionKey, TransactionDecision, atMs: Int64)
  /// The outcome stands, and topics get it with `resolve`.
  case effective(TransactionKey, TransactionOutcome, atMs: Int64)
  case finished(TransactionKey)
  /// The outcome of the key's ID and of the `following` IDs.
  case ended(TransactionKey, following: UInt64, TransactionOutcome, atMs: Int64)
  /// Outcomes up to this low half, among the IDs with its tag, may have been dropped.
  case forgot(UInt64)
  case voided(VoidTransaction)
  /// Whom the outcomes in the following records count against.
  case owners(OutcomeOwners)
  /// A transaction has used this namespace together with another.
  case crossed(NamespaceName, atMs: Int64)
}

/// A whole transaction of this coordinator, or what one namespace has of a transaction. Namespaces fail over separately,
/// so they are released and judged separately.
package struct TransactionKey: Hashable, Comparable, Sendable {
  package var id: TransactionID
  /// Nil for the whole.
  package var namespace: NamespaceName?

  package init(_ id: TransactionID, in namespace: NamespaceName? = nil) { (self.id, self.namespace) = (id, namespace) }

  package static func < (a: TransactionKey, b: TransactionKey) -> Bool {
    if a.id != b.id { return a.id < b.id }
    guard let right = b.namespace else { return false }
    return a.namespace.map { $0 < right } ?? true
  }
}

/// What a coordinator writes into markers.
package struct TransactionDecision: Hashable, Sendable {
  package var outcome: TransactionOutcome
  package var isImmediate: Bool
  /// Whether it stands even if no marker is ever stored, as a verdict does.
  package var isFinal: Bool

  package init(_ outcome: TransactionOutcome, isImmediate: Bool, isFinal: Bool) {
    (self.outcome, self.isImmediate, self.isFinal) = (outcome, isImmediate, isFinal)
  }
}
