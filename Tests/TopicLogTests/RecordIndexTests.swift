import TestSupport
import Testing

@testable import TopicLog

@Suite(.oneCore) struct RecordIndexTests {
  /// Messages have 100 bytes and records 30.
  private func chain(_ ledgers: [[Bool]]) -> LedgerChain {
    var chain = LedgerChain()
    for (index, kinds) in ledgers.enumerated() {
      chain.append(.init(ledgerID: Int64(2 * index), createdAtMs: 1))
      for isRecord in kinds {
        let position = chain.confirm(size: isRecord ? 30 : 100).position
        // A replay repeats records.
        for _ in 0..<2 where isRecord { chain.records.note(position, size: 30) }
      }
    }
    return chain
  }

  @Test(arguments: 0..<6 as Range<UInt64>) func backlogsAreExactWithHolesAndAfterSaving(seed: UInt64) throws {
    var generator = SeededGenerator(seed: seed)
    let ledgers: [[Bool]] = [0, 5, 75, 100].shuffled(using: &generator).map { percent in
      (0..<Int.random(in: 1...6000, using: &generator)).map { _ in Int.random(in: 0..<100, using: &generator) < percent
      }
    }
    var chain = chain(ledgers)
    let all: [Position] = (0..<chain.totalEntries).compactMap(chain.position(atIndex:))
    let messages: [Position] = zip(all, ledgers.joined()).filter { !$0.1 }.map(\.0)
    var cursor = CursorState(.earliest, in: chain)
    for step in 1...8 {
      for _ in 0..<200 {
        _ = cursor.acknowledge(all.randomElement(using: &generator)!, batchAckSet: nil, batchSize: nil, in: chain)
      }
      cursor.acknowledgeCumulative(all[(all.count - 1) * step / 8], batchAckSet: nil, batchSize: nil, in: chain)
      let open: [Position] = messages.filter { !cursor.isAcknowledged($0) }
      let first: Position = open.first ?? .latest
      let bytes: Int = 100 * messages.count { $0 >= first }
      #expect(cursor.firstMessage(in: chain) == open.first)
      #expect(cursor.messageBacklog(in: chain) == MessageBacklog(entries: Int64(open.count), bytes: Int64(bytes)))
      let saved: [UInt8] = try chain.records.saved().serializedBytes()
      chain.records = RecordIndex(try SavedRecordIndex(serializedBytes: saved), in: chain)
    }
    chain.trim([0, 2, 4, 6])
    #expect(chain.records.isEmpty)
  }

  @Test func totalsAndTheNewestPositionsSurviveASmallSnapshot() {
    let kinds: [Bool] = (0..<10_000).map { $0 % 2 == 1 }
    var chain = chain([kinds, kinds])
    let saved = chain.records.saved(maxBytes: 500)
    #expect(saved.ledgers.map(\.exactFrom) == [10_000, 8192] && saved.byteCount < 700)
    chain.records = RecordIndex(saved, in: chain)
    chain.records.note(Position(ledgerID: 2, entryID: 1), size: 30)
    #expect(chain.messageCount(after: .earliest) == 10_000 && chain.messageSize(from: .earliest) == 1_000_000)
    #expect(chain.messageCount(after: Position(ledgerID: 0, entryID: 4999)) == 7500)
    #expect(chain.firstMessage(after: Position(ledgerID: 2, entryID: 9998)) == nil)
    // Eviction assumes that all records of such a ledger may follow.
    #expect(chain.messageSize(from: Position(ledgerID: 2, entryID: 5000), offset: 325_000) == 175_000)
  }

  @Test func oldLedgersKeepOnlyTotalsInMemory() {
    var index = RecordIndex()
    for ledger: Int64 in 0..<4 {
      for entry: Int64 in [0, 10_000_000] { index.note(Position(ledgerID: ledger, entryID: entry), size: 30) }
    }
    #expect(index[0]?.span == 0 && index[0]?.exactFrom == 10_000_001 && index[1]?.exactFrom == 0)
    #expect(index.totals(after: -1).bytes == 240)
  }

  @Test func numbersThatDoNotFitTheLedgerAreIgnored() {
    let chain = chain([[false, true]])
    for field: WritableKeyPath<SavedRecordIndex.Ledger, Int64> in [
      \.ledgerID, \.count, \.size, \.exactFrom, \.firstChunk,
    ] {
      for value: Int64 in [.min, .max] {
        var saved = chain.records.saved()
        saved.ledgers[0][keyPath: field] = value
        #expect(RecordIndex(saved, in: chain).isEmpty)
      }
    }
  }
}
