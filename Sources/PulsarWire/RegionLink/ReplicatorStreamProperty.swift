/// Properties of a stream's PRODUCER command, between regions.
///
/// They describe the stream as it opens. Everything else that regions exchange is a message of `link.proto`.
public enum ReplicatorStreamProperty {
  /// Partitions of the partitioned topic that the stream's topic is a partition of.
  public static let partitions = "meridian.partitions"
  /// What the receiver will never get: see `ReplicationGaps.text`.
  public static let gaps = "meridian.gaps"
  /// Why, for each: see `ReplicationGaps.reasons`.
  public static let gapReasons = "meridian.gap-reasons"
  /// Present if the stream only says that nothing more comes: a topic that does not exist is not made for that.
  public static let onlyExisting = "meridian.only-existing"
  /// The topic is compacted in the sender's region. A copy that starts with this stream keeps its log for compaction too.
  package static let compacted: String = "meridian.compacted"
  /// The sender's own entries that a refill has returned, and that the stream will not carry.
  package static let restored: String = "meridian.restored"
  /// The sender's log holds its own earlier entries at new positions.
  package static let refilled: String = "meridian.refilled"
  /// The restore from a backup that keeps the sender's topic closed.
  package static let restoreOrder: String = "meridian.restoreOrder"
}
