import Bytes
import EventLoops
import Ledgers
import PulsarWire
import TopicLog

/// Recognizes the entries of orphaned ledgers that other regions have sent again since the metadata was restored.
struct ResentEntries {
  typealias Reader = @Sendable (Position) async throws -> LogEntry?

  private static let batchSize: EntryID = 64

  private let ledgers: [LedgerID]
  private let fences: Bool
  private let operations: LedgerOperator
  private let offloaded: Reader
  /// The first entry of each origin in the ledgers that were read. The origin has continued from there without a hole.
  private var starts: [LedgerID: [OriginStamp]] = [:]

  /// - Parameters:
  ///   - ledgers: those that the topic lists.
  ///   - fences: whether to close the ledgers, without which their newest entries cannot be read.
  ///   - offloaded: reads a ledger that has left the bookies.
  init(in ledgers: [LedgerID], fences: Bool, _ operations: LedgerOperator, offloaded: @escaping Reader) {
    (self.ledgers, self.fences, self.operations, self.offloaded) = (ledgers, fences, operations, offloaded)
  }

  /// Compares a range of a ledger's entries with the topic's later ledgers.
  /// - Returns: the last entry that was not resent (one before the range if all were), and how many before it were.
  mutating func compare(
    _ range: Range<EntryID>, of ledger: LedgerID, _ read: ([EntryID]) async throws -> [EntryID: LedgerEntry]
  ) async throws -> (lastNeeded: EntryID, resentBefore: Int64) {
    let later: [LedgerID] = ledgers.filter { $0 > ledger }
    guard !later.isEmpty else { return (range.upperBound - 1, 0) }
    var (lastNeeded, resentBefore): (EntryID, Int64) = (range.lowerBound - 1, 0)
    for start in stride(from: range.lowerBound, to: range.upperBound, by: Int(Self.batchSize)) {
      let ids: [EntryID] = Array(start..<min(range.upperBound, start + Self.batchSize))
      let entries: [EntryID: LedgerEntry] = try await read(ids)
      for id in ids {
        if let stamp = (entries[id]?.payload).flatMap(Self.origin), try await isResent(stamp, in: later) { continue }
        resentBefore += id - lastNeeded - 1
        lastNeeded = id
      }
    }
    return (lastNeeded, resentBefore)
  }

  private mutating func isResent(_ stamp: OriginStamp, in later: [LedgerID]) async throws -> Bool {
    for id in later {
      if starts[id] == nil {
        let found: [OriginStamp] = try await readStarts(of: id)
        starts[id] = found
      }
      guard let start: OriginStamp = starts[id]?.first(where: { Self.haveSameOrigin($0, stamp) }) else { continue }
      if (start.ledgerID, start.entryID) <= (stamp.ledgerID, stamp.entryID) { return true }
    }
    return false
  }

  /// Reads the whole ledger, because any number of local entries can precede a region's first one.
  private func readStarts(of id: LedgerID) async throws -> [OriginStamp] {
    var (found, next): ([OriginStamp], EntryID) = ([], 0)
    while true {
      try Task.checkCancellation()
      var payloads: [ByteBuffer] = []
      do {
        if fences, next == 0 { _ = try await operations.recover(id) }
        payloads = try await operations.read(id, from: next, through: next + 1023).map(\.payload)
      } catch LedgerError.noSuchEntry {
        return found
      } catch LedgerError.noSuchLedger {
        if let entry = try await offloaded(Position(ledgerID: id, entryID: next)) { payloads = [entry.payload] }
      }
      guard !payloads.isEmpty else { return found }
      for stamp in payloads.compactMap(Self.origin) where !found.contains(where: { Self.haveSameOrigin($0, stamp) }) {
        found.append(stamp)
      }
      next += EntryID(payloads.count)
    }
  }

  private static func haveSameOrigin(_ one: OriginStamp, _ other: OriginStamp) -> Bool {
    (one.region, one.incarnation) == (other.region, other.incarnation)
  }

  /// Apache Pulsar never sends a confirmed entry again.
  private static func origin(of payload: ByteBuffer) -> OriginStamp? {
    (try? EntryHeader.parse(payload))?.brokerEntryMetadata?.origin.flatMap { $0.incarnation == 0 ? nil : $0 }
  }
}
