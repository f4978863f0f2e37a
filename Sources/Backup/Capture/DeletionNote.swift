import Catalog
import EventLoops
import MetadataStore
import TopicLog
import Topics

/// Tells the leader that a topic was deleted. It is written before the deletion, and counts once the topic is gone.
struct DeletionNote: Codable, Hashable, Sendable {
  var topic: TopicName
  var id: Int64
  var atMs: Int64
  var isWithNamespace: Bool = false

  var key: String { Self.prefix(of: topic.namespace) + "\(id)" }

  static func prefix(of namespace: NamespaceName) -> String { "/backup-deletions/\(namespace)/" }

  static func completed(in namespace: NamespaceName, _ metadata: any MetadataStore) async throws -> [DeletionNote] {
    let records: [MetadataRecord] = try await metadata.list(prefix: prefix(of: namespace))
    let notes: [DeletionNote?] = try await records.concurrentMap(atOnce: 32) { record in
      let note: DeletionNote = try PolicyJSON.decode(DeletionNote.self, from: record.value, what: record.key)
      let log: StoredLog? = try await StoredLog.read(name: note.topic.storagePath, metadata: metadata)
      return log.flatMap { BackupProgress($0) }?.id == note.id ? nil : note
    }
    return notes.compactMap { $0 }
  }
}
