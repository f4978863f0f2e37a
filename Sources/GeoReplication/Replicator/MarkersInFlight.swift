import PulsarWire
import Queues
import TopicLog

/// The markers on one stream that await their receipts.
struct MarkersInFlight {
  private static let capacity: Int = 65_536
  /// What Pulsar puts in place of the source entry id in a marker's receipt.
  private static let markerSequenceID: UInt64 = UInt64(bitPattern: Int64.min)

  private var markers: Deque<(after: Position, onStored: () -> Void)> = []

  /// Adds a marker that follows the entry at `position`. Returns false if there are too many.
  mutating func add(after position: Position, onStored: @escaping () -> Void) -> Bool {
    guard markers.count < Self.capacity else { return false }
    markers.append((position, onStored))
    return true
  }

  /// The completion of the marker that a receipt belongs to; nil if it belongs to an entry.
  mutating func take(_ receipt: SendReceiptCommand, mode: OutboundStream.Mode, oldestEntry: Position?) -> (
    () -> Void
  )? {
    guard let first = markers.first else { return nil }
    // Before Pulsar 4.0.4, only the order of receipts tells them apart.
    let isMarker =
      mode == .position ? receipt.highestSequenceID == Self.markerSequenceID : oldestEntry ?? .latest > first.after
    return isMarker ? markers.removeFirst().onStored : nil
  }
}
