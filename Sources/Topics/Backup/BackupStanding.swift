import Compaction
import TopicLog

/// What a round of the backup must know about a topic without loading it. Many unloaded topics have the same.
package struct BackupStanding: Hashable, Sendable {
  /// The properties of a subscription's cursor that a restore needs.
  package static let subscriptionKeys: [CursorKey] = [
    .replicated, .replicationOff, .compactedLedger, .compactedEntry, .resetToken,
  ]

  package let series: Int64
  package let base: Int64
  /// Whether the rounds have every entry and the present state.
  package private(set) var isSaved: Bool = true
  package private(set) var isCopying: Bool = false
  /// Rounded down by at most an eighth, so that there are few different values.
  package private(set) var backlogBytes: Int64 = 0

  /// A topic that has nothing to save.
  package init(series: Int64, base: Int64) { (self.series, self.base) = (series, base) }

  /// Nil if the topic has no backup cursor.
  package init?(_ log: StoredLog) {
    guard let cursor = log.cursors[TopicBackup.cursorName], let progress = BackupProgress(log) else { return nil }
    self.init(series: progress.series, base: progress.base)
    isSaved =
      !log.needsOpening && cursor.next == nil && progress.interruption == nil && progress.state == Self.digest(of: log)
    isCopying = progress.copy != nil
    let dropped: Int = max(0, 60 - cursor.backlogSize.leadingZeroBitCount)
    backlogBytes = (cursor.backlogSize >> dropped) << dropped
  }

  /// A fingerprint of everything but the entries that a backup saves. Loading and closing a topic do not change it.
  package static func digest(of log: StoredLog) -> Int64 {
    var hash: UInt64 = 0
    func add(bytes: [UInt8]) { hash = bytes.withUnsafeBytes { Fingerprint.of($0, after: hash) } }
    func add(_ number: Int64?) { hash = withUnsafeBytes(of: number ?? .min) { Fingerprint.of($0, after: hash) } }
    func add(_ position: Position) {
      add(position.ledgerID)
      add(position.entryID)
    }
    add(log.trimmedThrough)
    add(log.isTerminated ? 1 : 0)
    add(log.cursors[CompactionCursor.name] == nil ? 0 : 1)
    let records: [String: Int64] = log.cursors[Topic.progressCursorName]?.properties ?? [:]
    add(records[.adoptedAtMs])
    for key: CursorKey in [.gapCount, .gapThroughEntry, .withdrawnAfterEntry, .withdrawnThroughEntry] {
      for part in records.parts(of: key).sorted() { add(records[key, for: part]) }
    }
    for (name, cursor) in subscriptions(in: log) {
      add(bytes: Array(name.utf8))
      add(bytes: cursor.attachment ?? [])
      for key in subscriptionKeys + [.subscribedAtMs] { add(cursor.properties[key]) }
      if let resetAtMs: Int64 = cursor.properties[.resetAtMs] { add(resetAtMs) }
      let list: AcknowledgementList = cursor.acknowledgements
      add(list.markDelete)
      for range in list.ranges {
        add(range.lowerBound)
        add(range.upperBound)
      }
      for batch in list.batches {
        add(batch.position)
        for word in batch.remaining { add(word) }
      }
    }
    return Int64(bitPattern: hash | 1)
  }

  /// The durable subscriptions, in the order of their names.
  package static func subscriptions(in log: StoredLog) -> [(name: String, cursor: StoredLog.Cursor)] {
    log.cursors.filter { IdleTopic.isSubscription($0.key) }.map { (name: $0.key, cursor: $0.value) }
      .sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
  }
}
