import Access
import PulsarWire
import Subscriptions
import TopicLog
import Transactions

/// An intent, and where it is stored.
struct StoredIntent: Hashable, Sendable {
  var intent: TransactionRecord.Intent
  /// In this log.
  var position: Position
  /// The region that wrote it; nil if it was written to this very log.
  var origin: OriginKey?
  /// In that region's log.
  var originPosition: Position
  /// The failover epoch in which it was written.
  var epoch: Int
  var isAtomic: Bool
}

/// The part of a topic that connects transactions with its subscriptions. Used on the topic's loop.
package struct TransactionAcknowledgements: Sendable {
  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  /// Acknowledges messages with the commit. `completion` gets a ``TransactionError`` or a ``BrokerError``, or nil.
  package func acknowledge(
    _ ids: [Acknowledgement], isCumulative: Bool, by consumer: SubscriptionConsumer, of subscription: Subscription,
    in id: TransactionID, role: String, completion: @escaping ((any Error)?) -> Void
  ) {}

  /// An intent is durable, or was found when the topic was loaded. Each is told once, and before the topic serves.
  func stored(_ intent: StoredIntent, of id: TransactionID) {}

  /// A transaction with intents has ended. Committed ones that were not saved are told again after a load.
  /// - Parameter saved: called in a later turn, and only after a commit, when the intents are no longer needed.
  func ended(
    _ id: TransactionID, _ outcome: TransactionOutcome, intents: [StoredIntent], saved: @escaping () -> Void
  ) {}

  /// An intent of `epoch` was stored as void at `position`, or the entry there follows a gap in a stream.
  func missedIntents(at position: Position, epoch: Int) {}
}

extension Topic {
  package var transactionAcknowledgements: TransactionAcknowledgements { TransactionAcknowledgements(self) }
}
