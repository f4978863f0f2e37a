import MetadataStore

/// What a topic's record proves about the copies of its ledgers in tiered storage.
package struct OffloadedCopies: Sendable {
  package enum State: Hashable, Sendable {
    case uploading
    case verified
    /// The ledger was trimmed, or has another verified copy. An obsolete copy is never needed again.
    case obsolete
    /// The record does not mention the copy. It may have been restored from a backup, or be of a later topic of the same name.
    case unknown
  }

  private let locations: [Int64: LedgerLocation]
  private let trimmedThrough: Int64
  /// A restored log trims past ledgers that it has never listed, and can offload a ledger without its end. The earlier
  /// copies of both still await adoption.
  private let isRestored: Bool
  private let createdAtMs: Int64

  /// Returns nil if the topic has no record.
  package static func read(of name: String, in metadata: any MetadataStore) async throws -> OffloadedCopies? {
    guard let stored = try await metadata.get(TopicKeys(name: name).topic) else { return nil }
    let record: TopicRecord = try TopicRecord(stored, of: name)
    let isRestored: Bool = try await RestoreMark.read(in: metadata) != nil
    return OffloadedCopies(
      locations: Dictionary(try record.segments(of: name).map { ($0.ledgerID, $0.location) }) { first, _ in first },
      trimmedThrough: record.hasTrimmedThrough ? record.trimmedThrough.position.ledgerID : -1, isRestored: isRestored,
      createdAtMs: record.createdAtMs)
  }

  /// - Parameter writtenMs: when the store received the copy.
  package func state(ledgerID: Int64, token: UInt64, writtenMs: Int64) -> State {
    guard let location = locations[ledgerID] else {
      return !isRestored && ledgerID <= trimmedThrough && writtenMs >= createdAtMs ? .obsolete : .unknown
    }
    if location.copy?.token == token { return location.isOffloaded ? .verified : .uploading }
    return !isRestored && location.isOffloaded ? .obsolete : .unknown
  }
}
