import EventLoops
import MetadataStore

/// What a restore from a backup needs of a log.
extension TopicLog {
  /// Creates an empty log without taking it over. An existing one is left as it is.
  package static func createEmpty(name: String, in metadata: any MetadataStore) async throws {
    let record: TopicRecord = .with { $0.createdAtMs = WallClock.nowMs() }
    do {
      try await metadata.put(TopicKeys(name: name).topic, record.encoded(), expected: .absent)
    } catch MetadataError.versionMismatch {}
  }

  /// The entry that has `index` existing entries before it. On the loop.
  package func position(atIndex index: Int64) -> Position? { chain.position(atIndex: index) }
}
