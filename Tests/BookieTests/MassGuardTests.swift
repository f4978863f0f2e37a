import TestSupport
import BookieWire
import MetadataStore
import Testing

@testable import Bookie

@Suite("To remove most of what a bookie stores", .oneCore)
struct MassGuardTests {
  @Test("Most ledgers at once are refused until at least their number is confirmed, and then no others are removed")
  func decisions() {
    var guarding = MassGuard(share: 0.5, minimum: 3)
    #expect(guarding.check([1, 2], of: 2, confirmed: nil) == .allow)
    #expect(guarding.check([1, 2, 3], of: 6, confirmed: nil) == .allow)
    // What nobody saw refused is not confirmed, whatever the number.
    #expect(guarding.check([1, 2, 3, 4], of: 6, confirmed: 100) == .refuse)
    #expect(guarding.check([1, 2, 3, 4], of: 6, confirmed: 3) == .refuse)
    #expect(guarding.check([1, 2, 3, 4, 5], of: 6, confirmed: 4) == .confirmed([1, 2, 3, 4]))
    #expect(guarding.check([1, 2, 3, 4, 5], of: 6, confirmed: 5) == .refuse)
    // Another round found fewer since the operator was told of five.
    #expect(guarding.check([1, 2, 3, 4], of: 6, confirmed: nil) == .refuse)
    #expect(guarding.check([1, 2, 3, 4], of: 6, confirmed: 5) == .confirmed([1, 2, 3, 4]))
    #expect(guarding.check([1, 2, 3, 4], of: 6, confirmed: nil) == .refuse)
    #expect(guarding.check([1], of: 6, confirmed: nil) == .allow)
    #expect(guarding.check([1, 2, 3, 4], of: 6, confirmed: 4) == .refuse)
  }

  @Test("A listing spares the lookups of dense ledgers that exist, and of no others")
  func listing() async throws {
    try await BookieHarness.with { _ in
    } _: { harness in
      let metadata = harness.metadata
      let ledgers = Array(Int64(7900)..<8100) + [12_000]
      for id in ledgers + [79_500] where id != 7950 && id != 8000 { try await metadata.put("/ledgers/\(id)", [1]) }
      #expect(try await GarbageCollector.unlisted(ledgers, in: metadata) == [7950, 8000, 12_000])
    }
  }

  @Test("A mass delete that was refused is made when its number is confirmed")
  func confirmedDeletion() async throws {
    try await BookieHarness.with {
      $0.garbageCollectionMassDeleteMinimum = 3
    } _: { harness in
      let bookie = try await harness.start()
      let client = try await LocalClient.connect(bookie)
      for ledger in Int64(1)...4 { try await client.add(ledger, 0...3) }
      try await harness.metadata.put("/ledgers/4", [1])
      #expect(try await bookie.collectGarbage() == 0 && bookie.statistics().refusedLedgers == 3)
      #expect(try await bookie.collectGarbage(confirmed: 2) == 0 && bookie.statistics().refusedLedgers == 3)
      #expect(try await bookie.collectGarbage(confirmed: 3) == 3 && bookie.statistics().refusedLedgers == 0)
      #expect(bookie.ledgerIDs == [4])
      try await bookie.shutdown()
    }
  }

  @Test("What metadata say was deleted on purpose is removed, however much it is, and nothing else is with it")
  func deletedOnPurpose() async throws {
    try await BookieHarness.with {
      $0.garbageCollectionMassDeleteMinimum = 3
    } _: { harness in
      let bookie = try await harness.start()
      let client = try await LocalClient.connect(bookie)
      for ledger in Int64(1)...8 { try await client.add(ledger, 0...3) }
      try await harness.metadata.put("/ledgers/8", [1])
      try await DeletedLedgers.add([1, 2, 3, 4, 4096], to: harness.metadata)
      #expect(try await bookie.collectGarbage() == 4)
      #expect(bookie.ledgerIDs.sorted() == [5, 6, 7, 8] && bookie.statistics().refusedLedgers == 3)
      try await bookie.shutdown()
    }
  }

  @Test("A ledger that metadata never had, or have lost, stays, and the cluster hears of it")
  func orphans() async throws {
    try await BookieHarness.with { harness in
      let bookie = try await harness.start()
      let client = try await LocalClient.connect(bookie)
      for ledger in Int64(1)...20 { try await harness.metadata.put("/ledgers/\(ledger)", [1]) }
      for ledger in Int64(1)...21 { try await client.add(ledger, 0...3) }
      try await harness.metadata.delete("/ledgers/7")
      for _ in 0..<3 { #expect(try await bookie.collectGarbage() == 0) }
      #expect(bookie.statistics().orphanedLedgers == 2 && bookie.statistics().refusedMassDeletes == 0)
      let told = try await OrphanedLedgers.all(in: harness.metadata)
      let key = BookieHarness.key.bytes
      #expect(
        told == ["b1": [.init(ledgerID: 7, lastEntry: 3, key: key), .init(ledgerID: 21, lastEntry: 3, key: key)]])
      // One is given back, the other was nobody's.
      try await harness.metadata.put("/ledgers/7", [1])
      #expect(try await bookie.collectGarbage(confirmed: 2) == 1)
      #expect(try await client.has(7, 3))
      #expect(try await OrphanedLedgers.all(in: harness.metadata).isEmpty)
      try await bookie.shutdown()
    }
  }

  @Test("Another ledger with the number of one that is elsewhere is not emptied")
  func sameNumber() async throws {
    try await BookieHarness.with { harness in
      let bookie = try await harness.start()
      let client = try await LocalClient.connect(bookie)
      try await client.add(1, 0...3, key: LedgerMasterKey(password: [7]))
      try await harness.metadata.put("/ledgers/1", Self.closedLedger(on: "b2"))
      #expect(try await bookie.collectOverReplicatedLedgers() == 0)
      #expect(try await client.has(1, 3))
      try await bookie.shutdown()
    }
  }

  @Test("Metadata that has most ledgers elsewhere is not believed before an operator confirms their number")
  func overReplicated() async throws {
    try await BookieHarness.with {
      $0.garbageCollectionMassDeleteMinimum = 3
    } _: { harness in
      let bookie = try await harness.start()
      let client = try await LocalClient.connect(bookie)
      for ledger in Int64(1)...4 {
        try await client.add(ledger, 0...3)
        try await harness.metadata.put("/ledgers/\(ledger)", Self.closedLedger(on: ledger < 4 ? "b2" : "b1"))
      }
      #expect(try await bookie.collectOverReplicatedLedgers() == 0)
      #expect(bookie.statistics().refusedOverReplicatedLedgers == 3 && bookie.statistics().refusedMassDeletes == 1)
      #expect(try await bookie.collectOverReplicatedLedgers(confirmed: 2) == 0)
      #expect(try await bookie.collectGarbage(confirmed: 3) == 0)
      #expect(try await client.has(1, 3))
      #expect(try await bookie.collectOverReplicatedLedgers(confirmed: 3) == 3)
      #expect(bookie.statistics().refusedOverReplicatedLedgers == 0)
      #expect(try await client.read(1, 3).code == .noEntry)
      #expect(try await client.has(4, 3))
      try await bookie.shutdown()
    }
  }

  /// Metadata of a closed ledger with one segment on one bookie.
  private static func closedLedger(on bookie: String) -> [UInt8] {
    let segment = [0x0A, UInt8(bookie.utf8.count)] + Array(bookie.utf8)
    let message = [0x28, 3, 0x32, UInt8(segment.count)] + segment
    return Array("BookieMetadataFormatVersion\t3\n".utf8) + [UInt8(message.count)] + message
  }
}
