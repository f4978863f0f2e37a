import EventLoops
import Telemetry
import TopicLog

/// Waking up for delayed entries, and reading those again that did not fit in memory.
extension Subscription {
  func setDelayTimer() {
    guard let dueMs = shared.nextDueMs else { return }
    if let delayTimer, delayTimer.dueMs <= dueMs { return }
    delayTimer?.task.cancel()
    // The wall clock may be set meanwhile: it is asked again every second.
    let wait: Int64 = min(max(1, dueMs - wallClockMs()), 1_000)
    let task: Scheduled<Void> = eventLoop.scheduleTask(in: .milliseconds(wait)) { [weak self] () -> Void in
      guard let self else { return }
      delayTimer = nil
      if let next = shared.nextDueMs, next > wallClockMs() { setDelayTimer() } else { dispatch() }
    }
    delayTimer = (dueMs, task)
  }

  /// Starts the next read for the index of delayed entries, if it needs one. Other reads do not wait for it.
  func refillDelayed() {
    guard !isRefillingDelayed, !shared.delayed.isEmpty, let range = shared.delayedRangeToReread() else { return }
    isRefillingDelayed = true
    let (first, last): (Position, Position) = (range.lowerBound, range.upperBound)
    let remaining: Int = first.ledgerID == last.ledgerID ? Int(last.entryID - first.entryID) + 1 : .max
    log.readVisible(
      from: first, maxEntries: min(remaining, max(1, configuration.maxCatchUpReadBatchSize)),
      maxBytes: configuration.dispatcherMaxReadSizeBytes
    ) { [weak self] result in
      switch result {
      case .success(let entries): self?.refill(with: entries, from: first)
      case .failure(let error): self?.retryRefill(after: error)
      }
    }
  }

  private func refill(with entries: LogEntries, from first: Position) {
    let needsKey: Bool = shared.kind == .keyShared
    var delayed: [EntryDescription] = []
    for index in entries.indices where !cursor.isAcknowledged(entries.label(at: index).position) {
      let facts: EntryFacts = EntryFacts(index, of: entries, needsKey: needsKey)
      if facts.deliverAtMs > 0 { delayed.append(EntryDescription(index, of: entries, facts, messages: facts.messages)) }
    }
    shared.rereadDelayed(delayed, from: first, through: entries.last?.position ?? .latest)
    isRefillingDelayed = false
    // In a later turn of the loop, so that a long refill from the cache leaves time for other topics.
    scheduleRound()
  }

  private func retryRefill(after error: TopicLogError) {
    guard error.allowsAnotherRead, state != .closed else { return }
    logger.warning(
      "failed to read delayed entries for subscription; retrying in 5 seconds",
      metadata: ["topic": "\(topic)", "subscription": "\(name)", "error": "\(error)"])
    eventLoop.scheduleTask(in: .seconds(5)) { [weak self] in
      self?.isRefillingDelayed = false
      self?.dispatch()
    }
  }
}
