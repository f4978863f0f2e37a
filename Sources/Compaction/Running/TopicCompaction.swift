import Bytes
import EventLoops
import Telemetry
import TopicLog

/// The compaction of one loaded topic: its published view, and the run that makes the next one.
///
/// The log itself is never changed, so replicators and other subscriptions are unaffected. Confined to the log's loop:
/// call synchronous members there only. `async` members can be called from anywhere.
package final class TopicCompaction: @unchecked Sendable {
  package enum Status: Equatable, Sendable {
    case notRun
    case running
    case success
    case failed(String)
  }

  package let log: TopicLog
  /// Set if the stored state cannot be used. Reads and runs then fail until the view is discarded.
  private(set) var damage: CompactionError?
  package private(set) var lastFailureMs: Int64 = 0
  /// When ``check(threshold:)`` last found something due, or a run last failed.
  package private(set) var lastCheckMs: Int64 = 0

  let scanners: IdleScanners = IdleScanners()

  let lateMessages: LateMessageFilter = LateMessageFilter()

  private weak var host: (any CompactionHost)?
  private let configuration: CompactionConfiguration
  /// Limits how many topics of a broker are compacted at once, and with that the memory of their key tables.
  private let slots: FairLimit
  private var state: CompactionState = CompactionState()
  private var task: Task<Void, Never>?
  /// Whether an operator asked for the current run.
  private var isRequested: Bool = false
  private var isDiscarding: Bool = false
  private var isStopped: Bool = false
  private var failure: String?

  package init(
    log: TopicLog, configuration: CompactionConfiguration, slots: FairLimit, host: (any CompactionHost)? = nil
  ) {
    self.host = host
    self.log = log
    self.configuration = configuration
    self.slots = slots
    do {
      state = try CompactionState(attachment: cursor?.attachment)
      if let missing: Int64 = state.ledgerIDs.subtracting(log.sideLedgers.ids).min() {
        damage = .damaged("the topic's record does not list its ledger \(missing)")
      } else if state.run != nil, let cursor, cursor.markDelete < log.trimmedThrough {
        // The cursor's ledger was lost. Resuming would replace the view with one that lacks the trimmed messages.
        damage = .damaged("its state is older than the log, which is trimmed through \(log.trimmedThrough)")
      }
    } catch {
      damage = error
    }
  }

  // MARK: Questions

  package var view: CompactedView { state.view }
  package var order: CompactionOrder { configuration.order }
  package var logEpoch: Int { host?.logEpoch ?? 0 }
  /// Nil until the topic is compacted or has a threshold.
  package var cursor: TopicCursor? { log.cursors[CompactionCursor.name] }
  package var isRunning: Bool { task != nil || isRequested }
  /// Whether a run was interrupted, or left ledgers to delete.
  package var isUnfinished: Bool { state.run != nil || !unusedLedgers.isEmpty }

  package var status: Status {
    if isRunning { return .running }
    if let reason: String = damage?.description ?? failure { return .failed(reason) }
    return state.run != nil ? .running : state.lastSuccess == nil ? .notRun : .success
  }

  package var lastSuccess: (finishedAtMs: Int64, durationMs: Int64, removedMessages: Int64)? {
    state.lastSuccess.map { ($0.finishedAtMs, $0.durationMs, $0.removedMessages) }
  }

  /// The first entry of the view for which `isBefore` is false. It must be true for a prefix of the view.
  package func firstPosition(after isBefore: @Sendable (LogEntry) -> Bool) async throws -> Position? {
    try await withTaskExecutorPreference(log.eventLoop) {
      try await ViewScanner(view, in: log.sideLedgers).firstPosition(after: isBefore)
    }
  }

  // MARK: Commands

  /// Compacts everything that is visible in the log now. Returns when the request is durable: a new owner resumes it.
  /// A run that the broker started by itself is extended.
  package func request() async throws {
    try await withTaskExecutorPreference(log.eventLoop) {
      guard !isRequested, !isDiscarding else { throw CompactionError.inProgress }
      if let damage { throw damage }
      isRequested = true
      defer { start(threshold: 0) }
      try await begin()
    }
  }

  /// Does what is due: creates the cursor if there is a threshold, resumes an unfinished run, and begins one if the
  /// backlog exceeds the threshold.
  /// - Parameter threshold: in bytes; 0 for none.
  package func check(threshold: Int64) {
    guard !isRunning, !isDiscarding, damage == nil,
      isUnfinished || threshold > 0 && cursor?.backlogSize ?? .max > threshold
    else { return }
    // Creating the cursor does not delay the first run.
    if cursor != nil { lastCheckMs = WallClock.nowMs() }
    start(threshold: threshold)
  }

  /// Creates the cursor, so that no message is trimmed before it is compacted.
  package func retainLog() async throws {
    try await withTaskExecutorPreference(log.eventLoop) { try await openCursor() }
  }

  /// Returns when the current run has ended.
  package func finish() async {
    await log.eventLoop.perform { self.task }?.value
  }

  /// The topic is closing. The next owner continues from the last checkpoint.
  package func stop() {
    isStopped = true
    task?.cancel()
  }

  /// Deletes the view and the cursor.
  package func discard() async throws {
    try await withTaskExecutorPreference(log.eventLoop) {
      guard !isRunning, !isDiscarding else { throw CompactionError.inProgress }
      isDiscarding = true
      defer { isDiscarding = false }
      (state, damage, failure) = (CompactionState(), nil, nil)
      try await save()
      try await releaseUnusedLedgers()
      try await log.deleteCursor(CompactionCursor.name)
    }
  }

  // MARK: Running

  private var unusedLedgers: [Int64] { Set(log.sideLedgers.ids).subtracting(state.ledgerIDs).sorted() }

  private func start(threshold: Int64) {
    guard task == nil, !isStopped else { return }
    task = Task(on: log.eventLoop) { [self] in
      do {
        try await openCursor()
        if state.run == nil, threshold > 0, cursor?.backlogSize ?? 0 > threshold { try await begin() }
        var patience: TimeAmount = PassTurn.initialPatience
        repeat {
          try await releaseUnusedLedgers()
          patience = try await runPass(patience: patience)
        } while isUnfinished
        failure = nil
      } catch {
        fail(error)
      }
      (task, isRequested) = (nil, false)
    }
  }

  private func fail(_ error: any Error) {
    guard !isStopped else { return }
    (failure, lastFailureMs) = ("\(error)", WallClock.nowMs())
    lastCheckMs = lastFailureMs
    log.logger.warning(
      "failed to compact topic; retrying later", metadata: ["topic": "\(log.name)", "error": "\(error)"])
  }

  private func openCursor() async throws {
    guard cursor == nil else { return }
    var properties: [String: Int64] = [:]
    if log.trimmedThrough > .earliest { properties[.compactionBeganLate] = 1 }
    // Nobody reads through it: the tail cache need not wait.
    try await log.openCursor(CompactionCursor.name, initial: .earliest, properties: properties).isActive = false
  }

  private func begin() async throws {
    try await openCursor()
    // A pass reads the log twice and must find the same entries. The cursor is ahead of the view if a deletion of the view
    // was interrupted, or if it was an ordinary subscription in an earlier release.
    let isNew: Bool = state.run == nil
    if isNew { cursor?.rewind(to: view.horizon.successor) }
    state.request(through: log.lastVisible, nowMs: WallClock.nowMs())
    if isNew, order == .eventTime || host?.hasOtherRegions == true {
      let expired: Position = state.tombstones.begin(
        through: log.lastVisible, mayExpire: mayExpireTombstones,
        retentionMs: configuration.tombstoneRetention.components.seconds * 1000, nowMs: WallClock.nowMs())
      state.run?.tombstonesExpireThrough = expired
      state.run?.order = configuration.order
    }
    try await save()
  }

  /// A region cannot know that an older value exists nowhere else. One that is still on its way needs the tombstone to lose
  /// by epoch or event time, and a new region needs the tombstone if another origin still has the value.
  private var mayExpireTombstones: Bool {
    guard let host else { return true }
    let isNeeded: Bool = host.hasOtherRegions && (order == .eventTime || host.logEpoch > 0 || host.hasSeveralOrigins)
    return !isNeeded && host.areRegionsConnected
  }

  /// Returns the patience for the next pass.
  private func runPass(patience: TimeAmount) async throws -> TimeAmount {
    guard let target: Position = state.run?.target else { return patience }
    // After a reload, a pass would take the first undecided message for its end, and publish a view without the rest.
    if log.isHeldBack(before: target.successor), try await !log.awaitOutcomes(before: target.successor) {
      throw CompactionError.undecided
    }
    do {
      try await slots.withSlot(for: SlotOwner(path: log.name)) { slot in
        try await compact(PassTurn(log: log, slot: slot, patience: patience))
      }
    } catch let interruption as PassTurn.Yield {
      guard let read: Task<LogEntries, any Error> = interruption.stalledRead else { return patience }
      // If the read fails, so does the run. A store that is only slow gets more time, so that the run can finish.
      _ = try await read.value
      return min(patience + patience, .seconds(600))
    }
    return patience
  }

  private func compact(_ turn: PassTurn) async throws {
    try Task.checkCancellation()
    guard let run: CompactionState.Run = state.run else { return }
    guard run.base.horizon < run.target else {
      return try await advance(to: .init(view: run.base, rewrittenThrough: run.base.horizon), removedMessages: 0)
    }
    try await PassRunner(run, turn: turn, configuration, hasSeveralOrigins: host?.hasSeveralOrigins == true)
      .run(checkpoint: advance)
  }

  private func advance(to draft: CompactionState.Draft, removedMessages: Int64) async throws {
    // Readers switch before the save: a save that seems to fail may still take effect and let the log be trimmed.
    state.advance(to: draft, removedMessages: removedMessages, nowMs: WallClock.nowMs())
    try await save()
    guard state.run == nil else { return }
    lateMessages.forget(through: view.horizon)
    log.logger.info(
      "compacted topic",
      metadata: ["topic": "\(log.name)", "horizon": "\(view.horizon)", "entries": "\(view.entries)"])
  }

  private func save() async throws {
    guard let cursor else { throw TopicLogError.noSuchCursor(topic: log.name, cursor: CompactionCursor.name) }
    // The state refers to ledgers that a new owner deletes unless it knows them.
    cursor.requireLedger()
    cursor.properties[.viewLedger] = view.segments.first?.ledgerID
    cursor.properties[.compactionUnfinished] = state.run == nil ? nil : 1
    try await cursor.setMarkDelete(view.horizon, attachment: state.encoded)
  }

  /// Never while a pass is writing: its ledger is not in the state yet.
  private func releaseUnusedLedgers() async throws {
    let unused: [Int64] = unusedLedgers
    guard !unused.isEmpty else { return }
    // An earlier save may have failed, and the stored state may still refer to them.
    try await save()
    try await log.sideLedgers.release(unused)
  }
}
