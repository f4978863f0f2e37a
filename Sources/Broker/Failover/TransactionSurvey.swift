import Catalog
import PulsarWire
import Transactions

/// Asks for one page of the undecided transactions in a namespace. The names are on the wire: keep them.
package struct TransactionSurvey: Codable, Sendable {
  /// The answer for some topics.
  struct Page: Codable, Sendable {
    private(set) var parts: [TransactionPart]
    /// Set if the parts of later transactions were left out.
    private(set) var last: TransactionID?

    init(_ parts: [TransactionPart]) { self.parts = parts }

    /// The parts of the transactions that no topic has left out, by ID and topic.
    var complete: [TransactionPart] {
      var all: [TransactionPart] = []
      for part in parts.sorted(by: { ($0.id, $0.topic) < ($1.id, $1.topic) }) where part.id <= last ?? part.id {
        // Two brokers can answer for a topic that has just moved.
        if all.last?.id != part.id || all.last?.topic != part.topic { all.append(part) }
      }
      return all
    }

    mutating func add(_ other: Page) {
      parts += other.parts
      last = [last, other.last].compactMap { $0 }.min()
    }

    /// Keeps about `count` parts, and never divides a transaction.
    mutating func limit(to count: Int = TransactionLimits.batch) {
      guard parts.count > count else { return }
      let end: TransactionID = parts.map(\.id).sorted()[count - 1]
      last = min(last ?? end, end)
      parts.removeAll { $0.id > end }
    }
  }

  let epoch: Int
  /// Nil for all.
  let coordinator: Int?
  var after: TransactionID?

  /// One topic's answer.
  func page(of parts: [TransactionPart]) -> Page {
    Page(
      parts.filter { part in
        (part.epoch < epoch || !part.isLocal) && after.map { part.id > $0 } != false
          && coordinator.map { UInt64(clamping: $0) == part.id.coordinator } != false
      })
  }
}
