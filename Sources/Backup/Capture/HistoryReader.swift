import Bytes
import Compaction
import EventLoops
import PulsarWire
import Subscriptions
import TopicLog
import Topics
import Transactions

/// Reads a topic's compacted view and log, and leaves out what is never restored. Used in a task on the topic's loop.
struct HistoryReader: Sendable {
  struct Run: Sendable {
    var entries: LogEntries = []
    var through: Position
    var isView: Bool = false
    var hasTransactions: Bool = false
    /// When the last entry was stored, even if it is left out.
    var lastStoredMs: Int64?
  }

  private static let mostEntries: Int = 10_000

  let topic: Topic

  /// The caller keeps the range from being trimmed.
  func read(after position: Position, through end: Position, maxBytes: Int) async throws -> Run {
    let history: TopicHistory = topic.history
    if let viewEnd: Position = history.viewThrough, position < viewEnd {
      let read: LogEntries = try await history.readView(
        from: position.successor, maxEntries: Self.mostEntries, maxBytes: maxBytes)
      let entries: LogEntries = Self.prefix(of: read, through: end)
      return Run(entries: entries, through: entries.last?.position ?? min(viewEnd, end), isView: true)
    }
    guard let first: Position = topic.log.firstPosition(atOrAfter: position.successor), first <= end else {
      return Run(through: end)
    }
    let count: Int = min(Self.mostEntries, Int(topic.log.entryCount(from: first, through: end)))
    let promise: EventLoopPromise<LogEntries> = topic.eventLoop.makePromise()
    // Reading ahead would push the entries that consumers need out of the cache.
    topic.log.read(from: first, maxEntries: count, maxBytes: maxBytes, readAhead: false) {
      promise.completeWith($0.mapError { $0 as any Error })
    }
    let entries: LogEntries = Self.prefix(of: try await promise.futureResult.get(), through: end)
    guard entries.first?.position == first, let last: LogEntry = entries.last else {
      throw BackupError(.missing, "entry \(first) was trimmed while it was read")
    }
    var run = Run(entries: entries, through: last.position, lastStoredMs: EntryTime.storedMs(last.payload))
    if topic.log.hidesEntries { filter(&run) }
    return run
  }

  private static func prefix(of entries: LogEntries, through end: Position) -> LogEntries {
    guard let last: LogEntry = entries.last, last.position > end else { return entries }
    return entries.part(0..<(entries.firstIndex { $0.position > end } ?? entries.count))
  }

  @_optimize(speed)
  private func filter(_ run: inout Run) {
    let read: LogEntries = exchange(&run.entries, with: [])
    for index in read.indices {
      if let stamp: TransactionStamp = read.withBytes(at: index, { TransactionStamp($0) }) {
        guard topic.backup.mayHaveCommitted(stamp, at: read.label(at: index).position),
          !stamp.isRecord || Self.isIntentOrCommit(read[index].payload)
        else { continue }
        run.hasTransactions = true
      } else if topic.log.withdrawn?.contains(read[index]) == true {
        continue
      }
      run.entries.append(read.label(at: index), bytesAt: index, of: read)
    }
  }

  private static func isIntentOrCommit(_ record: ByteBuffer) -> Bool {
    // The topic ignores a record that it cannot read, too.
    guard let header = try? EntryHeader.parse(record), let type = try? MessageMetadataView(header.metadata).markerType
    else { return false }
    switch TransactionRecord(decoding: header.payload, markerType: type) {
    case .intent: return true
    case .marker(let marker): return marker.outcome == .committed
    default: return false
    }
  }
}
