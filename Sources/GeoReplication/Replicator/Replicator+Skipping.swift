import Catalog
import EventLoops
import Telemetry
import TopicLog

/// An order to skip that is being carried out.
struct PendingSkip {
  var order: SkipOrder
  /// Gets the number of entries that were skipped, when that is durable.
  let promise: EventLoopPromise<Int>
}

extension Replicator {
  /// Passes over the next `count` entries that the region is owed. A new stream is opened for that, as only the region knows
  /// which one is next.
  func skip(_ count: Int, promise: EventLoopPromise<Int>) {
    eventLoop.assertInEventLoop()
    // One that is at rest owes nothing either.
    guard count > 0, state.acknowledged < topic.log.lastConfirmed else { return promise.succeed(0) }
    guard pendingSkip == nil else {
      return promise.fail(BrokerError(.conflict, "Messages to \(link.remote) are being skipped already"))
    }
    let status = link.status
    guard status.isUp, state.phase != .stopped else {
      return promise.fail(
        BrokerError(
          .notReady, "Nothing was skipped, as \(link.remote) cannot say what it has: \(status.reason + state.reason)"))
    }
    if state.phase == .streaming || state.phase == .waitingForSchema {
      fail(state.epoch, "an operator skips messages", isOfTopic: false)
    }
    pendingSkip = PendingSkip(order: SkipOrder(count, nowMs: WallClock.nowMs()), promise: promise)
    retryNow()
  }

  /// Carries the order out where no stream can be opened, as a Pulsar cluster has terminated the topic: what the region has is
  /// not known then, and what follows the cursor is passed over.
  func skipUnseen(_ epoch: UInt64, completion: @escaping () -> Void) {
    let log = topic.log
    guard state.acknowledged < log.lastConfirmed,
      let first = log.firstPosition(atOrAfter: log.position(after: state.acknowledged))
    else {
      finishSkipping(isAtEnd: true)
      return completion()
    }
    log.read(from: first, maxEntries: configuration.maxReadEntries, maxBytes: 4 << 20) { [weak self] result in
      guard let self, isOpening(epoch) else { return }
      guard case .success(let entries) = result, !entries.isEmpty else { return completion() }
      for entry in entries {
        guard case .skip(let facts) = decide(filter.judge(entry), entry) else { break }
        _ = state.skip(facts)
      }
      if let gap = pendingSkip?.order.gap { gaps.add(gap) }
      moveCursor(to: state.acknowledged)
      finishSkipping(isAtEnd: false)
      if pendingSkip == nil { completion() } else { skipUnseen(epoch, completion: completion) }
    }
  }

  /// What becomes of an entry after operators had their say.
  func decide(_ verdict: EntryFilter.Verdict, _ entry: LogEntry) -> EntryFilter.Verdict {
    guard pendingSkip != nil || gaps.count > 0 else { return verdict }
    let facts: ReplicatorState.EntryFacts
    switch verdict {
    case .skip: return verdict
    case .send(let known, _, _): facts = known
    case .blocked: facts = EntryFilter.place(of: entry)
    }
    if gaps.isSkipped(entry.position) { return .skip(facts) }
    let done = state.acknowledged
    return pendingSkip?.order.takes(entry.position, done: done) == true ? .skip(facts) : verdict
  }

  /// Answers the operator when the order is carried out, or when nothing is left to skip, and has the region told.
  func finishSkipping(isAtEnd: Bool) {
    guard let pending = pendingSkip, pending.order.left == 0 || isAtEnd else { return }
    pendingSkip = nil
    guard let gap = pending.order.gap else { return pending.promise.succeed(0) }
    let skipped = pending.order.skipped
    logger.warning(
      "an operator skipped messages that the remote region was owed",
      metadata: [
        "entries": "\(skipped)", "behind": "\(gap.fromLedgerId):\(gap.fromEntryId)",
        "through": "\(gap.throughLedgerId):\(gap.throughEntryId)",
      ])
    flushProperties().map { _ in skipped }.cascade(to: pending.promise)
    if let stream, stream.mode == .watermark {
      fail(stream.epoch, "a gap is being put on record there", isOfTopic: false)
    }
  }

  /// The stream ended before the order was carried out.
  func abandonSkip(_ reason: String) {
    guard let pending = pendingSkip else { return }
    pendingSkip = nil
    let skipped = pending.order.skipped
    let done = skipped == 0 ? "Nothing was skipped" : "Only \(skipped) entries were skipped"
    pending.promise.fail(BrokerError(.notReady, "\(done): \(reason)"))
  }
}
