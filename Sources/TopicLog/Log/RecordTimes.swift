import Bytes
import MetadataStore
import Protobuf

/// The timestamps in the records of a log and its cursors, in milliseconds since 1970. The log need not be open.
package struct RecordTimes: Sendable {
  package private(set) var createdAtMs: Int64 = 0
  /// When a ledger was last created or closed.
  package private(set) var modifiedAtMs: Int64 = 0
  /// By ledger ID; 0 for an open ledger.
  package private(set) var closedAtMs: [Int64: Int64] = [:]
  package private(set) var cursors: NameMap<(createdAtMs: Int64, modifiedAtMs: Int64)> = [:]

  /// - Parameter name: as for `TopicLog.open`.
  package init(name: String, cursors names: [String], metadata: any MetadataStore) async throws {
    let keys: TopicKeys = TopicKeys(name: name)
    guard let saved = try await metadata.get(keys.topic) else { return }
    let record: TopicRecord = try TopicRecord(saved, of: name)
    createdAtMs = record.createdAtMs
    modifiedAtMs = record.ledgers.reduce(createdAtMs) { max($0, $1.createdAtMs, $1.closedAtMs) }
    for ledger in record.ledgers { closedAtMs[ledger.ledgerID] = ledger.closedAtMs }
    for name in names {
      guard let saved = try await metadata.get(keys.cursor(name)) else { continue }
      let cursor: CursorRecord = try CursorRecord(serializedBytes: saved.value)
      cursors[name] = (cursor.createdAtMs, cursor.writtenAtMs)
    }
  }
}
