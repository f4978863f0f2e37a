import Catalog
import LogModel

/// What an audit compares of one region's copy of a topic, with regard to one other region. The names are on the wire.
package struct CopySummary: Codable, Sendable {
  /// A message, by its place in its origin's log.
  package struct Message: Codable, Sendable {
    package let origin: TopicTally.Origin
    package let position: Position
    let epoch: Int
    /// How long this copy has had it.
    let ageMs: Int64

    package init(origin: TopicTally.Origin, position: Position, epoch: Int, ageMs: Int64) {
      (self.origin, self.position, self.epoch, self.ageMs) = (origin, position, epoch, ageMs)
    }
  }

  package struct Subscription: Codable, Sendable {
    package let name: String
    /// Nil unless it is replicated.
    package let generation: Int64?
    package let backlogEntries: Int64
    let backlogBytes: Int64
    /// The first message of the backlog. It is read only after a suspicion.
    package var first: Message?

    package init(name: String, generation: Int64?, backlogEntries: Int64, backlogBytes: Int64) {
      (self.name, self.generation, self.backlogEntries, self.backlogBytes) = (
        name, generation, backlogEntries, backlogBytes
      )
    }
  }

  package let topic: TopicName
  /// False if the copy may have more, because it was not closed.
  package var isExact: Bool = true
  package var isLoaded: Bool = false
  /// Nothing that was stored earlier is left; nil if nothing is left at all.
  package var retainsSinceMs: Int64?
  /// The last entry that the other region has confirmed.
  package var confirmed: Position?
  /// Whether the other region was allowed to delete its copy as inactive.
  package var allowsDeletion: Bool = false
  /// Whether the other region is being sent what it has lost.
  package var isResending: Bool = false
  /// The last entry from the other region.
  package var received: Shortfall.Entry?
  /// The last entries of earlier incarnations and, if the topic is idle, of third regions.
  package var history: [TopicTally.Origin: Shortfall.Entry] = [:]
  /// The origins in `history` that have left the namespace, if a new region is to get all stored messages.
  package var formerOrigins: [TopicTally.Origin]?
  /// Whether a stream has found the topic in the other region.
  package var knowsCopy: Bool = false
  /// When this region noticed that it was restored, if it has begun no ledger of the topic since.
  package var restoredAtMs: Int64?
  /// When the other region was last sent a commit that may be void, without the active region's verdict.
  package var unjudgedAtMs: Int64?
  /// When this copy last applied a commit whose verdict was forgotten.
  package var appliedUnjudgedAtMs: Int64?
  /// When this copy last hid a transaction because a part of it was lost, perhaps in another topic.
  package var hiddenAtMs: Int64?
  package var keys: FailoverFacts.Keys?
  /// The age and the size at which its policies discard a backlog.
  package var expiryMs: Int64?
  package var evictionBytes: Int64?
  package var subscriptions: [Subscription] = []

  package init(of topic: TopicName) { self.topic = topic }
}

extension Shortfall.Entry {
  package var position: Position { Position(ledgerID: ledgerID, entryID: entryID) }
}
