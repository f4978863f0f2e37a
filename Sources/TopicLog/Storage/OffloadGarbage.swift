import MetadataStore

/// The copies in tiered storage that no topic needs any more. Each has a key in the metadata store until it is deleted, so
/// a topic can be trimmed or deleted while the store is unavailable.
package struct OffloadGarbage: Sendable {
  private static let prefix: String = "/offload-garbage/"
  private let metadata: any MetadataStore
  private let archives: (any LedgerArchives)?

  package init(metadata: any MetadataStore, archives: (any LedgerArchives)?) {
    (self.metadata, self.archives) = (metadata, archives)
  }

  private func key(_ copy: ArchivedLedger) -> String { "\(Self.prefix)\(copy.ledgerID)-\(copy.token)" }

  func add(_ copy: ArchivedLedger) async throws {
    try await metadata.put(key(copy), try ArchivedLedgerRecord(copy).serializedBytes())
  }

  func delete(_ copy: ArchivedLedger) async throws {
    guard let archives else { return }
    try await archives.archive(holding: copy).delete(copy)
    try await metadata.delete(key(copy))
  }

  /// Tries to delete every copy, and throws the first failure. A store that fails is not asked again in the same call.
  package func collect() async throws {
    var failures: [(store: String, error: any Error)] = []
    var page: [String] = []
    repeat {
      page = try await metadata.keys(prefix: Self.prefix, after: page.last, limit: 1000)
      for key in page {
        guard let stored = try await metadata.get(key) else { continue }
        let copy: ArchivedLedger = try ArchivedLedgerRecord(serializedBytes: stored.value).ledger
        guard !failures.contains(where: { $0.store == copy.store }) else { continue }
        do { try await delete(copy) } catch { failures.append((copy.store, error)) }
      }
    } while !page.isEmpty
    if let failure = failures.first { throw failure.error }
  }
}
