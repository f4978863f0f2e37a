import Access
import Catalog
import EventLoops
import MetadataStore
import Statistics
import TopicLog

/// The messages and keys that a refill has returned to their region. No replicator sends them,
/// so a region that is added later records a gap until it is refilled. On the topic's loop.
package enum RestoredKeys {
  typealias End = (incarnation: UInt64, last: Position)

  private static let maximumEnds: Int = 8

  /// The last such entry of each incarnation, as `incarnation:ledger:entry` with commas between them; nil if there is none.
  package static func announcement(of topic: Topic) -> String? {
    guard topic.compactor.hasCursor || topic.log.totalEntries > 0, topic.refillOrder == nil,
      topic.policies.common.replicationStartPoint == .earliest
    else { return nil }
    let ends: [String] = topic.watermarks.filter {
      // The report on a lost region covers the log of an earlier incarnation.
      $0.key.region == topic.localCluster && $0.value > OriginPosition.none
        && (topic.compactor.hasCursor || $0.key.incarnation == topic.incarnation)
    }
    .map { "\($0.key.incarnation):\($0.value.ledgerID):\($0.value.entryID)" }
    return ends.isEmpty ? nil : ends.sorted().prefix(maximumEnds).joined(separator: ",")
  }

  /// Leaves out what is malformed.
  static func ends(in announcement: String) -> [End] {
    announcement.split(separator: ",").prefix(maximumEnds).compactMap { text in
      let parts: [Substring] = text.split(separator: ":")
      guard parts.count == 3, let incarnation = UInt64(parts[0]), let ledger = Int64(parts[1]),
        let entry = Int64(parts[2]), (0..<LedgerNumbers.end).contains(ledger), entry >= 0
      else { return nil }
      return (incarnation, Position(ledgerID: ledger, entryID: entry))
    }
  }

  /// Returns whether a gap was recorded.
  static func noteMissing(_ announcement: String, from region: String, in topic: Topic) -> Bool {
    guard topic.inboundRefill == nil else { return false }
    let known: [ReplicationGap] = topic.inboundGaps[region]?.records ?? []
    let gaps: [ReplicationGap] = ends(in: announcement).filter { incarnation, last in
      topic.writer.origins.watermark(OriginKey(region: region, incarnation: incarnation)) == .none
        && !known.contains { $0.contains(last) }
    }.map { _, last in
      ReplicationGap(
        from: Position(ledgerID: ClientMessageIDs.range(of: last), entryID: -1), through: last,
        recordedAtMs: WallClock.nowMs(), reason: .lost)
    }
    return topic.noteGaps(gaps, from: region)
  }
}
