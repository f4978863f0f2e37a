import Access
import Catalog
import Compaction
import PulsarWire

/// What is to be restored from a series, and for which region.
struct CutScope: Sendable {
  let source: OriginKey
  let base: SavedBase
  let atMs: Int64
  let targetRegion: String
  var sinceMs: Int64?
  /// Without partition suffixes. Empty for all topics.
  var topics: Set<TopicName> = []
  var order: CompactionOrder = .log
  /// How far beyond the time transactions are first followed. It affects only memory and speed.
  var reachMs: Int64 = 60_000
  /// The memory for the late entries that are moved, in all logs together.
  var lateBytes: Int = 256 << 20
  /// When the deletion ended that began just after the time. Its logs confirm messages until then.
  var deletionEndMs: Int64?

  /// The time of the entries and cursors. Deletions, policies and partition counts are always those of ``atMs``.
  var logsAtMs: Int64 { deletionEndMs ?? atMs }

  func includes(_ topic: TopicName) -> Bool {
    !topic.isSystemTopic && (topics.isEmpty || topics.contains(topic.partitionedTopic))
  }

  /// Whether a message's own region list keeps it out of the target. It may return to a region that has stored it.
  func excludesTarget(_ header: EntryHeader, _ metadata: MessageMetadataView) -> Bool {
    guard targetRegion != source.region, metadata.replicateTo?.contains(targetRegion) == false else { return false }
    return targetRegion != header.brokerEntryMetadata?.origin?.region ?? metadata.replicatedFrom
  }
}
