/// A transaction, as `/meridian/v1/transactions` shows it.
package struct TransactionSummary: Codable, Hashable, Sendable {
  /// A topic whose consumers wait for the transaction.
  package struct HeldTopic: Codable, Hashable, Sendable {
    package var topic: String
    package var seconds: Double

    package init(topic: String, seconds: Double) { (self.topic, self.seconds) = (topic, seconds) }
  }

  /// `coordinator:number`.
  package var id: String
  /// A coordinator's status, `undecided`, or an outcome. It is text, so that a later release can add states.
  package var state: String
  /// Absent without authentication, and for a transaction of another region or epoch.
  package var role: String?
  /// The region that wrote an undecided or void transaction.
  package var origin: String?
  package var ageSeconds: Double?
  /// Until the timeout; absent if none applies.
  package var secondsLeft: Double?
  package var topics: [String] = []
  /// Absent if one of its topics was not examined.
  package var holdsBack: [HeldTopic]?
  /// Why it is void.
  package var cause: String?

  package init(id: String, state: String) { (self.id, self.state) = (id, state) }
}

/// The unfinished transactions of a region, oldest first.
package struct TransactionList: Codable, Hashable, Sendable {
  /// Whether clients may open transactions.
  package var isEnabled: Bool
  package var transactions: [TransactionSummary]
  /// Why the list or its `holdsBack` may be incomplete.
  package var problems: [String]
  /// The replicated namespaces that transactions have recently used together with another. Absent if there is none.
  package var crossedNamespaces: [String]?

  package init(isEnabled: Bool, transactions: [TransactionSummary] = [], problems: [String] = []) {
    (self.isEnabled, self.transactions, self.problems) = (isEnabled, transactions, problems)
  }
}

/// The result of aborting a role's transactions.
package struct RoleAbortResult: Codable, Hashable, Sendable {
  package var aborted: Int

  package init(aborted: Int) { self.aborted = aborted }
}
