import EventLoops
import Ledgers
import MetadataStore

/// Saves a change of a ledger, the cursors that have changed and the topic's record in one transaction. Confined to the log's loop.
///
/// It is only a shortcut. If it fails, each owner saves its record alone, and finds out then whether the transaction was made after
/// all, or the topic was lost. The order of the writes is one in which a crash may come between any two.
struct JointSave {
  /// One record's write. Its owner makes no other until `end` is called.
  struct Part {
    let write: MetadataTransaction.Write
    /// Gets the new version; nil if the write is not known to have been made.
    let end: (MetadataVersion?) -> Void
  }

  /// Keeps a transaction far below etcd's limit on operations.
  private static let maximumCursors: Int = 8

  let log: TopicLog

  /// Creates the log's next ledger and lists it. Cursors without a record get one, because entries can follow at once.
  /// - Parameter onSuccess: is called before the topic's record can be saved again.
  func create(_ ledger: LedgerChange, onSuccess: () -> Void) async -> MetadataVersion? {
    for cursor in cursors(where: { $0.needsRecord && $0.isSaving }) {
      // If it fails, the cursor still needs its record below.
      try? await cursor.saveIfDurable()
    }
    return await commit(ledger.write, cursors(where: \.needsRecord), onSuccess: onSuccess) { record in
      record.ledgers.append(TopicRecord.Ledger(opening: ledger.id))
    }?.first
  }

  /// Closes the log's last ledger, and saves all that a graceful close does.
  func close(_ ledger: LedgerChange, atMs: Int64) async -> MetadataVersion? {
    guard ledger.entries > 0, ledger.entries == log.chain.segment(ledger.id)?.entries else { return nil }
    let size: Int64 = log.chain.segment(ledger.id)?.size ?? ledger.length
    return await commit(
      ledger.write, cursors(where: \.needsFinalSave), onSuccess: { log.chain.markClosed(ledger.id, atMs: atMs) },
      edit: { $0.close(ledger.id, entries: ledger.entries, size: size, atMs: atMs) })?.first
  }

  /// Saves all that a graceful close does when no ledger is open. Returns whether it did.
  func close() async -> Bool {
    await commit(nil, cursors(where: \.needsFinalSave), onSuccess: {}, edit: { _ in }) != nil
  }

  private func cursors(where isWanted: (TopicCursor) -> Bool) -> [TopicCursor] {
    log.cursors.values.filter(isWanted).sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
  }

  /// Writes nothing unless the record and all of `cursors` can take part.
  private func commit(
    _ ledger: MetadataTransaction.Write?, _ cursors: [TopicCursor], onSuccess: () -> Void,
    edit: (inout TopicRecord) -> Void
  ) async -> [MetadataVersion]? {
    guard log.endReason == nil, cursors.count <= Self.maximumCursors else { return nil }
    var parts: [Part] = cursors.compactMap { $0.beginJointSave() }
    if parts.count == cursors.count, let record = log.record.beginJointSave(edit) { parts.append(record) }
    var versions: [MetadataVersion]?
    if parts.count > cursors.count {
      let writes: [MetadataTransaction.Write] = (ledger.map { [$0] } ?? []) + parts.map(\.write)
      // The separate writes that follow a failure report its cause.
      versions = try? await log.metadata.commit(MetadataTransaction(writes))
    }
    if versions != nil { onSuccess() }
    for (index, part) in parts.enumerated() { part.end(versions?[index + (ledger == nil ? 0 : 1)]) }
    return versions
  }
}

extension TopicRecord {
  mutating func close(_ id: Int64, entries: Int64, size: Int64, atMs: Int64) {
    guard let index = ledgers.lastIndex(where: { $0.ledgerID == id }) else { return }
    ledgers[index].entries = entries
    ledgers[index].size = size
    ledgers[index].closedAtMs = max(1, atMs)
  }
}

extension TopicRecord.Ledger {
  /// A ledger that is created now.
  init(opening id: Int64) {
    self.init()
    (ledgerID, createdAtMs) = (id, WallClock.nowMs())
  }
}
