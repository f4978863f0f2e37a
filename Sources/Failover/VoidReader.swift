import Catalog
import LogModel

/// Reads the messages of void transactions in one topic. Each transaction comes from the region that has most of it.
package struct VoidReader {
  /// Returns nil if the region lacks the topic, or its release cannot answer.
  package typealias Ask = (_ region: String, VoidQuery) async throws -> VoidPage?

  /// What one region has of one transaction.
  private struct Extent {
    let region: String
    var first: Position
    let last: Position
    var entries: Int = 0
  }

  private let topic: TopicName
  private let ask: Ask

  package init(of topic: TopicName, ask: @escaping Ask) { (self.topic, self.ask) = (topic, ask) }

  /// - Parameter sources: the transactions that each region may have. A search for another one would read its whole log.
  package func read(
    from sources: [(region: String, transactions: Set<String>)],
    _ take: (_ region: String, [DivergencePage.Entry]) throws -> Void
  ) async throws {
    var best: [String: Extent] = [:]
    for (region, transactions) in sources {
      best.merge(try await search(transactions, in: region)) { $1.entries > $0.entries ? $1 : $0 }
    }
    for (region, _) in sources {
      let own: [String: Extent] = best.filter { $0.value.region == region }
      guard var start = own.values.map(\.first).min(), let end = own.values.map(\.last).max() else { continue }
      while start <= end,
        let page = try await ask(
          region, VoidQuery(topic: topic, transactions: own.keys.sorted(), step: .read(from: start)))
      {
        try take(region, page.entries)
        guard let next = page.next, next > start else { break }
        start = next
      }
    }
  }

  private func search(_ transactions: Set<String>, in region: String) async throws -> [String: Extent] {
    var (found, wanted): ([String: Extent], Set<String>) = ([:], transactions)
    var end: Position?
    while !wanted.isEmpty,
      let page = try await ask(
        region, VoidQuery(topic: topic, transactions: wanted.sorted(), step: .search(before: end)))
    {
      for entry in page.entries.reversed() {
        guard let id = entry.transaction else { continue }
        var extent: Extent = found[id] ?? Extent(region: region, first: entry.position, last: entry.position)
        (extent.first, extent.entries) = (entry.position, extent.entries + 1)
        found[id] = extent
      }
      wanted.subtract(page.begun)
      guard let next = page.next, end.map({ next < $0 }) != false else { break }
      end = next
    }
    return found
  }
}
