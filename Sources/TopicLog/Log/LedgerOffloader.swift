import EventLoops
import Ledgers
import Telemetry

/// Moves a log's closed ledgers to tiered storage, one at a time. Confined to the log's loop.
///
/// Each ``LedgerLocation`` is saved in the topic's record before anything depends on it, so the next owner continues after
/// a crash at any step.
///
/// An operator's request marks all its ledgers in one write. A takeover does not look for an offloaded ledger on the
/// bookies, so it cannot mistake it for a lost one.
final class LedgerOffloader: @unchecked Sendable {
  private static let sourceBytes: Int = 1 << 20

  private unowned let log: TopicLog
  private var round: Task<Void, Never>?
  /// Ledgers with a lower id were requested by an operator.
  private(set) var requested: Int64 = -1
  private(set) var status: OffloadStatus = .notRun
  private(set) var history: OffloadHistory = OffloadHistory()

  init(log: TopicLog) { self.log = log }

  func request(before ledgerID: Int64) {
    requested = max(requested, ledgerID)
    status = .running
    start()
  }

  /// Starts a round unless one is running, and returns it.
  @discardableResult
  func start() -> Task<Void, Never> {
    if status == .notRun, next != nil { status = .running }
    let task: Task<Void, Never> = round ?? Task(on: log.eventLoop) { [log] in await log.offloader?.run() }
    round = task
    return task
  }

  func cancel() { round?.cancel() }

  private func run() async {
    defer { round = nil }
    do {
      repeat {
        try await releaseFromBookies()
        guard let segment = next else { break }
        status = .running
        try await offload(segment)
        (history.ledgerID, history.successMs) = (segment.ledgerID, WallClock.nowMs())
      } while true
      if status == .running { status = .succeeded }
    } catch {
      status = .failed("\(error)")
      history.failureMs = WallClock.nowMs()
      guard log.endReason == nil, !log.isClosing else { return }
      let outlook: String = error is NoOffloadDestination ? "data stays on the bookies" : "retrying later"
      log.logger.warning(
        "failed to offload ledgers; \(outlook)", metadata: ["topic": "\(log.name)", "error": "\(error)"])
    }
  }

  private var next: LedgerChain.Segment? {
    log.chain.nextToOffload(log.configuration.offload, requested: requested, nowMs: WallClock.nowMs())
  }

  private func offload(_ segment: LedgerChain.Segment) async throws {
    guard let archives = log.archives else {
      throw TopicLogError.metadata(topic: log.name, reason: "this broker has no tiered storage")
    }
    let id: Int64 = segment.ledgerID
    let archive: any LedgerArchive
    do {
      archive = try await archives.destination(of: log.name)
    } catch let error as NoOffloadDestination {
      try await abandonUploads()
      throw error
    }
    try log.requireOpen()
    guard log.chain.segment(id) != nil else { return }
    var copy: LedgerLocation.Copy = .init(store: archive.store, token: Chance.number(in: 1 ... .max))
    if let begun = segment.location.copy, begun.store == copy.store {
      copy = begun
    } else if let abandoned = segment.archived(in: log.name) {
      log.record.condemn(abandoned)
    }
    log.chain.move(id, to: .uploading(copy))
    recordRequest(in: archive.store)
    guard let ledger = log.chain.segment(id)?.archived(in: log.name) else { return }
    try await log.record.save()
    do {
      try await upload(ledger, to: archive)
    } catch {
      guard log.chain.segment(id) == nil else { throw error }
    }
    try log.requireOpen()
    if log.chain.segment(id) == nil {
      // It was trimmed meanwhile, and the upload may have finished after the copy was deleted.
      log.record.condemn(ledger)
    } else {
      log.chain.move(id, to: .both(copy, verifiedAtMs: WallClock.nowMs()))
      try await log.record.save()
    }
    try await log.record.releaseCondemnedCopies()
  }

  /// Marks all requested ledgers as uploading, so that the next owner finishes the request.
  private func recordRequest(in store: String) {
    for segment in log.chain.segments.prefix(while: { $0.ledgerID < requested })
    where segment.location == .bookies && segment.closedAtMs > 0 && segment.entries > 0 {
      log.chain.move(segment.ledgerID, to: .uploading(.init(store: store, token: Chance.number(in: 1 ... .max))))
    }
  }

  /// Drops the request and the unverified copies. A later upload gets a new token, so their deletion cannot affect it.
  private func abandonUploads() async throws {
    try log.requireOpen()
    requested = -1
    for segment in log.chain.segments where !segment.location.isOffloaded {
      guard let copy: ArchivedLedger = segment.archived(in: log.name) else { continue }
      log.record.condemn(copy)
      log.chain.move(segment.ledgerID, to: .bookies)
    }
    try await log.record.releaseCondemnedCopies()
  }

  private func upload(_ ledger: ArchivedLedger, to archive: any LedgerArchive) async throws {
    let loop: any EventLoop = log.eventLoop
    let reader: SegmentReader = try await log.provider.open(ledger.ledgerID, on: loop)
    defer { reader.close() }
    guard reader.lastEntry + 1 == ledger.entries else {
      throw TopicLogError.readFailed(
        topic: log.name,
        reason: "ledger \(ledger.ledgerID) has \(reader.lastEntry + 1) entries instead of \(ledger.entries)")
    }
    try await archive.upload(ledger) { [log] first in
      try await loop.run {
        guard let storage = log.storage else {
          return try await reader.read(from: first, through: reader.lastEntry, maxBytes: Self.sourceBytes)
        }
        let (ticket, allowed): (StorageQueue.Ticket, Int) = await withCheckedContinuation { turn in
          storage.read(.offload, bytes: Self.sourceBytes, on: loop) { turn.resume(returning: ($0, $1)) }
        }
        defer { storage.finish(ticket) }
        return try await reader.read(from: first, through: reader.lastEntry, maxBytes: min(allowed, Self.sourceBytes))
      }
    }
  }

  private func releaseFromBookies() async throws {
    try log.requireOpen()
    guard !log.releasableLedgers.isEmpty else { return }
    // The verified copies must be in the saved record before any ledger is condemned.
    try await log.record.save()
    try log.requireOpen()
    let segments: [LedgerChain.Segment] = log.releasableLedgers
    for segment in segments {
      guard let copy = segment.location.copy else { continue }
      log.chain.move(segment.ledgerID, to: .archive(copy))
      log.record.condemn(segment.ledgerID)
    }
    log.reader.coldReads.forget(segments.map(\.ledgerID))
    try await log.record.save()
    await log.trimmer.deleteCondemned()
  }
}

/// Call these members on the log's loop, unless they are `async`.
extension TopicLog {
  package var offloadStatus: OffloadStatus { offloader?.status ?? .notRun }
  package var offloadHistory: OffloadHistory { offloader?.history ?? OffloadHistory() }

  /// Bytes of payload that have a verified copy in tiered storage.
  package var offloadedSize: Int64 { chain.offloadedSize }

  /// Starts to offload the closed ledgers that end before `position`. Returns the first position that stays.
  package func startOffload(before position: Position) throws -> Position {
    try requireOpen()
    let kept: LedgerChain.Segment? = chain.segments.first { $0.closedAtMs == 0 || $0.lastPosition >= position }
    makeOffloader().request(before: kept?.ledgerID ?? chain.lastConfirmed.ledgerID + 1)
    return kept.map { Position(ledgerID: $0.ledgerID, entryID: 0) } ?? chain.next(after: chain.lastConfirmed)
  }

  /// Starts whatever the rules make due, in the background.
  package func offloadSoon() {
    guard archives != nil, endReason == nil, !isClosing else { return }
    let next: LedgerChain.Segment? = chain.nextToOffload(
      configuration.offload, requested: offloader?.requested ?? -1, nowMs: WallClock.nowMs())
    if next != nil || !releasableLedgers.isEmpty { makeOffloader().start() }
  }

  /// Does whatever the rules make due. ``offloadStatus`` has the result.
  package func offloadDue() async {
    await eventLoop.perform { [self] () -> Task<Void, Never>? in
      offloadSoon()
      return offloader?.start()
    }?.value
  }

  /// The next load of the topic reads no entry up to here.
  var replayedThrough: Position {
    configuration.offload.replayCursor.flatMap { cursors[$0]?.safeMarkDelete } ?? .latest
  }

  fileprivate var releasableLedgers: [LedgerChain.Segment] {
    chain.releasable(configuration.offload, replayed: replayedThrough, nowMs: WallClock.nowMs())
  }

  private func makeOffloader() -> LedgerOffloader {
    let made: LedgerOffloader = offloader ?? LedgerOffloader(log: self)
    offloader = made
    return made
  }
}
