import EventLoops
import Telemetry

/// The one worker that changes the index: it moves entries from the write cache to the entry logs, writes checkpoints, deletes
/// ledgers, and puts what compaction copied in its place. Everything but `submit` and `close` belongs to its thread.
final class Flusher: StorageWorker, @unchecked Sendable {
  enum Command {
    case wake
    case checkpoint(@Sendable () -> Void)
    case delete([Int64], @Sendable () -> Void)
    /// Forgets the entries of ledgers that other bookies hold.
    case vacate([Int64], @Sendable (Int) -> Void)
    /// Replaces locations by copies that are on disk.
    case move(CompactionMoves, @Sendable (Bool) -> Void)
    /// Forgets the logs in which nothing is alive; called with those whose files may be removed.
    case sweep(LogCheck, @Sendable ([UInt32]) -> Void)
    /// Notes how far verification is.
    case note(ScrubRecord)
    /// Ends the open entry logs, so that they can be collected.
    case seal(@Sendable () -> Void)
    case close(checkpoint: Bool)
  }

  let mailbox = Mailbox<Command>()
  let storage: BookieStorage
  let appender: EntryLogAppender
  private let interval: TimeAmount
  private var due: NIODeadline
  private var retry: NIODeadline?
  /// Until when a flush waits for its gate.
  private var gated: NIODeadline?
  private var readsAtLastFlush: Int64 = 0
  var removals = Removals()
  /// Why the last flush that failed did.
  private(set) var lastFailure: BookieError?

  init(storage: BookieStorage) {
    self.storage = storage
    appender = EntryLogAppender(logs: storage.logs, sizeLimit: storage.configuration.entryLogSizeLimit)
    interval = TimeAmount(storage.configuration.flushInterval)
    due = storage.environment.now() + interval
  }

  func submit(_ command: Command) {
    guard !mailbox.push(command) else { return }
    switch command {
    case .checkpoint(let done), .seal(let done), .delete(_, let done): done()
    case .vacate(_, let done): done(0)
    case .sweep(_, let done): done([])
    case .move(_, let done): done(false)
    case .wake, .note, .close: break
    }
  }

  /// Tells it to end. Without a checkpoint the next start replays the journals.
  func close(checkpoint: Bool) {
    mailbox.push(.close(checkpoint: checkpoint))
    mailbox.close()
  }

  func turn() -> WorkerTurn {
    guard let commands = mailbox.take() else { return .ended }
    var isClosing = false
    var needsAll = false
    var finished: [@Sendable () -> Void] = []
    // Commands may keep coming: what is due must not wait for a pause between them.
    var mustFlush = storage.environment.now() >= min(due, retry ?? due, gated ?? due)
    for command in commands {
      switch command {
      case .wake: mustFlush = mustFlush || retry == nil
      case .checkpoint(let done):
        (mustFlush, needsAll) = (true, true)
        finished.append(done)
      case .delete(let ledgers, let done):
        remove(ledgers)
        finished.append(done)
      case .vacate(let ledgers, let done):
        let isWritten = storage.state.withLockedValue { state in
          state.job == nil && !ledgers.contains { state.cache.contains(ledgerID: $0) }
        }
        if !isWritten { retry = flushAll() }
        done(vacate(ledgers))
      case .move(let moves, let done): done(move(moves))
      case .sweep(let check, let done): done(sweep(check))
      case .note(let record): note(record)
      case .seal(let done):
        retry = flushAll()
        finishLogs()
        for journal in storage.journals { journal.bypassLogs?.releaseSealed() }
        done()
      case .close(let checkpoint):
        isClosing = true
        (mustFlush, needsAll) = (checkpoint, checkpoint)
      }
    }
    if mustFlush {
      gated = nil
      retry = needsAll ? flushAll() : flushUnlessGated()
      due = storage.environment.now() + interval
      // While this half was flushed the other one may have filled up.
      while retry == nil, gated == nil, storage.state.withLockedValue({ $0.cache.isActiveFull }) {
        retry = flushUnlessGated()
      }
    }
    if let retry = removals.retry, retry <= storage.environment.now() { finishRemovals() }
    finished.forEach { $0() }
    if isClosing {
      if mustFlush { finishLogs() }
      return .ended
    }
    if mustFlush || !commands.isEmpty { return .again }
    return .wait(until: [due, retry, gated, removals.retry].compactMap { $0 }.min())
  }

  /// Flushes all that was added until now: a flush that has been begun holds only the older half.
  private func flushAll() -> NIODeadline? {
    if storage.state.withLockedValue({ $0.job != nil }), let retry = flush() { return retry }
    return flush()
  }

  /// Flushes one half, or sets `gated`.
  private func flushUnlessGated() -> NIODeadline? {
    let gate: FlushGate? = storage.state.withLockedValue { state in
      if state.job == nil { _ = storage.beginFlush(&state) }
      return state.job?.gate
    }
    gated = gate?.closedUntil(now: storage.environment.now())
    return gated == nil ? flush() : nil
  }

  /// Flushes one half. Returns when to try again after a failure.
  func flush(synced: [JournalMark]? = nil) -> NIODeadline? {
    let job = storage.state.withLockedValue { state -> BookieStorage.FlushJob? in
      if state.job == nil { _ = storage.beginFlush(&state, synced: synced) }
      return state.job
    }
    guard let job else { return nil }
    let start = storage.environment.now()
    do {
      if let fault = storage.configuration.faults.beforeFlush { try fault() }
      let last = try write(job)
      if let marks = storage.finishFlush(lastEntries: last) {
        try CheckpointFile.write(marks, configuration: storage.configuration)
        if let marks = storage.state.withLockedValue({ $0.tracker.persisted() }) {
          for (journal, mark) in zip(storage.journals, marks) { try journal.release(before: mark) }
        }
      }
      let spent = (storage.environment.now() - start).nanoseconds
      storage.state.withLockedValue { $0.statistics.flushLatency.record(nanoseconds: spent) }
      return nil
    } catch {
      return failed(error)
    }
  }

  private func failed(_ error: BookieError) -> NIODeadline {
    lastFailure = error
    if case .index = error {
      // Whether the index took the change is not known for certain: nothing that it may name is taken back.
      appender.abandon()
    } else {
      appender.rollBack(isWhole: error.isOutOfSpace)
    }
    let now = storage.environment.now()
    let failure = storage.state.withLockedValue { state in
      state.statistics.failedFlushes += 1
      // Whichever directory it was: the index and the marks are in the first one, logs in any.
      if error.isOutOfSpace {
        for directory in storage.configuration.ledgerDirectories {
          BookieStorage.ranOut(directory, &state, storage.logs)
        }
      }
      return state.tracker.failed(now: now, isOutOfSpace: error.isOutOfSpace, isOfProcess: error.isOfProcess)
    }
    switch failure {
    case .retry(let at):
      storage.logger.error(
        error.isOutOfSpace
          ? "failed to flush write cache: disk is full; no data was lost, retrying"
          : "failed to flush write cache; retrying", metadata: ["error": "\(error)"])
      return at
    case .stop:
      let reason = LocationIndex.explained(error, storage.configuration)
      storage.onFailure("Flushing the write cache failed repeatedly: \(reason) Check the disk and restart.")
      return now + .seconds(1)
    }
  }

  /// Writes a half and the changed ledgers. Returns the last entry of each ledger in it.
  private func write(_ job: BookieStorage.FlushJob) throws(BookieError) -> [(ledgerID: Int64, entryID: Int64)] {
    let batch = LocationIndex.Batch()
    var pass = FlushPass(storage: storage, appender: appender, batch: batch)
    var ledgers: [Int64: LedgerFenceTable.Ledger] = [:]
    for item in job.dirty {
      // It may have been deleted since the swap, and must stay so.
      guard let known = storage.state.withLockedValue({ $0.table[item.id] }), !known.isDeleted else { continue }
      var ledger = item.ledger
      // Its entries may have been forgotten since the swap.
      ledger.lastFlushed = known.lastFlushed
      ledgers[item.id] = ledger
    }
    for id in job.half.sortedLedgers {
      let known = storage.state.withLockedValue { $0.table[id] }
      guard var ledger = known, !ledger.isDeleted else { continue }
      let items = job.half.items(of: id)
      try pass.append(items, of: id, from: job.half, flushedThrough: ledger.lastFlushed)
      guard let end = items.last?.entryID else { continue }
      ledger.lastFlushed = max(ledger.lastFlushed, end)
      ledgers[id] = ledger
      pass.last.append((id, end))
    }
    let before = storage.environment.now()
    if !pass.added.isEmpty {
      if pass.hasWritten { try appender.sync() }
      // A flush that is pressed finds memory sooner that the last one gave back. Readers need it more, if there are any.
      let (coming, reads) = storage.state.withLockedValue { ($0.cache.active.byteCount, $0.statistics.reads) }
      if exchange(&readsAtLastFlush, with: reads) == reads, coming > storage.configuration.writeCacheSize / 16 {
        appender.uncache()
        for (logID, range) in pass.bypassed.sorted(by: { $0.key < $1.key }) {
          // A log that cannot be opened now only stays in memory.
          try? storage.logs.reader(logID).uncache(range)
        }
      }
    }
    let synced = storage.environment.now()
    if let limbo = job.limbo { storage.index.put(limbo, batch) }
    storage.index.put(job.marks, batch)
    for (id, ledger) in ledgers { storage.index.put(ledger, id: id, batch) }
    let changed = storage.usage.changed(added: pass.added, garbage: pass.garbage)
    for (log, ledgers) in changed { storage.index.put(usage: ledgers, logID: log, batch) }
    try storage.index.write(batch)
    let written = storage.environment.now()
    appender.commit()
    for (log, ledgers) in changed { storage.usage.set(log, ledgers) }
    for (id, entries) in pass.replaced { storage.damage.remove(id, entries) }
    let bytes = Int64(job.half.byteCount)
    storage.state.withLockedValue { state in
      state.statistics.flushedBytes += bytes
      state.statistics.flushEntryLogLatency.record(nanoseconds: (synced - before).nanoseconds)
      state.statistics.flushIndexLatency.record(nanoseconds: (written - synced).nanoseconds)
    }
    return pass.last
  }

  private func finishLogs() {
    do {
      try appender.finish()
    } catch {
      storage.logger.warning("failed to write the trailer of the last entry log", metadata: ["error": "\(error)"])
    }
  }
}
