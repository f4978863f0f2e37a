import MetadataStore

/// A change of a ledger's metadata, which the ledger's user may commit together with records of its own.
package struct LedgerChange: Sendable {
  /// Commits a change and returns the new version of the ledger's metadata. Nil means that it did not, or cannot tell: the
  /// change is then made alone.
  package typealias Committer = @Sendable (LedgerChange) async -> MetadataVersion?

  package let id: LedgerID
  /// What the ledger holds, if the change closes it.
  package let entries: Int64
  package let length: Int64
  package let write: MetadataTransaction.Write
}
