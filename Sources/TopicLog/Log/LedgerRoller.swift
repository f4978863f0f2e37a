import Bytes
import EventLoops
import Ledgers
import MetadataStore
import Queues
import Telemetry

/// Writes a log's entries: opens ledgers, rolls them over when they are full and replaces them when they fail.
///
/// It carries out what ``AppendPipeline`` decides. Confined to the log's loop.
final class LedgerRoller: @unchecked Sendable {
  private struct PendingAppend {
    /// What is not confirmed of the run.
    var rest: EntryRun
    var confirmed = 0
    let completion: TopicLog.RunCompletion
  }

  /// The ledger that is made ready before the current one is full.
  private enum Prepared {
    case none
    /// Created and in the topic's record, but its writer has not arrived yet.
    case listed(Int64)
    /// Created, and on its way into the topic's record.
    case listing(SegmentWriter)
    /// In the topic's record: entries in it count.
    case ready(SegmentWriter)

    var writer: SegmentWriter? {
      switch self {
      case .none, .listed: nil
      case .listing(let writer), .ready(let writer): writer
      }
    }
  }

  private unowned let log: TopicLog
  private var pipeline: AppendPipeline
  private var pending: Deque<PendingAppend> = []
  /// The appends that wait for metadata or for a new ledger; nil unless either is being written for them.
  private var held: [PendingAppend]?
  @Rare private var prerequisite: Task<Void, any Error>?
  private var needsSave: Bool = false
  /// Whether the next append must begin a ledger.
  private var needsLedger: Bool = false
  private var writer: SegmentWriter?
  private var writerOpenedAt = NIODeadline.now()
  /// The ledger that is rolled over whatever its size and age.
  private var endsEarly: Int64?
  /// Results of an earlier writer are told by its number.
  private var writerGeneration: UInt64 = 0
  private var writerCallback: ((Result<Int64, LedgerError>) -> Void)?
  /// Whether the writer has got no entry yet.
  private var isWriterNew = false
  private var isNotificationScheduled = false
  private var inFlightBytes: Int64 = 0
  /// Full ledgers that are being closed.
  private var retiring: [Int64: SegmentWriter] = [:]
  private var prepared = Prepared.none
  private var preparation: Task<Void, any Error>?
  private var prepareAgainAt = NIODeadline.uptimeNanoseconds(0)
  private var drainWaiters: [CheckedContinuation<Void, Never>] = []
  private var batchTime = NIODeadline.uptimeNanoseconds(0)
  private(set) var entriesAdded: Int64 = 0
  private(set) var lastLedgerCreatedMs: Int64 = 0
  private(set) var lastLedgerFailureMs: Int64 = 0
  @Rare private(set) var ledgerFailure: String?
  /// Why the last ledger that was written to failed.
  @Rare private var writerFailure: String?

  init(log: TopicLog) {
    self.log = log
    pipeline = AppendPipeline(maximumFailedLedgers: log.configuration.ledgerReplacementAttempts)
  }

  var phase: AppendPipeline.Phase { pipeline.phase }
  var queued: Int { pipeline.queued }
  var currentLedger: Int64? { writer?.id }
  /// The next ledger, which the topic's record must list before it is written.
  var preparedLedger: Int64? { if case .listed(let id) = prepared { id } else { prepared.writer?.id } }
  /// Whether this log has never begun to create a ledger that it could write to.
  var isUntouched: Bool { lastLedgerCreatedMs == 0 && preparation == nil }

  /// The writer of a ledger that may not be closed yet.
  func liveWriter(_ id: Int64) -> SegmentWriter? { writer?.id == id ? writer : retiring[id] }

  /// Refuses later appends. Those in flight continue.
  func refuse(_ error: TopicLogError) { pipeline.refuse(error) }

  /// The termination has drained the queue and closed the ledger, so the next append opens another.
  func resumeAfterTermination() {
    guard case .terminated? = pipeline.refusal else { return }
    pipeline = AppendPipeline(maximumFailedLedgers: log.configuration.ledgerReplacementAttempts)
  }

  /// Refuses later appends and fails those in flight.
  func stop(_ error: TopicLogError) { perform(pipeline.stop(error)) }

  /// Stops, and ignores whatever the current ledger still answers.
  func end(_ error: TopicLogError) {
    writer = nil
    writerGeneration += 1
    writerCallback = nil
    stop(error)
  }

  /// Condemns the next ledger, after waiting for it if it is being created.
  func dropPrepared() async {
    _ = await preparation?.result
    if let next = prepared.writer { log.record.condemn(next.id) }
    prepared = .none
  }

  /// Appends a run that is not empty. `completion` is called once, or part by part; each part lies in one ledger.
  func append(_ run: EntryRun, completion: @escaping TopicLog.RunCompletion) {
    log.eventLoop.assertInEventLoop()
    if needsLedger { hold() }
    guard held == nil else {
      held?.append(PendingAppend(rest: run, completion: completion))
      return
    }
    let action = pipeline.append(count: run.count)
    if case .refuse(let error) = action { return completion(0..<run.count, .failure(error)) }
    pending.append(PendingAppend(rest: run, completion: completion))
    perform(action)
  }

  /// Later appends are written only after the topic's record has been saved. If that fails, the log ends.
  func holdUntilRecordIsSaved() {
    needsSave = true
    hold()
  }

  func hold(until write: @escaping @Sendable () async throws -> Void) {
    prerequisite = Task(on: log.eventLoop) { [earlier = prerequisite] in
      try await earlier?.value
      try await write()
    }
    hold()
  }

  private func hold() {
    guard held == nil else { return }
    held = []
    log.spawn { await self.prepareAndRelease() }
  }

  private func prepareAndRelease() async {
    if needsLedger { await leaveLedger() }
    do {
      // A save that is under way may lack the latest reason to hold.
      while log.endReason == nil, needsSave || prerequisite != nil {
        if let write = prerequisite.take() { try await write.value }
        if exchange(&needsSave, with: false) { try await log.record.save() }
      }
    } catch {
      log.fail(error as? TopicLogError ?? .metadata(topic: log.name, reason: "\(error)"))
    }
    let waiting: [PendingAppend] = held ?? []
    held = nil
    for run in waiting { append(run.rest, completion: run.completion) }
  }

  private func perform(_ action: AppendPipeline.Action) {
    switch action {
    case .nothing, .refuse: break
    case .send(let count): sendWaiting(count)
    case .openLedger: log.spawn { await self.openWriter() }
    case .rollOver: takePrepared()
    case .closeFailedLedger: log.spawn { await self.closeFailedWriter() }
    case .failAll(let error): failPending(error)
    }
  }

  private func sendWaiting(_ count: Int) {
    guard let writer, let writerCallback else { return }
    var (first, entries) = (pending.count, 0)
    while entries < count {
      first -= 1
      entries += pending[first].rest.count
    }
    if isWriterNew, let named = log.firstHeader?(pending[first].rest.head(at: 0)) {
      pending[first].rest.replaceFirstHead(with: named)
    }
    isWriterNew = false
    // A writer answers in a later turn: the queue stays as it is meanwhile.
    for index in first..<pending.count {
      let run = pending[index].rest
      inFlightBytes += Int64(run.byteCount)
      writer.append(run, completion: writerCallback)
    }
  }

  private func failPending(_ error: TopicLogError) {
    let failed = pending
    pending = []
    // They must not be stored after the entries before them have failed.
    let waiting: [PendingAppend] = held ?? []
    held?.removeAll()
    inFlightBytes = 0
    for run in failed { run.completion(run.confirmed..<run.confirmed + run.rest.count, .failure(error)) }
    for run in waiting { run.completion(0..<run.rest.count, .failure(error)) }
    resumeDrainWaiters()
  }

  // MARK: Results

  private func makeCallback() -> (Result<Int64, LedgerError>) -> Void {
    let generation = writerGeneration
    return { [weak log] result in
      guard let log, log.roller.writerGeneration == generation else { return }
      switch result {
      case .success(let entryID): log.roller.confirm(entryID)
      case .failure(let error): log.roller.writerFailed(error)
      }
    }
  }

  private func confirm(_ entryID: Int64) {
    guard let last = log.chain.segments.last, (last.entries..<last.entries + Int64(pipeline.inFlight)).contains(entryID)
    else {
      // The ledger and this log disagree about where entries are: nothing more may be acknowledged.
      log.fail(.appendUndecided(topic: log.name, reason: "a ledger confirmed entry \(entryID) out of order"))
      return
    }
    confirmFirst(Int(entryID + 1 - last.entries))
  }

  /// The first entries in flight are stored.
  private func confirmFirst(_ entries: Int) {
    var left = entries
    while left > 0, let first = pending.popFirst() {
      let count = min(left, first.rest.count)
      let (run, indices) = (first.rest[0..<count], first.confirmed..<first.confirmed + count)
      if count < first.rest.count {
        pending.prepend(
          PendingAppend(
            rest: first.rest[count..<first.rest.count], confirmed: indices.upperBound, completion: first.completion))
      }
      left -= count
      inFlightBytes -= Int64(run.byteCount)
      let (position, length) = log.chain.confirm(size: run.byteCount, count: count)
      entriesAdded += Int64(count)
      if log.visibility != nil { log.noteRecords(in: run, at: position) }
      scheduleNotification()
      log.reader.cacheTail(run, at: position, length: length, now: batchTime)
      let action = pipeline.confirmed(count: count)
      first.completion(indices, .success(position))
      perform(action)
    }
    if pending.isEmpty { resumeDrainWaiters() }
  }

  /// One notification for everything that is confirmed before the loop gets to it.
  private func scheduleNotification() {
    guard !isNotificationScheduled else { return }
    isNotificationScheduled = true
    batchTime = .now()
    log.eventLoop.execute { [log] in log.roller.notify() }
  }

  private func notify() {
    isNotificationScheduled = false
    for listener in log.listeners.all { listener.call() }
    checkRollover()
  }

  private func resumeDrainWaiters() {
    let waiters = drainWaiters
    drainWaiters = []
    for waiter in waiters { waiter.resume() }
  }

  /// Returns when every append so far is confirmed or failed.
  func drained() async {
    guard !pending.isEmpty else { return }
    await withCheckedContinuation { drainWaiters.append($0) }
  }

  // MARK: Rolling over

  /// An idle topic creates no ledger for this.
  func endLedger() { needsLedger = writer != nil && !isWriterNew }

  private func leaveLedger() async {
    defer { needsLedger = false }
    var mayLeave: Bool { needsLedger && pipeline.phase == .writing && pipeline.refusal == nil && !log.isClosing }
    do {
      // The record names at most two ledgers that are not closed.
      while mayLeave, !retiring.isEmpty { try await pause(for: .milliseconds(5)) }
      if mayLeave { try await prepareLedger() }
      if mayLeave { perform(pipeline.rollOver()) }
    } catch {
      log.logger.warning(
        "failed to begin a new ledger; continuing in the current one",
        metadata: ["topic": "\(log.name)", "error": "\(error)"])
    }
  }

  func rollOver(ifAtLeast bytes: Int64) {
    guard let last = log.chain.segments.last, last.size >= bytes else { return }
    endsEarly = last.ledgerID
    checkRollover()
  }

  /// Prepares the next ledger, or goes over to it, if the current one is (nearly) full.
  func checkRollover() {
    guard pipeline.phase == .writing, !log.isClosing, log.endReason == nil, let last = log.chain.segments.last else {
      return
    }
    let age = NIODeadline.now() - writerOpenedAt
    var need = log.configuration.rollover.need(
      entries: last.entries + Int64(pipeline.inFlight), size: last.size + inFlightBytes,
      ageMs: age.nanoseconds / 1_000_000)
    if last.entries > 0, writer?.isOutgrown == true || last.ledgerID == endsEarly { need = .roll }
    switch (need, prepared) {
    case (.nothing, _), (.prepare, .ready), (_, .listing), (_, .listed): break
    case (.roll, .ready): perform(pipeline.rollOver())
    case (.prepare, .none), (.roll, .none):
      // The record names at most two ledgers that are not closed.
      guard preparation == nil, retiring.isEmpty, NIODeadline.now() >= prepareAgainAt else { return }
      log.spawn {
        do {
          try await self.prepareLedger()
          self.checkRollover()
        } catch {
          self.prepareAgainAt = .now() + .seconds(1)
          self.log.logger.warning(
            "failed to prepare the next ledger; retrying", metadata: ["topic": "\(self.log.name)", "error": "\(error)"])
        }
      }
    }
  }

  /// Returns when a ledger is created and named in the topic's record.
  private func prepareLedger() async throws {
    if case .ready = prepared { return }
    if let preparation { return try await preparation.value }
    let task = Task(on: log.eventLoop) { [log] in
      defer { log.roller.preparation = nil }
      try await log.roller.createListedLedger()
    }
    preparation = task
    try await task.value
  }

  /// Where the last append found no ledger that it could go to: returns when the next one will, or throws why it would not.
  func requireLedger() async throws {
    try await log.eventLoop.run {
      guard ledgerFailure != nil, pipeline.phase == .idle, log.endReason == nil else { return }
      try await prepareLedger()
    }
  }

  private func createListedLedger() async throws {
    let writer: SegmentWriter
    do {
      let options: LedgerOptions = log.ledgerOptions(log.configuration.ledgerOptions)
      writer = try await log.provider.create(options, on: log.eventLoop) { [log] ledger in
        await withTaskExecutorPreference(log.eventLoop) { await log.roller.list(ledger) }
      }
    } catch {
      lastLedgerFailureMs = WallClock.nowMs()
      ledgerFailure = "\(error)"
      throw error
    }
    do {
      if let endReason = log.endReason { throw endReason }
      guard mayFollow(writer.id) else {
        throw TopicLogError.metadata(
          topic: log.name, reason: "the new ledger id \(writer.id) is not greater than the previous ledger ids")
      }
      if preparedLedger != writer.id {
        try await log.registry.saveNewCursors()
        prepared = .listing(writer)
        try await log.record.save()
      }
      if let endReason = log.endReason { throw endReason }
    } catch {
      prepared = .none
      lastLedgerFailureMs = WallClock.nowMs()
      ledgerFailure = "\(error)"
      log.trimmer.discard(writer.id)
      throw error
    }
    prepared = .ready(writer)
    lastLedgerCreatedMs = WallClock.nowMs()
    ledgerFailure = nil
  }

  private func mayFollow(_ id: Int64) -> Bool {
    id > max(log.chain.segments.last?.ledgerID ?? -1, log.chain.lastConfirmed.ledgerID)
  }

  /// Creates a ledger and lists it in one transaction.
  private func list(_ ledger: LedgerChange) async -> MetadataVersion? {
    guard mayFollow(ledger.id) else { return nil }
    return await JointSave(log: log).create(ledger) { prepared = .listed(ledger.id) }
  }

  /// Makes the prepared ledger the one that is written; every entry of the one before is confirmed.
  private func takePrepared() {
    guard case .ready(let next) = prepared else { return }
    prepared = .none
    if let old = writer {
      retiring[old.id] = old
      log.spawn { await self.closeRetired(old) }
    }
    log.chain.append(.init(ledgerID: next.id, createdAtMs: WallClock.nowMs()))
    writer = next
    isWriterNew = true
    needsLedger = false
    writerGeneration += 1
    writerOpenedAt = .now()
    writerCallback = makeCallback()
    log.startMaintenance()
    perform(pipeline.ledgerOpened())
  }

  /// Closes a full ledger and records that it is closed.
  private func closeRetired(_ old: SegmentWriter) async {
    for attempt in 0..<log.configuration.ledgerReplacementAttempts {
      do {
        try await log.backoff(attempt)
        guard let (entries, _) = try await settle(old) else { return }
        guard entries == log.chain.segment(old.id)?.entries else {
          return log.fail(
            .appendUndecided(topic: log.name, reason: "ledger \(old.id) was closed with \(entries) entries"))
        }
        log.chain.markClosed(old.id, atMs: WallClock.nowMs())
        try await log.record.save()
        break
      } catch {
        log.logger.warning(
          "failed to close a ledger that is full; retrying", metadata: ["ledger": "\(old.id)", "error": "\(error)"])
      }
    }
    // If it is still open now, the next owner of the topic closes it.
    retiring[old.id] = nil
    checkRollover()
    log.trimmer.trimSoon()
    log.offloadSoon()
  }

  // MARK: Opening and replacing

  private func openWriter() async {
    var lastError: (any Error)?
    // While one ledger after the other fails, the next ones take their time.
    let setbacks = max(0, pipeline.failedLedgers - 1)
    for attempt in 0..<max(1, log.configuration.ledgerReplacementAttempts) {
      do {
        try await log.backoff(max(attempt, min(attempt + setbacks, 5)))
        try await prepareLedger()
        guard pipeline.phase == .opening else { return }
        return takePrepared()
      } catch {
        lastError = error
        guard log.endReason == nil else { return }
        log.logger.warning("failed to open ledger; retrying", metadata: ["topic": "\(log.name)", "error": "\(error)"])
      }
    }
    perform(
      pipeline.openingFailed(.noWritableLedger(topic: log.name, reason: lastError.map { "\($0)" } ?? "unknown")))
  }

  private func writerFailed(_ error: LedgerError) {
    writerGeneration += 1
    writerCallback = nil
    writerFailure = "\(error)"
    log.logger.warning(
      "ledger failed; replacing it",
      metadata: ["topic": "\(log.name)", "ledger": "\(writer?.id ?? -1)", "error": "\(error)"])
    perform(pipeline.ledgerFailed())
  }

  /// Closes the failed ledger for good, so that what it does not hold can be sent to another one.
  private func closeFailedWriter() async {
    guard let failed = writer else { return }
    var lastError: (any Error)?
    for attempt in 0..<max(1, log.configuration.ledgerReplacementAttempts) {
      do {
        try await log.backoff(attempt)
        guard let (entries, _) = try await settle(failed), pipeline.phase == .replacing else { return }
        let known = log.chain.segment(failed.id)?.entries ?? 0
        guard entries >= known, entries - known <= Int64(pipeline.inFlight) else {
          return log.fail(
            .appendUndecided(topic: log.name, reason: "ledger \(failed.id) was closed with \(entries) entries"))
        }
        // Stored, although the answer was lost.
        confirmFirst(Int(entries - known))
        log.chain.markClosed(failed.id, atMs: WallClock.nowMs())
        if log.chain.segment(failed.id)?.entries == 0 {
          log.chain.removeEmpty(failed.id)
          log.record.condemn(failed.id)
        }
        writer = nil
        inFlightBytes = 0
        perform(
          pipeline.failedLedgerClosed(
            error: .noWritableLedger(
              topic: log.name, reason: "writes to several new ledgers failed in a row: \(writerFailure ?? "")")))
        if pending.isEmpty { resumeDrainWaiters() }
        return
      } catch {
        lastError = error
        log.logger.warning(
          "failed to close the failed ledger; retrying", metadata: ["ledger": "\(failed.id)", "error": "\(error)"])
      }
    }
    log.fail(.appendUndecided(topic: log.name, reason: lastError.map { "\($0)" } ?? "the ledger could not be closed"))
  }

  /// Closes a ledger for good and returns what it holds; nil if the topic is no longer ours (the log has ended then).
  private func settle(_ writer: SegmentWriter, jointly: LedgerChange.Committer? = nil) async throws -> (
    entries: Int64, length: Int64
  )? {
    do {
      let closed = try await writer.close(jointly: jointly)
      return (closed.lastEntry + 1, closed.length)
    } catch {
      guard log.endReason == nil, try await log.record.confirmOwnership() else { return nil }
      let reader = try await log.provider.recover(writer.id, on: log.eventLoop)
      defer { reader.close() }
      return (reader.lastEntry + 1, reader.length)
    }
  }

  /// Closes the ledger that is written, and lets go of the prepared one. Nothing is in flight.
  /// - Parameter jointly: is offered the write that closes the last ledger.
  func closeWriters(jointly: LedgerChange.Committer? = nil) async throws {
    await dropPrepared()
    for (id, old) in retiring where log.chain.segment(id)?.closedAtMs == 0 {
      if let (_, _) = try await settle(old) { log.chain.markClosed(id, atMs: WallClock.nowMs()) }
    }
    guard let last = writer else { return }
    writer = nil
    writerGeneration += 1
    writerCallback = nil
    retiring[last.id] = last
    defer { retiring[last.id] = nil }
    guard let (entries, _) = try await settle(last, jointly: jointly) else {
      throw log.endReason ?? .closed(topic: log.name)
    }
    guard entries == log.chain.segment(last.id)?.entries else { return }
    log.chain.markClosed(last.id, atMs: WallClock.nowMs())
    if entries == 0 {
      log.chain.removeEmpty(last.id)
      log.record.condemn(last.id)
    }
  }
}
