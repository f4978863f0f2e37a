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
    if isInSeries {
      // Shared IDs lie below all IDs of this epoch, whichever range the other region has.
      let isOfRival: Bool = level.epoch == current && level != MessageIDLevel(epoch: current, ledgerID: firstLedgerID)
      return isOfRival ? level.nextEpoch.epoch : level.epoch(for: firstLedgerID, atLeast: current)
    }
    let next: Position? = index.log.firstPosition(atOrAfter: cursor.markDelete.advanced(by: 1))
    return level.epoch(for: next?.ledgerID ?? max(firstLedgerID, index.log.lastConfirmed.ledgerID), atLeast: current)
  }

  private var firstLedgerID: Int64 { LedgerNumbers.range(incarnation: index.local.incarnation).lowerBound }

  mutating func acknowledged(_ position: Position, by options: ConsumerOptions) {
    guard let epoch = options.idEpoch else { return }
    raise(to: MessageIDLevel(epoch: epoch, ledgerID: options.isInSeries ? firstLedgerID : position.ledgerID))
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
