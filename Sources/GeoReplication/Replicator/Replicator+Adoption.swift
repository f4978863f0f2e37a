import EventLoops
import Statistics
import TopicLog
import Topics

/// Finds out whether the region can still get the entries of an ``AdoptedRange``.
extension Replicator {
  /// Remembers how much the region has of ledgers that the log has lost, so that their adoption records no false gap.
  func noteOrphaned(_ watermark: Position?) {
    let trimmed: Position = max(topic.log.trimmedThrough, topic.restoredThrough ?? .earliest)
    if let watermark, watermark > trimmed, !topic.log.contains(watermark) {
      cursor.properties[.orphanedLedger, .orphanedEntry] = watermark
    } else if let held: Position = cursor.properties[.orphanedLedger, .orphanedEntry], watermark ?? .earliest < held {
      cursor.properties[.orphanedLedger, .orphanedEntry] = nil
    }
  }

  /// Records a gap if the region has gone past adopted entries.
  /// - Parameter isResuming: whether sending continues right after the watermark. A relay may hold newer entries already.
  func checkAdopted(against watermark: Position, isResuming: Bool) {
    guard let range = AdoptedRange(properties: cursor.properties) else { return }
    let gap: ReplicationGap? = range.gap(at: watermark, nowMs: WallClock.nowMs())
    guard gap != nil || isResuming || range.isDelivered(by: watermark) else { return }
    AdoptedRange.remove(from: &cursor.properties)
    guard let gap else {
      flushProperties()
      return
    }
    state.noteGap(gap)
    record(gap.from, gap.through, .lost)
  }
}
