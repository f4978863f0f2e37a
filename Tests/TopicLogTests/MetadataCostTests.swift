import EventLoops
import Ledgers
import MetadataStore
import TestSupport
import Testing

@testable import TopicLog

@Suite("What a topic asks of the metadata store", .oneCore, .serialized)
struct MetadataCostTests {
  private struct Broker {
    static let name = "public/default/persistent/t"
    let metadata: CountingMetadata
    let ledgers: LedgerClient
    let cell: TestCell

    func open(isNew: Bool = false) async throws -> TopicLog {
      var configuration = TopicLogConfiguration()
      (configuration.retentionTime, configuration.retentionSize) = (nil, nil)
      configuration.markDeleteInterval = .seconds(3600)
      configuration.ledgerReplacementBackoff = .milliseconds(1)
      return try await TopicLog.open(
        name: Self.name, record: cell.metadata.get("/topics/" + Self.name), firstCursor: isNew ? "dedup" : nil,
        ledgers: ledgers, metadata: metadata, configuration: configuration, cache: EntryCacheBudget(limit: 1 << 20),
        on: cell.group.next(), logger: quiet)
    }

    func stored() async throws -> StoredLog? { try await StoredLog.read(name: Self.name, metadata: cell.metadata) }
  }

  private func withBroker(_ body: (Broker) async throws -> Void) async throws {
    try await TestCell.with(bookies: 3) { cell in
      let metadata = CountingMetadata(cell.metadata)
      let ledgers = LedgerClient(metadata: metadata, group: cell.group, logger: quiet)
      do {
        try await body(Broker(metadata: metadata, ledgers: ledgers, cell: cell))
      } catch {
        Issue.record(error)
      }
      try await ledgers.shutdown()
    }
  }

  @Test("is created, written, replicated and closed with five writes, a ledger ID and no read")
  func life() async throws {
    try await withBroker { broker in
      let log = try await broker.open(isNew: true)
      #expect(try await log.on { log.cursors["dedup"]?.stats.lastLedgerSwitchTimestampMs ?? 0 } > 0)
      let replicator = try await log.openCursorBeforeEntries("repl", initial: .earliest, properties: [:])
      _ = try await log.openCursor("s", initial: .earliest)
      #expect(broker.metadata.take() == ["write topics cursors", "write cursors"])
      let position = try await log.append("m")
      #expect(broker.metadata.take() == ["number", "write ledgers cursors topics"])
      try await replicator.setMarkDelete(position, attachment: nil)
      #expect(broker.metadata.take() == ["write cursors"])
      try await log.on {
        for name in ["dedup", "repl"] { log.cursors[name]?.stageMarkDelete(position, attachment: [1]) }
      }
      try await log.close()
      #expect(broker.metadata.take() == ["write ledgers cursors cursors topics"])
      #expect(try await broker.stored()?.needsOpening == false)
      let next = try await broker.open()
      #expect(try await next.readAll() == ["m"])
      #expect(try await next.on { ["dedup", "repl", "s"].map { next.cursors[$0]?.backlogEntries } } == [0, 0, 1])
      try await next.close()
    }
  }

  @Test("is taken over with two writes, after which its former owner changes nothing")
  func takeover() async throws {
    try await withBroker { broker in
      let former = try await broker.open(isNew: true)
      let cursor = try await former.openCursor("s", initial: .earliest)
      let position = try await former.append("m")
      _ = broker.metadata.take()
      let log = try await broker.open()
      #expect(
        broker.metadata.take().filter { $0.hasPrefix("write") } == ["write topics ledgers", "write ledgers topics"])
      #expect(try await broker.stored()?.needsOpening == false)
      await #expect(throws: TopicLogError.fenced(topic: former.name)) {
        try await cursor.setMarkDelete(position, attachment: nil)
      }
      #expect(try await broker.stored()?.cursors["s"].map { $0.markDelete < position } == true)
      #expect(try await log.readAll() == ["m"])
      try await log.close()
    }
  }

  @Test("loses nothing, and leaves no ledger behind, when every transaction fails part of the way", arguments: 1...4)
  func failures(writes: Int) async throws {
    try await withBroker { broker in
      broker.metadata.state.withLockedValue { $0.writesBeforeFailure = writes }
      let former = try await broker.open(isNew: true)
      _ = try await former.openCursor("s", initial: .earliest)
      let first = try await former.append("first")
      let log = try await broker.open()
      let second = try await log.append("second")
      try await log.on { log.cursors["s"]?.stageMarkDelete(first, attachment: nil) }
      try await log.close()
      #expect(try await broker.stored()?.needsOpening == false)
      #expect(try await broker.stored()?.cursors["s"]?.markDelete == first)
      let ledgers = try await broker.cell.metadata.keys(prefix: "/ledgers/").compactMap { Int64($0.dropFirst(9)) }
      #expect(ledgers.sorted() == [first.ledgerID, second.ledgerID])
      let last = try await broker.open()
      #expect(try await last.readAll() == ["first", "second"])
      try await last.close()
    }
  }
}
