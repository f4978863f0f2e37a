import Bytes
import EventLoops
import PulsarWire
import TopicLog

/// Reads a topic to find its ``SupersededMessages``. Runs on the log's loop, and decompresses on a thread of the pool.
final class SupersessionSearch: @unchecked Sendable {
  /// The range of one search ends after so many keys or bytes.
  private static let maxKeys: Int = 200_000
  private static let maxBytes: Int = 256 << 20

  private let compaction: TopicCompaction
  private let reader: ViewAndLogReader
  private let cursor: TopicCursor?
  private var found: SupersededMessages

  /// - Parameter cursor: nil to judge late messages against all others. Otherwise all messages are judged, against those that
  ///   the cursor has acknowledged.
  init(from first: Position, in compaction: TopicCompaction, acknowledgedBy cursor: TopicCursor? = nil) {
    (self.compaction, self.cursor, reader) = (compaction, cursor, ViewAndLogReader(compaction))
    found = SupersededMessages(from: first, compaction.order, onlyLate: cursor == nil)
  }

  /// - Parameter first: the entries at the start of the range. A compaction may have removed them since they were read.
  func run(beginningWith first: LogEntries) async throws -> SupersededMessages {
    let end: Position = compaction.log.lastVisible
    var (entries, bytes): (LogEntries, Int) = (first, 0)
    while !entries.isEmpty {
      try await NIOThreadPool.singleton.runIfActive { [entries] in self.found.addCandidates(entries) }
      bytes += entries.byteCount
      let next: Position = found.range.upperBound.successor
      guard next <= end, found.keyCount < Self.maxKeys, bytes < Self.maxBytes, rival(from: next) != nil else { break }
      entries = try await reader.read(from: next)
    }
    var next: Position? = try await firstPosition(afterEpoch: found.lowestEpoch)
    // The range can have grown beyond the log's earlier end.
    while let from: Position = next.flatMap(rival), from <= max(end, found.range.upperBound) {
      entries = try await reader.read(from: from)
      next = entries.last?.position.successor
      let rivals: LogEntries = LogEntries(entries.filter { rival(from: $0.position) == $0.position })
      try await NIOThreadPool.singleton.runIfActive { self.found.addRivals(rivals) }
    }
    return found
  }

  /// The first position from here on whose messages may supersede others.
  private func rival(from position: Position) -> Position? {
    guard let cursor else { return position }
    return cursor.firstIndividualAcknowledgement(atOrAfter: position)
  }

  private func firstPosition(afterEpoch epoch: Int32) async throws -> Position? {
    guard epoch < .max else { return nil }
    // An entry without an epoch may have been stored during a rollback, after later epochs. The search then ends too early,
    // which only costs reads.
    let isBefore: @Sendable (LogEntry) -> Bool = { entry in
      let reached: Int = (try? EntryHeader.parse(entry.payload))?.brokerEntryMetadata?.logEpoch ?? 0
      return reached > 0 && reached <= Int(epoch)
    }
    let horizon: Position = compaction.view.horizon
    if let inView: Position = try await compaction.firstPosition(after: isBefore) { return inView }
    let inLog: Position? = try await compaction.log.findPosition(where: isBefore)
    // After another compaction, the log may have been trimmed beyond the view that was searched.
    return horizon == compaction.view.horizon ? inLog : horizon.successor
  }
}
