import EventLoops
import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Bookie
@testable import Ledgers

/// A repair that was held up is finished soon after the obstacle is gone.
@Suite(.oneCore, .virtualTime) struct RepairRetryTests {
  private static func closedLedger(_ cluster: BookieCluster, _ client: LedgerClient) async throws -> LedgerID {
    let ledger = try await client.createLedger(LedgerOptions(ensembleSize: 2, writeQuorumSize: 2), on: cluster.loop)
    #expect(try await LedgerLoad.run(ledger, count: 20).acknowledged == 20)
    _ = try await ledger.close()
    return ledger.id
  }

  @Test func aBurstOfFindingsDoesNotLengthenTheBackoff() async throws {
    try await BookieCluster.with(2) { cluster in
      let client = await cluster.client(.inProcess)
      let id = try await Self.closedLedger(cluster, client)
      await cluster.faults(of: "bookie-1") { $0.readCodes = [0: .tooManyRequests] }
      _ = await cluster.autoRecovery(client) { $0.rwRereplicateBackoff = .seconds(5) }
      for attempt in 1...8 {
        try await client.marks.mark(id) {
          $0.add(suspects: [.init(bookie: "bookie-1", first: 0, last: Int64(attempt))])
        }
        await eventually { try await client.marks.read(id)?.ledger.attempts ?? 0 >= attempt }
      }
      let mark = try #require(try await client.marks.read(id)).ledger
      let now = UnderReplicationStore.nowMs()
      #expect(mark.nextAttemptMs - now <= 5_000 + now - mark.sinceMs)
    }
  }

  @Test func theBackoffOfALastingFailureStillGrows() async throws {
    try await BookieCluster.with(2) { cluster in
      let client = await cluster.client(.inProcess)
      let id = try await Self.closedLedger(cluster, client)
      await cluster.faults(of: "bookie-1") { $0.readCodes = [0: .tooManyRequests] }
      try await client.marks.mark(id) { $0.add(suspects: [.init(bookie: "bookie-1", first: 0, last: 0)]) }
      _ = await cluster.autoRecovery(client)
      await eventually { try await client.marks.read(id)?.ledger.attempts ?? 0 >= 5 }
      let mark = try #require(try await client.marks.read(id)).ledger
      #expect(mark.nextAttemptMs - mark.sinceMs >= 100 + 200 + 400 + 800 + 1_600)
    }
  }

  @Test func aLockWhoseAnswerWasLostDoesNotBlockTheRepair() async throws {
    try await BookieCluster.with(2) { cluster in
      let client = await cluster.client(.inProcess)
      let id = try await Self.closedLedger(cluster, client)
      await cluster.faults(of: "bookie-1") { $0.readCodes = [3: .noEntry] }
      try await client.marks.mark(id) { $0.add(suspects: [.init(bookie: "bookie-1", first: 3, last: 3)]) }
      let lossy = LossyMetadata(cluster.metadata)
      lossy.loseAnswers(1)
      let recovery = await cluster.autoRecovery(cluster.client(.inProcess, metadata: lossy))
      await eventually { try await client.marks.read(id) == nil }
      #expect(lossy.lost == 1 && recovery.statistics.entriesWritten == 1)
    }
  }
}
