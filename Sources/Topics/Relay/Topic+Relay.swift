import Access
import Catalog
import PulsarWire
import Statistics
import TopicLog

/// The topic's side of relaying. On its loop.
extension Topic {
  package var relay: (any TopicRelay)? { replicators.relay }
  /// What the topic forwards, for each origin and destination.
  package var relayStats: [RelayStats] { relay?.stats ?? [] }
  /// The order that covers this topic.
  package var refillOrder: RefillOrder? { replicators.refillOrder }
  /// The cursor that the relay's state is saved with.
  package var relayCursor: TopicCursor { progressCursor }

  /// The last entry of the log, and the origin's watermark at that entry.
  package func end(of origin: OriginKey) -> (local: Position, stamp: OriginStamp) {
    (writer.position, writer.origins.stamp(origin))
  }

  package func streams(of origin: OriginKey) -> (hasDirect: Bool, relay: String?) {
    (inbound.stream(of: origin) != nil, inbound.relayStream(of: origin)?.spec.sendingRegion)
  }
}
