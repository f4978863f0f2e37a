import Bytes
import EventLoops
import Ledgers
import PulsarWire
import TopicLog

/// Recognizes the entries of orphaned ledgers that other regions have sent again since the metadata was restored.
struct ResentEntries {
  typealias Reader = @Sendable (Position) async throws -> LogEntry?

  private static let batchSize: EntryID = 64

  private let operations: LedgerOperator
  /// The first entries of the topic's later ledgers. Each origin has continued from there without a hole.
  private var starts: [OriginStamp] = []

  /// - Parameters:
  ///   - fences: whether to close the ledgers, without which their newest entries cannot be read.
  ///   - offloaded: reads a ledger that has left the bookies.
  init(in ledgers: some Sequence<LedgerID>, fences: Bool, _ operations: LedgerOperator, offloaded: Reader) async throws
  {
    self.operations = operations
    var room: EntryID = Self.batchSize
    for id in ledgers where room > 0 {
      for entry in 0..<room {
        let payload: ByteBuffer?
        do {
          if fences, entry == 0 { _ = try await operations.recover(id) }
          payload = try await operations.read(id, from: entry, through: entry).first?.payload
        } catch LedgerError.noSuchEntry {
          payload = nil
        } catch LedgerError.noSuchLedger {
          payload = try await offloaded(Position(ledgerID: id, entryID: entry))?.payload
        }
        guard let payload else { break }
        if let stamp = Self.origin(of: payload) { starts.append(stamp) }
        room -= 1
      }
    }
  }

  /// The last entry that only the orphan has; -1 if there is none. A ledger can lose only its end.
  func lastNeeded(of orphan: OrphanedLedger, through last: EntryID) async throws -> EntryID {
    guard !starts.isEmpty else { return last }
    for end in stride(from: last, through: 0, by: -Int(Self.batchSize)) {
      let ids: [EntryID] = Array(max(0, end - Self.batchSize + 1)...end)
      let entries: [EntryID: LedgerEntry] = try await operations.read(ids, of: orphan)
      if let needed = ids.last(where: { (entries[$0]?.payload).flatMap(Self.origin).map(isResent) != true }) {
        return needed
      }
    }
    return -1
  }

  private func isResent(_ stamp: OriginStamp) -> Bool {
    starts.contains {
      ($0.region, $0.incarnation) == (stamp.region, stamp.incarnation)
        && ($0.ledgerID, $0.entryID) <= (stamp.ledgerID, stamp.entryID)
    }
  }

  /// Apache Pulsar never sends a confirmed entry again.
  private static func origin(of payload: ByteBuffer) -> OriginStamp? {
    (try? EntryHeader.parse(payload))?.brokerEntryMetadata?.origin.flatMap { $0.incarnation == 0 ? nil : $0 }
  }
}
