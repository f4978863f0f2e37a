import Catalog
import MetadataStore
import TopicLog

/// Keeps the message IDs of a replicated subscription's consumers from falling. See ``MessageIDLevel``. On the topic's loop.
package struct MessageIDFloor {
  private let cursor: TopicCursor
  private let index: OriginIndex
  private(set) var level: MessageIDLevel

  init(of cursor: TopicCursor, index: OriginIndex) {
    (self.cursor, self.index) = (cursor, index)
    level = MessageIDLevel(rawValue: cursor.properties[.idFloor] ?? 0)
  }

  /// The epoch that a consumer needs in this region.
  /// - Parameter isInSeries: a series ends before its IDs could fall, so only the acknowledgements of a region that was active
  ///   at the same time can matter. Older local ledgers must not raise the epoch, or the next failover would lower it again.
  package func epoch(atLeast current: Int, isInSeries: Bool) -> Int {
    let next: Position? = isInSeries ? nil : index.log.firstPosition(atOrAfter: cursor.markDelete.advanced(by: 1))
    let first: Int64 = LedgerNumbers.range(incarnation: index.local.incarnation).lowerBound
    return level.epoch(for: next?.ledgerID ?? max(first, index.log.lastConfirmed.ledgerID), atLeast: current)
  }

  mutating func raise(to new: MessageIDLevel) {
    guard new > level else { return }
    level = new
    cursor.properties[.idFloor] = new.rawValue
  }

  /// A lost region may have raised the level without reporting it. The failover's own epoch covers that, unless the
  /// subscription is ahead of its namespace.
  package mutating func allowForTakeover(in epoch: Int) {
    guard cursor.properties[.idFloorTakeover] != Int64(epoch) else { return }
    cursor.properties[.idFloorTakeover] = Int64(epoch)
    if level >= MessageIDLevel(epoch: epoch, ledgerID: 0) { raise(to: level.nextEpoch) }
  }

  /// Whether a consumer may have arrived before the report that shows its need. One that acknowledges is not discarding.
  func isAbove(_ consumer: SubscriptionConsumer) -> Bool {
    guard let current = consumer.options.idEpoch, !consumer.hasAcknowledged else { return false }
    return epoch(atLeast: current, isInSeries: consumer.options.isInSeries) > current
  }
}

extension Subscription {
  /// The highest epoch in the IDs that its consumers have acknowledged cumulatively, or are being shown. On the loop.
  package var highestIDEpoch: Int {
    let floor = MessageIDLevel(rawValue: cursor.properties[.idFloor] ?? 0)
    return consumers.compactMap(\.options.idEpoch).reduce(floor.epoch, max)
  }
}
