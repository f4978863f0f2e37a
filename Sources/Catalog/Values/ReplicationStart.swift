/// Where a new replicator starts in a topic that already holds data.
public enum ReplicationStart: String, PolicyWord, Hashable, Sendable {
  /// From the oldest message that the log still holds.
  case earliest
  /// With the next message published.
  case latest
}
