import Bytes
import EventLoops
import MetadataStore
import Telemetry

/// A reader's place in a topic's log: what it acknowledged, saved so that a crash costs at most a redelivery.
///
/// Confined to the log's loop: call synchronous members there only. `async` members can be called from anywhere.
public final class TopicCursor: @unchecked Sendable {
  /// The cursor's name.
  public let name: String
  /// Whether the state survives the log.
  public var isDurable: Bool { store != nil }
  /// The log.
  public let log: TopicLog
  /// Where the cursor's user reads next, if it says so: entries before it leave the tail cache early.
  public var readPosition = Position.earliest
  /// Whether somebody reads through it. The tail cache does not wait for a cursor that is not active.
  public var isActive = true
  /// Whether the log's ``RecordIndex`` is saved with this cursor. The log must be replayed from here after it is opened.
  package var savesRecordIndex: Bool = false
  private var isSaveScheduled = false
  private var isStopped = false

  /// Called with the last entry of what is about to be trimmed, before it counts as acknowledged: only for a cursor that
  /// is not durable, since the others hold back what they need.
  public var onOvertaken: ((Position) -> Void)?

  /// Called when an acknowledgement has moved the mark-delete position. It must not change the cursor.
  @Rare package var onAdvance: (@Sendable () -> Void)?

  private var state: CursorState
  private let store: CursorStore?
  private lazy var rounds = store.map { store in
    SerialRounds(on: log.eventLoop) { [weak self] in try await self?.saveNow(in: store) }
  }
  private var savedGeneration: UInt64
  private var savedMarkDelete: Position

  init(name: String, log: TopicLog, state: CursorState, store: CursorStore?) {
    self.name = name
    self.log = log
    self.state = state
    self.store = store
    self.savedGeneration = state.generation
    self.savedMarkDelete = state.released
  }

  // MARK: Questions

  /// Everything up to here is acknowledged.
  public var markDelete: Position {
    log.eventLoop.assertInEventLoop()
    return state.markDelete
  }

  /// No entry up to here is needed, even after a crash: the saved mark-delete position, or the replication pin if that is earlier.
  public var safeMarkDelete: Position {
    log.eventLoop.assertInEventLoop()
    return isDurable ? min(savedMarkDelete, state.released) : state.markDelete
  }

  /// Entries that are not acknowledged.
  public var backlogEntries: Int64 {
    log.eventLoop.assertInEventLoop()
    return state.backlog(in: log.chain)
  }

  /// Bytes from the first entry that is not acknowledged to the end, those acknowledged in between included.
  public var backlogSize: Int64 {
    log.eventLoop.assertInEventLoop()
    guard let first = log.chain.first(after: state.markDelete) else { return 0 }
    return log.chain.size(from: first)
  }

  package var messageBacklog: MessageBacklog {
    log.eventLoop.assertInEventLoop()
    return state.messageBacklog(in: log.chain)
  }

  /// Where ``messageBacklog`` starts; nil if it is empty.
  package var firstMessage: Position? {
    log.eventLoop.assertInEventLoop()
    return state.firstMessage(in: log.chain)
  }

  /// Saved with the other acknowledgements, and forgotten by a reset.
  package var inView: ViewAcknowledgements { state.inView }

  package func editInView(_ edit: (inout ViewAcknowledgements) -> Void) {
    log.eventLoop.assertInEventLoop()
    state.editInView(edit)
    saveSoon()
  }

  /// How many ranges of entries are acknowledged beyond the mark-delete position.
  public var individuallyAcknowledgedRanges: Int {
    log.eventLoop.assertInEventLoop()
    return state.acknowledged.rangeCount
  }

  /// Entries that are acknowledged and would nevertheless be delivered again after a restart, as they were more ranges than
  /// are saved (``TopicLogConfiguration/maxUnackedRangesToPersist``).
  public private(set) var unsavedEntries: Int64 = 0

  /// Properties saved with the position.
  public var properties: [String: Int64] {
    get {
      log.eventLoop.assertInEventLoop()
      return state.properties
    }
    set {
      log.eventLoop.assertInEventLoop()
      state.setProperties(newValue)
      saveSoon()
    }
  }

  /// Changes the properties without copying them. The cursor is saved even if they stay the same, so use it when the cursor moves.
  package func editProperties(_ edit: (inout [String: Int64]) -> Void) {
    log.eventLoop.assertInEventLoop()
    state.editProperties(edit)
    saveSoon()
  }

  /// An opaque snapshot that is saved atomically with the mark-delete position.
  public var attachment: [UInt8]? {
    log.eventLoop.assertInEventLoop()
    return state.attachment
  }

  /// Saved atomically with the acknowledgements, within `markDeleteInterval`.
  package var replication: CursorReplication? {
    get {
      log.eventLoop.assertInEventLoop()
      return state.replication
    }
    set {
      log.eventLoop.assertInEventLoop()
      state.setReplication(newValue)
      saveSoon()
    }
  }

  /// The same for the state of a relay.
  package var relay: CursorReplication? {
    get {
      log.eventLoop.assertInEventLoop()
      return state.relay
    }
    set {
      log.eventLoop.assertInEventLoop()
      state.setRelay(newValue)
      saveSoon()
    }
  }

  /// The first entry at or after `position` that is acknowledged, wholly or in part, beyond the mark-delete position.
  package func firstIndividualAcknowledgement(atOrAfter position: Position) -> Position? {
    log.eventLoop.assertInEventLoop()
    return [state.acknowledged.first(atOrAfter: position), state.partial.first(atOrAfter: position)]
      .compactMap { $0 }.min()
  }

  /// The last of the acknowledged entries that directly follow `position`; `position` itself if there is none.
  package func endOfAcknowledged(after position: Position) -> Position {
    log.eventLoop.assertInEventLoop()
    var end = max(position, state.markDelete)
    while let next = log.chain.first(after: end), let last = state.acknowledged.endOfRange(at: next) { end = last }
    return end
  }

  /// Whether the entry is acknowledged as a whole.
  public func isAcknowledged(_ position: Position) -> Bool {
    log.eventLoop.assertInEventLoop()
    return state.isAcknowledged(position)
  }

  /// The messages of a partly acknowledged batch that remain, as set bits; nil if none of the entry's is acknowledged.
  public func remainingBatchBits(_ position: Position) -> [Int64]? {
    log.eventLoop.assertInEventLoop()
    return state.partial.isEmpty ? nil : state.partial[position]?.map { Int64(bitPattern: $0) }
  }

  // MARK: Acknowledging

  /// Acknowledges everything up to `position`. With `batchAckSet` (set bits: not acknowledged; words left out: zeros)
  /// only that part of the batch at `position`.
  ///
  /// The state changes at once and is saved within `markDeleteInterval`. Positions that do not exist are cut to the last
  /// entry before them.
  public func acknowledgeCumulative(_ position: Position, batchAckSet: [Int64]? = nil, batchSize: Int? = nil) {
    log.eventLoop.assertInEventLoop()
    let before = state.markDelete
    if state.acknowledgeCumulative(position, batchAckSet: batchAckSet, batchSize: batchSize, in: log.chain) {
      acknowledged(after: before)
    }
  }

  /// Acknowledges one entry. With `batchAckSet` (set bits: not acknowledged; words left out: zeros) only that part of its
  /// batch. The state changes at once and is saved within `markDeleteInterval`.
  public func acknowledge(_ position: Position, batchAckSet: [Int64]? = nil, batchSize: Int? = nil) -> AckOutcome {
    log.eventLoop.assertInEventLoop()
    let before = state.markDelete
    let outcome = state.acknowledge(position, batchAckSet: batchAckSet, batchSize: batchSize, in: log.chain)
    if outcome != .alreadyAcknowledged { acknowledged(after: before) }
    return outcome
  }

  /// Acknowledges `count` whole entries from `first` on in one step, as a reader does that keeps the order. False if they are
  /// not simply the next ones: nothing has changed then.
  public func acknowledgeNext(_ count: Int, from first: Position) -> Bool {
    log.eventLoop.assertInEventLoop()
    let before = state.markDelete
    guard state.acknowledgeNext(count, from: first, in: log.chain) else { return false }
    acknowledged(after: before)
    return true
  }

  /// Checks how the mark-delete position has moved, and schedules a save.
  private func acknowledged(after before: Position) {
    let mark = state.markDelete
    guard mark == before || mark > before && mark <= log.chain.lastConfirmed else {
      return log.fence(
        violating: .growingPositions,
        "cursor \(name) moved from \(before) to \(mark) in a log that ends at \(log.chain.lastConfirmed)")
    }
    if let onAdvance, mark != before { onAdvance() }
    saveSoon()
  }

  /// Everything up to `last` is about to be trimmed.
  func overtaken(through last: Position) {
    guard last > state.markDelete else { return }
    onOvertaken?(last)
    acknowledgeCumulative(last)
  }

  /// Forgets all acknowledgements and makes `position` (or the first entry behind it) the next to be delivered.
  /// The state changes at once; it is durable when this returns.
  public func reset(to position: Position) async throws {
    try await log.eventLoop.run {
      try log.requireOpen()
      state.reset(to: position, in: log.chain)
      noteReset()
      readPosition = .earliest
      log.trimmer.reviewDelay()
      try await saveIfDurable()
    }
  }

  /// As ``reset(to:)``, but saved within `markDeleteInterval`: nothing behind `position` is trimmed from now on.
  public func rewind(to position: Position) {
    log.eventLoop.assertInEventLoop()
    state.reset(to: position, in: log.chain)
    noteReset()
    readPosition = .earliest
    log.trimmer.reviewDelay()
    saveSoon()
  }

  /// The backup's next round may find everything acknowledged again.
  private func noteReset() {
    guard isDurable, log.hasBackupMark else { return }
    var noted: [String: Int64] = state.properties
    let earlierMs: Int64 = max(noted[.resetAtMs] ?? 0, noted[.subscribedAtMs] ?? 0)
    let unsaved: Position = noted[.resetAfterLedger, .resetAfterEntry] ?? .latest
    noted[.resetAtMs] = max(WallClock.nowMs(), earlierMs &+ 1)
    noted[.resetAfterLedger, .resetAfterEntry] = min(unsaved, state.markDelete)
    state.setProperties(noted)
  }

  /// Cancels a truncation that protection has delayed, unless this is a reader's cursor. ``flush()`` makes that durable.
  package func undoTruncation() {
    log.eventLoop.assertInEventLoop()
    guard isDurable else { return }
    log.trimmer.undoTruncation()
    log.trimmer.reviewDelay()
  }

  /// Acknowledges everything up to `position` and replaces the attachment, both or neither; durable when it returns.
  public func setMarkDelete(_ position: Position, attachment: [UInt8]?) async throws {
    try await log.eventLoop.run {
      try log.requireOpen()
      state.acknowledgeCumulative(position, batchAckSet: nil, batchSize: nil, in: log.chain)
      state.setAttachment(attachment)
      try await saveIfDurable()
    }
  }

  /// As ``setMarkDelete(_:attachment:)``, but saved within `markDeleteInterval`, or when the log is closed.
  package func stageMarkDelete(_ position: Position, attachment: [UInt8]?) {
    log.eventLoop.assertInEventLoop()
    state.acknowledgeCumulative(position, batchAckSet: nil, batchSize: nil, in: log.chain)
    state.setAttachment(attachment)
    saveSoon()
  }

  /// Has all later saves use a cursor ledger, which a new owner fences. It is for state that a former owner's delayed write
  /// must not replace.
  package func requireLedger() { store?.requireLedger() }

  /// Saves what changed; durable when it returns.
  public func flush() async throws {
    try await log.eventLoop.run {
      try log.requireOpen()
      if log.trimmer.isUndoUnsaved { try await log.trimmer.saveUndo() }
      try await saveIfDurable()
    }
  }

  // MARK: Saving

  func create() async throws {
    try await store?.create(snapshot())
  }

  /// Leaves the creation of the cursor's record to its first save.
  func createLater() {
    savedGeneration = .max
    saveSoon()
  }

  /// Whether the cursor may have no record.
  var needsRecord: Bool { savedGeneration == .max && !isStopped }
  /// Whether a graceful close has anything to write.
  var needsFinalSave: Bool { store.map { state.generation != savedGeneration || $0.ledgerID >= 0 } ?? false }
  var isSaving: Bool { rounds?.isRunning ?? false }

  /// Takes the cursor's next save away from it; nil if it has none, or must make it itself. It saves nothing until that ends.
  func beginJointSave() -> JointSave.Part? {
    guard let store, let rounds, !isStopped, !rounds.isRunning, store.savesDirectly, needsFinalSave,
      // The cursor's own save reports the error.
      let write = try? store.directWrite(snapshot())
    else { return nil }
    let (generation, mark) = (state.generation, state.released)
    rounds.suspend()
    return JointSave.Part(write: write) { [self] version in
      if let version {
        store.wrote(version)
        savedGeneration = generation
        noteSaved(mark)
      } else {
        savedMarkDelete = min(savedMarkDelete, mark)
      }
      rounds.resume()
    }
  }

  private func snapshot() -> CursorSnapshot {
    var (snapshot, leftOut) = state.save(
      maxRanges: log.configuration.maxUnackedRangesToPersist,
      maxPartial: log.configuration.maxBatchDeletedIndexToPersist)
    if leftOut > 0, unsavedEntries == 0 {
      log.logger.warning(
        "cursor has more acknowledgement holes than can be saved; messages acknowledged after the saved ranges "
          + "will be redelivered after a restart",
        metadata: ["topic": "\(log.name)", "cursor": "\(name)", "ranges": "\(state.acknowledged.rangeCount)"])
    }
    unsavedEntries = leftOut
    if savesRecordIndex, !log.chain.records.isEmpty { snapshot.records = log.chain.records.saved() }
    return snapshot
  }

  private func saveSoon() {
    guard isDurable, !isSaveScheduled, !isStopped, state.generation != savedGeneration else { return }
    isSaveScheduled = true
    log.eventLoop.scheduleTask(deadline: .shared(within: TimeAmount(log.configuration.markDeleteInterval))) {
      [weak self] () -> Void in
      self?.saveOnTime()
    }
  }

  private func saveOnTime() {
    isSaveScheduled = false
    guard !isStopped, state.generation != savedGeneration else { return }
    guard let store, let rounds, !rounds.isRunning, store.canAppend else { return saveInTask() }
    let (generation, mark): (UInt64, Position) = (state.generation, state.released)
    rounds.suspend()
    store.append(snapshot()) { [self] isSaved in
      if isSaved {
        savedGeneration = generation
        noteSaved(mark)
      } else {
        savedMarkDelete = min(savedMarkDelete, mark)
        if !isStopped { saveInTask() }
      }
      rounds.resume()
    }
  }

  private func saveInTask() {
    Task(on: log.eventLoop) { [self] in
      do { try await saveIfDurable() } catch {
        log.logger.warning(
          "failed to save cursor; retrying",
          metadata: ["topic": "\(log.name)", "cursor": "\(name)", "error": "\(error)"])
        saveSoon()
      }
    }
  }

  func saveIfDurable() async throws {
    guard state.generation != savedGeneration else { return }
    try await rounds?.request()
  }

  private func saveNow(in store: CursorStore) async throws {
    guard !isStopped else { throw log.endReason ?? .closed(topic: log.name) }
    let generation = state.generation
    guard generation != savedGeneration else { return }
    let mark = state.released
    let (acknowledged, partial) = (state.acknowledged.count, state.partial.count)
    let snapshot = snapshot()
    let isWhole: Bool
    do {
      isWhole = try await store.save(snapshot)
    } catch {
      // It may have been saved nevertheless: until a save succeeds, the worse of both counts.
      savedMarkDelete = min(savedMarkDelete, mark)
      throw error as? TopicLogError ?? .cursor(topic: log.name, cursor: name, reason: "\(error)")
    }
    if isWhole {
      savedGeneration = generation
    } else {
      // The next save, at the latest that of a graceful close, tries to write all of it.
      unsavedEntries = snapshot.acknowledged.reduce(acknowledged) { $0 - ($1.last - $1.first + 1) }
      unsavedEntries += Int64(partial - snapshot.partial.count + snapshot.viewRanges.count / 4)
    }
    noteSaved(mark)
  }

  private func noteSaved(_ mark: Position) {
    let before = savedMarkDelete
    savedMarkDelete = mark
    if before.ledgerID != mark.ledgerID || log.chain.segment(mark.ledgerID)?.lastPosition == mark {
      log.trimmer.trimSoon()
    }
  }

  /// Saves the state where the next owner finds it without recovering a ledger. The last call.
  func saveFinally() async throws {
    guard let store, let rounds else { return }
    // If this fails, the state goes into the metadata below.
    if state.generation != savedGeneration { try? await rounds.request() }
    isStopped = true
    let isSaved = state.generation == savedGeneration
    if !isSaved || store.ledgerID >= 0 { try await store.saveFinally(snapshot(), isSaved: isSaved) }
  }

  func delete() async throws {
    isStopped = true
    guard let store, let rounds else { return }
    // Behind a save that is under way; a later one finds the cursor stopped.
    try? await rounds.request()
    do {
      try await store.delete()
    } catch {
      guard log.endReason == nil else { throw error }
      // Whether its record is gone is open: the next save writes all of it again.
      isStopped = false
      savedGeneration = .max
      saveSoon()
      throw error
    }
  }

  /// Saves nothing more.
  func stop() { isStopped = true }

  // MARK: Figures

  var stored: StoredLog.Cursor { StoredLog.Cursor(state, in: log.chain) }

  var stats: TopicLogStats.Cursor {
    let next = log.chain.next(after: state.markDelete)
    let shown = 1000
    var ranges = state.acknowledged.ranges(limit: shown + 1).prefix(shown).map {
      "(\($0.ledgerID):\($0.first - 1)..\($0.ledgerID):\($0.last)]"
    }
    if state.acknowledged.rangeCount > shown { ranges.append("...") }
    return .init(
      markDeletePosition: state.markDelete, readPosition: max(readPosition, next),
      messagesConsumedCounter: state.acknowledgedCounter, cursorLedger: store?.ledgerID ?? -1,
      cursorLedgerLastEntry: store?.lastEntry ?? -1,
      individuallyDeletedMessages: "[" + ranges.joined(separator: ",") + "]",
      lastLedgerSwitchTimestampMs: store?.lastSwitchMs ?? 0,
      state: isStopped ? "Closed" : (store?.ledgerID ?? -1) >= 0 ? "Open" : "NoLedger", active: isActive,
      numberOfEntriesSinceFirstNotAckedMessage: log.chain.entryCount(after: state.markDelete),
      totalNonContiguousDeletedMessagesRange: state.acknowledged.rangeCount, properties: state.properties)
  }
}
