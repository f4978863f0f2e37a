import Catalog
import MetadataStore

/// Keeps the reports of other regions and the accepted losses in a region's metadata.
package struct ReportStore: Sendable {
  /// Rewritten every few seconds, so backups omit these keys.
  package static let peers: String = "/mesh/peers/"
  private static let losses: String = "/mesh/accepted-losses/"
  private static let gaps: String = "/mesh/accepted-gaps/"

  private let metadata: any MetadataStore

  package init(_ metadata: any MetadataStore) { self.metadata = metadata }

  /// A damaged record is skipped; the region's next report replaces it.
  package func records() async throws -> [ReportBook.Record] {
    try await metadata.list(prefix: Self.peers).compactMap {
      // An unreadable record is skipped, so that it does not hide the others.
      try? PolicyJSON.decode(ReportBook.Record.self, from: $0.value, what: $0.key)
    }
  }

  /// A damaged record is skipped, so the loss is reported again.
  package func acceptedLosses() async throws -> [AcceptedLoss] {
    try await metadata.list(prefix: Self.losses).compactMap {
      // An unreadable record is skipped, so that it does not hide the others.
      try? PolicyJSON.decode(AcceptedLoss.self, from: $0.value, what: $0.key)
    }
  }

  package func acceptedGaps() async throws -> [AcceptedGaps] {
    try await metadata.list(prefix: Self.gaps).compactMap {
      // The gaps of an unreadable record are reported again.
      try? PolicyJSON.decode(AcceptedGaps.self, from: $0.value, what: $0.key)
    }
  }

  /// Replaces the acceptance with the same key. Its time is later than that one's, whatever the brokers' clocks say.
  package func save(_ gaps: AcceptedGaps, nowMs: Int64) async throws {
    try await metadata.update(Self.gaps + gaps.key) { stored in
      let known: AcceptedGaps? = stored.flatMap {
        // An unreadable record is replaced.
        try? PolicyJSON.decode(AcceptedGaps.self, from: $0.value, what: $0.key)
      }
      var record: AcceptedGaps = gaps
      record.acceptedAtMs = max(nowMs, (known?.acceptedAtMs ?? 0) &+ 1)
      return try PolicyJSON.encode(record)
    }
  }

  package func save(_ record: ReportBook.Record, of region: String) async throws {
    try await metadata.put(Self.peers + region, PolicyJSON.encode(record))
  }

  package func save(_ loss: AcceptedLoss) async throws {
    try await metadata.update("\(Self.losses)\(loss.origin.region)/\(loss.origin.incarnation)") { stored in
      let known = stored.flatMap { try? PolicyJSON.decode(AcceptedLoss.self, from: $0.value, what: $0.key) }
      if let known, known.throughMs > loss.throughMs { return stored?.value }
      return try PolicyJSON.encode(loss)
    }
  }
}
