import EventLoops
import TopicLog

/// Acknowledgements. Ids come from clients: they may be unknown, repeated, beyond the end, or negative.
extension Subscription {
  package func acknowledge(_ consumer: SubscriptionConsumer, _ ids: [Acknowledgement]) -> SubscriptionError? {
    let before = cursor.markDelete
    let hadToWait = usesShared && (shared.isBlockedOnUnacked || !shared.replay.isEmpty)
    let wasBlocked = usesShared && shared.member(consumer.key)?.isBlocked ?? false
    if chunkWatch.isHolding {
      for id in ids { chunkWatch.acknowledged(id.position) }
    }
    var (messages, start) = (0, 0)
    while start < ids.count {
      let run = start..<ids.endOfRun(from: start)
      if run.count > 1, cursor.acknowledgeNext(run.count, from: ids[start].position) {
        for index in run { messages += completed(ids[index].position, messages: ids[index].batchSize) }
      } else {
        for id in ids[run] where isPlausible(id.position) { messages += acknowledgeOne(id) }
      }
      start = run.upperBound
    }
    replica?.acknowledged(markDeleteBefore: before, isCumulative: false)
    if let compacted, compacted.isActive || consumer.options.wantsCompacted {
      for id in ids where mayBeInView(id.position) {
        compacted.acknowledge(id, isCumulative: false)
        replica?.tableAcknowledged(id.position)
      }
      settleCompacted()
    }
    guard messages > 0 else { return nil }
    countAcknowledged(messages, by: consumer, markDeleteBefore: before)
    // A dispatch costs more than an acknowledgement: only when something may have been waiting for it.
    if usesShared, hadToWait || wasBlocked { dispatch() }
    if isTerminated { checkEndOfTopic() }
    return nil
  }

  package func acknowledgeCumulative(_ consumer: SubscriptionConsumer, _ id: Acknowledgement) -> SubscriptionError? {
    guard let type, type.allowsCumulativeAcknowledgement else {
      return .notAllowed(
        "Subscription \(name) is \(type?.rawValue ?? "not in use"): its messages cannot be acknowledged cumulatively.")
    }
    if isPlausible(id.position) {
      // A consumer that has moved can still acknowledge a message of its previous region, and discard all of this one's.
      if !consumer.hasAcknowledgedCumulatively { consumer.hasAcknowledgedCumulatively = isOwn(id.position) }
      replica?.acknowledgedCumulatively(id.position, by: consumer)
    }
    if let compacted, compacted.isActive || consumer.options.wantsCompacted, mayBeInView(id.position) {
      compacted.acknowledge(id, isCumulative: true)
      replica?.tableAcknowledged(id.position)
    }
    defer { settleCompacted() }
    // An id that another region issued can fall between two ledgers of this log.
    guard isPlausible(id.position), replica == nil || log.contains(id.position) else { return nil }
    let before = cursor.markDelete
    cursor.acknowledgeCumulative(id.position, batchAckSet: id.effectiveAckSet, batchSize: id.batchSize)
    let after = cursor.markDelete
    if id.position > after { replica?.reporter.changed(blockOf: id.position) }
    replica?.acknowledged(markDeleteBefore: before, isCumulative: true)
    guard after != before else { return nil }
    let messages: Int = max(1, Int(log.messageCount(after: before, through: after)))
    countAcknowledged(messages, by: consumer, markDeleteBefore: before)
    if after >= readAhead.frontier {
      rewind()
      dispatch()
    }
    if isTerminated { checkEndOfTopic() }
    return nil
  }

  /// - Returns: the messages that were acknowledged by this.
  private func acknowledgeOne(_ id: Acknowledgement) -> Int {
    let ackSet = id.effectiveAckSet
    if let replica, id.position > cursor.markDelete, log.contains(id.position) {
      replica.reporter.changed(blockOf: id.position)
    }
    switch cursor.acknowledge(id.position, batchAckSet: ackSet, batchSize: id.batchSize) {
    case .entryComplete: return completed(id.position, messages: ackSet == nil ? id.batchSize : nil)
    case .partial:
      guard usesShared, let remaining = cursor.remainingBatchBits(id.position) else { return 1 }
      return shared.partlyAcknowledged(id.position, remaining: remaining.setBits)
    case .alreadyAcknowledged:
      // The cursor may know it from a skip or an expiry: nobody has to wait for it any longer.
      if usesShared { shared.acknowledged(id.position) }
      return 0
    }
  }

  /// The cursor has taken the last of an entry; `messages` is what its client says that this stood for.
  /// - Returns: the messages that were acknowledged by this.
  @inline(__always)
  private func completed(_ position: Position, messages: Int?) -> Int {
    usesShared ? shared.acknowledged(position).map { Int($0.messages) } ?? 1 : max(1, messages ?? 1)
  }

  /// Readers send entry -1 for "nothing before the first entry"; ids beyond the end were never handed out.
  private func isPlausible(_ position: Position) -> Bool {
    position.ledgerID >= 0 && position.entryID >= 0 && position <= log.lastConfirmed
  }

  /// The ID of a trimmed entry cannot be told from one that another region issued, unless dispatch has passed it.
  private func mayBeInView(_ position: Position) -> Bool {
    isPlausible(position)
      && (replica == nil || log.contains(position) || activeCompacted != nil && position < readAhead.frontier)
  }

  /// Whether this region has issued the id. An entry of the compacted view may be gone from the log.
  private func isOwn(_ position: Position) -> Bool {
    let range: MessageIDLevel = MessageIDLevel(epoch: 0, ledgerID: position.ledgerID)
    return range == MessageIDLevel(epoch: 0, ledgerID: log.lastConfirmed.ledgerID) || log.contains(position)
  }

  private func countAcknowledged(_ messages: Int, by consumer: SubscriptionConsumer, markDeleteBefore: Position) {
    let now = NIODeadline.now()
    let nowMs = wallClockMs()
    consumer.counters.acknowledged.record(messages: messages, bytes: 0, now: now)
    consumer.counters.lastAckedMs = nowMs
    counters.acknowledged.record(messages: messages, bytes: 0, now: now)
    counters.lastAckedMs = nowMs
    guard cursor.markDelete != markDeleteBefore else { return }
    counters.lastMarkDeleteAdvancedMs = nowMs
    if activeCompacted == nil, compacted == nil || !consumer.options.wantsCompacted { leaveView(readsLog: true) }
  }

  /// A reader's next entries are about to be trimmed: it goes on with the first that is left.
  func overtaken(through last: Position) {
    if continuesInView(overtakenThrough: last) { return }
    let before = cursor.markDelete
    counters.trimmedUnread += log.messageCount(after: max(readAhead.frontier.preceding, before), through: last)
    cursor.acknowledgeCumulative(last)
    chunkWatch.moved(nowMs: wallClockMs())
    cursorAdvanced(from: before)
  }

  /// The cursor passed entries without their consumers: nothing of them is delivered any more.
  func cursorAdvanced(from before: Position) {
    guard cursor.markDelete != before else { return }
    counters.lastMarkDeleteAdvancedMs = wallClockMs()
    leaveView(readsLog: false)
    if usesShared { shared.acknowledgedThrough(cursor.markDelete) }
    if cursor.markDelete >= readAhead.frontier { readAhead.rewind(to: log.position(after: cursor.markDelete)) }
    if isTerminated { checkEndOfTopic() }
    dispatch()
  }
}

extension Acknowledgement {
  /// Clients send an empty set for a whole entry.
  var effectiveAckSet: [Int64]? { ackSet.flatMap { $0.isEmpty ? nil : $0 } }
}

extension [Acknowledgement] {
  /// Behind the ids from `start` on that name whole entries, one after the other; behind the first one at least.
  fileprivate func endOfRun(from start: Int) -> Int {
    var (end, next) = (start, self[start].position)
    while end < count, self[end].position == next, self[end].ackSet == nil, next.entryID < .max {
      end += 1
      next.entryID += 1
    }
    return Swift.max(end, start + 1)
  }
}
