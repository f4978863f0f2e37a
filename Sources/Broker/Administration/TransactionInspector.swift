import Catalog
import PulsarWire
import Subscriptions
import TopicLog
import Topics
import Transactions

/// Answers the admin API's questions about transactions in this broker's topics. Thread-safe.
package struct TransactionInspector: Sendable {
  /// The raw values are Pulsar's.
  package enum PositionState: String, Sendable {
    case pending = "PendingAck"
    case acknowledged = "MarkDelete"
    case notPending = "NotInPendingAck"
    case invalid = "InvalidPosition"
  }

  private let broker: Broker

  package init(_ broker: Broker) { self.broker = broker }

  /// The name under which a coordinator's log is stored.
  package static func logName(of coordinator: Int) -> String { CoordinatorJournal.name(of: coordinator) }

  /// Whether the topic stores messages of the transaction that it will never show.
  package func isAborted(_ id: TransactionID, in name: TopicName) async throws -> Bool {
    try await broker.topics.existingTopic(name).perform { topic in
      if case .hidden = topic.transactions.replication(of: id, isAtomic: false) { true } else { false }
    }
  }

  package func state(of id: Position, batchIndex: Int?, for subscription: String, on name: TopicName)
    async throws -> PositionState
  {
    let position: Position = try await SharedIDReports(broker).position(of: id, in: name) ?? id
    let state: PositionState? = try await broker.topics.existingTopic(name).perform { topic in
      guard let found: Subscription = topic.subscriptions[subscription] else { return nil }
      if position <= found.markDelete { return .acknowledged }
      guard topic.log.contains(position) else { return .invalid }
      return found.pendingAcknowledgements?.isPending(position, batchIndex: batchIndex) == true ? .pending : .notPending
    }
    guard let state else { throw BrokerError.subscriptionNotFound(subscription, name) }
    return state
  }
}
