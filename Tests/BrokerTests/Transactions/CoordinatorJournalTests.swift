import Bytes
import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore, .serialized) struct CoordinatorJournalTests {
  @Test(arguments: UInt64(1)...20) func anEntryIsReadBackWholeOrNotAtAll(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let items = (0..<Int.random(in: 0...5, using: &random)).map { _ in
      (0..<Int.random(in: 0...20, using: &random)).map { _ in UInt8.random(in: 0...255, using: &random) }
    }
    let kind = try #require(CoordinatorJournalEntry.Kind.allCases.randomElement(using: &random))
    let entry = CoordinatorJournalEntry(kind: kind, items: items)
    #expect(try CoordinatorJournalEntry(decoding: entry.encoded) == entry)
    let bytes = [UInt8](buffer: entry.encoded)
    for damaged in bytes.indices.map({ Array(bytes[..<$0]) }) + [bytes + [0], [2] + bytes.dropFirst()] {
      #expect(throws: BrokerError.self) { try CoordinatorJournalEntry(decoding: ByteBuffer(bytes: damaged)) }
    }
  }

  @Test func onlyACompleteCheckpointReplacesRecords() {
    var history = CoordinatorHistory()
    func add(_ kind: CoordinatorJournalEntry.Kind, _ items: [UInt8]...) { history.add(.init(kind: kind, items: items)) }
    add(.checkpointPart, [9])
    add(.checkpointEnd)
    add(.records, [1])
    add(.checkpointStart)
    add(.checkpointPart, [8])
    add(.records, [2])
    #expect(history.checkpoint == nil && history.records == [[1], [2]])
    add(.checkpointStart)
    add(.checkpointPart, [3])
    add(.checkpointPart, [4])
    add(.checkpointEnd)
    add(.records, [5])
    #expect(history.checkpoint == [[3], [4]] && history.records == [[5]])
  }

  @Test func theNextOwnerFindsTheCheckpointAndFencesTheFormerOne() async throws {
    try await TestRegion.with { region in
      let (loader, loop) = (region.broker.context.loader, region.broker.context.group.next())
      func open() async throws -> (CoordinatorJournal, CoordinatorHistory) {
        try await Task(on: loop) { try await CoordinatorJournal.open(2, loader: loader, on: loop) {} }.value
      }
      func store(_ records: [[UInt8]], in log: CoordinatorJournal) async -> Bool {
        await withCheckedContinuation { continuation in
          loop.execute {
            log.onFailure = { _ in continuation.resume(returning: false) }
            log.append(records) {
              log.onFailure = nil
              continuation.resume(returning: true)
            }
          }
        }
      }
      #expect(try await !CoordinatorJournal.exists(2, in: region.broker.context))
      let (former, _) = try await open()
      let state = (UInt8(0)..<3).map { [UInt8](repeating: $0, count: 200_000) }
      #expect(await store([[1]], in: former))
      await loop.perform { former.checkpoint(state) }
      #expect(await store([[2], [3]], in: former))
      let (next, history) = try await open()
      #expect(history.checkpoint == state && history.records == [[2], [3]])
      #expect(await !store([], in: former))
      await next.close()
    }
  }
}
