import Access
import Protobuf
import TopicLog

/// What a replicated subscription's record says about the messages that its cursor has passed without an acknowledgement.
package struct SavedDiscards {
  private let record: ReplicaRecord

  /// Nil if there are none, or the record is unreadable.
  package init?(_ saved: CursorReplication?, markDelete: Position) {
    guard let saved, let record = try? ReplicaRecord(saved, markDelete: markDelete), record.hasPassedUnacknowledged
    else { return nil }
    self.record = record
  }

  package func mayInclude(_ position: Position, of origin: OriginKey) -> Bool {
    position > record.start?[origin] ?? .earliest && !record.acknowledged.overlaps(origin, position, position)
  }
}
