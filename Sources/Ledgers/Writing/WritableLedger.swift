import BookieWire
import Bytes
import EventLoops
import MetadataStore
import Queues
import Telemetry

/// The one handle through which a ledger is written. Confined to `eventLoop`; only `close()` may be called anywhere.
public final class WritableLedger: @unchecked Sendable {
  private struct Outgoing {
    var ids: Range<EntryID>
    var bytes: EntryRun
    var start: NIODeadline
    var completion: (Result<EntryID, LedgerError>) -> Void
  }

  /// The ledger's id.
  public let id: LedgerID
  /// The loop that all other members belong to, and on which completions run.
  public let eventLoop: any EventLoop

  let bookies: LoopBookies
  let store: LedgerMetadataStore
  let selector: EnsembleSelector
  private let codec: LedgerEntryCodec
  private let key: LedgerMasterKey
  let logger: Logger

  var current: LedgerMetadataStore.Versioned {
    didSet { view.replace(current.metadata) }
  }
  var writer: LedgerWriter
  var actions: [LedgerWriter.Action] = []
  private var isPerforming = false
  private var isTimerScheduled = false
  private var connections: [BookieConnection] = []
  /// The runs that have an entry which is not confirmed.
  private var outgoing = Deque<Outgoing>()
  var closing: EventLoopPromise<CloseResult>?
  private var lateCopiesUntil: NIODeadline?
  /// Whether all that may take long is being done so that places without a bookie get one.
  var isPreparing = false
  /// The place whose bookie is being replaced only for its failure domain, and when that may happen again.
  var spreading: (slot: Int?, pause: TimeAmount, nextAt: NIODeadline) = (nil, .zero, .distantPast)
  /// What the ledger should have been created with, if there were too few bookies then.
  let wished: LedgerOptions?
  var looksForMoreAt = NIODeadline.uptimeNanoseconds(0)
  private let view: ReadMetadata
  private lazy var reads = SequentialReads(
    bookies: bookies, lastEntry: { [weak self] in self?.writer.lastAddConfirmed ?? -1 }
  ) { [weak self, id, eventLoop] from, through, maxBytes, completion in
    guard let self else { return eventLoop.failLater(.closed(id), completion) }
    self.readNow(from, through, maxBytes, completion)
  }

  init(
    id: LedgerID, metadata: LedgerMetadataStore.Versioned, bookies: LoopBookies, store: LedgerMetadataStore,
    selector: EnsembleSelector, wished: LedgerOptions? = nil
  ) {
    self.id = id
    self.wished = wished
    self.eventLoop = bookies.eventLoop
    self.bookies = bookies
    self.store = store
    self.selector = selector
    self.current = metadata
    self.view = ReadMetadata(id: id, metadata.metadata, store: store, eventLoop: bookies.eventLoop)
    self.codec = LedgerEntryCodec(digest: metadata.metadata.digest, password: metadata.metadata.password)
    self.key = metadata.metadata.masterKey
    var logger = bookies.logger
    logger[metadataKey: "ledger"] = "\(id)"
    self.logger = logger
    let configuration = bookies.configuration
    self.writer = LedgerWriter(
      ledgerID: id,
      striping: LedgerStriping(
        ensembleSize: metadata.metadata.ensembleSize, writeQuorum: metadata.metadata.writeQuorumSize,
        ackQuorum: metadata.metadata.ackQuorumSize),
      ensemble: metadata.metadata.lastSegment.ensemble, addTimeout: nil,
      quorumTimeout: configuration.addEntryQuorumTimeout, retryDelay: configuration.ensembleChangeRetryDelay)
  }

  // MARK: Appending

  /// Appends `header` followed by `body` as one entry; neither is copied. Completions run in the order of the appends,
  /// never within this call; after one failure every later append fails too. (An entry too large for a frame fails with
  /// ``LedgerError/invalidRequest(_:)`` and harms no other.)
  public func append(
    _ header: ByteBuffer, _ body: ByteBuffer, completion: @escaping (Result<EntryID, LedgerError>) -> Void
  ) {
    append(EntryRun(head: header, body: body), completion: completion)
  }

  /// The same for a run that is not empty. `completion` is told the last of its entries that is stored: once, or part by part.
  /// A failure is that of all the rest.
  public func append(_ run: EntryRun, completion: @escaping (Result<EntryID, LedgerError>) -> Void) {
    eventLoop.assertInEventLoop()
    if let failure = writer.failure { return eventLoop.failLater(failure, completion) }
    guard closing == nil else { return eventLoop.failLater(.closed(id), completion) }
    let limit = bookies.configuration.maximumFrameSize - 128
    if run.byteCount > limit, let size = (0..<run.count).map(run.size).max(), size > limit {
      return eventLoop.failLater(
        .invalidRequest("an entry of \(size) bytes is larger than the limit of \(limit)."), completion)
    }
    let (first, now) = (writer.nextEntry, NIODeadline.now())
    let previous = LedgerEntryHeader(
      ledgerID: id, entryID: first - 1, lastAddConfirmed: writer.lastAddConfirmed, length: writer.length)
    outgoing.append(
      Outgoing(
        ids: first..<first + EntryID(run.count), bytes: codec.encode(run, after: previous), start: now,
        completion: completion))
    _ = writer.append(count: run.count, now: now, &actions) { run.size(at: $0) }
    perform()
  }

  /// The last entry that is acknowledged, with all before it; -1 if none.
  public var lastAddConfirmed: EntryID { writer.lastAddConfirmed }

  /// The last entry that was appended, acknowledged or not; -1 if none.
  public var lastAddPushed: EntryID { writer.nextEntry - 1 }

  /// Payload bytes appended so far, acknowledged or not.
  public var length: Int64 { writer.length }

  /// Payload bytes appended and not acknowledged yet.
  public var pendingBytes: Int { writer.pendingBytes }

  /// Why the ledger takes no more entries, if something went wrong.
  public var failure: LedgerError? { writer.failure }

  /// The ledger's metadata as this handle last wrote it.
  public var metadata: LedgerMetadata { current.metadata }

  // MARK: Reading

  /// Reads the entries `from` through `through`, both at most ``lastAddConfirmed``: a contiguous run that starts at
  /// `from`, has at least one entry, and ends early where `maxBytes` of payload are reached.
  public func read(
    from: EntryID, through: EntryID, maxBytes: Int, completion: @escaping (Result<LedgerEntries, LedgerError>) -> Void
  ) {
    eventLoop.assertInEventLoop()
    if LedgerReads.isPossible(from: from, through: through, last: writer.lastAddConfirmed, maxBytes: maxBytes) {
      reads.read(from: from, through: through, maxBytes: maxBytes, completion: completion)
    } else {
      readNow(from, through, maxBytes, completion)
    }
  }

  private func readNow(
    _ from: EntryID, _ through: EntryID, _ maxBytes: Int, _ completion: @escaping SequentialReads.Completion
  ) {
    LedgerReads.start(
      view, codec: codec, bookies: bookies, from: from, through: through, last: writer.lastAddConfirmed,
      maxBytes: maxBytes, averageSize: Int(writer.confirmedLength / max(1, writer.lastAddConfirmed + 1)),
      completion: completion)
  }

  // MARK: Closing

  struct CloseResult: Sendable {
    var lastEntry: EntryID
    var length: Int64
  }

  /// Waits for outstanding appends, then closes the ledger for good. Later appends fail with ``LedgerError/closed(_:)``.
  /// After a failed append the ledger is closed at the last acknowledged entry. Throws ``LedgerError/fenced(_:)`` if
  /// somebody else has taken the ledger over: then that client decides where it ends.
  public func close() async throws -> (lastEntry: EntryID, length: Int64) { try await close(jointly: nil) }

  /// - Parameter jointly: is offered the closing write, unless an earlier call has begun to close the ledger.
  package func close(jointly: LedgerChange.Committer?) async throws -> (lastEntry: EntryID, length: Int64) {
    let result = try await eventLoop.flatSubmit { () -> EventLoopFuture<CloseResult> in
      if let closing = self.closing { return closing.futureResult }
      let promise = self.eventLoop.makePromise(of: CloseResult.self)
      self.closing = promise
      self.closingCommitter = jointly
      self.closeWhenIdle()
      return promise.futureResult
    }.get()
    return (result.lastEntry, result.length)
  }

  private var hasStartedClosing = false
  private var closingCommitter: LedgerChange.Committer?

  private func closeWhenIdle() {
    guard let closing, !hasStartedClosing else { return }
    switch writer.failure {
    case .fenced?, .noSuchLedger?:
      hasStartedClosing = true
      closingCommitter = nil
      closing.fail(writer.failure ?? LedgerError.fenced(id))
      return
    case nil where !writer.isIdle: return
    default: break
    }
    guard !waitsForLateCopies() else { return }
    hasStartedClosing = true
    let result = CloseResult(lastEntry: writer.lastAddConfirmed, length: writer.confirmedLength)
    let start = current
    let jointly: LedgerChange.Committer? = closingCommitter.take()
    let sharesNumber = writer.failure == .unauthorized(id)
    writer.finish(&actions)
    perform()
    Task(on: eventLoop) { [self] in
      do {
        // Once it is closed nobody looks for what is missing, unless it is marked.
        try await bookies.repairs.store(id)
        let closed = try await store.close(
          id, lastEntry: result.lastEntry, length: result.length, sharesNumber: sharesNumber, over: start,
          jointly: jointly)
        eventLoop.execute {
          self.current = closed
          self.bookies.remove(self.id)
          closing.succeed(result)
        }
      } catch {
        closing.fail(error)
      }
    }
  }

  /// A bookie that is just behind is waited for, for a moment, so that its copies need not be looked at.
  private func waitsForLateCopies() -> Bool {
    guard writer.hasLateCopies, writer.failure == nil else { return false }
    if let lateCopiesUntil { return NIODeadline.now() < lateCopiesUntil }
    let patience = bookies.configuration.lateCopiesDelay
    lateCopiesUntil = .now() + patience
    eventLoop.scheduleTask(in: patience) { self.closeWhenIdle() }
    return true
  }

  /// The client ends.
  func shutDown() {
    eventLoop.assertInEventLoop()
    writer.shutDown(&actions)
    perform()
  }

  // MARK: Carrying out

  func perform() {
    guard !isPerforming else { return }
    isPerforming = true
    var next = 0
    while next < actions.count {
      let action = actions[next]
      next += 1
      switch action {
      case .send(let entry, let slot, let generation, let count): send(entry..<entry + EntryID(count), slot, generation)
      case .confirm(let through): confirm(through: through)
      case .changeEnsemble(let change): changeEnsemble(change)
      case .lookForBookies: lookForBookies()
      case .incomplete(let copies): bookies.repairs.report(id, copies)
      case .fail(_, let error): fail(error)
      }
    }
    actions.removeAll(keepingCapacity: true)
    isPerforming = false
    scheduleTimer()
    if closing != nil { closeWhenIdle() }
  }

  /// Sends entries of one run.
  private func send(_ ids: Range<EntryID>, _ slot: Int, _ generation: UInt32) {
    if connections.isEmpty { connect() }
    let index = outgoing.partitioningIndex { $0.ids.upperBound > ids.lowerBound }
    // Entries confirmed by an earlier action of the same batch are not waited for any more.
    guard index < outgoing.count, ids.upperBound > firstOutgoing else { return }
    let (first, bytes, striping) = (outgoing[index].ids.lowerBound, outgoing[index].bytes, writer.striping)
    var entries: [AddRun.Entry] = []
    entries.reserveCapacity(ids.count)
    for entry in ids where striping.contains(slot, for: entry) {
      entries.append(.init(id: entry, size: bytes.size(at: Int(entry - first))))
    }
    connections[slot].add(
      AddRun(masterKey: key, ledgerID: id, bytes: bytes, firstEntryID: first, entries: entries), receiver: self,
      slot: slot, generation: generation)
  }

  private var firstOutgoing: EntryID = 0

  private func confirm(through entry: EntryID) {
    let now = NIODeadline.now()
    while firstOutgoing <= entry, let run = outgoing.first {
      let end = min(entry + 1, run.ids.upperBound)
      if end == run.ids.upperBound { outgoing.removeFirst() }
      bookies.figures.adds.latency.record(nanoseconds: (now - run.start).nanoseconds, times: Int(end - firstOutgoing))
      firstOutgoing = end
      run.completion(.success(end - 1))
    }
  }

  private func fail(_ error: LedgerError) {
    // A client that ends with nothing under way has lost nothing.
    logger.log(
      level: error == .shutDown && outgoing.isEmpty ? .debug : .warning, "failed to write to ledger",
      metadata: ["error": "\(error)", "pending": "\(writer.nextEntry - firstOutgoing)"])
    while let lost = outgoing.popFirst() {
      bookies.figures.adds.failures += lost.ids.upperBound - firstOutgoing
      firstOutgoing = lost.ids.upperBound
      lost.completion(.failure(error))
    }
  }

  func connect() {
    connections = writer.ensemble.map { bookies.connection(to: $0) }
  }

  private func scheduleTimer() {
    guard !isTimerScheduled, writer.needsTicks else { return }
    isTimerScheduled = true
    let configuration = bookies.configuration
    var period = max(1_000_000, configuration.addEntryTimeout.nanoseconds / 10)
    if configuration.slowBookieLatencyFactor > 0 {
      period = min(period, max(1_000_000, configuration.slowBookiePatience.nanoseconds / 2))
    }
    eventLoop.scheduleTask(in: .nanoseconds(period)) {
      self.isTimerScheduled = false
      self.writer.tick(now: .now(), &self.actions)
      self.perform()
      self.bookies.replaceSlowBookies()
    }
  }
}

extension WritableLedger: BookieAddReceiver {
  func addsAnswered(_ entries: ArraySlice<AddRun.Entry>, slot: Int, generation: UInt32, _ code: BookieReturnCode?) {
    if code == .ok {
      writer.acknowledged(entries.lazy.map(\.id), slot: slot, generation: generation, &actions)
    } else {
      let failure = LedgerWriter.Failure(code)
      for entry in entries { writer.failed(entry.id, slot: slot, generation: generation, failure, &actions) }
      scheduleTimer()
    }
    if !actions.isEmpty || closing != nil { perform() }
  }

  func isStored(_ entry: EntryID) -> Bool { entry <= writer.lastAddConfirmed }
}
