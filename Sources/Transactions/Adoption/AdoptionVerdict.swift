import Catalog
import PulsarWire

/// How a transaction ends in all its topics, after lost metadata has left them with different markers. It is stored once,
/// so that topics which adopt their ledgers later agree.
package struct AdoptionVerdict: Codable, Hashable, Sendable {
  package static let root: String = "/adoption-verdicts/"

  package let id: TransactionID
  package let outcome: TransactionOutcome
  package let atMs: Int64
  /// Set for a commit that waited for other regions. After this epoch, the new active region decides.
  package var epoch: Int?

  package init(_ id: TransactionID, _ outcome: TransactionOutcome, atMs: Int64) {
    (self.id, self.outcome, self.atMs) = (id, outcome, atMs)
  }

  package init(decoding bytes: [UInt8]) throws {
    self = try PolicyJSON.decode(Self.self, from: bytes, what: "the verdict of an adoption")
  }

  package var key: String { "\(Self.root)\(id.coordinator)-\(id.number)" }

  package func encoded() throws -> [UInt8] { try PolicyJSON.encode(self) }
}
