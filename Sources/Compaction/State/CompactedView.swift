import TopicLog

/// The result of compacting a topic up to a position: which ledgers hold it, and what is in them.
package struct CompactedView: Equatable, Sendable {
  /// One closed ledger, whose entries are ``CompactedBlock``s.
  package struct Segment: Equatable, Sendable {
    package var ledgerID: Int64
    var blocks: Int64 = 0
    /// Entries of the topic in it.
    var entries: Int64 = 0
    var size: Int64 = 0
    var last: Position = .earliest
  }

  package struct LastMessage: Equatable, Sendable {
    package var position: Position
    /// -1 outside a batch.
    package var batchIndex: Int32 = -1
    package var batchSize: Int32 = 0
  }

  /// The view replaces the log up to and including this position. Later entries in its segments do not count.
  package var horizon: Position = .earliest
  package var segments: [Segment] = []
  /// Nil if the view is empty.
  package var lastMessage: LastMessage?
  var hasChunks: Bool = false
  /// Whether it has entries whose keys cannot be read.
  var hasOpaqueEntries: Bool = false
  /// Whether it keeps tombstones that have not expired. ``lastMessage`` is none of them.
  var hasTombstones: Bool = false

  package var entries: Int64 { segments.reduce(0) { $0 + $1.entries } }
  package var size: Int64 { segments.reduce(0) { $0 + $1.size } }
}

extension Position {
  /// The first position after this one, whether or not it has an entry.
  package var successor: Position { entryID < .max ? Position(ledgerID: ledgerID, entryID: entryID + 1) : self }
}
