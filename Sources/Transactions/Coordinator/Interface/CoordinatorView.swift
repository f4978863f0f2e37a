import Catalog
import PulsarWire

/// A coordinator, as the admin API shows it. The lists are sorted by ID.
package struct CoordinatorView: Codable, Hashable, Sendable {
  /// A transaction that this coordinator has opened, was handed or has adopted, and has not finished.
  package struct Open: Codable, Hashable, Sendable {
    package enum Status: String, Codable, Sendable {
      case open, committing, aborting
      /// Taken over in a failover. It accepts messages for its topics only if every failover was drained.
      case adopted
      /// Another region runs it.
      case delegated
      /// A failover has overtaken it, and the active region decides.
      case superseded
    }

    package var id: TransactionID
    package var terms: TransactionTerms
    package var status: Status
    package var topics: [TopicName]
  }

  /// A transaction of another region or an earlier epoch that has undecided parts here.
  package struct Undecided: Codable, Hashable, Sendable {
    package var id: TransactionID
    package var namespace: NamespaceName
    package var region: String
    package var epoch: Int
    package var topics: [TopicName]
    package var messages: Int
    /// When this coordinator first heard of it.
    package var sinceMs: Int64
  }

  /// Events since the coordinator was loaded.
  package struct Counters: Codable, Hashable, Sendable {
    package var opened: Int = 0
    package var committed: Int = 0
    /// Includes those that timed out.
    package var aborted: Int = 0
    package var timedOut: Int = 0
    /// Committed transactions of other regions or earlier epochs that were applied here.
    package var released: Int = 0
    package var voided: Int = 0
    package var adopted: Int = 0
    package var delegated: Int = 0
    /// Not opened because of a limit.
    package var refused: Int = 0

    package init() {}
  }

  package var number: Int
  /// The low half of the latest ID, or 0 if none was issued since the coordinator was loaded.
  package var lastNumber: UInt64 = 0
  package var openCount: Int = 0
  package var undecidedCount: Int = 0
  package var oldestOpenedAtMs: Int64?
  package var outcomeRanges: Int = 0
  package var counters: Counters = Counters()
  /// The oldest, up to the limit that was asked for.
  package var open: [Open] = []
  package var undecided: [Undecided] = []
  package var void: [VoidTransaction] = []
  /// About when each namespace was last used in one transaction with another. Nil if none was.
  package var crossedAtMs: [String: Int64]?

  package init(number: Int) { self.number = number }
}

/// A transaction that this region does not apply in a namespace, although its origin may have committed it.
package struct VoidTransaction: Codable, Hashable, Sendable {
  package enum Cause: String, Codable, Sendable, CaseIterable {
    /// It was incomplete at a failover.
    case failover
    /// A gap has swallowed a part of it or of its inputs, or the coordinator's log has lost it.
    case lost
    case `operator`
  }

  /// How many topics are named.
  package static let listedTopics: Int = 20

  package var id: TransactionID
  package var namespace: NamespaceName
  /// Where it was written.
  package var region: String
  package var epoch: Int
  package var cause: Cause
  package var atMs: Int64
  /// The first ``listedTopics`` of `topicCount`.
  package var topics: [TopicName]
  package var topicCount: Int
  /// Those that this region had at the time.
  package var messages: Int
}
