import Access
import Catalog
import Failover
import MetadataStore
import TopicLog

extension SavedWatermarks {
  /// Reads a topic's last snapshot from the metadata store, without loading the topic.
  package init(of name: TopicName, in metadata: any MetadataStore) async throws {
    guard let log = try await StoredLog.read(name: name.storagePath, metadata: metadata) else {
      self.init(origins: [], isComplete: true)
      return
    }
    let cursor: StoredLog.Cursor? = log.cursors[Topic.progressCursorName]
    guard let progress = cursor?.attachment.flatMap({ TopicProgress(maximumProducers: 1, snapshot: $0) }) else {
      self.init(origins: [], isComplete: !log.needsOpening && log.totalSize == 0)
      return
    }
    let origins: [RefillTopic.Origin] = progress.judge.origins.persisted.map { key, mark in
      RefillTopic.Origin(
        region: key.region, incarnation: key.incarnation,
        position: Position(ledgerID: mark.ledgerID, entryID: mark.entryID))
    }
    self.init(origins: origins, isComplete: !log.needsOpening && cursor?.backlogEntries == 0)
  }
}
