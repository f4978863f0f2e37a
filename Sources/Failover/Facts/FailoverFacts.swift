import Catalog
import LogModel
import Statistics

/// What a failover from one region to another would have to move.
package struct FailoverFacts: Codable, Hashable, Sendable {
  /// What the target has not confirmed. The figures are upper bounds.
  package struct Backlog: Codable, Hashable, Sendable {
    package var messages: UInt64
    package var bytes: UInt64
    package var seconds: Double

    package init(messages: UInt64, bytes: UInt64, seconds: Double) {
      (self.messages, self.bytes, self.seconds) = (messages, bytes, seconds)
    }
  }

  /// A durable subscription.
  package struct Subscription: Codable, Hashable, Sendable {
    package var name: String
    package var isReplicated: Bool
    /// Its copy in the target.
    package var copy: SubscriptionCopyStats?
    /// True if an operator has turned its replication off.
    package var isExempt: Bool?

    package init(name: String, isReplicated: Bool, copy: SubscriptionCopyStats?) {
      (self.name, self.isReplicated, self.copy) = (name, isReplicated, copy)
    }

    /// Whether something has kept the target from following it for longer than a reconnect takes.
    package var isStuck: Bool { isReplicated && copy?.problem != nil && copy?.staleSeconds ?? .infinity >= 30 }
  }

  /// What has become of the keys of a topic's older messages.
  package enum Keys: String, Codable, Sendable {
    case compacted
    /// Messages were trimmed before compaction began.
    case compactedLate
    case trimmed

    /// Nil if the topic is neither compacted nor trimmed.
    /// - Parameter compaction: the properties of the compaction cursor.
    package init?(compaction: [String: Int64]?, trimmedThrough: Position) {
      guard compaction != nil || trimmedThrough > .earliest else { return nil }
      self = compaction.map { $0[.compactionBeganLate] == nil ? .compacted : .compactedLate } ?? .trimmed
    }
  }

  /// A topic's part of a transaction that is undecided there.
  package struct Transaction: Codable, Hashable, Sendable {
    package enum Kind: String, Codable, Sendable {
      /// It has a marker, so it needs no client to end.
      case ending
      /// It is replicated only after its commit, and the topic's later messages wait for it.
      case holdsReplication
      /// Atomic, with messages only. The target can adopt it.
      case sending
      /// Atomic, with acknowledgements or without its beginning. The target voids it.
      case unadoptable
      /// It began before a forced failover, so only the present active region can judge it.
      case leftOver
    }

    package var id: String
    package var kind: Kind
    /// Whether its receipts wait for a synchronous quorum.
    package var isSynchronous: Bool

    package init(id: String, kind: Kind, isSynchronous: Bool = false) {
      (self.id, self.kind, self.isSynchronous) = (id, kind, isSynchronous)
    }
  }

  /// A persistent topic or partition.
  package struct Topic: Codable, Hashable, Sendable {
    package var name: String
    /// Whether it is replicated to the target.
    package var isReplicated: Bool = false
    /// Nil if it is unknown, or the topic is not replicated to the target.
    package var backlog: Backlog?
    package var hasRetention: Bool = false
    package var keys: Keys?
    package var subscriptions: [Subscription] = []
    /// The number of non-durable subscriptions.
    package var readers: Int = 0
    /// Nil unless the topic is loaded and has had transactions.
    package var transactions: [Transaction]?
    /// True if another region has messages that were published here, and that this copy has lost by a restore.
    package var isRolledBack: Bool?
    /// The latest messages that this copy retains, and that the target has lost by deleting its own.
    package var deletedInTarget: ReplicationGap?

    package init(name: String) { self.name = name }
  }

  /// A role that is connected to a topic.
  package struct Client: Codable, Hashable, Sendable {
    package var role: String
    package var topic: String
    /// `produce` or `consume`.
    package var action: String
    /// Nil if it is unknown.
    package var credential: CredentialOrigin?

    package init(role: String, topic: String, action: String, credential: CredentialOrigin? = nil) {
      (self.role, self.topic, self.action, self.credential) = (role, topic, action, credential)
    }
  }

  /// Whether transactions have recently used the namespace together with another.
  package enum Crossing: String, Codable, Sendable { case seen, unchecked }

  /// Of the unloaded topics that have nothing to move, each broker lists at most 1,000.
  package var topics: [Topic]
  /// Empty without authentication.
  package var clients: [Client]
  /// Examples of the connected clients; nil if there are none, or from an earlier release.
  package var libraries: [ConnectedLibrary]?
  /// Examples of the clients that have asked for a last message ID within a day.
  package var lastIDClients: [ConnectedLibrary]?
  /// Why the lists are incomplete; empty if they are complete.
  package var problems: [String]
  /// As ``FailoverState/uncheckedTopics``.
  package var uncheckedTopics: Int?
  /// Why a test write failed; empty if it passed. Only the target makes one.
  package var storageProblem: String?
  /// Only the target lists holds. Nil from an earlier release.
  package var admission: ProducerHolds?
  /// Only the admin API sets it, because it never stops a failover.
  package var crossNamespaceTransactions: Crossing?

  package init(topics: [Topic], clients: [Client], problems: [String]) {
    (self.topics, self.clients, self.problems) = (topics, clients, problems)
  }
}
