import Access
import Catalog
import Statistics
import TopicLog

/// An origin's statement of which regions may have its entries of one topic partition, and which entries they are still owed.
struct RelayGrant: Sendable, Equatable {
  /// The origin's replication cursor for one destination.
  struct Terms: Sendable, Equatable {
    /// The incarnation that the positions refer to; nil if the origin has not heard from the region.
    var incarnation: UInt64?
    /// Increases when the region is owed earlier entries again.
    var generation: Int64 = 0
    /// The last entry that the region has confirmed.
    var stored: Position = .earliest
    /// The region is owed nothing after ``stored`` up to here.
    var done: Position = .earliest
    /// Whether the origin has a stream to the region.
    var isDirect: Bool = false
    var gaps: ReplicationGaps = ReplicationGaps()
    /// Whether the origin has paused replication to the region.
    var isPaused: Bool = false
    /// Whether a bandwidth limit has recently delayed the origin's stream.
    var isLimited: Bool = false
    /// See ``TransactionRule/historyThrough``.
    var history: Position = .earliest

    /// The gaps that an operator has ordered.
    fileprivate var skips: [ReplicationGap] {
      gaps.records.filter { $0.reason == .skipped && $0.byBacklogLimit != true }
    }
  }

  var origin: OriginKey
  /// Increases when the destinations change, or one of them has lost entries. It is durable before it is used, and each entry names the
  /// epoch under which it was sent.
  var epoch: Int64 = 0
  /// Orders the grants of one epoch.
  var version: Int64 = 0
  /// The end of the origin's log. The grant also covers entries up to here that name no epoch.
  var head: Position = .earliest
  var terms: [String: Terms] = [:]
  /// The regions that a policy of the origin excludes. They get nothing from a refill either.
  var denied: Set<String> = []
  /// Whether the origin waits for watermarks. Regions load the topic to pass such a grant on.
  var isWaiting: Bool = false

  func isNewer(than other: RelayGrant?) -> Bool { other.map { (epoch, version) > ($0.epoch, $0.version) } ?? true }

  /// The gaps that `region` records. An origin can find a copy empty just before it gets the order to refill it. It then
  /// withdraws that gap and sends its history, but nothing would remove the region's record. Later grants repeat a gap that stays.
  ///
  /// - Parameter hasEntries: whether the region stores any entry of the origin.
  func gapsToRecord(in region: String, during order: RefillOrder?, hasEntries: Bool) -> [ReplicationGap] {
    let records: [ReplicationGap] = terms[region]?.gaps.records ?? []
    guard let order, order.purpose == .refill, order.region == region, !order.lostRegions.contains(origin.region),
      !hasEntries
    else { return records }
    return records.filter { $0.reason != .deleted && $0.reason != .startsAtLatest }
  }

  /// Replaces the content with `current`, and raises the version and the epoch as necessary.
  ///
  /// - Parameter rewound: the destinations whose cursors were moved back since the last call.
  mutating func renew(as current: RelayGrant, rewound: Set<String>, nowMs: Int64) {
    var next: RelayGrant = current
    (next.epoch, next.version) = (epoch, version)
    let newEpoch: Int64 = max(epoch + 1, nowMs)
    if epoch == 0 || Set(terms.keys) != Set(next.terms.keys) || denied != next.denied { next.epoch = newEpoch }
    for (region, new) in current.terms {
      let old: Terms? = terms[region]
      // A relay must not forward later entries under the grant from before the pause or the skip.
      if new.isPaused != (old?.isPaused ?? false) || new.skips.contains(where: { old?.skips.contains($0) == false }) {
        next.epoch = newEpoch
      }
      // A topic that was deleted and created again must not make relays send its earlier history.
      let isAdded: Bool = old == nil && current.head > .earliest
      // Relays must resend what they had delivered to a deleted topic beyond the gap that the origin has recorded.
      let isEmptied: Bool = new.stored == .earliest && old?.stored ?? .earliest > .earliest && new.done > .earliest
      let restarts: Bool =
        isAdded || isEmptied || rewound.contains(region) || old?.incarnation ?? new.incarnation != new.incarnation
      next.terms[region]?.generation = restarts ? newEpoch : old?.generation ?? 0
      if restarts || new.stored < old?.stored ?? .earliest { next.epoch = newEpoch }
    }
    guard next != self else { return }
    self = next
    repeatAsNew(nowMs: nowMs)
  }

  /// Makes an unchanged grant travel through all regions again.
  mutating func repeatAsNew(nowMs: Int64) { version = max(version + 1, nowMs) }

  /// Outranks a grant that an earlier owner of the topic issued, whose clock may have been ahead.
  mutating func supersede(_ earlier: RelayGrant) {
    guard earlier.isNewer(than: self) else { return }
    if earlier.epoch > epoch { epoch = earlier.epoch + 1 }
    version = max(version, earlier.version) + 1
  }
}
