import EventLoops
import MetadataStore

/// The copies in tiered storage that no topic needs any more. Each has a key in the metadata store until it is deleted, so
/// a topic can be trimmed or deleted while the store is unavailable.
package struct OffloadGarbage: Sendable {
  /// The due copies of one namespace in one store.
  package struct Batch: Sendable {
    package let owner: SlotOwner
    fileprivate var keys: [String]
  }

  private static let prefix: String = "/offload-garbage/"
  /// Followed by the time at which the deletion is due.
  private static let repeatPrefix: String = prefix + "at-"
  static let repeatAfterMs: Int64 = 15 * 60_000
  private static let batchSize: Int = 2000
  /// For each batch. Revoked credentials would otherwise cost a request for every copy.
  private static let maximumRefusals: Int = 100
  private let metadata: any MetadataStore
  private let archives: (any LedgerArchives)?

  package init(metadata: any MetadataStore, archives: (any LedgerArchives)?) {
    (self.metadata, self.archives) = (metadata, archives)
  }

  private func key(_ copy: ArchivedLedger) -> String { "\(Self.prefix)\(copy.ledgerID)-\(copy.token)" }

  package func contains(_ copy: ArchivedLedger) async throws -> Bool { try await metadata.get(key(copy)) != nil }

  func add(_ copy: ArchivedLedger) async throws {
    try await metadata.put(key(copy), try ArchivedLedgerRecord(copy).serializedBytes())
  }

  /// Schedules a second deletion. A request of a former owner can create the object again after the first one, and the
  /// sweep deletes nothing of a topic without a record.
  func deleteAgainLater(_ copy: ArchivedLedger) async throws {
    let key: String = "\(Self.repeatPrefix)\(WallClock.nowMs() + Self.repeatAfterMs)-\(copy.ledgerID)-\(copy.token)"
    try await metadata.put(key, try ArchivedLedgerRecord(copy).serializedBytes())
  }

  private func isDue(_ key: String) -> Bool {
    guard key.hasPrefix(Self.repeatPrefix) else { return true }
    return Int64(key.dropFirst(Self.repeatPrefix.count).prefix { $0 != "-" }) ?? 0 <= WallClock.nowMs()
  }

  func delete(_ copy: ArchivedLedger) async throws { try await delete(copy, at: key(copy)) }

  private func delete(_ copy: ArchivedLedger, at key: String) async throws {
    guard let archives else { return }
    try await archives.archive(holding: copy).delete(copy)
    try await metadata.delete(key)
  }

  /// Whether a copy is still to be deleted, now or later, of a log whose name starts with `prefix`.
  package func hasCopies(ofLogsStartingWith prefix: String) async throws -> Bool {
    var page: [MetadataRecord] = []
    repeat {
      page = try await metadata.list(prefix: Self.prefix, after: page.last?.key, limit: 1000)
      for stored in page {
        let copy: ArchivedLedger = try ArchivedLedgerRecord(serializedBytes: stored.value).ledger
        if copy.topic.utf8.starts(with: prefix.utf8) { return true }
      }
    } while !page.isEmpty
    return false
  }

  /// Sends no request to any store. Copies that do not fit their batch are left for a later call.
  package func dueBatches() async throws -> [Batch] {
    var batches: [Batch] = []
    var places: [SlotOwner: Int] = [:]
    var page: [MetadataRecord] = []
    repeat {
      page = try await metadata.list(prefix: Self.prefix, after: page.last?.key, limit: 1000)
      for stored in page where isDue(stored.key) {
        let copy: ArchivedLedger = try ArchivedLedgerRecord(serializedBytes: stored.value).ledger
        let owner: SlotOwner = SlotOwner(path: copy.topic, store: copy.store)
        if let place: Int = places[owner] {
          if batches[place].keys.count < Self.batchSize { batches[place].keys.append(stored.key) }
        } else {
          places[owner] = batches.count
          batches.append(Batch(owner: owner, keys: [stored.key]))
        }
      }
    } while !page.isEmpty
    return batches
  }

  /// Tries to delete every copy until the store proves unavailable, and throws the first failure.
  package func collect(_ batch: Batch) async throws {
    var failures: [any Error] = []
    for key in batch.keys where failures.count < Self.maximumRefusals {
      try Task.checkCancellation()
      guard let stored = try await metadata.get(key) else { continue }
      do {
        try await delete(try ArchivedLedgerRecord(serializedBytes: stored.value).ledger, at: key)
      } catch {
        failures.append(error)
        if (error as? any ArchiveFailure)?.isOutage == true { break }
      }
    }
    if let first: any Error = failures.first { throw first }
  }
}
