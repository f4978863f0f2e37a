import Catalog
import EventLoops
import Ledgers
import MetadataStore
import TestSupport
import Testing
import TopicLog

@testable import Admin

@Suite("A ledger that only some bookies had deleted when the metadata was restored", .oneCore)
struct LedgerFragmentTests {
  /// A striped ledger of six entries, which the bookies at `slots` of its ensemble have deleted.
  private static func ledger(deletedAt slots: [Int], isOpen: Bool = false, _ api: BookieAdminFixture) async throws
    -> LedgerID
  {
    let options = LedgerOptions(ensembleSize: 3, writeQuorumSize: 2, ackQuorumSize: 2)
    let ledger = try await api.ledgers.createLedger(options, on: MultiThreadedEventLoopGroup.singleton.next())
    let key = "/ledgers/\(ledger.id)"
    let open = try #require(try await api.metadata.get(key))
    for index in 0..<6 { try await BookieAdminFixture.append("m\(index)", to: ledger) }
    _ = try await ledger.close()
    let closed = try #require(try await api.metadata.get(key))
    let ensemble = try await LedgerOperator(client: api.ledgers).show(ledger.id).segments[0].ensemble
    try await api.ledgers.deleteLedger(ledger.id)
    for (index, bookie) in api.bookies.enumerated()
    where slots.contains(where: { ensemble[$0] == "bookie-\(index + 1)" }) {
      #expect(try await bookie.collectGarbage() == 1)
    }
    for key in try await api.metadata.keys(prefix: "/ledgers/deleted/") { try await api.metadata.delete(key) }
    try await api.metadata.put(key, isOpen ? open.value : closed.value)
    return ledger.id
  }

  @Test(
    "is a fragment once an entry has no replica",
    arguments: [
      ([], LedgerRemains.whole), ([1], .whole), ([0, 1], .fragment), ([1, 2], .fragment), ([0, 1, 2], .nothing),
    ],
    [false, true])
  func remains(state: (slots: [Int], remains: LedgerRemains), isOpen: Bool) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      let operations = LedgerOperator(client: api.ledgers)
      let id = try await Self.ledger(deletedAt: state.slots, isOpen: isOpen, api)
      #expect(try await LedgerRemains(of: id, operations) == state.remains)
      // A repair after the backup may have copied the missing entries to this bookie.
      try await api.metadata.put("/bookies/cookies/down", Array("{}".utf8))
      #expect((try? await LedgerRemains(of: id, operations)) == (state.remains == .whole ? .whole : nil))
    }
  }

  @Test("leaves its topic only with consent", arguments: [false, true])
  func listed(isOpen: Bool) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      let topic = try TopicName("persistent://demo/orders/created")
      let id = try await Self.ledger(deletedAt: [1, 2], isOpen: isOpen, api)
      let listed = TopicLog.AdoptedLedger(ledgerID: id, entries: isOpen ? 0 : 6, size: 12, createdAtMs: 1)
      try await TopicLog.adopt([listed], into: topic.storagePath, keptBy: "work", in: api.metadata)
      let search = OrphanSearch(operations: LedgerOperator(client: api.ledgers), archive: try await ArchiveSearch(nil))
      func adopt(allowsLoss: Bool) async throws -> OrphanAdoption.Outcome {
        try await OrphanAdoption(
          search: search, topic: topic, subscription: "adopted", isDryRun: false, allowsLoss: allowsLoss,
          offloaded: { _ in nil }
        ).run(of: topic, only: nil)
      }
      let refusal = await #expect(throws: AdminFailure.self) { try await adopt(allowsLoss: false) }
      #expect("\(String(describing: refusal))".contains("only a part of ledger \(id)"))
      #expect(try await adopt(allowsLoss: true).droppedLedgers == [id])
      #expect(try await TopicLog.ledgers(of: topic.storagePath, in: api.metadata)?.log == [])
    }
  }
}
