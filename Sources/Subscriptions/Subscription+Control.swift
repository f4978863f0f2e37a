import Compaction
import EventLoops
import TopicLog

/// Rare operations that wait for the log: can be called from anywhere.
extension Subscription {
  // MARK: Seek

  /// Makes `position` the next one to be delivered. Consumers are disconnected first; they come back by themselves.
  /// - Parameter ackSet: for a position within a batch: the messages of it that are to be delivered.
  package func seek(to position: Position, ackSet: [Int64]? = nil) async throws {
    if isDurable { try await requireOutcomes(before: position) }
    let target = try await eventLoop.submit { () throws -> Position in
      try self.beginReset()
      return self.resolve(position)
    }.get()
    try await finishReset(to: target, wanted: position, ackSet: ackSet)
  }

  /// Makes the first message stored at or after `timeMs` the next one; behind the last if there is none.
  package func seek(toTimeMs timeMs: Int64) async throws {
    try await eventLoop.submit { try self.beginReset() }.get()
    do {
      let found = try await log.findPosition { EntryTime.storedMs($0.payload) < timeMs }
      let compaction: TopicCompaction? = await eventLoop.perform { self.compacted?.compaction }
      let inView: Position? = try await compaction?.firstPosition { EntryTime.storedMs($0.payload) < timeMs }
      let target = try await eventLoop.submit {
        self.resolve(found.flatMap { self.log.isHeldBack(before: $0) ? nil : $0 } ?? .latest)
      }.get()
      try await finishReset(to: target, wanted: inView ?? target, ackSet: nil)
    } catch {
      try await eventLoop.submit { self.endReset() }.get()
      throw Self.translated(error)
    }
  }

  /// A reset to a message acknowledges all before it. Stopping earlier instead would repeat messages without saying so.
  private func requireOutcomes(before position: Position) async throws {
    do {
      guard await eventLoop.perform({ self.log.isHeldBack(before: position) && position <= self.log.lastConfirmed }),
        try await !log.awaitOutcomes(before: position)
      else { return }
    } catch {
      throw Self.translated(error)
    }
    throw SubscriptionError.notAllowed(
      "Cannot move subscription \(name) to \(position): an earlier message belongs to an open transaction. "
        + "Try again when the transaction has ended.")
  }

  private func beginReset() throws(SubscriptionError) {
    switch state {
    case .open: state = .resetting
    case .resetting: throw .fenced(name)
    case .closed: throw .closed(name)
    }
    disconnectAll(.seek)
  }

  /// - Parameter wanted: where to continue in the compacted view, which reaches further back than the log.
  private func finishReset(to position: Position, wanted: Position, ackSet: [Int64]?) async throws {
    do {
      await eventLoop.perform {
        let before: Position = self.cursor.markDelete
        self.cursor.rewind(to: position)
        self.cursor.undoTruncation()
        self.forgetIntents()
        self.forgetDroppedChunks()
        CompactedStart.set(CompactedStart.position(for: .at(wanted), in: self.log), of: self.cursor)
        self.replica?.wasReset(nowMs: self.wallClockMs(), markDeleteBefore: before)
      }
      try await cursor.flush()
      try await eventLoop.submit {
        if let ackSet, !ackSet.isEmpty { _ = self.cursor.acknowledge(position, batchAckSet: ackSet, batchSize: nil) }
        self.endReset()
      }.get()
    } catch {
      try await eventLoop.submit { self.endReset() }.get()
      throw Self.translated(error)
    }
  }

  private func endReset() {
    guard state == .resetting else { return }
    state = .open
    rewind()
    guard !isDurable else { return }
    // A reader that does not come back after its seek must not leave the subscription behind.
    eventLoop.scheduleTask(in: Self.reconnectGrace) { [weak self] in
      guard let self, state == .open, consumers.isEmpty else { return }
      onLastConsumerLeft?(self)
    }
  }

  /// Turns "earliest" and "latest" into places of this log.
  private func resolve(_ position: Position) -> Position {
    if position.ledgerID < 0 { return log.firstPosition ?? log.position(after: log.lastConfirmed) }
    if position > log.lastConfirmed { return log.position(after: max(log.lastVisible, cursor.markDelete)) }
    return position.entryID < 0 ? Position(ledgerID: position.ledgerID, entryID: 0) : position
  }

  // MARK: Skip, expire, peek

  /// Acknowledges everything that is in the log now, up to the first undecided message.
  package func skipAll() async throws {
    try await eventLoop.submit {
      try self.requireOpen()
      let before = self.cursor.markDelete
      self.cursor.acknowledgeCumulative(self.log.lastVisible)
      self.chunkWatch.moved(nowMs: self.wallClockMs())
      CompactedStart.set(nil, of: self.cursor)
      if self.activeCompacted != nil { self.rewind() }
      self.replica?.skipped(markDeleteBefore: before)
      self.cursorAdvanced(from: before)
    }.get()
    try await flushCursor()
  }

  /// Acknowledges the first `count` unacknowledged entries.
  /// - Returns: how many there were.
  @discardableResult
  package func skip(_ count: Int) async throws -> Int {
    try await eventLoop.submit { try self.requireNextInLog() }.get()
    let (position, skipped) = try await unacknowledgedMessage(number: count)
    guard let position else { return 0 }
    try await advance(to: position)
    return skipped
  }

  /// Acknowledges entries for a backlog quota, up to the first undecided message. Other regions keep their copies. On the loop.
  /// - Returns: the number of entries with messages that were evicted.
  package func evict(through last: Position) -> Int64 { state == .open ? drop(through: last) : 0 }

  private func drop(through last: Position) -> Int64 {
    let (before, border): (Position, Position) = (cursor.markDelete, min(last, log.lastVisible))
    guard border > before else { return 0 }
    let backlog: Int64 = cursor.messageBacklog.entries
    cursor.acknowledgeCumulative(border)
    chunkWatch.moved(nowMs: wallClockMs())
    replica?.expired(after: before, through: min(border, cursor.markDelete))
    let dropped: Int64 = max(0, backlog - cursor.messageBacklog.entries)
    cursorAdvanced(from: before)
    return dropped
  }

  /// Acknowledges messages stored before `cutoffMs`.
  /// - Returns: the number of entries that expired.
  @discardableResult
  package func expireMessages(storedBeforeMs cutoffMs: Int64) async throws -> Int64 {
    let whole: Int64 = try await expireLedgers(closedBeforeMs: cutoffMs)
    let start: Position = await eventLoop.perform { self.cursor.markDelete }
    do {
      let border: Position? = try await log.lastPosition(after: start, storedBeforeMs: cutoffMs) {
        EntryTime.storedMs($0.payload)
      }
      return try await whole + expire { _ in border }
    } catch {
      throw Self.translated(error)
    }
  }

  /// Acknowledges the ledgers that were closed before `cutoffMs`, without reading them.
  /// - Returns: the number of entries that expired.
  @discardableResult
  package func expireLedgers(closedBeforeMs cutoffMs: Int64) async throws -> Int64 {
    try await expire { $0.lastPosition(closedBeforeMs: cutoffMs) }
  }

  /// Acknowledges everything up to a position, with `isExcluded` what is before it.
  /// - Returns: the number of entries that expired.
  @discardableResult
  package func expireMessages(through position: Position, isExcluded: Bool) async throws -> Int64 {
    try await expire { log in
      let last = min(position, log.lastConfirmed)
      guard isExcluded, position <= log.lastConfirmed else { return last }
      return log.position(before: position)
    }
  }

  private func expire(through find: @escaping @Sendable (TopicLog) -> Position?) async throws -> Int64 {
    try await eventLoop.submit {
      try self.requireOpen()
      self.counters.lastExpireMs = self.wallClockMs()
      let expired: Int64 = find(self.log).map(self.drop) ?? 0
      if expired > 0 { self.counters.expired.record(messages: Int(expired), bytes: 0, now: .now()) }
      return expired
    }.get()
  }

  /// The `number`th unacknowledged entry, counted from 1; nil if there are fewer.
  package func peek(_ number: Int) async throws -> LogEntry? {
    let (position, found) = try await unacknowledgedMessage(number: number)
    guard let position, found == number else { return nil }
    let promise = eventLoop.makePromise(of: LogEntry?.self)
    eventLoop.execute {
      self.log.readVisible(from: position, maxEntries: 1, maxBytes: self.configuration.dispatcherMaxReadSizeBytes) {
        promise.completeWith($0.map(\.first).mapError { Self.translated($0) })
      }
    }
    return try await promise.futureResult.get()
  }

  /// As ``unacknowledged(number:)``, without counting the records and aborted messages of transactions.
  private func unacknowledgedMessage(number: Int) async throws -> (Position?, Int) {
    guard number > 0, await eventLoop.perform({ self.log.hidesEntries && self.state == .open }) else {
      return try await unacknowledged(number: number)
    }
    do {
      return try await VisibleMessages(of: log).first(number, unacknowledgedBy: cursor)
    } catch {
      throw Self.translated(error)
    }
  }

  /// Walks to the `number`th unacknowledged entry, in steps that leave the loop to others.
  /// - Returns: it, or the last one if there are fewer, and how many were passed.
  private func unacknowledged(number: Int) async throws -> (Position?, Int) {
    let stepsInOneGo = 10_000
    var last: Position?
    var found = 0
    var from: Position?
    while found < number {
      let (start, count, previous) = (from, found, last)
      let step = try await eventLoop.submit { () throws -> (Position?, Position?, Int) in
        try self.requireOpen()
        var (last, found) = (previous, count)
        var position = start ?? self.log.position(after: self.cursor.markDelete)
        let end: Position = self.log.lastVisible
        for _ in 0..<stepsInOneGo {
          guard position <= end else { return (nil, last, found) }
          if !self.cursor.isAcknowledged(position) {
            last = position
            found += 1
            if found == number { return (nil, last, found) }
          }
          position = self.log.position(after: position)
        }
        return (position, last, found)
      }.get()
      (from, last, found) = step
      if from == nil { break }
    }
    return (last, found)
  }

  private func advance(to position: Position) async throws {
    try await eventLoop.submit {
      try self.requireOpen()
      let before = self.cursor.markDelete
      self.cursor.acknowledgeCumulative(position)
      self.chunkWatch.moved(nowMs: self.wallClockMs())
      self.replica?.skipped(markDeleteBefore: before)
      self.cursorAdvanced(from: before)
    }.get()
    try await flushCursor()
  }

  private func flushCursor() async throws {
    guard isDurable else { return }
    do { try await cursor.flush() } catch { throw Self.translated(error) }
  }

  // MARK: The end

  /// Whether nothing is left to deliver, from the log or from the compacted view. On the loop.
  package var isCaughtUp: Bool {
    state != .resetting && cursor.backlogEntries == 0 && CompactedStart.position(of: cursor) == nil
  }

  /// Deletes the subscription at the request of a consumer, whose session answers it.
  /// - Parameter force: disconnects other consumers; without it they are a reason to refuse.
  /// - Throws: `notAllowed` if there are other consumers, or the consumer is not one of this subscription.
  package func unsubscribe(
    _ consumer: SubscriptionConsumer, force: Bool = false, record: @Sendable () async throws -> Void = {}
  )
    async throws
  {
    try await eventLoop.submit {
      guard self.roster[consumer.key] === consumer else {
        throw SubscriptionError.notAllowed("The consumer is not connected to subscription \(self.name).")
      }
      guard self.consumers.count == 1 || force else {
        throw SubscriptionError.notAllowed(
          "Subscription \(self.name) has \(self.consumers.count) consumers: close the other consumers first.")
      }
      try self.requireOpen()
      _ = self.detach(consumer)
      self.state = .resetting
      self.disconnectAll(.subscriptionDeleted)
    }.get()
    try await deleteCursor(after: record)
  }

  /// Deletes the subscription.
  /// - Parameter force: disconnects consumers; without it they are a reason to refuse.
  /// - Throws: `consumerBusy`, or `storage` if the cursor could not be deleted: then nothing changed, except that
  ///   consumers are gone.
  package func delete(force: Bool, record: @Sendable () async throws -> Void = {}) async throws {
    try await eventLoop.submit {
      guard self.consumers.isEmpty || force else {
        throw SubscriptionError.consumerBusy("Subscription has active connected consumers: \(self.name)")
      }
      guard self.state != .closed else { throw SubscriptionError.closed(self.name) }
      self.state = .resetting
      self.disconnectAll(.subscriptionDeleted)
    }.get()
    try await deleteCursor(after: record)
  }

  /// - Parameter record: saves the deletion for other regions.
  private func deleteCursor(after record: @Sendable () async throws -> Void) async throws {
    do {
      try await record()
      try await log.deleteCursor(cursor)
    } catch TopicLogError.noSuchCursor {
      // Deleted before, perhaps by an attempt whose answer was lost.
    } catch {
      try await eventLoop.submit { self.endReset() }.get()
      throw Self.translated(error)
    }
    try await eventLoop.submit { self.close(.subscriptionDeleted) }.get()
  }

  private func requireOpen() throws(SubscriptionError) {
    switch state {
    case .open: return
    case .resetting: throw .fenced(name)
    case .closed: throw .closed(name)
    }
  }

  static func translated(_ error: any Error) -> SubscriptionError {
    if let error = error as? SubscriptionError { return error }
    return .storage("\(error)")
  }
}
