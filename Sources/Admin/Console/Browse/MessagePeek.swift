import Access
import Broker
import Catalog
import GeoReplication
import TopicLog

/// Reads one page of a topic's messages, within a fixed budget.
struct MessagePeek: Codable, Sendable {
  /// `LEDGER:ENTRY`, or `LEDGER:ENTRY:INDEX` for a message in a batch.
  struct ID: Codable, Equatable, Sendable {
    var position: Position
    var index: Int?
  }

  private static let maximumEntries: Int = 500
  private static let maximumMessages: Int = 2000
  private static let maximumBytes: Int = 16 << 20

  let topic: TopicName
  var subscription: String?
  /// Selects the messages that this region has yet to receive.
  var to: String?
  var start: ID?
  var startsAtClientID: Bool = false
  var isNewestFirst: Bool = false
  var search: SearchText = SearchText("")
  let limit: Int

  var permission: Permission { Permission(.consume, topic, subscription: cursorName) }

  private var cursorName: String? { to.map(LogBrowser.cursorName) ?? subscription }

  func read(_ log: LogBrowser) async throws -> ListPage<MessagePreview> {
    var next: ID = start ?? ID(position: isNewestFirst ? .latest : .earliest)
    var (items, entries, messages, bytes): ([MessagePreview], Int, Int, Int) = ([], 0, 0, 0)
    var isDone: Bool { items.count >= limit || messages >= Self.maximumMessages }
    while true {
      let step: LogBrowser.Step =
        isNewestFirst
        ? await log.last(atOrBefore: next.position)
        : try await log.first(atOrAfter: next.position, unacknowledgedBy: cursorName)
      switch step {
      case .end: return ListPage(items: items)
      case .entry(let position), .resume(let position): if position != next.position { next = ID(position: position) }
      }
      if isDone || entries >= Self.maximumEntries || bytes >= Self.maximumBytes {
        return ListPage(items: items, next: "\(next)")
      }
      entries += 1
      guard case .entry(let position) = step else { continue }
      let entry: LogEntry? = try await log.entry(at: position)
      bytes += entry?.payload.readableBytes ?? 0
      if let entry, to.map({ ReplicationService.isReplicated(entry, to: $0) }) ?? true {
        let contents: EntryContents = EntryContents(entry)
        bytes += contents.decompressedBytes
        let first: Int = isNewestFirst ? min(next.index ?? .max, contents.count - 1) : next.index ?? 0
        for index in stride(from: max(0, first), to: isNewestFirst ? -1 : contents.count, by: isNewestFirst ? -1 : 1) {
          if isDone { return ListPage(items: items, next: "\(ID(position: position, index: index))") }
          let message: MessagePreview = contents.preview(index)
          messages += 1
          if message.matches(search) { items.append(message) }
        }
      }
      next = ID(position: Position(ledgerID: position.ledgerID, entryID: position.entryID + (isNewestFirst ? -1 : 1)))
    }
  }
}

extension MessagePeek.ID: LosslessStringConvertible {
  init?(_ text: String) {
    let parts: [Substring] = text.split(separator: ":", omittingEmptySubsequences: false)
    let numbers: [Int64] = parts.compactMap { Int64($0) }.filter { (-1 ..< .max).contains($0) }
    guard (2...3).contains(parts.count), numbers.count == parts.count else { return nil }
    position = Position(ledgerID: numbers[0], entryID: numbers[1])
    index = numbers.count == 3 && numbers[2] >= 0 ? Int(numbers[2]) : nil
  }

  var description: String { "\(position)" + (index.map { ":\($0)" } ?? "") }
}
