import Topics
import Compaction
import Catalog
import EventLoops
import PulsarWire
import Statistics
import Telemetry
import TopicLog

/// What happens between the remote's word that a stream is open and the first entry: where does it stand?
extension Replicator {
  /// The remote has nothing. If it had something in an earlier life, it gets all that is still here.
  func fill(_ stream: OutboundStream) {
    guard stream.mode == .watermark else { return begin(stream) }
    findOwed(by: stream.connection.peer?.incarnation, hasEntries: false).whenComplete { [weak self] result in
      guard let self, isOpening(stream.epoch), self.stream === stream else { return stream.close() }
      switch result {
      case .failure(let error): fail(stream.epoch, "failed to read the local log: \(error)")
      case .success(let owed): opened(stream, at: nil, owed: owed)
      }
    }
  }

  /// What the region is owed of the entries that it once had; nil if it has lost none that it needs.
  func findOwed(by incarnation: UInt64?, hasEntries: Bool) -> EventLoopFuture<ReplicatorState.Owed?> {
    guard !hasEntries else { return eventLoop.makeSucceededFuture(nil) }
    if refillID != nil, topic.localCounters.messages > 0, owesHistory || state.lastStored != nil { return history() }
    let isNew: Bool = state.remote.isNew(incarnation)
    guard state.lastStored != nil, !state.remote.wasIdle || state.remote.expectsCopy || isNew else {
      return eventLoop.makeSucceededFuture(nil)
    }
    // An operator who was told to delete the topic there wants it to be as it is here.
    guard !isNew, !state.isStuck else { return owedFromStart() }
    guard let inquiry = restoreInquiry else { return eventLoop.makeSucceededFuture(backlog(.deleted)) }
    return eventLoop.makeFutureWithTask { [topic, link] in
      try await inquiry.isRestored(link.remote, in: topic.name.namespace)
    }
    .flatMap { [self] in $0 ? history() : eventLoop.makeSucceededFuture(backlog(.deleted)) }
  }

  var restoreInquiry: (any RestoreInquiry)? {
    topic.name.namespace == CanaryName.namespace || topic.name.isSystemTopic ? nil : topic.restoreInquiry
  }

  private func owedFromStart() -> EventLoopFuture<ReplicatorState.Owed?> {
    switch topic.policies.applied.replicationStartPoint {
    case .earliest: return history()
    case .latest: return eventLoop.makeSucceededFuture(backlog(.startsAtLatest))
    case .time(let ms):
      return eventLoop.makeFutureWithTask { [topic] in try await topic.lastPosition(beforeStartTime: ms) }.flatMap {
        [self] last in
        guard let last, last >= topic.log.trimmedThrough else { return history() }
        return eventLoop.makeSucceededFuture(.entries(after: min(last, slowestCursorBehind ?? last)))
      }
    }
  }

  /// A relay also needs the entries that the regions behind it have not received.
  private func backlog(_ reason: ReplicationGap.Reason) -> ReplicatorState.Owed {
    slowestCursorBehind.map { .entries(after: $0, reason) } ?? .backlog(reason)
  }

  private func history() -> EventLoopFuture<ReplicatorState.Owed?> {
    let promise: EventLoopPromise<ReplicatorState.Owed?> = eventLoop.makePromise(of: ReplicatorState.Owed?.self)
    // Without a stream, a relay or a refill can still deliver the restored entries first.
    let hasRestored: Bool = stream != nil && topic.restoredThrough != nil
    guard topic.history.viewThrough == nil else {
      promise.succeed(.history(isWhole: !hasRestored))
      return promise.futureResult
    }
    topic.log.read(from: .earliest, maxEntries: 1, maxBytes: 1) { result in
      switch result {
      case .failure(let error): promise.fail(error)
      case .success(let entries):
        promise.succeed(
          .history(isWhole: !hasRestored && entries.first.flatMap(EntryFilter.countersBefore)?.messages == 0))
      }
    }
    return promise.futureResult
  }

  /// Applies the result of ``findOwed(by:hasEntries:)``, just before the state resumes.
  func prepareResuming(at watermark: Position?, owed: ReplicatorState.Owed?, of incarnation: UInt64?) {
    (following.orderID, following.resumedOrderID) = (refillID ?? 0, refillID)
    state.restoredThrough = topic.restoredThrough
    noteOrphaned(watermark)
    checkAdopted(against: watermark ?? .earliest, isResuming: true)
    defer { noteHistory(isEmpty: watermark == nil, incarnation: incarnation) }
    if let watermark { return noteGapInView(after: watermark) }
    if owed == nil { state.forgetStored() }
    if case .history? = owed, refillID != nil { state.oweHistory() }
  }

  /// Before a Pulsar cluster is sent its first entry, that is written down. So what it drops as a duplicate, because it
  /// remembers an earlier life of this region, is not taken for something that an earlier process sent.
  private func begin(_ stream: OutboundStream) {
    guard !state.remote.hasBegun, state.lastStored == nil else { return opened(stream, at: nil) }
    state.begin()
    saveProperties()
    flushProperties().whenComplete { [weak self] result in
      guard let self, isOpening(stream.epoch), self.stream === stream else { return stream.close() }
      switch result {
      case .failure(let error):
        state.beginWasNotSaved()
        fail(stream.epoch, "failed to save the cursor: \(error)")
      case .success: opened(stream, at: nil)
      }
    }
  }

  func opened(
    _ stream: OutboundStream, at watermark: Position?, owed: ReplicatorState.Owed? = .backlog(.deleted)
  ) {
    prepareResuming(at: watermark, owed: owed, of: stream.connection.peer?.incarnation)
    recreatesCopy = false
    notePeerCapability()
    if let watermark { state.noteSent(through: min(watermark, lastSentAnywhere)) }
    let inView: Position? = continuingInView(at: watermark, of: stream.connection.peer?.incarnation)
    stream.opened(at: watermark)
    audit.passed(watermark ?? .earliest)
    link.budget.observe(roundTrip: link.status.pathRoundTrip)
    logger.debug("replication stream opened", metadata: ["watermark": "\(watermark.map(\.description) ?? "none")"])
    perform(
      state.opened(
        epoch: stream.epoch, watermark: watermark, firstAvailable: firstAvailable,
        trimmed: inView ?? max(topic.log.trimmedThrough, topic.restoredThrough ?? .earliest),
        head: topic.log.lastConfirmed,
        keepsWatermark: stream.mode == .watermark,
        owed: owed ?? .backlog(.deleted), roundTrip: link.status.pathRoundTrip,
        incarnation: stream.connection.peer?.incarnation,
        gapDelivery: stream.gapDelivery, nowMs: WallClock.nowMs()))
    saveProperties()
    onConfirmation?()
    relay?.renewGrant()
    if state.stage.flow != nil { topic.subscriptionSync.streamOpened(to: link.remote) }
    if state.isStuck {
      topic.marks.note(.restore)
      logger.error("replication is stuck", metadata: ["reason": "\(state.reason)"])
    } else if state.stage.isBackingOff {
      noteFailure(state.reason)
    }
  }
}
