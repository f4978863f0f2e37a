import Catalog
import PulsarWire
import TopicLog
import Transactions

/// The part of a topic that takes part in transactions. On the topic's loop.
package struct TopicTransactions: Sendable {
  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  /// Whether the log has had transactions.
  package var isUsed: Bool { false }
  package var hasUndecided: Bool { false }
  /// The undecided transactions, by ID.
  package var parts: [TransactionPart] { [] }
  package var stats: TopicTransactionStats { TopicTransactionStats() }

  /// Carries out a coordinator's order. The records of one turn of the loop share an append.
  package func perform(_ order: ParticipantOrder, completion: @escaping (ParticipantReply) -> Void) {
    completion(.retry(reason: "the topic takes no transactions"))
  }

  /// What has become of the messages of a transaction that has entries in the log.
  /// - Parameter isAtomic: what the entry's broker metadata say. The topic does not keep the mode of ended transactions.
  package func replication(of id: TransactionID, isAtomic: Bool) -> TransactionDisposition {
    .committed(isAtomic: isAtomic)
  }

  /// Throws ``TransactionError`` or ``BrokerError`` unless the transaction may acknowledge messages of this topic.
  package func admit(intentOf id: TransactionID, role: String) throws -> TransactionRecord.Begin {
    throw BrokerError.noTransactions
  }

  /// Stores an intent. `completion` is called once the synchronous quorum has it too, if there is one.
  package func append(
    _ intent: TransactionRecord.Intent, of id: TransactionID, role: String,
    completion: @escaping (Result<Position, any Error>) -> Void
  ) {
    completion(.failure(BrokerError.noTransactions))
  }
}
