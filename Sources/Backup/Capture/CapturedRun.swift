import Bytes
import Compaction
import EventLoops
import PulsarWire
import Subscriptions
import TopicLog
import Topics
import Transactions

/// One page of a topic's history, without what is never restored.
struct CapturedRun: Sendable {
  var entries: LogEntries = []
  var through: Position
  var isView: Bool = false
  var hasTransactions: Bool = false
  /// When the last entry was stored, even if it is left out.
  var lastStoredMs: Int64?

  /// In a task on the topic's loop. The caller keeps the range from being trimmed.
  static func read(_ topic: Topic, after position: Position, through end: Position, maxBytes: Int) async throws
    -> CapturedRun
  {
    let viewEnd: Position? = topic.history.viewThrough.flatMap { position < $0 ? min($0, end) : nil }
    let page: HistoryReader.Page = try await HistoryReader(of: topic).page(
      from: position.successor, through: viewEnd ?? end, maxEntries: 10_000, maxBytes: maxBytes)
    guard !page.wasOvertaken else {
      throw BackupError(.missing, "the entry after \(position) was trimmed while it was read")
    }
    var run = CapturedRun(
      entries: page.entries, through: page.entries.last?.position ?? viewEnd ?? end,
      isView: viewEnd != nil || page.isView)
    if !run.isView { run.lastStoredMs = page.entries.last.map { EntryTime.storedMs($0.payload) } }
    if let outcomes = page.outcomes { run.filter(by: outcomes) }
    return run
  }

  @_optimize(speed)
  private mutating func filter(by outcomes: [EntryState]) {
    let read: LogEntries = exchange(&entries, with: [])
    for index in read.indices where outcomes[index] == .visible {
      if let stamp: TransactionStamp = read.withBytes(at: index, { TransactionStamp($0) }) {
        guard !stamp.isRecord || Self.isIntentOrCommit(read[index].payload) else { continue }
        hasTransactions = true
      }
      entries.append(read.label(at: index), bytesAt: index, of: read)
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
