import EventLoops
import MetadataStore
import Telemetry

/// Looks for ledgers in need of repair and marks them, while it is the region's one auditor.
///
/// Elected by a key that lives as long as a lease. Two auditors at once, after a lease that expired unnoticed, do no harm:
/// marks only say what somebody should look at.
struct Auditor {
  let client: LedgerClient
  let metadata: any MetadataStore
  let configuration: AutoRecoveryConfiguration
  let throttle: SharedPacer
  let statistics: AutoRecoveryCounters
  let name: String
  let logger: Logger

  /// Runs until the task is cancelled.
  func run() async {
    let role = LeasedKey(
      UnderReplicationStore.auditor, value: Array(name.utf8), .exclusive, ttl: configuration.leaseTTL, in: metadata)
    while !Task.isCancelled {
      do {
        while true {
          let other = try await role.take()
          statistics.add { $0.electionAttempts += 1 }
          if other == nil { break }
          try await pause(for: configuration.pollInterval)
        }
        if let lease = role.lease { try await audit(lease) }
      } catch is CancellationError {
      } catch {
        if !Task.isCancelled {
          logger.warning("ledger audit was interrupted; retrying", metadata: ["error": "\(error)"])
        }
      }
      statistics.add { $0.isAuditor = false }
      await role.release()
      await pauseUnlessCancelled(for: configuration.pollInterval)
    }
  }

  private func audit(_ lease: MetadataLease) async throws {
    statistics.add { $0.isAuditor = true }
    logger.info("elected as ledger auditor", metadata: ["name": "\(name)"])
    let watch = PlacementWatch(client: client, moveDelayMs: Self.milliseconds(configuration.lostBookieRecoveryDelay))
    try await withThrowingTaskGroup { group in
      if configuration.auditorPeriodicPlacementPolicyCheckInterval > .zero {
        group.addTask { try await watch.keepPublishing(under: lease, every: configuration.pollInterval) }
        group.addTask {
          try await watch.keepChecking(under: lease, every: configuration.pollInterval) {
            try await checkPlacement { try Self.require(lease) }
          }
        }
      }
      group.addTask { try await followSchedule(lease, watch) }
      try await group.next()
      group.cancelAll()
    }
  }

  private func followSchedule(_ lease: MetadataLease, _ watch: PlacementWatch) async throws {
    try await client.directory.refresh()
    var schedule = AuditSchedule(
      limits: AuditSchedule.Limits(
        bookieCheckIntervalMs: Self.milliseconds(configuration.auditorPeriodicBookieCheckInterval),
        contentCheckIntervalMs: Self.milliseconds(configuration.auditorPeriodicCheckInterval),
        placementCheckIntervalMs: Self.milliseconds(configuration.auditorPeriodicPlacementPolicyCheckInterval),
        lostBookieDelayMs: Self.milliseconds(configuration.lostBookieRecoveryDelay)),
      times: try await client.marks.auditTimes(), nowMs: UnderReplicationStore.nowMs(),
      expected: try await client.knownBookies())
    var times = schedule.times
    var damage: [String: MetadataVersion] = [:]
    var limbo = LimboAudit(client: client, metadata: metadata, statistics: statistics, logger: logger)
    while !lease.isExpired {
      try await pause(for: configuration.pollInterval)
      defer { statistics.add { $0.auditorRounds += 1 } }
      guard try await client.marks.disabledSinceMs() == nil else { continue }
      let requested = try await client.marks.auditRequest()
      // Bookies that are being emptied count as gone: what they hold has to be elsewhere.
      let registered = client.directory.registered
      let usable = Set(registered.values.lazy.filter { !$0.isDraining }.map(\.id))
      if let startMs = watch.lastCheckMs { schedule.placementWasChecked(at: startMs) }
      let delayed = schedule.delayed
      let checks = schedule.tick(
        nowMs: UnderReplicationStore.nowMs(), usable: usable, isRequested: requested != nil)
      if schedule.delayed > delayed { statistics.add { $0.bookieAuditsDelayed += 1 } }
      for check in checks { try await run(check, usable: usable, lease, watch) }
      try await collectDamage(&damage)
      try await limbo.look { !lease.isExpired }
      if let requested { try await client.marks.auditDone(requested) }
      if schedule.times != times {
        times = schedule.times
        try await client.marks.setAuditTimes(times)
      }
    }
  }

  private func run(
    _ check: AuditSchedule.Check, usable: Set<String>, _ lease: MetadataLease, _ watch: PlacementWatch
  ) async throws {
    let proceed: @Sendable () async throws -> Void = { try Self.require(lease) }
    switch check {
    case .bookies(let waitingFor):
      // A bookie that left after the schedule was asked still gets its delay.
      try await checkBookies(waitingFor.union(usable), proceed)
      statistics.add { $0.bookieAudits += 1 }
    case .contents:
      try await checkContents(proceed)
      statistics.add { $0.contentAudits += 1 }
    case .placement:
      try await watch.check { try await checkPlacement(proceed) }
    }
  }

  private static func require(_ lease: MetadataLease) throws {
    try Task.checkCancellation()
    guard !lease.isExpired else { throw LedgerError.metadata("this process is no longer the auditor.") }
  }

  // MARK: Checks

  /// Marks what bookies have found out about themselves since `seen`.
  private func collectDamage(_ seen: inout [String: MetadataVersion]) async throws {
    let records = try await metadata.list(prefix: BookieRegistration.damaged)
    for record in records where seen[record.key] != record.version {
      if let (id, copies) = BookieRegistration.parseDamage(record), !copies.isEmpty {
        try await mark(id) { $0.add(suspects: copies) }
      }
    }
    seen = Dictionary(records.map { ($0.key, $0.version) }, uniquingKeysWith: { _, last in last })
  }

  private func checkBookies(_ waitingFor: Set<String>, _ proceed: @Sendable () async throws -> Void) async throws {
    try await client.directory.refresh()
    let registered = client.directory.registered
    guard !registered.isEmpty else { return }
    try await forEachLedger { id, metadata in
      try await proceed()
      let lost = metadata.bookiesInUse.filter { bookie in
        !waitingFor.contains(bookie) && (registered[bookie] == nil || registered[bookie]?.isDraining == true)
      }
      if !lost.isEmpty { try await mark(id) { $0.add(lost: lost, nowMs: UnderReplicationStore.nowMs()) } }
    }
  }

  private func checkContents(_ proceed: @escaping @Sendable () async throws -> Void) async throws {
    let loop = client.group.next()
    let bookies = try client.bookies(on: loop)
    try await forEachLedger { id, metadata in
      try await proceed()
      guard !metadata.fragments.isEmpty else { return }
      let verifier = LedgerVerifier(
        access: ReplicaAccess(id: id, metadata: metadata, bookies: bookies),
        percentage: configuration.auditorLedgerVerificationPercentage,
        maximumEntries: configuration.rereplicationEntryBatchSize, throttle: throttle)
      let found = try await verifier.verify(proceed: proceed)
      if !found.suspects.isEmpty { try await mark(id) { $0.add(suspects: found.suspects) } }
    }
  }

  private func checkPlacement(_ proceed: @Sendable () async throws -> Void) async throws {
    var violations: Int64 = 0
    try await forEachLedger { id, metadata in
      try await proceed()
      let ensembles: [[String]] =
        metadata.fragments.map(\.ensemble) + (metadata.state == .closed ? [] : [metadata.lastSegment.ensemble])
      guard ensembles.contains(where: { client.selector.violations(in: $0, of: metadata) > 0 }) else { return }
      violations += 1
      guard configuration.repairedPlacementPolicyNotAdheringBookieEnable,
        ensembles.contains(where: { client.selector.misplacedSlot(in: $0, of: metadata) != nil })
      else { return }
      try await mark(id) { $0.addMisplaced() }
    }
    let count = violations
    statistics.add {
      $0.ledgersNotAdheringToPlacementPolicy = count
      $0.placementAudits += 1
    }
  }

  private func forEachLedger(_ body: (LedgerID, LedgerMetadata) async throws -> Void) async throws {
    var after: LedgerID?
    while true {
      let page = try await client.store.list(after: after, limit: 500)
      for (id, versioned) in page.ledgers {
        statistics.add { $0.ledgersChecked += 1 }
        switch versioned {
        case .success(let found): try await body(id, found.metadata)
        case .failure(let error):
          logger.error("failed to read ledger metadata", metadata: ["ledger": "\(id)", "error": "\(error)"])
        }
      }
      guard let next = page.next else { return }
      after = next
    }
  }

  private func mark(_ id: LedgerID, _ change: (inout UnderReplicatedLedger) -> Bool) async throws {
    var isNew = false
    try await client.marks.mark(id) { mark in
      isNew = change(&mark)
    }
    if isNew { statistics.add { $0.underReplicatedLedgersFound += 1 } }
  }

  private static func milliseconds(_ duration: Duration) -> Int64 {
    duration.components.seconds * 1_000 + duration.components.attoseconds / 1_000_000_000_000_000
  }
}
