import Access
import EventLoops
import Failover
import TopicLog

/// Reads and changes a topic's ``EpochStarts``. They are needed so rarely that only the cursor holds them. On the topic's loop.
package struct EpochStartStore: Sendable {
  private let cursor: TopicCursor
  private let local: OriginKey
  private let loop: any EventLoop

  init(_ cursor: TopicCursor, local: OriginKey, on loop: any EventLoop) {
    (self.cursor, self.local, self.loop) = (cursor, local, loop)
  }

  /// The origin's last start at or before a position in its log.
  package func last(of origin: OriginKey, atOrBefore position: Position) -> EpochStart? {
    starts.last(of: origin, atOrBefore: position)
  }

  /// An entry of this region is stored, and may be the first of its epoch. Nothing waits for the save: the next snapshot
  /// includes it, and until then a replay finds the start again.
  func notePublished(at first: Position, after previous: Position, in epoch: UInt32, _ origins: OriginWatermarks) {
    guard epoch > starts.ownEpoch else { return }
    let watermarks: [EpochStart.Watermark] = origins.persisted
      .filter { !$0.key.isPulsar && $0.key != local && $0.value > .none }
      .map { EpochStart.Watermark(OwedEntries.Origin($0), last: Position(ledgerID: $1.ledgerID, entryID: $1.entryID)) }
    add(EpochStart(epoch: epoch, first: first, previous: previous, watermarks: watermarks), of: local)
  }

  /// Returns when another region's start is durable, because it is not sent again after its first entry. From any thread.
  package func save(_ start: EpochStart, of origin: OwedEntries.Origin) async throws {
    // A refill returns this region's own starts too, but they describe a log that no longer exists.
    guard OriginKey(origin) != local else { return }
    await loop.perform { add(start, of: OriginKey(origin)) }
    try await cursor.flush()
  }

  /// Whether the origin's log may hold its own entries at later positions than those that they are known by.
  func wasRefilled(_ origin: OriginKey) -> Bool { cursor.properties[.refilledOrigin, for: Self.key(of: origin)] != nil }

  /// Returns whether that is new, and so has to be saved.
  package func noteRefill(of origin: OriginKey) -> Bool {
    guard !wasRefilled(origin) else { return false }
    cursor.properties[.refilledOrigin, for: Self.key(of: origin)] = 1
    return true
  }

  private static func key(of origin: OriginKey) -> String {
    "\(origin.region)/\(origin.incarnation)"
  }

  var starts: EpochStarts { EpochStarts(local: local, properties: cursor.properties) }

  private func add(_ start: EpochStart, of origin: OriginKey) {
    var changed: EpochStarts = starts
    changed.add(start, of: origin)
    changed.write(into: &cursor.properties)
  }
}
