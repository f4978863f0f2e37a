import Bytes
import LogModel
import PulsarWire

/// Puts a log's late entries before those of later failover epochs. Restored entries all have one epoch, so only their order
/// can keep a late value from winning its key.
struct LateEntries: Sendable {
  /// The first entry of an epoch, and the late entries that belong before it.
  private struct Start: Sendable {
    let epoch: Int
    let position: Position
    let storedAtMs: Int64?
    var late: [Int: [LogEntry]] = [:]
  }

  /// About what an entry occupies beyond its bytes.
  private static let entryBytes: Int = 160

  private var starts: [Start] = []
  private var moved: Set<Position> = []
  private(set) var bytes: Int = 0

  var isEmpty: Bool { moved.isEmpty }

  /// Takes all of the log's restored entries, in order.
  mutating func add(_ entries: LogEntries) {
    for entry in entries {
      guard let header = try? EntryHeader.parse(entry.payload), var front = header.brokerEntryMetadata else { continue }
      let epoch: Int = front.publishEpoch
      if epoch > starts.last?.epoch ?? 0 {
        starts.append(Start(epoch: epoch, position: entry.position, storedAtMs: front.brokerTimestampMs))
      }
      guard front.overtakenBy != 0, let index: Int = starts.firstIndex(where: { $0.epoch > epoch }) else { continue }
      // A search by time needs timestamps that do not fall.
      front.brokerTimestampMs = starts[index].storedAtMs
      var payload: ByteBuffer = ByteBuffer(capacity: entry.payload.readableBytes)
      front.encode(into: &payload)
      payload.writeImmutableBuffer(header.producerBytes)
      starts[index].late[epoch, default: []].append(
        LogEntry(position: entry.position, payload: payload, cumulativeLength: entry.cumulativeLength))
      moved.insert(entry.position)
      bytes += payload.readableBytes + Self.entryBytes
    }
  }

  /// What is restored in place of some of the entries that were added. Each keeps its position, for the cursors.
  func reorder(_ entries: LogEntries) -> LogEntries {
    var ordered: [LogEntry] = []
    for entry in entries where !moved.contains(entry.position) {
      if let start: Start = starts.first(where: { $0.position == entry.position }) {
        for epoch in start.late.keys.sorted() { ordered += start.late[epoch] ?? [] }
      }
      ordered.append(entry)
    }
    return LogEntries(ordered)
  }
}
