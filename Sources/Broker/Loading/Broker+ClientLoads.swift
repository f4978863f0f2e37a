import Catalog
import Topics

extension Broker {
  /// The topic that a producer or consumer asks for. A client of this region has priority over all other loads. A replicator
  /// has none, because another region reopens all its streams at once after a takeover.
  func sessionTopic(_ name: TopicName, createIfMissing: Bool, isReplicator: Bool = false) async throws -> LoadedTopic {
    guard !isReplicator, !directory.isLoaded(name) else {
      return try await topic(name, createIfMissing: createIfMissing, isReplicator: isReplicator)
    }
    return try await loadQueue.prioritizing(name) { try await topic(name, createIfMissing: createIfMissing) }
  }
}
