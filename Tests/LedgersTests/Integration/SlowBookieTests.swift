import Bytes
import EventLoops
import TestSupport
import Testing

@testable import Ledgers

/// One of three bookies stopped, or a hundred times slower, with write quorum 3 and ack quorum 2.
@Suite(.oneCore, .virtualTime) struct SlowBookieTests {
  private static let options = LedgerOptions(ensembleSize: 3, writeQuorumSize: 3, ackQuorumSize: 2)

  private enum Trouble: String, CaseIterable { case stopped, slow }

  /// The longest time from append to acknowledgement, each append after the one before.
  private static func longestWait(_ ledger: WritableLedger, _ count: Int) async throws -> TimeAmount {
    var longest = TimeAmount.zero
    for _ in 0..<count {
      let start = NIODeadline.now()
      #expect(try await LedgerLoad.run(ledger, count: 1).acknowledged == 1)
      longest = max(longest, .now() - start)
    }
    return longest
  }

  @Test func publishingGoesOnAsFastAsBefore() async throws {
    for trouble in Trouble.allCases {
      try await BookieCluster.with(3) { cluster in
        let client = await cluster.client(.inProcess) { $0.addEntryTimeout = .milliseconds(400) }
        let ledger = try await client.createLedger(Self.options, on: cluster.loop)
        let healthy = try await Self.longestWait(ledger, 20)
        await cluster.faults(of: "bookie-3") {
          $0.isSilent = trouble == .stopped
          $0.delay = trouble == .slow ? .milliseconds(150) : .zero
        }
        // Until well after the bookie's answers are overdue.
        for _ in 0..<20 {
          #expect(try await Self.longestWait(ledger, 5) <= healthy)
          try await pause(for: .milliseconds(50))
        }
      }
    }
  }

  @Test func aPingNeitherQuarantinesASlowBookieNorFailsItsWrites() async throws {
    try await BookieCluster.with(1) { cluster in
      let client = await cluster.client(.inProcess) {
        ($0.addEntryTimeout, $0.readEntryTimeout, $0.bookieErrorThresholdPerInterval) = (.seconds(60), .seconds(1), 1)
      }
      let operations = LedgerOperator(client: client)
      let options = LedgerOptions(ensembleSize: 1, writeQuorumSize: 1, ackQuorumSize: 1)
      let ledger = try await client.createLedger(options, on: cluster.loop)
      #expect(try await operations.ping("bookie-1", timeout: .seconds(2)).get() != nil)
      await cluster.faults(of: "bookie-1") { $0.delay = .seconds(4) }
      // On both loops, with timeouts on both sides of the read timeout.
      let pings = try [500, 500, 2000, 2000].map { try operations.ping("bookie-1", timeout: .milliseconds($0)) }
      #expect(try await LedgerLoad.run(ledger, count: 1).acknowledged == 1)
      for ping in pings { #expect(try await ping.get() == nil) }
      #expect(client.directory.suspects.isEmpty && client.directory.quarantines == 0)
    }
  }

  @Test func aDeadBookieCostsBoundedMemoryAndTheWriterGoesOn() async throws {
    try await BookieCluster.with(3) { cluster in
      let client = await cluster.client(.inProcess) {
        $0.addEntryTimeout = .seconds(60)
        $0.maximumQueuedBytesPerBookie = 1 << 20
      }
      await cluster.faults(of: "bookie-3") { $0.isSilent = true }
      let ledger = try await client.createLedger(Self.options, on: cluster.loop)
      let outcome = try await LedgerLoad.run(ledger, count: 2_000, window: 100, size: 5_000)
      #expect(outcome.acknowledged == 2_000)
      #expect(outcome.isOrdered)
      let (queued, pending) = try await ledger.eventLoop.submit {
        (try client.bookies(on: ledger.eventLoop).connection(to: "bookie-3").queuedBytes, ledger.pendingBytes)
      }.get()
      #expect(queued > 0)
      // The budget, and what was under way when it was looked at.
      #expect(queued <= 2 << 20)
      #expect(pending == 0)
      // What it lacks is known.
      _ = try await ledger.close()
      await eventually { try await LedgerOperator(client: client).underReplicated().first?.suspects.isEmpty == false }
    }
  }

  @Test func noBookieFailsForAllThatWaitsForIt() async throws {
    try await BookieCluster.with(1) { cluster in
      for id in ["bookie-2", "bookie-3"] {
        try await cluster.start(id) {
          $0.writeCacheSize = 1 << 20
          $0.maximumWaitingBytes = 2 << 20
        }
      }
      let client = await cluster.client(.inProcess) { $0.maximumQueuedBytesPerBookie = 1 << 20 }
      let ledger = try await client.createLedger(
        LedgerOptions(ensembleSize: 3, writeQuorumSize: 2, ackQuorumSize: 2), on: cluster.loop)
      let outcome = try await LedgerLoad.run(ledger, count: 3_000, window: 2_000, size: 10_000)
      #expect(outcome.acknowledged == 3_000 && outcome.isOrdered, "\(String(describing: outcome.error))")
      #expect(try await ledger.eventLoop.submit { ledger.metadata.segments.count }.get() == 1)
      _ = try await ledger.close()
    }
  }

  @Test func aSlowBookieIsReplacedWhereThereIsAnother() async throws {
    try await BookieCluster.with(4) { cluster in
      let client = await cluster.client(.inProcess) {
        $0.addEntryTimeout = .seconds(60)
        $0.slowBookieLatencyFloor = .milliseconds(100)
        $0.slowBookiePatience = .milliseconds(400)
        $0.addEntryQuorumTimeout = .seconds(20)
      }
      let ledger = try await client.createLedger(Self.options, on: cluster.loop)
      let slow = ledger.metadata.lastSegment.ensemble[1]
      await cluster.faults(of: slow) { $0.delay = .milliseconds(2_500) }
      var appended = 0
      await eventually {
        let outcome = try await LedgerLoad.run(ledger, count: 50, window: 10)
        #expect(outcome.acknowledged == 50 && outcome.isOrdered, "nothing fails: \(String(describing: outcome.error))")
        appended += 50
        return try await ledger.eventLoop.submit { !ledger.metadata.lastSegment.ensemble.contains(slow) }.get()
      }
      // It answers, late: it was not replaced for silence, and new ledgers avoid it for a while.
      let next = try await client.createLedger(Self.options, on: cluster.loop)
      #expect(!next.metadata.lastSegment.ensemble.contains(slow))
      let closed = try await ledger.close()
      #expect(closed.lastEntry == EntryID(appended) - 1)
      await cluster.faults(of: slow) { $0.delay = .zero }
      let entries = try await client.openLedger(ledger.id, on: cluster.loop).readAll()
      #expect(entries.count == appended && entries.allSatisfy { LedgerLoad.matches($0) })
    }
  }

  @Test func withoutItsAckQuorumALedgerFailsAfterTheQuorumTimeout() async throws {
    try await BookieCluster.with(3) { cluster in
      let client = await cluster.client(.inProcess) {
        $0.addEntryTimeout = .seconds(2)
        $0.addEntryQuorumTimeout = .milliseconds(300)
      }
      for bookie in ["bookie-1", "bookie-2"] { await cluster.faults(of: bookie) { $0.isSilent = true } }
      let ledger = try await client.createLedger(Self.options, on: cluster.loop)
      let outcome = try await LedgerLoad.run(ledger, count: 10)
      #expect(outcome.acknowledged == 0)
      guard case .timeout? = outcome.error else {
        Issue.record("\(String(describing: outcome.error))")
        return
      }
    }
  }

  @Test func readsOfASlowBookieAreAnsweredByAnother() async throws {
    try await BookieCluster.with(3) { cluster in
      let client = await cluster.client(.inProcess) { $0.batchReadEnabled = false }
      let ledger = try await client.createLedger(Self.options, on: cluster.loop)
      #expect(try await LedgerLoad.run(ledger, count: 200).acknowledged == 200)
      _ = try await ledger.close()
      let reader = try await client.openLedger(ledger.id, on: ledger.eventLoop)
      // What is usual is learnt first.
      #expect(try await reader.readAll().count == 200)
      let first = reader.metadata.lastSegment.ensemble[Int(ledger.id % 3)]
      await cluster.faults(of: first) { $0.delay = .seconds(2) }
      let start = NIODeadline.now()
      #expect(try await reader.readAll().count == 200)
      // Without speculation, or without learning who is slow, each round trip would take as long as the slow one.
      #expect(NIODeadline.now() - start < .milliseconds(1_900))
      #expect(try await reader.readAll().count == 200)
      let figures = await client.statistics()
      #expect(figures.speculativeReads > 0 && figures.reads.latency.count >= 3)
      #expect(figures.adds.latency.count == 200 && figures.adds.failures == 0)
      #expect(figures.creations.latency.count == 1 && figures.openings.latency.count == 1)
    }
  }
}
