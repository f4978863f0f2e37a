import Bytes
import EventLoops
import Ledgers
import MetadataStore
import Telemetry

/// A topic's log: a chain of ledgers that is appended to at one end and trimmed at the other.
///
/// Confined to `eventLoop`: call synchronous members there only. `async` members can be called from anywhere.
/// One broker at a time owns a log. Opening it takes it over: the previous owner's ledgers are fenced and closed, and
/// whatever that owner does afterwards fails with `TopicLogError.fenced`. `close` it when it is no longer used.
public final class TopicLog: @unchecked Sendable {
  /// Names an append listener.
  public struct ListenerID: Hashable, Sendable {
    let rawValue: UInt64
  }

  /// Hears what became of the entries of a run with these indices: where the first of them is, or why none of them is confirmed.
  public typealias RunCompletion = (Range<Int>, Result<Position, TopicLogError>) -> Void

  /// The topic's name, as given to `open`.
  public let name: String
  /// The loop on which the log lives.
  public let eventLoop: any EventLoop
  /// How the log works. Policies that change are set here, on the loop.
  @Boxed public var configuration: TopicLogConfiguration
  private static let configurations = LastBox<TopicLogConfiguration>()
  /// Nothing at or behind this position is trimmed, whatever the cursors say; nil: no such limit.
  @Rare public var trimFloor: Position?
  /// Set in a protected namespace, where a failover cancels a truncation that still waits.
  @Rare package var failoverEpoch: (@Sendable () -> FailoverEpoch)?
  /// Nil unless the log has had transactions. Set it before the first entry of one is appended.
  package var visibility: (any EntryVisibility)? {
    didSet { if oldValue == nil, visibility != nil { visibilityChanged() } }
  }
  /// Set with ``withdraw(_:)``.
  @Rare package internal(set) var withdrawn: WithdrawnMessages?
  /// What ``VisibleMessages/lastPosition()`` has found out.
  @Rare var lastMessage: VisibleMessages.Last?
  /// Makes the header of the first entry of each ledger out of its own: what tells whose ledger it is.
  public var firstHeader: ((ByteBuffer) -> ByteBuffer)?
  /// Called once, on the loop, when the log ends other than by `close`, `terminate` or `delete`: open it again elsewhere.
  public var onFailure: ((TopicLogError) -> Void)?

  /// Where its reads and its topic's appends wait for their turn. Nil for the broker's own logs, which never wait.
  package var storage: StorageQueue.Share?

  let provider: any LedgerProvider
  let metadata: any MetadataStore
  let cacheBudget: EntryCacheBudget
  package let logger: Logger
  var keys: TopicKeys { TopicKeys(name: name) }
  let archives: (any LedgerArchives)?

  /// The ledgers and their locations. Every part reads it.
  var chain: LedgerChain = LedgerChain()
  var listeners: AppendListeners = AppendListeners()
  /// Why the log takes no calls any more.
  var endReason: TopicLogError?
  var isClosing: Bool = false
  private var isVisibilityNoticeScheduled: Bool = false
  /// For metrics. Whoever appends counts that in.
  public var activity: LogActivity = LogActivity()
  private var maintenance: RepeatedTask?

  // The parts refer to the log without retaining it, so their background work goes through `spawn`.
  private(set) lazy var record: TopicRecordStore = TopicRecordStore(log: self)
  private(set) lazy var roller: LedgerRoller = LedgerRoller(log: self)
  private(set) lazy var reader: LogReader = LogReader(log: self)
  private(set) lazy var registry: CursorRegistry = CursorRegistry(log: self)
  private(set) lazy var trimmer: LogTrimmer = LogTrimmer(log: self)
  /// Nil until there is something to offload.
  var offloader: LedgerOffloader?

  init(
    name: String, provider: any LedgerProvider, metadata: any MetadataStore, configuration: TopicLogConfiguration,
    cache: EntryCacheBudget, on eventLoop: any EventLoop, logger: Logger, archives: (any LedgerArchives)? = nil
  ) {
    self.name = name
    self.provider = provider
    self.metadata = metadata
    _configuration = Self.configurations.box(configuration)
    self.cacheBudget = cache
    self.eventLoop = eventLoop
    self.logger = logger
    self.archives = archives
  }

  /// Properties of the topic's record.
  public var properties: [String: String] { record.properties }
  /// The cursors by name, non-durable ones included.
  public var cursors: NameMap<TopicCursor> { registry.cursors }
  /// Why the last attempt to make a ledger failed; nil once one was made. On the loop.
  public var ledgerFailure: String? { roller.ledgerFailure }

  // MARK: Appending and trimming

  /// Appends the entry `header + body`; neither is copied.
  ///
  /// `completion` is called on the loop, in the order of the appends. When a ledger fails, what it does not hold is sent
  /// to another one in the same order. An append that fails was either not stored (`.noWritableLedger`, `.closed`,
  /// `.terminated`, `.deleted`), or its fate is open until the log is opened again (`.appendUndecided`, `.fenced`).
  public func append(
    _ header: ByteBuffer, _ body: ByteBuffer, completion: @escaping (Result<Position, TopicLogError>) -> Void
  ) {
    append(EntryRun(head: header, body: body)) { completion($1) }
  }

  /// The same for a run that is not empty. `completion` is called once, or part by part; each part lies in one ledger.
  public func append(_ run: EntryRun, completion: @escaping RunCompletion) {
    roller.append(run, completion: completion)
  }

  /// Where the last append found no ledger that it could go to: returns when the next one will, or throws why it would not.
  public func requireLedger() async throws {
    try await eventLoop.run { try await roller.requireLedger() }
  }

  /// Deletes the ledgers that every durable cursor has passed and that retention gives up: closed ones only, from the
  /// front, and none that a cursor would need after a crash. Other cursors go on with what is left.
  public func trim() async throws {
    try await eventLoop.run {
      try requireOpen()
      roller.checkRollover()
      try await trimmer.trim()
    }
  }

  /// Like ``trim()``, whatever the retention is. It saves the cursors first, so that their latest positions count.
  package func truncate() async throws {
    try await eventLoop.run { () async throws -> Void in
      try requireOpen()
      let durable: [TopicCursor] = cursors.values.filter { $0.isDurable }
      for cursor in durable { try await cursor.flush() }
      trimmer.truncate()
      try await trimmer.trim()
    }
  }

  /// Whether a truncation needs ``failoverEpoch``, even if the protection has ended.
  package var hasWaitingTruncation: Bool { record.trimDelay.truncationEpoch != nil }

  /// Call it on the loop when the retention or the protection may have changed.
  package func reviewTrimDelay() { trimmer.reviewDelay() }

  /// From the first ledger on there may be something to roll over or to trim.
  func startMaintenance() {
    guard maintenance == nil, endReason == nil, !isClosing else { return }
    let interval = TimeAmount(configuration.maintenanceInterval)
    var chance = Chance()
    maintenance = eventLoop.scheduleRepeatedTask(
      initialDelay: .nanoseconds(.random(in: interval.nanoseconds / 2...max(1, interval.nanoseconds), using: &chance)),
      delay: interval
    ) { [weak self] _ in self?.maintain() }
  }

  private func maintain() {
    roller.checkRollover()
    trimmer.trimSoon()
    offloadSoon()
  }

  func stopMaintenance() {
    maintenance?.cancel()
    maintenance = nil
    offloader?.cancel()
  }

  /// Closes the current ledger soon if it has this size, so that it can be trimmed. On the loop.
  package func rollOver(ifAtLeast bytes: Int64) { roller.rollOver(ifAtLeast: bytes) }

  /// Makes the next append begin a new ledger. If none can be created, the current one continues. On the loop.
  package func endLedger() { roller.endLedger() }

  /// Later appends are written only after `write` has returned. If it throws, the log ends. On the loop.
  package func holdAppends(until write: @escaping @Sendable () async throws -> Void) { roller.hold(until: write) }

  // MARK: Positions

  /// The last entry that is durable; `Position.earliest` if nothing was ever written. It may have been trimmed since, and
  /// an undecided transaction may keep it from readers.
  public var lastConfirmed: Position {
    eventLoop.assertInEventLoop()
    return chain.lastConfirmed
  }

  /// The last entry that readers may pass: ``lastConfirmed``, or the one before the first undecided message. It may be
  /// hidden or trimmed. After a reload it can be earlier than before, and than the cursors, until the outcomes are known again.
  package var lastVisible: Position {
    guard let first = visibility?.firstUndecided else { return lastConfirmed }
    return position(before: first) ?? trimmedThrough
  }

  /// The first entry that still exists, or nil.
  public var firstPosition: Position? {
    eventLoop.assertInEventLoop()
    return chain.firstPosition
  }

  /// The last entry of the last ledger that was trimmed; `Position.earliest` if none was.
  public var trimmedThrough: Position {
    eventLoop.assertInEventLoop()
    return chain.trimmedThrough
  }

  /// Entries in the log.
  public var totalEntries: Int64 {
    eventLoop.assertInEventLoop()
    return chain.totalEntries
  }

  /// Bytes of payload in the log.
  public var totalSize: Int64 {
    eventLoop.assertInEventLoop()
    return chain.totalSize
  }

  /// Whether it has ledgers that trimming will delete some day.
  public var holdsLedgers: Bool {
    eventLoop.assertInEventLoop()
    return chain.totalEntries > 0 || record.hasGarbage
  }

  /// Appends that are not confirmed yet.
  public var pendingAppends: Int {
    eventLoop.assertInEventLoop()
    return roller.queued
  }

  /// The last entry if the topic was terminated.
  public var terminatedPosition: Position? {
    eventLoop.assertInEventLoop()
    return record.terminatedAt
  }

  /// The position that follows `position`: the next entry, or the first place at which the next append can be.
  public func position(after position: Position) -> Position {
    eventLoop.assertInEventLoop()
    return chain.next(after: position)
  }

  /// The entry before `position`, or nil if none exists.
  public func position(before position: Position) -> Position? {
    eventLoop.assertInEventLoop()
    guard position.entryID > .min else { return nil }
    return chain.last(atOrBefore: Position(ledgerID: position.ledgerID, entryID: position.entryID - 1))
  }

  /// The first existing entry at or behind `position`, or nil.
  public func firstPosition(atOrAfter position: Position) -> Position? {
    eventLoop.assertInEventLoop()
    return chain.first(atOrAfter: position)
  }

  /// Whether the entry exists.
  public func contains(_ position: Position) -> Bool {
    eventLoop.assertInEventLoop()
    return chain.contains(position)
  }

  /// Entries that exist from `from` through `through`, both inclusive.
  public func entryCount(from: Position, through: Position) -> Int64 {
    eventLoop.assertInEventLoop()
    return chain.entryCount(from: from, through: through)
  }

  /// Bytes of the entries from `from` (inclusive) to the end: exact at ledger borders, by the mean size of its ledger's
  /// entries within one.
  public func sizeInBytes(from: Position) -> Int64 {
    eventLoop.assertInEventLoop()
    return chain.size(from: from)
  }

  // MARK: Listeners

  /// Calls `listener` on the loop once for each batch of confirmed appends.
  /// The log keeps it until it is removed, or the log ends.
  public func addAppendListener(_ listener: @escaping () -> Void) -> ListenerID {
    eventLoop.assertInEventLoop()
    return listeners.add(endReason == nil ? listener : {})
  }

  /// A transaction was decided. Calls the append listeners once, in a later turn of the loop.
  package func visibilityChanged() {
    eventLoop.assertInEventLoop()
    guard !isVisibilityNoticeScheduled else { return }
    isVisibilityNoticeScheduled = true
    eventLoop.execute { [self] in
      isVisibilityNoticeScheduled = false
      for listener in listeners.all { listener.call() }
    }
  }

  /// Removes a listener.
  public func removeAppendListener(_ id: ListenerID) {
    eventLoop.assertInEventLoop()
    listeners.remove(id)
  }

  // MARK: Helpers

  /// Runs a part's work in the background, and keeps the log alive until it ends.
  func spawn(_ work: @escaping @Sendable () async -> Void) {
    Task(on: eventLoop) {
      await work()
      withExtendedLifetime(self) {}
    }
  }

  /// Throws if the log has ended.
  func requireOpen() throws(TopicLogError) {
    eventLoop.assertInEventLoop()
    if let endReason { throw endReason }
    if isClosing { throw .closed(topic: name) }
  }

  /// The pause before attempt number `attempt` (the first being 0, without one).
  func backoff(_ attempt: Int) async throws {
    guard attempt > 0 else { return }
    try await pause(for: configuration.ledgerReplacementBackoff * (1 << min(attempt - 1, 6)))
  }

  func ledgerOptions(_ base: LedgerOptions, cursor: String? = nil) -> LedgerOptions {
    var options = base
    options.customMetadata["application"] = Array("pulsar".utf8)
    options.customMetadata["component"] = Array("managed-ledger".utf8)
    options.customMetadata["pulsar/managed-ledger"] = Array(name.utf8)
    if let cursor { options.customMetadata["pulsar/cursor"] = Array(cursor.utf8) }
    return options
  }
}
