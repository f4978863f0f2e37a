import Bytes
import Compaction
import EventLoops
import TopicLog

/// Exclusive and Failover subscriptions whose active consumer reads compacted.
extension Subscription {
  /// Call it before adding a consumer that asks for `readCompacted`, and before a seek by time. On the loop.
  package func useCompaction(_ compaction: TopicCompaction) {
    if compacted == nil { compacted = CompactedDelivery(compaction, cursor: cursor) }
  }

  /// The mark-delete position as a `readCompacted` consumer sees it.
  package var compactedMarkDelete: Position {
    guard let start: Position = CompactedStart.position(of: cursor) else { return markDelete }
    return min(markDelete, Position(ledgerID: start.ledgerID, entryID: max(0, start.entryID) - 1))
  }

  var activeCompacted: CompactedDelivery? { compacted?.isActive == true ? compacted : nil }

  /// Refuses to skip entries of the log while older ones in the view are unread: they would all be skipped too.
  func requireNextInLog() throws(SubscriptionError) {
    guard CompactedStart.position(of: cursor) != nil, activeConsumer?.options.wantsCompacted ?? consumers.isEmpty
    else { return }
    throw .notAllowed(
      "Cannot skip by count: subscription \(name) continues with messages that remain only in the compacted view. "
        + "Reset its cursor or clear its backlog instead.")
  }

  /// Reads again when the active consumer wants the other form of the topic.
  func followActiveConsumer(_ compacted: CompactedDelivery) {
    let isWanted: Bool = activeConsumer?.options.wantsCompacted ?? false
    compacted.reader.mayHaveValues =
      activeConsumer?.options.resumes == true || replica != nil && compacted.compaction.logEpoch > 0
    guard isWanted != compacted.isActive else { return }
    compacted.isActive = isWanted
    rewind()
  }

  func deliver(_ compacted: CompactedDelivery, to consumer: SubscriptionConsumer, budget: inout Int) {
    let filter: KeyHashFilter? = consumer.options.keyFilter
    var taken: Int = 0
    for (index, entry) in readAhead.waiting.prefix(budget).enumerated() {
      guard !limits.isOverdrawn else { break }
      let facts: EntryFacts = EntryFacts(entry.payload, needsKey: filter != nil)
      let remaining: [Int64]? = compacted.remainingBits(of: entry, messages: facts.messages)
      let messages: Int = remaining?.setBits ?? facts.messages
      let origin: OriginRun? = replica?.applyEarly(to: entry)
      if facts.isMarker || messages == 0 {
        if !facts.isMarker || replica?.pass(entry) != false { _ = cursor.acknowledge(entry.position) }
      } else if !compacted.isAcknowledged(entry.position), filter?.contains(facts.keyHash) != false {
        guard single.demand > 0, !compacted.isSavingRun else { break }
        if let origin, replica?.sendsToTable(origin, to: consumer.key) == false {
          saveRun()
          break
        }
        guard case .deliver = single.offer(messages: messages) else { break }
        if consumer.outgoing.isEmpty { touched.append(consumer) }
        readAhead.delivered(messages: messages)
        if facts.isChunk { watch(chunk: entry, facts) }
        if limits.isActive {
          limits.take(messages: messages, bytes: entry.payload.readableBytes - facts.brokerMetadataLength)
        }
        consumer.outgoing.ackSets[entry.position] = remaining
        consumer.outgoing.append(index, of: readAhead.waiting, facts, messages: messages)
        compacted.delivered(entry.position, remaining: remaining)
      }
      taken += 1
    }
    readAhead.removeFirst(taken)
    budget -= taken
    // If these entries were acknowledged earlier, no acknowledgement follows that would pass them.
    if taken > 0, !cursor.inView.isEmpty { settleCompacted() }
  }

  /// Holds delivery until the cursor is saved. Otherwise a crash would lose the only record that old values were repeated here.
  private func saveRun(retryIn delay: TimeAmount = .milliseconds(100)) {
    compacted?.isSavingRun = true
    Task(on: eventLoop) { [self] in
      do {
        try await cursor.flush()
        compacted?.isSavingRun = false
        dispatch()
      } catch {
        guard !isClosed else { return }
        logger.warning(
          "failed to save cursor before delivering to a readCompacted consumer; retrying in \(delay)",
          metadata: ["topic": "\(topic)", "subscription": "\(name)", "error": "\(error)"])
        eventLoop.scheduleTask(in: delay) { [weak self] () -> Void in
          self?.saveRun(retryIn: min(delay * 2, .seconds(5)))
        }
      }
    }
  }

  /// Hides the removed messages of a batch from a consumer of the log. Returns whether any message is left to deliver.
  func skipCompactedOut(of entry: LogEntry, messages: Int) -> Bool {
    guard let kept: [Int64] = CompactedBatch.checkedBits(of: entry.payload, messages: messages) else { return true }
    return cursor.acknowledge(entry.position, batchAckSet: kept, batchSize: messages) == .partial
  }

  /// A read found that the view has nothing more up to `horizon`.
  func reachedEnd(ofViewAt horizon: Position) {
    guard readAhead.next <= horizon else { return }
    readAhead.skip(to: log.position(after: horizon))
    settleCompacted()
    dispatch()
  }

  /// Acknowledges the entries that compaction removed between those that the consumer has acknowledged.
  func settleCompacted() {
    guard let compacted: CompactedDelivery = activeCompacted else { return }
    if compacted.settle(frontier: readAhead.frontier) { replica?.passedCompacted() }
    if isTerminated { checkEndOfTopic() }
  }

  /// Skips the entries that remain only in the view.
  func leaveView(readsLog: Bool) {
    guard CompactedStart.position(of: cursor) != nil else { return }
    CompactedStart.set(nil, of: cursor)
    replica?.leftView(readsLog: readsLog)
  }

  /// Whether a reader that trimming overtakes continues in the view.
  func continuesInView(overtakenThrough last: Position) -> Bool {
    // `isActive` is not set before the consumer's first permits.
    guard let compacted, activeConsumer?.options.wantsCompacted ?? consumers.isEmpty,
      last <= compacted.compaction.view.horizon
    else {
      return false
    }
    compacted.start = compacted.start ?? log.position(after: cursor.markDelete)
    return true
  }
}
