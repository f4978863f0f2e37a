import EventLoops
import MetadataStore

/// The copies in tiered storage that no topic needs any more. Each has a key in the metadata store until it is deleted, so
/// a topic can be trimmed or deleted while the store is unavailable.
package struct OffloadGarbage: Sendable {
  private static let prefix: String = "/offload-garbage/"
  /// Followed by the time at which the deletion is due.
  private static let repeatPrefix: String = prefix + "at-"
  static let repeatAfterMs: Int64 = 15 * 60_000
  /// For each namespace and store in one collection. Revoked credentials would otherwise cost a request for every copy.
  private static let maximumRefusals: Int = 100
  private let metadata: any MetadataStore
  private let archives: (any LedgerArchives)?

  package init(metadata: any MetadataStore, archives: (any LedgerArchives)?) {
    (self.metadata, self.archives) = (metadata, archives)
  }

  private func key(_ copy: ArchivedLedger) -> String { "\(Self.prefix)\(copy.ledgerID)-\(copy.token)" }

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

  /// Tries to delete every copy, and throws the first failure. An unavailable store is not asked again in the same call.
  package func collect() async throws {
    var firstFailure: (any Error)?
    var unavailable: Set<String> = []
    var refusals: [[Substring]: Int] = [:]
    var page: [String] = []
    repeat {
      page = try await metadata.keys(prefix: Self.prefix, after: page.last, limit: 1000)
      for key in page where isDue(key) {
        guard let stored = try await metadata.get(key) else { continue }
        let copy: ArchivedLedger = try ArchivedLedgerRecord(serializedBytes: stored.value).ledger
        let scope: [Substring] = [copy.store[...]] + copy.topic.split(separator: "/").prefix(2)
        guard !unavailable.contains(copy.store), refusals[scope, default: 0] < Self.maximumRefusals else { continue }
        do {
          try await delete(copy, at: key)
        } catch {
          firstFailure = firstFailure ?? error
          refusals[scope, default: 0] += 1
          if (error as? any ArchiveFailure)?.isOutage == true { unavailable.insert(copy.store) }
        }
      }
    } while !page.isEmpty
    if let firstFailure { throw firstFailure }
  }
}
