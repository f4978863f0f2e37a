import Bytes
import Catalog
import EventLoops
import Failover
import FoundationEssentials
import PulsarWire
import TopicLog
import Transactions

/// Reads the messages of void transactions for an export.
extension Topic {
  private static let voidPageEntries: Int = 500

  package func voidPage(_ query: VoidQuery) async throws -> VoidPage {
    let wanted: Set<String> = Set(query.transactions)
    var page = VoidPage()
    switch query.step {
    case .read(let start):
      let entries: [LogEntry] = try await storedEntries(from: start)
      for entry in entries { try page.add(entry, of: wanted, withData: true) }
      page.next = entries.last?.position.successor
    case .search(let before):
      guard let range: Range<Position> = await perform({ $0.pageRange(before: before) }) else { break }
      var next: Position = range.lowerBound
      while next < range.upperBound {
        let entries: [LogEntry] = try await storedEntries(from: next)
        for entry in entries where range.contains(entry.position) { try page.add(entry, of: wanted, withData: false) }
        next = entries.last?.position.successor ?? range.upperBound
      }
      page.next = range.lowerBound
    }
    return page
  }

  /// Nil at the start of the log.
  private func pageRange(before position: Position?) -> Range<Position>? {
    let last: Position = log.lastConfirmed.successor
    let end: Position = min(position ?? last, last)
    var start: Position = end
    for _ in 0..<Self.voidPageEntries {
      guard let previous = log.position(before: start) else { break }
      start = previous
    }
    return start < end ? start..<end : nil
  }

  private func storedEntries(from position: Position) async throws -> [LogEntry] {
    try await perform { topic in
      let promise: EventLoopPromise<[LogEntry]> = topic.eventLoop.makePromise()
      if position <= topic.log.lastConfirmed, let first = topic.log.firstPosition(atOrAfter: position) {
        topic.log.read(from: first, maxEntries: Self.voidPageEntries, maxBytes: 1 << 20) {
          promise.completeWith($0.map { Array($0) }.mapError { $0 as any Error })
        }
      } else {
        promise.succeed([])
      }
      return promise.futureResult
    }.get()
  }
}

extension VoidPage {
  fileprivate mutating func add(_ entry: LogEntry, of wanted: Set<String>, withData: Bool) throws {
    let header: EntryHeader = try EntryHeader.parse(entry.payload)
    guard let id = header.brokerEntryMetadata?.transaction?.description, wanted.contains(id) else { return }
    let metadata: MessageMetadataView = try MessageMetadataView(header.metadata)
    guard let type = metadata.markerType else {
      let data: String = withData ? Data(entry.payload.readableBytesView).base64EncodedString() : ""
      return entries.append(DivergencePage.Entry(position: entry.position, data: data, transaction: id))
    }
    if !TransactionRecord.isResume(metadata),
      case .begin? = TransactionRecord(decoding: header.payload, markerType: type)
    {
      begun.append(id)
    }
  }
}
