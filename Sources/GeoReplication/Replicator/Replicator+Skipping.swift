import Compaction
import Catalog
import EventLoops
import Telemetry
import TopicLog

extension Replicator {
  /// Passes over the next `count` entries that the region is owed. A new stream is opened for that, as only the region knows
  /// which one is next.
  func skip(_ count: Int, through last: Position?, promise: EventLoopPromise<Int>) {
    eventLoop.assertInEventLoop()
    // One that is at rest owes nothing either.
    guard count > 0, state.acknowledged < last ?? topic.log.lastConfirmed else { return promise.succeed(0) }
    guard state.skipOrder == nil else {
      return promise.fail(BrokerError(.conflict, "Messages to \(link.remote) are already being skipped"))
    }
    if stream == nil, state.stage.purpose != nil, topic.policies.plan.indirectClusters.contains(link.remote) {
      state.beginSkip(SkipOrder(count, through: last, nowMs: WallClock.nowMs()))
      skipPromise = promise
      return skipUnseen(
        while: { self.skipPromise?.futureResult === promise.futureResult && self.state.stage.flow == nil },
        completion: { self.abandonSkip("failed to read the local log") })
    }
    let status = link.status
    guard status.isUp, state.stage.flow != nil || state.stage.purpose != nil else {
      let reason = status.isUp ? state.reason : status.reason
      return promise.fail(
        BrokerError(.notReady, "Cannot skip messages: region \(link.remote) is unreachable: \(reason)"))
    }
    if state.stage.flow != nil { fail(state.epoch, "reopening the stream to skip messages", isOfTopic: false) }
    state.beginSkip(SkipOrder(count, through: last, nowMs: WallClock.nowMs()))
    skipPromise = promise
    retryNow()
  }

  /// Carries the order out where no stream can be opened, because the region is reached through relays, or a Pulsar cluster
  /// has terminated the topic. What the region has is not known then, so the entries after the cursor are skipped.
  func skipUnseen(while isCurrent: @escaping () -> Bool, completion: @escaping () -> Void) {
    let log = topic.log
    guard state.acknowledged < log.lastConfirmed,
      let first = topic.history.first(after: state.acknowledged)
    else {
      finishSkipping(isAtEnd: true)
      return completion()
    }
    topic.history.read(from: first, maxEntries: configuration.maxReadEntries, maxBytes: 4 << 20, readAhead: true) {
      [weak self] result in
      guard let self, isCurrent() else { return }
      guard case .success(let entries) = result, !entries.isEmpty else { return completion() }
      chain.reading(from: first, entryBefore: topic.log.position(before:))
      for entry in entries {
        guard case .skip(let facts) = decide(filter.judge(entry), entry) else { break }
        audit.passed(facts.position)
        noteSkipped(entry, facts)
        _ = state.skip(facts)
      }
      moveCursor(to: state.acknowledged)
      finishSkipping(isAtEnd: false)
      if state.skipOrder == nil { completion() } else { skipUnseen(while: isCurrent, completion: completion) }
    }
  }

  /// What becomes of an entry after its transaction and operators had their say.
  func decide(_ filtered: EntryFilter.Verdict, _ entry: LogEntry) -> EntryFilter.Verdict {
    let verdict: EntryFilter.Verdict = applyWithdrawal(to: applyTransactionRule(to: filtered), entry)
    guard state.skipOrder != nil || state.remote.gaps.count > 0 else { return verdict }
    let facts: ReplicatorState.EntryFacts
    switch verdict {
    case .skip: return verdict
    case .send(let known, _, _), .held(let known): facts = known
    case .blocked: facts = EntryFilter.place(of: entry)
    }
    guard state.skipsByOrder(entry.position) else { return verdict }
    topic.marks.note(.gap, towards: link.remote)
    return .skip(facts)
  }

  /// Answers the operator when the order is complete or nothing is left to skip, and reports the gap to the region.
  func finishSkipping(isAtEnd: Bool) {
    guard let order = state.skipOrder, order.left == 0 || isAtEnd, let promise = skipPromise.take() else { return }
    let actions = state.endSkip()
    guard let gap = order.gap else { return promise.succeed(0) }
    let skipped = order.skipped
    logger.warning(
      "operator skipped messages in the replication backlog",
      metadata: [
        "entries": "\(skipped)", "after": "\(gap.fromLedgerId):\(gap.fromEntryId)",
        "through": "\(gap.throughLedgerId):\(gap.throughEntryId)",
      ])
    saveProperties()
    flushProperties().map { [self, saved = state.remote.gaps.records] _ in
      // Entries that leave after the answer carry a grant that has the skip.
      following.savedGaps = saved
      relay?.renewGrant()
      return skipped
    }.cascade(to: promise)
    relay?.schedule()
    perform(actions)
  }

  /// The stream ended before the order was complete. The next stream reports what was skipped.
  func abandonSkip(_ reason: String) {
    guard let order = state.skipOrder, let promise = skipPromise.take() else { return }
    let actions = state.endSkip()
    assert(actions.isEmpty, "an order is abandoned only while no stream is open")
    let done = order.skipped == 0 ? "Nothing was skipped" : "Only \(order.skipped) entries were skipped"
    promise.fail(BrokerError(.notReady, "\(done): \(reason)"))
  }
}
