import LogModel

/// The last entry of a lost region that one topic of the active region had at a forced failover.
package struct FailoverCut: Codable, Hashable, Sendable {
  package var topic: String
  package var region: String
  /// In decimal, because JSON numbers are not exact in this range.
  package var incarnation: String
  /// In the lost region's log.
  package var position: Position

  package init(topic: String, region: String, incarnation: UInt64, position: Position) {
    (self.topic, self.region, self.incarnation, self.position) = (topic, region, "\(incarnation)", position)
  }
}

/// The messages of one topic that a lost region had accepted, and the active region lacked at a forced failover.
package struct TopicDivergence: Codable, Hashable, Sendable {
  /// An atomic transaction that has messages or its marker after the cut. Its messages are never delivered late.
  package struct Transaction: Codable, Hashable, Sendable {
    /// In the lost region.
    package enum State: String, Codable, Sendable {
      case committed, aborted
      /// Undecided, or void there too.
      case uncommitted
      /// The topic cannot tell whether the commit has taken effect.
      case unknown
    }

    package var id: String
    package var state: State
    /// After the cut.
    package var messages: Int
    /// Its first entry, if the lost region has stored its commit marker after the cut.
    package var first: Position?

    package init(id: String, state: State, messages: Int, first: Position? = nil) {
      (self.id, self.state, self.messages, self.first) = (id, state, messages, first)
    }
  }

  package var topic: String
  /// The messages come after this position.
  package var cut: Position
  package var messages: Int = 0
  package var bytes: Int = 0
  /// Those that have been neither delivered nor discarded since.
  package var pendingMessages: Int = 0
  package var firstStoredAtMs: Int64?
  package var lastStoredAtMs: Int64?
  /// Whether the log was trimmed beyond the cut, so that delivered or discarded messages may be missing from the counts.
  package var isTrimmed: Bool = false
  /// Not included in the counts above. Nil if there are none.
  package var transactions: [Transaction]?
  /// The messages of open transactions that are not atomic. A commit adds them to the counts. Nil if there are none.
  package var undecidedMessages: Int?
  /// Those of ``messages`` that got no receipt before an election, and are never delivered. Nil if there are none.
  package var withdrawnMessages: Int?

  /// Whether there is anything to say apart from ``transactions``.
  package var hasMessages: Bool { messages > 0 || isTrimmed || undecidedMessages != nil }

  package init(topic: String, cut: Position) { (self.topic, self.cut) = (topic, cut) }
}

/// Some entries of a ``TopicDivergence``.
package struct DivergencePage: Codable, Hashable, Sendable {
  package struct Entry: Codable, Hashable, Sendable {
    package var position: Position
    /// The stored entry in Base64, with its broker metadata.
    package var data: String
    /// The atomic transaction in which the lost region has committed it.
    package var transaction: String?

    package init(position: Position, data: String, transaction: String? = nil) {
      (self.position, self.data, self.transaction) = (position, data, transaction)
    }
  }

  /// May be empty although more follow.
  package var entries: [Entry]
  /// The position after which the next page starts; nil on the last page.
  package var next: Position?

  package init(entries: [Entry], next: Position?) { (self.entries, self.next) = (entries, next) }
}
