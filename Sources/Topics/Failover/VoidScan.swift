import Bytes
import Failover
import FoundationEssentials
import PulsarWire
import TopicLog
import Transactions

/// Reads the messages of void transactions for an export.
package struct VoidScan: Sendable {
  private static let pageEntries: Int = 500

  private let reader: HistoryReader

  package init(of topic: Topic) { reader = HistoryReader(of: topic, readsView: false) }

  package func page(_ query: VoidQuery) async throws -> VoidPage {
    let wanted: Set<String> = Set(query.transactions)
    var page = VoidPage()
    switch query.step {
    case .read(let start):
      let read: HistoryReader.Page = try await reader.page(from: start, maxEntries: Self.pageEntries)
      for entry in try read.parsed() { page.add(entry, of: wanted, withData: true) }
      page.next = read.next
    case .search(let before):
      guard let range = await reader.range(of: Self.pageEntries, before: before ?? .latest) else { break }
      try await reader.forEachPage(from: range.lowerBound, through: range.upperBound) {
        for entry in try $0.parsed() { page.add(entry, of: wanted, withData: false) }
      }
      page.next = range.lowerBound
    }
    return page
  }
}

extension VoidPage {
  fileprivate mutating func add(_ entry: HistoryEntry, of wanted: Set<String>, withData: Bool) {
    guard let id = entry.broker?.transaction?.description, wanted.contains(id) else { return }
    if entry.state != .record {
      let data: String = withData ? Data(entry.stored.payload.readableBytesView).base64EncodedString() : ""
      entries.append(DivergencePage.Entry(position: entry.stored.position, data: data, transaction: id))
    } else if !TransactionRecord.isResume(entry.metadata), case .begin? = entry.record {
      begun.append(id)
    }
  }
}
