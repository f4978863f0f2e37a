import Ledgers

/// Identifies the copy of a closed ledger in tiered storage.
package struct ArchivedLedger: Hashable, Sendable {
  /// The log's name, as given to `TopicLog.open`.
  package var topic: String
  package var ledgerID: Int64
  package var entries: Int64
  /// Bytes of payload.
  package var size: Int64
  /// A random number that is recorded before the upload starts. A later owner resumes with the same token.
  package var token: UInt64
  /// The ``LedgerArchive/store`` that holds the copy.
  package var store: String

  package init(topic: String, ledgerID: Int64, entries: Int64, size: Int64, token: UInt64, store: String) {
    (self.topic, self.ledgerID, self.entries, self.size) = (topic, ledgerID, entries, size)
    (self.token, self.store) = (token, store)
  }
}

/// One place in tiered storage. Its members can be called from any loop.
package protocol LedgerArchive: Sendable {
  /// Says where the place is, without secrets. It is saved in topic records, and must suffice to find the place again.
  var store: String { get }

  /// Starts or resumes an upload, and returns once the stored copy is verified. Stops when its task is cancelled.
  /// - Parameter source: returns one or more entries of the ledger, from the given entry on.
  func upload(_ ledger: ArchivedLedger, from source: @escaping @Sendable (Int64) async throws -> LedgerEntries)
    async throws

  /// Returns consecutive entries from `first` on: at least one, and no more than the limits allow beyond that one.
  func read(_ ledger: ArchivedLedger, from first: Int64, maxEntries: Int, maxBytes: Int) async throws -> LedgerEntries

  /// Deletes the copy and its unfinished uploads. Succeeds if there are none.
  func delete(_ ledger: ArchivedLedger) async throws

  /// Returns the copy with the entries and size that it has in the store; nil if the store does not have it.
  func measure(_ ledger: ArchivedLedger) async throws -> ArchivedLedger?
}

extension LedgerArchive {
  package func measure(_ ledger: ArchivedLedger) async throws -> ArchivedLedger? { ledger }
}

/// What a region has in tiered storage.
package struct ArchiveListing: Sendable {
  /// Their entries and sizes are not known yet.
  package var copies: [ArchivedLedger] = []
  /// Why a store could not be listed, by the namespaces that use it.
  package var failures: [String: String] = [:]

  package init() {}
}

/// An archive's error that may concern the whole store.
package protocol ArchiveFailure: Error {
  /// False if the store has refused only this object or these credentials.
  var isOutage: Bool { get }
}

/// No complete and allowed offload policy applies to a topic.
package struct NoOffloadDestination: Error, CustomStringConvertible {
  package let description: String

  package init(_ reason: String) { description = reason }
}

/// Finds the archives of a broker's topics. Errors are shown to operators.
package protocol LedgerArchives: Sendable {
  /// Where the log's ledgers are offloaded to now. Throws ``NoOffloadDestination`` if there is no such place.
  func destination(of topic: String) async throws -> any LedgerArchive
  /// The archive that holds a copy, even if the policy has changed or the topic is gone.
  func archive(holding ledger: ArchivedLedger) async throws -> any LedgerArchive
  /// Lists every place that a namespace uses or has used.
  func list() async throws -> ArchiveListing
}

extension LedgerArchives {
  package func list() async throws -> ArchiveListing { ArchiveListing() }
}

extension ArchivedLedger {
  /// Every failure is `dataUnavailable`: a missing object must never look like a ledger that does not exist.
  package func read(from first: Int64, maxEntries: Int, maxBytes: Int, in archives: (any LedgerArchives)?) async
    -> Result<
      LedgerEntries, LedgerError
    >
  {
    guard let archives else {
      return .failure(.dataUnavailable("ledger \(ledgerID) is offloaded, but this broker has no tiered storage"))
    }
    do {
      let archive: any LedgerArchive = try await archives.archive(holding: self)
      return .success(try await archive.read(self, from: first, maxEntries: maxEntries, maxBytes: maxBytes))
    } catch {
      return .failure(.dataUnavailable("failed to read offloaded ledger \(ledgerID): \(error)"))
    }
  }
}
