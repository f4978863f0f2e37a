import Bytes
import JSONCoding
import LogModel
import Statistics

/// A topic at one time. It is saved in every base, and in every round in which the topic has changed.
struct SavedTopicState: Codable, Equatable, Sendable {
  struct Withdrawal: Codable, Hashable, Sendable {
    var after: Position
    var through: Position
  }

  var topic: SavedTopicID
  var atMs: Int64
  var createdAtMs: Int64
  var trimmedThrough: Position
  /// The runs of the rounds reach this position, at the latest with the manifest that lists this state.
  var savedThrough: Position
  /// Whether compaction keeps the keys of trimmed entries.
  @Defaulted var isCompacted: Bool = false
  var terminatedAt: Position?
  /// All durable subscriptions.
  @Defaulted var subscriptions: [SavedSubscription] = []
  /// All schemas of the topic; nil if the owner has saved the same ones since the last base.
  var schemas: [SavedSchema]?
  /// The messages of other regions that the backing region never received, by region.
  @Defaulted var gaps: [String: [ReplicationGap]] = [:]
  /// The late messages in these ranges were withdrawn, possibly after they were saved.
  @Defaulted var withdrawn: [Withdrawal] = []
}

/// A cursor, in positions of the backing region's log.
struct SavedSubscription: Codable, Hashable, Sendable {
  struct Span: Codable, Hashable, Sendable {
    var first: Position
    var last: Position
  }

  struct Batch: Codable, Hashable, Sendable {
    var position: Position
    /// Bit i is set while message i is not acknowledged.
    var remaining: [Int64]
  }

  var name: String
  var createdAtMs: Int64?
  /// The mark-delete position with which it was created, if that is known.
  var createdAfter: Position?
  var markDelete: Position
  /// Individually acknowledged entries, in ascending order, including those in the compacted view.
  @Defaulted var acknowledged: [Span] = []
  @Defaulted var batches: [Batch] = []
  /// The cursor's properties, by `CursorKey`.
  @Defaulted var properties: [String: Int64] = [:]
  /// The subscription's own properties, as its cursor stores them.
  var attachment: SavedBytes?
  /// The epoch of a replicated subscription's generation, which a reset changes.
  var generationEpoch: Int64?
}
