import PulsarWire
import TopicLog
import Transactions

/// What a topic's transaction buffer holds.
package struct TopicTransactionStats: Codable, Hashable, Sendable {
  /// A transaction that is undecided in the topic.
  package struct Open: Codable, Hashable, Sendable {
    package var id: TransactionID
    /// The region that wrote it.
    package var region: String
    /// Its first entry.
    package var first: Position
    /// Nil if it has no message here, and so holds no reader back.
    package var firstMessage: Position?
    package var messages: Int
    /// When the topic stored its first entry.
    package var sinceMs: Int64
    package var deadlineMs: Int64?
  }

  /// Oldest first.
  package var open: [Open] = []
  /// Aborted and void transactions whose messages are still in the log.
  package var aborted: Int = 0
  /// When the first message that readers wait behind was stored; nil if they wait for none.
  package var heldBackSinceMs: Int64?
  /// Transactions that have ended in the topic since it was loaded.
  package var commits: Int = 0
  package var aborts: Int = 0
  package var voids: Int = 0
}
