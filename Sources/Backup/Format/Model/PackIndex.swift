import Catalog
import JSONCoding
import LogModel
import PulsarWire

/// Everything in a pack but the entries.
struct PackIndex: Codable, Equatable, Sendable {
  @Defaulted var runs: [SavedRun] = []
  @Defaulted var states: [SavedTopicState] = []
  @Defaulted var metadata: [SavedMetadata] = []
  /// Set in the last pack of a copy of all metadata. From this time on, the records with an earlier time are void.
  var metadataScanMs: Int64?
}

/// One topic or partition, from its creation to its deletion.
package struct SavedTopicID: Codable, Hashable, Comparable, Sendable {
  package var name: TopicName
  /// Distinguishes a recreated topic from its predecessor.
  package var id: Int64

  package static func < (a: Self, b: Self) -> Bool { (a.name, a.id) < (b.name, b.id) }
}

/// A topic's entries after one position and through another, in one block. Entries that are never restored are left out, so
/// a run can be empty. Runs repeat and overlap after a crash.
struct SavedRun: Codable, Hashable, Sendable {
  var topic: SavedTopicID
  var after: Position
  var through: Position
  /// Whether the entries are from the compacted view.
  @Defaulted var isView: Bool = false
  var entries: UInt32 = 0
  /// Of the entries, before compression.
  var bytes: UInt32 = 0
  /// The least and the greatest broker timestamp; nil without entries.
  var earliestMs: Int64?
  var latestMs: Int64?
  /// Whether an entry belongs to a transaction.
  @Defaulted var hasTransactions: Bool = false
  @Defaulted var hasChunks: Bool = false
  /// Whether an entry was stored after one of a later failover epoch.
  @Defaulted var hasLate: Bool = false
  @Defaulted var hasReplicateTo: Bool = false
  var block: BlockLocation = .init()

  /// Sets the times and the flags.
  @_optimize(speed)
  mutating func summarize(_ entries: LogEntries) {
    for entry in entries {
      // A malformed entry is saved as it is, and has nothing to note.
      guard let header = try? EntryHeader.parse(entry.payload) else { continue }
      if let timeMs = header.brokerEntryMetadata?.brokerTimestampMs {
        earliestMs = min(earliestMs ?? .max, timeMs)
        latestMs = max(latestMs ?? .min, timeMs)
      }
      if header.brokerEntryMetadata?.transaction != nil { hasTransactions = true }
      if header.brokerEntryMetadata?.overtakenBy ?? 0 != 0 { hasLate = true }
      guard let facts = try? MessageMetadataView(header.metadata).facts else { continue }
      if facts.isChunk { hasChunks = true }
      if facts.hasReplicateTo { hasReplicateTo = true }
    }
  }
}
