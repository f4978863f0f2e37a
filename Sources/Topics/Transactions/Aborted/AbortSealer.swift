import EventLoops
import Telemetry

/// Moves a topic's aborted transactions from its snapshot into stored segments, merges those, and deletes the expired ones.
/// Confined to the topic's loop.
final class AbortSealer: @unchecked Sendable {
  private static let retryMs: Int64 = 5000

  /// So many ranges are sealed at once.
  var threshold: Int = 2048
  private(set) var isRunning: Bool = false
  /// The ledgers up to this one are deleted.
  private var trimmedLedger: Int64 = -1
  private var mayHaveExpired: Bool = false
  private var failedAtMs: Int64?
  /// Segments that are no longer needed, and may still be stored.
  private var garbage: [AbortSegment.Name] = []

  func trim(throughLedger ledger: Int64) { (trimmedLedger, mayHaveExpired) = (ledger, true) }

  func runIfDue(_ desk: TransactionDesk, _ topic: Topic, nowMs: Int64) {
    guard !isRunning, mayHaveExpired || failedAtMs != nil || desk.buffer.aborted.unsealedRanges >= threshold,
      topic.state != .closed, failedAtMs.map({ abs(nowMs - $0) >= Self.retryMs }) ?? true
    else { return }
    (isRunning, mayHaveExpired, failedAtMs) = (true, false, nil)
    Task(on: topic.eventLoop) { [self] in
      do {
        while topic.state != .closed, try await step(desk, topic) {}
      } catch {
        failedAtMs = WallClock.nowMs()
        topic.logger.warning("failed to store the IDs of aborted transactions", metadata: ["reason": "\(error)"])
      }
      isRunning = false
    }
  }

  /// Returns false if nothing is left to do.
  private func step(_ desk: TransactionDesk, _ topic: Topic) async throws -> Bool {
    let store: AbortStore = AbortStore(of: topic.name, in: topic.services.metadata)
    while let name: AbortSegment.Name = garbage.last {
      try await store.delete(name)
      garbage.removeLast()
    }
    guard
      let change: AbortedTransactions.Change = desk.buffer.aborted.nextChange(
        named: AbortStore.name(after: desk.buffer.aborted.newestSegment), threshold: threshold,
        trimmedLedger: trimmedLedger)
    else { return false }
    if let segment: AbortSegment = change.added {
      try await store.put(segment)
      // The deletion of the topic may have missed it.
      if topic.lifecycle.isDeleted, try await topic.services.metadata.get("/topics/\(topic.name.storagePath)") == nil {
        try await store.delete(segment.name)
      }
    }
    guard topic.state != .closed else { return false }
    desk.apply(change)
    topic.snapshots.markChanged()
    garbage += change.removed
    return true
  }
}
