import EventLoops
import Telemetry
import TopicLog

/// The part of a topic that decides when a snapshot of its ``TopicProgress`` is due, and saves it. Synchronous members are
/// used on the topic's loop.
struct TopicSnapshots: Sendable {
  struct State {
    fileprivate var unsavedEntries: Int
    fileprivate var intervalStartMs: Int64 = 0
    fileprivate var reportedCrowdedOut: Int = 0
    fileprivate var isSaving: Bool = false

    /// - Parameter isSaved: false if entries were replayed after the snapshot. They cannot be trimmed until the next one.
    init(isSaved: Bool) { unsavedEntries = isSaved ? 0 : 1 }
  }

  /// A snapshot is a durable write, so even a fast topic does not take one more often.
  private static let minimumIntervalMs: Int64 = 1000

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  // MARK: Scheduling

  var isSaving: Bool { topic.snapshotState.isSaving }
  var unsavedEntries: Int { topic.snapshotState.unsavedEntries }
  var intervalStartMs: Int64 { topic.snapshotState.intervalStartMs }

  func startInterval(nowMs: Int64) { topic.snapshotState.intervalStartMs = nowMs }

  @inline(__always)
  func confirmed(entries: Int) { topic.snapshotState.unsavedEntries += entries }

  /// Something that no entry records has changed. The next snapshot is due as if an entry had been confirmed.
  func markChanged() {
    topic.snapshotState.unsavedEntries += 1
    topic.maintenance.wake()
  }

  /// No snapshot is due until more entries are confirmed.
  func markSaved() { topic.snapshotState.unsavedEntries = 0 }

  func takeIfDue(nowMs: Int64) {
    guard !isSaving, unsavedEntries > 0 else { return }
    let elapsed: Int64 = nowMs - intervalStartMs
    let isMuch: Bool = unsavedEntries >= topic.configuration.brokerDeduplicationEntriesInterval
    if elapsed < 0 || elapsed >= topic.policies.deduplicationSnapshotMs || isMuch && elapsed >= Self.minimumIntervalMs {
      take(nowMs: nowMs)
    }
  }

  // MARK: Saving

  /// Returns the snapshot at the writer's position for the caller to save. No other is due until ``end()``.
  func begin() -> [UInt8] {
    topic.snapshotState.isSaving = true
    return topic.writer.encodeSnapshot()
  }

  func end() { topic.snapshotState.isSaving = false }

  /// Saves what the log taught, together with how far in the log that is.
  private func take(nowMs: Int64) {
    let bytes: [UInt8] = begin()
    markSaved()
    startInterval(nowMs: nowMs)
    let position: Position = topic.writer.position
    reportCrowdedOut()
    Task(on: topic.eventLoop) {
      do {
        try await topic.progressCursor.setMarkDelete(position, attachment: bytes)
      } catch {
        topic.logger.warning("failed to save the deduplication snapshot", metadata: ["reason": "\(error)"])
      }
      await topic.perform { $0.snapshots.end() }
    }
  }

  private func reportCrowdedOut() {
    let more: Int = topic.writer.crowdedOutProducers - topic.snapshotState.reportedCrowdedOut
    guard more > 0 else { return }
    topic.snapshotState.reportedCrowdedOut += more
    topic.logger.warning(
      """
      too many producers to fit in the deduplication snapshot; duplicates from inactive producers may not \
      be detected when they reconnect
      """,
      metadata: ["producers": "\(more)"])
  }

  /// Leaves it to the log's close to save it.
  func stage() {
    guard unsavedEntries > 0, topic.writer.position > .earliest else { return }
    topic.progressCursor.stageMarkDelete(topic.writer.position, attachment: topic.writer.encodeSnapshot())
  }

  /// Saves it; returns when it is durable.
  func save() async throws {
    let (position, bytes, isNew) = try await topic.onLoop { topic in
      (topic.writer.position, topic.writer.encodeSnapshot(), unsavedEntries > 0)
    }
    guard isNew, position > .earliest else { return }
    try await topic.progressCursor.setMarkDelete(position, attachment: bytes)
  }
}
