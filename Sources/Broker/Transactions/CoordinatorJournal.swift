import Bytes
import Catalog
import EventLoops
import Ledgers
import Telemetry
import TopicLog
import Topics

/// A coordinator's durable log, which no client sees. Opening it fences the previous owner. Confined to its loop.
///
/// It has no cursor: all that precedes the last checkpoint is trimmed.
final class CoordinatorJournal: @unchecked Sendable {
  /// What an entry adds to the cost of a load, whatever its size.
  private static let entryOverhead: Int = 128
  private static let checkpointInterval: Int = 1 << 20

  private let log: TopicLog
  private var bytesSinceCheckpoint: Int = 0
  private var checkpointBytes: Int = 0
  private var failure: (any Error)?
  /// Called once, when a write has failed or the log was taken over. No completion is called afterwards.
  var onFailure: ((any Error) -> Void)?

  private init(_ log: TopicLog) { self.log = log }

  /// No tenant can have such a name, so the keys of its topics and cursors cannot be taken for the log's.
  static func name(of coordinator: Int) -> String { "transaction-coordinator~\(coordinator)" }

  /// Whether the coordinator has ever run in this region.
  static func exists(_ coordinator: Int, in context: BrokerContext) async throws -> Bool {
    try await TopicLog.ledgers(of: name(of: coordinator), in: context.metadata) != nil
  }

  /// Call it in a task on `loop`.
  /// - Parameter lossItems: stored and returned after the other records if a part of the log is lost.
  static func open(
    _ coordinator: Int, loader: TopicLoader, lossItems: [[UInt8]] = [], on loop: any EventLoop,
    confirmRight: @escaping @Sendable () async throws -> Void
  ) async throws -> (CoordinatorJournal, CoordinatorHistory) {
    var configuration: TopicLogConfiguration = TopicLoader.logConfiguration(
      EffectivePolicies(configuration: loader.configuration, namespace: NamespacePolicies(), topic: TopicPolicies()))
    // Nothing may be trimmed until the last checkpoint is known.
    (configuration.retentionTime, configuration.retentionSize) = (nil, nil)
    configuration.offload = TopicLogConfiguration().offload
    configuration.minimumRolloverTime = .zero
    let lost: Int64? = try await lastLostLedger(of: coordinator, loader: loader)
    let opened: CoordinatorJournal = CoordinatorJournal(
      try await TopicLog.open(
        name: name(of: coordinator), ledgers: loader.ledgers, metadata: loader.metadata, configuration: configuration,
        cache: EntryCacheBudget(limit: 0), on: loop, logger: loader.logger, confirmRight: confirmRight))
    do {
      let history: CoordinatorHistory
      do { history = try await opened.replay(after: lost, lossItems: lossItems) } catch {
        guard let trimmed = try? await lastTrimmedLedger(of: coordinator, loader: loader) else { throw error }
        history = try await opened.replay(after: max(trimmed, lost ?? trimmed), lossItems: lossItems)
      }
      return (opened, history)
    } catch {
      await opened.close()
      throw error
    }
  }

  /// The last ledger that the log lists although it does not exist, because an operator has given it up.
  private static func lastLostLedger(of coordinator: Int, loader: TopicLoader) async throws -> Int64? {
    func listed() async throws -> [Int64] {
      try await TopicLog.ledgers(of: name(of: coordinator), in: loader.metadata)?.log ?? []
    }
    for id in try await listed().reversed() {
      do { _ = try await loader.ledgers.ledgerMetadata(id) } catch LedgerError.noSuchLedger {
        // An owner takes a ledger off the list before it deletes it.
        if try await listed().contains(id) { return id }
      }
    }
    return nil
  }

  /// The last ledger that restored metadata lists although the bookies have deleted it.
  private static func lastTrimmedLedger(of coordinator: Int, loader: TopicLoader) async throws -> Int64? {
    let bookies: LedgerOperator = LedgerOperator(client: loader.ledgers)
    for ledger in try await TopicLog.contents(of: name(of: coordinator), in: loader.metadata).log.reversed() {
      if ledger.entries > 0, try await LedgerRemains(of: ledger.id, bookies) != .whole { return ledger.id }
    }
    return nil
  }

  /// What precedes a `lost` ledger is ignored: it would show transactions as open that have been committed since.
  private func replay(after lost: Int64?, lossItems: [[UInt8]]) async throws -> CoordinatorHistory {
    var history: CoordinatorHistory = CoordinatorHistory()
    var (next, start, floor): (Position?, Position, Position) = (log.firstPosition, .earliest, .earliest)
    if let lost { next = log.firstPosition(atOrAfter: Position(ledgerID: lost + 1, entryID: 0)) }
    while let from = next {
      let entries: LogEntries = try await withCheckedThrowingContinuation { continuation in
        log.read(from: from, maxEntries: 1000, maxBytes: 4 << 20) {
          continuation.resume(with: $0.mapError { $0 as any Error })
        }
      }
      next = nil
      for stored in entries {
        let entry: CoordinatorJournalEntry = try CoordinatorJournalEntry(decoding: stored.payload)
        bytesSinceCheckpoint += stored.payload.readableBytes + Self.entryOverhead
        if entry.kind == .checkpointStart { start = stored.position }
        if history.add(entry) { (floor, bytesSinceCheckpoint) = (start, 0) }
        next = log.firstPosition(atOrAfter: log.position(after: stored.position))
      }
    }
    let isIncomplete: Bool = history.checkpoint == nil && (lost != nil || log.trimmedThrough != .earliest)
    if isIncomplete {
      log.logger.error(
        "transaction coordinator has lost a part of its log; topics follow their markers and abort the other transactions, so check the results of commits that were not confirmed",
        metadata: ["log": "\(log.name)"])
      // They must be in the checkpoint below, after which no owner can tell that anything was lost.
      history.add(CoordinatorJournalEntry(kind: .records, items: lossItems))
    }
    checkpointBytes = history.checkpoint?.reduce(0) { $0 + $1.count } ?? 0
    log.trimFloor = floor
    (log.configuration.retentionTime, log.configuration.retentionSize) = (.zero, 0)
    log.onFailure = { [weak self] in self?.fail($0) }
    // The list forgets a lost ledger, and a later owner must not read what precedes it.
    if isIncomplete { checkpoint(history.records) }
    return history
  }

  /// Stores each item in an entry, or without items an empty entry. Completions are called in order.
  func append(_ items: [[UInt8]], completion: @escaping () -> Void) {
    for item in items.dropLast() { write(CoordinatorJournalEntry(kind: .records, items: [item])) { _ in } }
    write(CoordinatorJournalEntry(kind: .records, items: items.suffix(1))) { _ in completion() }
  }

  /// The interval grows with the state, so that checkpoints add a constant share to the cost of a record.
  var needsCheckpoint: Bool { bytesSinceCheckpoint >= max(Self.checkpointInterval, 2 * checkpointBytes) }

  /// Stores a state that includes exactly the records that were appended so far.
  func checkpoint(_ state: [[UInt8]]) {
    var start: Position?
    write(CoordinatorJournalEntry(kind: .checkpointStart, items: [])) { start = $0 }
    for item in state { write(CoordinatorJournalEntry(kind: .checkpointPart, items: [item])) { _ in } }
    write(CoordinatorJournalEntry(kind: .checkpointEnd, items: [])) { [log] _ in
      guard let start else { return }
      log.trimFloor = start
      log.rollOver(ifAtLeast: Int64(4 * Self.checkpointInterval))
      Task(on: log.eventLoop) {
        await log.logger.attempt("trim \(log.name)", level: .debug) { try await log.trim() }
      }
    }
    (bytesSinceCheckpoint, checkpointBytes) = (0, state.reduce(0) { $0 + $1.count })
  }

  /// Waits for the writes that are in progress.
  func close() async {
    // The next owner recovers a log that is left open.
    try? await log.close()
  }

  private func write(_ entry: CoordinatorJournalEntry, completion: @escaping (Position) -> Void) {
    // A later entry must not be stored after one that was not.
    if let failure { return fail(failure) }
    let bytes: ByteBuffer = entry.encoded
    bytesSinceCheckpoint += bytes.readableBytes + Self.entryOverhead
    log.append(ByteBuffer(), bytes) { [self] result in
      switch result {
      case .success(let position): if failure == nil { completion(position) }
      case .failure(let error): fail(error)
      }
    }
  }

  private func fail(_ error: any Error) {
    failure = failure ?? error
    onFailure.take()?(error)
  }
}
