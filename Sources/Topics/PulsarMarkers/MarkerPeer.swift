import EventLoops
import TopicLog

/// Another region of a topic, as its replicator sees it.
package struct MarkerPeer: Hashable, Sendable {
  /// Whether it is known to be an Apache Pulsar cluster.
  var isPulsar: Bool
  /// The epoch of the open stream; nil if there is none.
  var stream: UInt64?
  /// The region has stored every local entry up to here that it will ever get.
  var stored: Position
  /// Why the region cannot take part in a snapshot.
  var obstacle: String?
  /// See ``PulsarRelease/createsCopiesAtEnd``. It is known only while a stream is open.
  var createsCopiesAtEnd: Bool

  package init(
    isPulsar: Bool, stream: UInt64?, stored: Position, obstacle: String? = nil, createsCopiesAtEnd: Bool = false
  ) {
    (self.isPulsar, self.stream, self.stored, self.obstacle) = (isPulsar, stream, stored, obstacle)
    self.createsCopiesAtEnd = createsCopiesAtEnd
  }

  var isReady: Bool { stream != nil && obstacle == nil }
}

/// A replicator's part in the exchange of markers. Every call and completion is on the topic's loop.
package protocol MarkerCarrier: TopicReplicator {
  var markerPeer: MarkerPeer { get }
  /// The local entries that the region never got, although they may be meant for it.
  var unsentEntries: [ClosedRange<Position>] { get }
  /// Sends a marker to a Pulsar cluster. `onStored` is not called if the stream ends first.
  func send(_ marker: SubscriptionMarker, onStored: @escaping () -> Void)
  /// Succeeds when this region has stored the entries that the other Meridian region has now.
  func requestBarrier() -> EventLoopFuture<Void>
}
