import Bytes
import LogModel
import PulsarWire

/// How a transaction has ended in one region.
package enum TransactionOutcome: String, Codable, Sendable {
  case committed, aborted
  /// Not applied here, because a part of it is missing. Its origin may have committed it.
  case void
}

/// The payload of an entry that a broker writes for a transaction. The ID is in the entry's broker metadata.
package enum TransactionRecord: Hashable, Sendable {
  /// Precedes the transaction's other entries in a topic.
  package struct Begin: Codable, Hashable, Sendable {
    /// Empty without authentication.
    package var role: String
    package var openedAtMs: Int64
    package var deadlineMs: Int64
    /// Whether its entries are replicated at once, and each region applies all or none of them. Otherwise they are
    /// replicated after the commit, as plain messages.
    package var isAtomic: Bool
    /// Whether its receipts wait for a synchronous quorum.
    package var isSynchronous: Bool

    package init(role: String, openedAtMs: Int64, deadlineMs: Int64, isAtomic: Bool, isSynchronous: Bool) {
      (self.role, self.openedAtMs, self.deadlineMs) = (role, openedAtMs, deadlineMs)
      (self.isAtomic, self.isSynchronous) = (isAtomic, isSynchronous)
    }
  }

  /// Acknowledgements that take effect with the commit.
  package struct Intent: Hashable, Sendable {
    package var subscription: Name
    /// The last acknowledged position, in the log of the region that wrote the intent.
    package var horizon: Position
    /// Encoded by the subscription.
    package var body: [UInt8]

    package init(subscription: Name, horizon: Position, body: [UInt8]) {
      (self.subscription, self.horizon, self.body) = (subscription, horizon, body)
    }
  }

  /// The coordinator's decision. It is the transaction's last entry of its epoch in a topic.
  package struct Marker: Hashable, Sendable {
    package var outcome: TransactionOutcome
    /// Whether it takes effect in its own region as soon as it is stored.
    package var isImmediate: Bool
    /// For each region, how many topics of this namespace it must have the marker in.
    package var participants: [String: Int]
    /// The messages' entries and the intents of the transaction in this topic.
    package var entries: Int
    /// The first of the transaction's entries in this topic, in the log of the region that wrote it.
    package var first: Position

    package init(
      outcome: TransactionOutcome, isImmediate: Bool, participants: [String: Int], entries: Int, first: Position
    ) {
      (self.outcome, self.isImmediate, self.participants) = (outcome, isImmediate, participants)
      (self.entries, self.first) = (entries, first)
    }
  }

  case begin(Begin)
  /// Precedes the messages that an adopted transaction gets in a later epoch. It repeats the begin.
  case resume(Begin)
  case intent(Intent)
  case marker(Marker)
}
