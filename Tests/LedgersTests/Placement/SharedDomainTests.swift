import EventLoops
import MetadataStore
import TestSupport
import Testing

@testable import Ledgers

/// Two bookies share a rack, and `bookie-3` is in another one. No test asks for an audit.
@Suite(.oneCore, .virtualTime) struct SharedDomainTests {
  private struct Site {
    let cluster: BookieCluster
    let client: LedgerClient
    var operations: LedgerOperator { LedgerOperator(client: client) }

    func create() async throws -> WritableLedger {
      try await client.createLedger(LedgerOptions(ensembleSize: 2, writeQuorumSize: 2), on: cluster.loop)
    }

    func write(to ledger: WritableLedger) async throws {
      #expect(try await LedgerLoad.run(ledger, count: 20).acknowledged == 20)
    }

    func isSpread(_ id: LedgerID) async throws -> Bool {
      let metadata = try await client.ledgerMetadata(id)
      return (metadata.fragments.map(\.ensemble) + [metadata.lastSegment.ensemble]).allSatisfy {
        $0.contains("bookie-3")
      }
    }

    func awaitRepair(of id: LedgerID) async throws {
      await eventually { try await isSpread(id) }
      await eventually { try await operations.underReplicated().isEmpty }
      #expect(try await operations.verify(id).isHealthy)
    }
  }

  private func with(
    quarantine: TimeAmount = .minutes(30), lostBookieDelay: Duration? = nil,
    _ body: @escaping @Sendable (Site) async throws -> Void
  ) async throws {
    try await BookieCluster.with(3) { cluster in
      let client = await cluster.client(.inProcess) {
        $0.placement = RackAwarePlacement()
        ($0.lostBookieGracePeriod, $0.bookieFailureHistoryExpiration) = (.milliseconds(100), .seconds(600))
        $0.bookieQuarantineTime = quarantine
      }
      for (bookie, rack) in ["bookie-1": "/a", "bookie-2": "/a", "bookie-3": "/b"] {
        try await LedgerOperator(client: client).setRack(rack, group: nil, of: bookie)
      }
      try await client.directory.refresh()
      let recovery = await cluster.autoRecovery(await cluster.client(.inProcess) { $0 = client.configuration }) {
        $0.lostBookieRecoveryDelay = lostBookieDelay ?? $0.lostBookieRecoveryDelay
      }
      await eventually { recovery.statistics.placementAudits == 1 }
      try await body(Site(cluster: cluster, client: client))
    }
  }

  @Test(arguments: [false, true]) func aWriterThatAvoidsTheOtherRackIsReportedUntilItReturns(isAtCreation: Bool)
    async throws
  {
    try await with { site in
      if isAtCreation { site.client.directory.noteFailure(of: "bookie-3") }
      let ledger = try await site.create()
      if !isAtCreation { await site.cluster.faults(of: "bookie-3") { $0.isSilent = true } }
      try await site.write(to: ledger)
      await site.cluster.faults(of: "bookie-3") { $0.isSilent = false }
      await eventually {
        try await site.operations.underReplicated().first?.problem?.contains("share a failure domain") == true
      }
      #expect(try await !site.isSpread(ledger.id))

      site.client.directory.noteSuccess(of: "bookie-3")
      try await site.awaitRepair(of: ledger.id)
      // The bookie that was left has not failed.
      #expect(site.client.directory.suspects.isEmpty)
      try await site.write(to: ledger)
    }
  }

  @Test func aLedgerThatIsClosedAtOnceIsRepaired() async throws {
    try await with { site in
      site.client.directory.noteFailure(of: "bookie-3")
      let ledger = try await site.create()
      try await site.write(to: ledger)
      _ = try await ledger.close()
      try await site.awaitRepair(of: ledger.id)
    }
  }

  @Test(arguments: [false, true]) func ledgersAreSpreadWhenARackReturns(isClosed: Bool) async throws {
    try await with { site in
      try await site.cluster.stop("bookie-3")
      await eventually { site.client.directory.registered.count == 2 }
      let ledger = try await site.create()
      try await site.write(to: ledger)
      if isClosed { _ = try await ledger.close() }
      // Long enough for the auditor to see that the rack is away.
      try await pause(for: .seconds(1))
      #expect(try await site.operations.underReplicated().isEmpty)
      try await site.cluster.start("bookie-3")
      try await site.awaitRepair(of: ledger.id)
      if !isClosed { try await site.write(to: ledger) }
    }
  }

  /// With auto-recovery disabled, no check sees the absence of the rack.
  @Test(arguments: [false, true]) func theStatusIsNeverCleanBetweenARacksReturnAndTheRepair(isDisabled: Bool)
    async throws
  {
    try await with { site in
      try await site.operations.setAutoRecoveryEnabled(!isDisabled)
      try await site.cluster.stop("bookie-3")
      await eventually { site.client.directory.registered.count == 2 }
      let ledger = try await site.create()
      try await site.write(to: ledger)
      _ = try await ledger.close()
      await eventually { try await site.client.marks.placementCoverage()?.count == 2 }
      #expect(try await site.operations.autoRecoveryStatus().isPlacementCheckPending == false)
      try await site.cluster.start("bookie-3")
      if isDisabled { #expect(try await site.operations.autoRecoveryStatus().isPlacementCheckPending == true) }
      try await site.operations.setAutoRecoveryEnabled(true)
      await eventually {
        let status = try await site.operations.autoRecoveryStatus()
        return status.isPlacementCheckPending == false && status.underReplicatedLedgers == 0
      }
      #expect(try await site.isSpread(ledger.id))
    }
  }

  @Test func aLedgerIsSpreadWhenItsBookieReturnsAfterTheCheck() async throws {
    try await with(lostBookieDelay: .seconds(3_600)) { site in
      try await site.cluster.stop("bookie-3")
      await eventually { site.client.directory.registered.count == 2 }
      let ledger = try await site.create()
      try await site.write(to: ledger)
      _ = try await ledger.close()
      // The rack of a bookie that is away is unknown, so the first check finds nothing.
      try await site.operations.setAutoRecoveryEnabled(false)
      try await site.cluster.stop("bookie-2")
      try await site.cluster.start("bookie-3")
      // Long enough for the auditor to see that only one bookie is away.
      try await pause(for: .seconds(1))
      try await site.operations.setAutoRecoveryEnabled(true)
      await eventually { try await site.client.marks.placementCoverage()?.keys.sorted() == ["bookie-1", "bookie-3"] }
      #expect(try await !site.isSpread(ledger.id))
      try await site.cluster.start("bookie-2")
      try await site.awaitRepair(of: ledger.id)
    }
  }

  @Test func anAbsenceBetweenTwoReadsOfTheDirectoryIsAnArrival() async throws {
    try await with { site in
      let (key, metadata) = (BookieRegistration.available + "bookie-3", site.cluster.metadata)
      let value = try #require(try await metadata.get(key)).value
      let before = site.client.directory.stays
      // The directory reads this change, and then rests.
      try await metadata.put(key, value)
      try await pause(for: .milliseconds(20))
      #expect(site.client.directory.stays == before)
      try await metadata.delete(key, expected: .any)
      try await metadata.put(key, value)
      await eventually { site.client.directory.stays.filter { before[$0.key] != $0.value }.map(\.key) == ["bookie-3"] }
    }
  }

  @Test func aRequestedAuditEndsTheWaitAfterAMove() async throws {
    try await with(lostBookieDelay: .seconds(3_600)) { site in
      let isPending = { try await site.operations.autoRecoveryStatus().isPlacementCheckPending == true }
      try await site.operations.setRack("/c", group: nil, of: "bookie-2")
      try await pause(for: .seconds(5))
      #expect(try await isPending())
      try await site.operations.triggerAudit()
      await eventually { try await !isPending() }
    }
  }

  @Test func theLedgerOfADeadWriterIsClosedAndSpread() async throws {
    try await with(quarantine: .seconds(1)) { site in
      site.client.directory.noteFailure(of: "bookie-3")
      let ledger = try await site.create()
      try await site.write(to: ledger)
      try await site.client.shutdown()
      let other = await site.cluster.client(.inProcess)
      try await Site(cluster: site.cluster, client: other).awaitRepair(of: ledger.id)
      #expect(try await other.ledgerMetadata(ledger.id).lastEntry == 19)
    }
  }

  @Test func anAffinityGroupInOneRackIsNotReported() async throws {
    try await with { site in
      for bookie in ["bookie-1", "bookie-2"] { try await site.operations.setRack("/a", group: "fast", of: bookie) }
      try await site.operations.setRack("/b", group: "spare", of: "bookie-3")
      try await site.client.directory.refresh()
      var options = LedgerOptions(ensembleSize: 2, writeQuorumSize: 2)
      options.affinity = BookieAffinity(primary: ["fast"], secondary: ["spare"])
      let ledger = try await site.client.createLedger(options, on: site.cluster.loop)
      let metadata = try await site.client.ledgerMetadata(ledger.id)
      #expect(site.client.selector.violations(in: metadata.lastSegment.ensemble, of: metadata) > 0)
      #expect(site.client.selector.misplacedSlot(in: metadata.lastSegment.ensemble, of: metadata) == nil)
    }
  }

  @Test func anEnsembleThatNeedsTwoMovesIsSpread() async throws {
    try await with { site in
      for (bookie, rack) in ["bookie-4": "/a", "bookie-5": "/c"] {
        try await site.operations.setRack(rack, group: nil, of: bookie)
        try await site.cluster.start(bookie)
      }
      try await site.client.directory.refresh()
      for bookie in ["bookie-3", "bookie-5"] { site.client.directory.noteFailure(of: bookie) }
      let options = LedgerOptions(ensembleSize: 3, writeQuorumSize: 2)
      let ledger = try await site.client.createLedger(options, on: site.cluster.loop)
      try await site.write(to: ledger)
      _ = try await ledger.close()
      try await site.awaitRepair(of: ledger.id)
      #expect(try await site.client.ledgerMetadata(ledger.id).bookiesInUse.isSuperset(of: ["bookie-3", "bookie-5"]))
    }
  }

  @Test func aSlowBookieIsBetterThanOneRack() async throws {
    try await with { site in
      let ledger = try await site.create()
      try await ledger.eventLoop.submit { ledger.replace(slow: ["bookie-3"]) }.get()
      try await site.write(to: ledger)
      #expect(try await site.client.ledgerMetadata(ledger.id).segments.count == 1)
      #expect(try await site.isSpread(ledger.id) && site.client.directory.suspects.isEmpty)
    }
  }
}
