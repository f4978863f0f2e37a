import EventLoops
import MetadataStore
import Telemetry

/// Looks for ledgers that were deleted, one by one, and has them removed; rarely also for those that metadata has elsewhere.
///
/// What metadata do not name is not deleted for that: they may have lost it, or another system may have stored it. Such an
/// *orphan* stays until an operator says otherwise, and the cluster is told of it, so that it can be given back to its topic.
actor GarbageCollector {
  let storage: BookieStorage
  let metadata: any MetadataStore
  let logger: Logger
  /// Of ledgers without entries here.
  private var selection: GarbageSelection
  /// Of those with entries: not one of them goes without a confirmation.
  private var orphanGuard = MassGuard(share: 0, minimum: 1)
  /// What the cluster knows of them; nil: nobody has looked since the start.
  private var told: Set<OrphanedLedgers.Ledger>?
  /// Of the search for ledgers that metadata has elsewhere.
  var massGuard: MassGuard
  private var isRunning = false
  /// The state in which space was last reclaimed.
  private var reclaimed: (deletions: Int64, level: DiskLevel) = (0, .ok)

  init(storage: BookieStorage, metadata: any MetadataStore, logger: Logger) {
    self.storage = storage
    self.metadata = metadata
    self.logger = logger
    let share = storage.configuration.garbageCollectionMassDeleteShare
    let minimum = storage.configuration.garbageCollectionMassDeleteMinimum
    selection = GarbageSelection(share: share, minimum: minimum)
    massGuard = MassGuard(share: share, minimum: minimum)
  }

  /// Whether a search may begin: one at a time.
  func begin() -> Bool {
    guard !isRunning else { return false }
    isRunning = true
    return true
  }

  /// A search has ended.
  func end() {
    isRunning = false
  }

  /// One round. A ledger is asked for only after it was seen here, so that one that is being created is not taken for deleted.
  /// - Parameter confirmed: the number of ledgers that an operator saw refused, and wants to be deleted all the same.
  /// - Returns: the number of ledgers that were deleted; none while another round runs.
  @discardableResult
  func round(confirmed: Int? = nil) async throws -> Int {
    guard begin() else { return 0 }
    defer { end() }
    let start = storage.environment.now()
    let local = storage.ledgerIDs
    let (missing, deleted) = try await withoutMetadata(among: local)
    let spent = (storage.environment.now() - start).nanoseconds
    let rest = missing.subtracting(deleted)
    let total = local.count - deleted.count
    var orphans = storage.orphans(among: rest)
    let ids = Set(orphans.map(\.ledgerID))
    var gone = deleted.sorted()
    if case .confirmed(let ledgers) = orphanGuard.check(ids, of: total, confirmed: confirmed) {
      gone += ledgers.sorted()
      orphans = orphans.filter { !ledgers.contains($0.ledgerID) }
    }
    var refused = orphans.count
    switch selection.round(local: total, missing: rest.subtracting(ids), confirmed: confirmed) {
    case .delete(let ledgers): gone += ledgers
    case .refuse(let count, _): refused += count
    }
    let isMass = massGuard.isMuch(refused, of: total)
    storage.state.withLockedValue { [refused, count = orphans.count] state in
      state.statistics.collectionLatency.record(nanoseconds: spent)
      state.statistics.orphanedLedgers = count
      state.statistics.refusedLedgers = refused
      if isMass { state.statistics.refusedMassDeletes += 1 }
    }
    if !gone.isEmpty {
      await storage.delete(gone)
      logger.info("removed deleted ledgers", metadata: ["count": "\(gone.count)"])
    }
    reclaimIfShort()
    await tell(orphans, isMass: isMass)
    return gone.count
  }

  /// Reports the orphans and deletes nothing. Bookies are restarted after a restore, and adoption must not wait for a round.
  private func reportOrphans() async throws {
    let local: [Int64] = storage.ledgerIDs
    guard !local.isEmpty else { return }
    let (missing, deleted): (Set<Int64>, Set<Int64>) = try await withoutMetadata(among: local)
    let orphans: [OrphanedLedgers.Ledger] = storage.orphans(among: missing.subtracting(deleted))
    guard !orphans.isEmpty, told == nil else { return }
    storage.state.withLockedValue { $0.statistics.orphanedLedgers = orphans.count }
    await tell(orphans, isMass: massGuard.isMuch(orphans.count, of: local.count - deleted.count))
  }

  private func withoutMetadata(among local: [Int64]) async throws -> (missing: Set<Int64>, deleted: Set<Int64>) {
    let metadata = metadata
    let missing = Set(
      try await filter(Self.unlisted(local, in: metadata)) { try await metadata.get("/ledgers/\($0)") == nil })
    // Who deletes a ledger says so before.
    let deleted = try await DeletedLedgers.among(missing, in: metadata)
    return (missing, deleted)
  }

  private func reclaimIfShort() {
    let deletions: Int64 = storage.state.withLockedValue {
      $0.statistics.deletedLedgers + $0.statistics.overReplicatedLedgers
    }
    let level: DiskLevel = storage.diskLevel
    defer { reclaimed = (deletions, level) }
    guard level > .ok, (deletions, level) != reclaimed else { return }
    storage.reclaimSpace()
  }

  /// Leaves out the ledgers that a listing shows to exist, which saves a request for each. The others may exist too.
  static func unlisted(_ ledgers: [Int64], in metadata: any MetadataStore) async throws -> [Int64] {
    var rest: [Int64] = []
    for (thousand, ids) in Dictionary(grouping: ledgers, by: { $0 / 1000 }).sorted(by: { $0.key < $1.key }) {
      // Listing a thousand keys costs about as much as reading fifty.
      let keys: [String] =
        ids.count < 50 ? [] : try await metadata.keys(prefix: "/ledgers/\(thousand)", after: nil, limit: 2000)
      let listed: Set<String> = Set(keys)
      rest += ids.filter { !listed.contains("/ledgers/\($0)") }
    }
    return rest
  }

  /// Tells the cluster, and who reads the log, of ledgers that no metadata name, if they are others than before.
  private func tell(_ orphans: [OrphanedLedgers.Ledger], isMass: Bool) async {
    let now = Set(orphans)
    guard now != told else { return }
    let bookie = storage.configuration.bookieID
    if !now.isEmpty {
      logger.log(
        level: isMass ? .error : .warning,
        "found ledgers that have no metadata but were never deleted; keeping them (see `meridian ledgers orphaned`)",
        metadata: [
          "found": "\(now.count)", "adoption": "meridian ledgers adopt",
          "deletion": "meridian bookie gc --bookie \(bookie) --confirm \(now.count)",
        ])
    }
    do {
      try await OrphanedLedgers.tell(orphans, of: bookie, to: metadata)
      told = now
    } catch {
      logger.warning("failed to report orphaned ledgers to the metadata store", metadata: ["error": "\(error)"])
    }
  }

  /// Those of the ledgers for which `body`, which asks the metadata store, says yes; some are asked for at a time.
  func filter(
    _ ledgers: [Int64], _ body: @escaping @Sendable (Int64) async throws -> Bool
  ) async throws -> [Int64] {
    try await withThrowingTaskGroup(of: Int64?.self) { group in
      var found: [Int64] = []
      var next = ledgers.makeIterator()
      func ask(_ id: Int64) {
        group.addTask { try await body(id) ? id : nil }
      }
      for _ in 0..<16 { if let id = next.next() { ask(id) } }
      while let answer = try await group.next() {
        if let id = answer { found.append(id) }
        try Task.checkCancellation()
        if let id = next.next() { ask(id) }
      }
      return found
    }
  }

  /// Rounds until the task is cancelled.
  func run(every interval: Duration) async {
    let rare = storage.configuration.overReplicatedLedgerInterval
    var last = storage.environment.now()
    var spent: TimeAmount = .zero
    do { try await reportOrphans() } catch {
      if !Task.isCancelled {
        logger.warning("failed to scan for orphaned ledgers; retrying later", metadata: ["error": "\(error)"])
      }
    }
    while !Task.isCancelled {
      do {
        // While space is short, rounds come as often as the disks are checked, but take at most a tenth of the time.
        let due: NIODeadline = .now() + TimeAmount(interval)
        let step: TimeAmount = max(TimeAmount(storage.configuration.diskCheckInterval), spent * 10)
        repeat { try await pause(for: min(step, due - .now())) } while .now() < due && storage.diskLevel == .ok
        let start: NIODeadline = .now()
        try await round()
        spent = .now() - start
        guard rare > .zero, storage.environment.now() - last >= TimeAmount(rare) else { continue }
        try await overReplicatedRound()
        last = storage.environment.now()
      } catch is CancellationError {
        return
      } catch {
        logger.warning("failed to scan for deleted ledgers; retrying later", metadata: ["error": "\(error)"])
      }
    }
  }
}

extension BookieStorage {
  var diskLevel: DiskLevel { state.withLockedValue { $0.disks.highestLedgerLevel } }

  /// Ends the open entry logs, and then has the garbage in all logs collected.
  fileprivate func reclaimSpace() {
    for journal in journals {
      let sealed: JournalAppend.Completion = .call { [weak self] _ in
        self?.flusher?.submit(.seal { [weak self] in _ = self?.compactor?.mailbox.push(.reclaim) })
      }
      journal.append(JournalAppend(entries: 0, at: environment.now(), completion: sealed, sealsLog: true))
    }
  }

  /// Those of the ledgers of which entries are stored here.
  fileprivate func orphans(among ledgers: Set<Int64>) -> [OrphanedLedgers.Ledger] {
    ledgers.compactMap { id in
      state.withLockedValue { state in
        guard let ledger = state.table[id], !ledger.isDeleted, ledger.lastEntry >= 0 else { return nil }
        return OrphanedLedgers.Ledger(ledgerID: id, lastEntry: ledger.lastEntry, key: ledger.key?.bytes ?? [])
      }
    }
  }
}
