import Catalog
import Statistics
import Topics

extension Broker {
  /// Starts compacting a topic or one partition. Throws `conflict` while an earlier request is in progress.
  public func compactTopic(_ name: TopicName) async throws {
    if try await passOn(.compact, for: name) { return }
    try await existingTopic(name).compact()
  }

  /// The state of the last compaction of a topic or one partition.
  public func compactionStatus(of name: TopicName) async throws -> CompactionStatus {
    if let status: CompactionStatus = try await askOwner(of: name, .compactionStatus) { return status }
    return try await existingTopic(name).compactionStatus()
  }
}
