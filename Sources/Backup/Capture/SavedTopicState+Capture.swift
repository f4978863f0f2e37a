import Compaction
import EventLoops
import Subscriptions
import TopicLog
import Topics

extension SavedTopicState {
  /// The topic as it is now, without its schemas. On the topic's loop.
  init(of source: Topic, _ log: StoredLog, _ progress: BackupProgress) {
    self.init(
      topic: SavedTopicID(name: source.name, id: progress.id), atMs: WallClock.nowMs(),
      createdAtMs: source.log.createdAtMs, trimmedThrough: log.trimmedThrough, savedThrough: progress.position)
    isCompacted = log.cursors[CompactionCursor.name] != nil
    terminatedAt = source.log.terminatedPosition
    gaps = source.inboundGaps.mapValues(\.records)
    subscriptions = BackupStanding.subscriptions(in: log).map {
      SavedSubscription($0.name, $0.cursor, generationEpoch: source.log.cursors[$0.name]?.generationEpoch)
    }
    let records: [String: Int64] = log.cursors[Topic.progressCursorName]?.properties ?? [:]
    withdrawn = records.parts(of: .withdrawnThroughLedger).sorted().compactMap { epoch in
      guard let after = records[.withdrawnAfterLedger, .withdrawnAfterEntry, for: epoch],
        let through = records[.withdrawnThroughLedger, .withdrawnThroughEntry, for: epoch]
      else { return nil }
      return Withdrawal(after: after, through: through)
    }
  }
}

extension SavedSubscription {
  fileprivate init(_ name: String, _ cursor: StoredLog.Cursor, generationEpoch: Int64?) {
    let list: AcknowledgementList = cursor.acknowledgements
    self.init(name: name, markDelete: list.markDelete, generationEpoch: generationEpoch)
    createdAtMs = cursor.properties[.subscribedAtMs]
    createdAfter = cursor.properties[.subscribedAfterLedger, .subscribedAfterEntry]
    acknowledged = list.ranges.map { Span(first: $0.lowerBound, last: $0.upperBound) }
    batches = list.batches.map { Batch(position: $0.position, remaining: $0.remaining) }
    let resetKeys: [CursorKey] = [.resetAtMs, .resetAfterLedger, .resetAfterEntry]
    for key in BackupStanding.subscriptionKeys + resetKeys { properties[key] = cursor.properties[key] }
    attachment = cursor.attachment.map { SavedBytes($0) }
  }
}
