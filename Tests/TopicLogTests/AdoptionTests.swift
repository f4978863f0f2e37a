import TestSupport
import Bytes
import EventLoops
import MetadataStore
import Testing

@testable import TopicLog

@Suite("Ledgers that a topic has lost", .oneCore)
struct AdoptionTests {
  private let ledgers = FakeLedgers()
  private let metadata = MemoryMetadata()
  private let name = "public/default/persistent/t"

  @Test("are given back in order, and kept until a cursor has passed them")
  func adoption() async throws {
    let old = try await TopicLog.fake(ledgers, metadata)
    for text in ["a", "b"] { _ = try await old.append(text) }
    try await old.close()
    let lost = try #require(try await TopicLog.ledgers(of: name, in: metadata)).log
    try await metadata.delete("/topics/" + name)
    let new = try await TopicLog.fake(ledgers, metadata)
    _ = try await new.append("c")

    let given = lost.map { TopicLog.AdoptedLedger(ledgerID: $0, entries: 2, size: 6, createdAtMs: 1) }
    try await TopicLog.adopt(given, into: name, keptBy: "adopted", in: metadata)
    await #expect(throws: TopicLogError.self) {
      try await TopicLog.adopt(given, into: name, keptBy: "adopted", in: metadata)
    }
    let again = try await TopicLog.fake(ledgers, metadata) {
      $0.retentionTime = .zero
      $0.retentionSize = 0
    }
    try await again.trim()
    #expect(try await again.readAll() == ["a", "b", "c"])
    #expect(try await again.on { again.cursors["adopted"]?.backlogEntries } == 3)
    // Who had it open has lost it.
    await #expect(throws: TopicLogError.fenced(topic: name)) { _ = try await new.append("zombie") }
    try await again.close()
  }

  @Test("are read from a log that hides entries and has trimmed later ones")
  func visibleBeforeTheTrimmedEntries() async throws {
    let old = try await TopicLog.fake(ledgers, metadata)
    let position = try await old.append("a")
    try await old.close()
    let trimmed = Position(ledgerID: position.ledgerID, entryID: 1)
    let record = TopicRecord.with { $0.trimmedThrough = PositionRecord(trimmed) }
    try await metadata.put("/topics/" + name, try record.encoded())
    let ledger = TopicLog.AdoptedLedger(ledgerID: position.ledgerID, entries: 1, size: 3, createdAtMs: 1)
    try await TopicLog.adopt([ledger], into: name, keptBy: "adopted", in: metadata)
    let log = try await TopicLog.fake(ledgers, metadata)
    try await log.on {
      var properties: [String: Int64] = [:]
      WithdrawnMessages.write(after: trimmed, through: .latest, epoch: 1, trimmedThrough: trimmed, into: &properties)
      log.withdraw(WithdrawnMessages(properties: properties, trimmedThrough: trimmed))
    }
    #expect(try await log.visibleEntries(from: .earliest, maxEntries: 1, maxBytes: 100).map(\.position) == [position])
    try await log.close()
  }

  @Test("are not attached if the caller refuses a log that has trimmed later entries")
  func trimmedMeanwhile() async throws {
    let record = TopicRecord.with { $0.trimmedThrough = PositionRecord(Position(ledgerID: 6, entryID: 0)) }
    try await metadata.put("/topics/" + name, try record.encoded())
    func adopt(_ id: Int64) async throws {
      let ledger = TopicLog.AdoptedLedger(ledgerID: id, entries: 1, size: 1, createdAtMs: 1)
      try await TopicLog.adopt([ledger], into: name, keptBy: "adopted", in: metadata) { _ in throw CancellationError() }
    }
    await #expect(throws: CancellationError.self) { try await adopt(5) }
    try await adopt(7)
    #expect(try await TopicLog.ledgers(of: name, in: metadata)?.log == [7])
  }

  @Test("keep their copies in tiered storage when a restored log trims past them, or offloads them again")
  func copiesAfterARestore() async throws {
    let record = TopicRecord.with { $0.trimmedThrough = PositionRecord(Position(ledgerID: 6, entryID: 0)) }
    try await metadata.put("/topics/" + name, try record.encoded())
    var ledger = TopicLog.AdoptedLedger(ledgerID: 7, entries: 1, size: 1, createdAtMs: 1)
    ledger.copy = ArchivedLedger(topic: name, ledgerID: 7, entries: 1, size: 1, token: 2, store: "test")
    try await TopicLog.adopt([ledger], into: name, keptBy: "adopted", in: metadata)
    for expected: OffloadedCopies.State in [.obsolete, .unknown] {
      let copies: OffloadedCopies? = try await OffloadedCopies.read(of: name, in: metadata)
      #expect(copies?.state(ledgerID: 5, token: 1, writtenMs: 1) == expected)
      #expect(copies?.state(ledgerID: 7, token: 1, writtenMs: 1) == expected)
      #expect(copies?.state(ledgerID: 7, token: 2, writtenMs: 1) == .verified)
      try await RestoreMark.renew(in: metadata)
    }
  }

  @Test("can be told by the first entry of each")
  func firstEntries() async throws {
    let log = try await TopicLog.fake(ledgers, metadata) { $0.maxEntriesPerLedger = 2 }
    try await log.on { log.firstHeader = { _ in ByteBuffer(string: "1:") } }
    for text in ["a", "b", "c", "d", "e"] { _ = try await log.append(text) }
    var entries: [LogEntry] = []
    while entries.count < 5 {
      let from = entries.last?.position ?? .earliest
      // A read ends with its ledger.
      entries += try await log.read(from: try await log.on { log.position(after: from) })
    }
    for entry in entries {
      #expect(String(buffer: entry.payload).hasPrefix(entry.position.entryID == 0 ? "1:" : "h:"))
    }
    try await log.close()
  }

  @Test("do not move the start of the log back when they are trimmed")
  func trimmedAfterLaterOnes() {
    let start = Position(ledgerID: 9, entryID: 3)
    var chain = LedgerChain(
      segments: [LedgerChain.Segment(ledgerID: 5, entries: 2, createdAtMs: 1)], trimmedThrough: start)
    chain.trim([5])
    #expect(chain.trimmedThrough == start && chain.totalEntries == 0)
  }
}
