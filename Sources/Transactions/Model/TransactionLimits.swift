/// The fixed limits of transactions. `docs/reference/limits.md` lists them.
package enum TransactionLimits {
  /// Clients read the count once, and keep it after a failover. It is therefore the same in every region.
  package static let coordinators: Int = 4
  /// Topics and partitions in one transaction.
  package static let participants: Int = 1000
  /// Bytes that a topic spends on its undecided transactions before it refuses more from the roles that have the most.
  package static let openBytesPerTopic: Int = 1 << 20
  /// The same for transactions from other regions, whose streams then wait. It exceeds what an origin can have open.
  package static let replicatedBytesPerTopic: Int = 2 << 20
  /// Bytes that a topic spends on the aborted transactions in its log before it refuses new transactions.
  package static let abortedBytesPerTopic: Int = 1 << 20
  /// How far the clocks of two regions may differ when a gap is compared with a transaction.
  package static let clockSkewMs: Int64 = 60_000
  /// How long a transaction over several namespaces is reported. It covers a weekly job.
  package static let crossingMemoryMs: Int64 = 8 * 24 * 3_600_000
  /// The items of one call between coordinators, topics and regions.
  package static let batch: Int = 1000
}
