import EventLoops
import Telemetry
import TestSupport
import Testing

@testable import Bookie
@testable import Ledgers

/// A bookie serves an entry from its write cache before it has synced it, and a crash then ends that copy.
@Suite(.oneCore) struct UnsyncedCopyTests {
  @Test(arguments: Reach.allCases) func repairAndVerificationWaitForTheSync(_ reach: Reach) async throws {
    try await BookieCluster.with(2) { cluster in
      let disk = ConditionLock<Bool>(value: true)
      let setWorking: @Sendable (Bool) -> Void = { isWorking in
        disk.lock()
        disk.unlock(withValue: isWorking)
      }
      try await cluster.start("slow") { configuration in
        configuration.faults.beforeJournalSync = { () throws(BookieError) in
          disk.lock(whenValue: true)
          disk.unlock()
        }
      }
      setWorking(false)
      defer { setWorking(true) }
      let client = await cluster.client(reach)
      let ledger = try await client.createLedger(
        LedgerOptions(ensembleSize: 3, writeQuorumSize: 3, ackQuorumSize: 2), on: cluster.loop)
      #expect(try await LedgerLoad.run(ledger, count: 20).acknowledged == 20)
      _ = try await ledger.close()
      let mark = try #require(try await client.marks.read(ledger.id)).ledger
      #expect(mark.suspects.contains(.init(bookie: "slow", first: 0, last: 19)))
      let access = ReplicaAccess(
        id: ledger.id, metadata: try await client.ledgerMetadata(ledger.id),
        bookies: try client.bookies(on: cluster.loop))
      await eventually {
        if case .good? = try await access.read([19], from: "slow").first { true } else { false }
      }
      let operations = LedgerOperator(client: client)
      #expect(try await !operations.verify(ledger.id, marks: false).isHealthy)

      let repairer = LedgerRepairer(
        client: client, configuration: AutoRecoveryConfiguration(), throttle: SharedPacer(bytesPerSecond: 0),
        statistics: AutoRecoveryCounters(), loop: cluster.loop, logger: client.logger)
      #expect(try await repairer.repair(mark) {} == .unfinished("slow is not responding.", unrecoverable: 0))
      setWorking(true)
      await eventually { try await repairer.repair(mark) {} == .repaired }
      #expect(try await operations.verify(ledger.id, marks: false).isHealthy)
    }
  }
}
