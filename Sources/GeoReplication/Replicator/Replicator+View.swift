import Compaction
import EventLoops
import LinkWire
import Statistics
import Telemetry
import TopicLog
import Topics

/// A new, rebuilt or refilled region is sent the compacted view before the log.
extension Replicator {
  /// The end of the view, while the replicator has not read up to it.
  var unreadViewEnd: Position? {
    let trimmed: Position = topic.log.trimmedThrough
    guard state.lastRead < trimmed else { return nil }
    return topic.history.viewThrough ?? (isSavedInView ? trimmed : nil)
  }

  /// The oldest position that can be sent again.
  var firstAvailable: Position? { topic.history.first(after: topic.restoredThrough ?? .earliest) }

  /// The watermark, if nothing after it is missing although the log is trimmed: the region started empty a moment ago, a lane
  /// has brought it this far, and the view has the rest.
  func continuingInView(at watermark: Position?, of incarnation: UInt64?) -> Position? {
    guard let watermark, topic.history.viewThrough != nil else { return nil }
    let isRestored: Bool = watermark <= topic.restoredThrough ?? .earliest
    let isRebuilt: Bool = state.remote.incarnation != nil && state.remote.isNew(incarnation)
    return (isRestored ? refillID != nil : isRebuilt) ? watermark : nil
  }

  /// A region that has only some of the trimmed entries can hold keys whose deletions the view no longer has.
  func noteGapInView(after watermark: Position) {
    guard state.acknowledged == .earliest, chain.compactedThrough == nil, let end = unreadViewEnd, watermark < end,
      continuingInView(at: watermark, of: nil) == nil
    else { return }
    noteGap(after: watermark, through: end)
  }

  /// Prepares a read of the view. Returns false if the view was skipped instead.
  func enterView(through end: Position, on stream: OutboundStream) -> Bool {
    if topic.history.viewThrough != nil, stream.connection.linkCapabilities.contains(.compactedViews) {
      noteViewIsSent(through: end)
      return true
    }
    // Apache Pulsar and earlier releases would trim the entries, and deliver the removed messages of a batch as empty ones.
    let isGap: Bool = stream.mode == .watermark
    if isGap {
      fail(state.epoch, "reopening the stream to report a gap", isOfTopic: false)
      noteGap(after: state.acknowledged, through: end)
    }
    passView(through: end)
    return false
  }

  /// Whether the view must wait until the topic's record keeps out the releases that would skip the rest of it.
  func awaitsViewTransferRecord() -> Bool {
    if !isSavedInView { saveProperties() }
    guard isSavedInView, !topic.log.isViewTransferSaved else { return false }
    guard !isSavingViewTransfer else { return true }
    isSavingViewTransfer = true
    let log: TopicLog = topic.log
    eventLoop.makeFutureWithTask { try await log.saveViewTransfer() }.whenComplete { [weak self] result in
      guard let self else { return }
      isSavingViewTransfer = false
      if case .failure(let error) = result {
        logger.warning("failed to save the topic's record; retrying", metadata: ["reason": "\(error)"])
      }
      // Otherwise the next tick tries again.
      if log.isViewTransferSaved { pump() }
    }
    return true
  }

  func noteViewIsSent(through end: Position) {
    topic.marks.note(.compactedView, towards: link.remote)
    guard chain.compactedThrough != end else { return }
    chain.compactedThrough = end
    saveProperties()
    flushProperties()
  }

  /// Nothing more is to be sent up to a position that need not have an entry.
  func passView(through position: Position) {
    let head: LagState.Head = head
    let isHead: Bool = position == head.position
    let facts: ReplicatorState.EntryFacts = ReplicatorState.EntryFacts(
      position: position, bytes: 0, messages: 0, storedAtMs: WallClock.nowMs(),
      localMessages: isHead ? head.localMessages : 0, localBytes: isHead ? head.localBytes : 0)
    audit.passed(position)
    guard state.skip(facts) else { return }
    if !isHead { state.lag.forget() }
    perform([.markDelete(position)])
  }

  private func noteGap(after: Position, through end: Position) {
    state.noteGap(ReplicationGap(from: after, through: end, recordedAtMs: WallClock.nowMs(), reason: .lost))
    record(after, end, .lost)
  }
}
