import BookieWire
import Bytes
import EventLoops
import TestSupport
import Testing

@testable import Ledgers

@Suite("Entries are written and read in runs", .oneCore) struct RunTests {
  private final class Receiver: SingleAddReceiver {
    var answered: [EntryID] = []
    func addAnswered(_ entry: EntryID, slot: Int, generation: UInt32, _ code: BookieReturnCode?) {
      answered.append(entry)
    }
  }

  @Test(arguments: 0..<20 as Range<UInt64>) func eachAddIsAnsweredOnceWhateverTheOrder(seed: UInt64) throws {
    try inVirtualTime(seed: seed) {
      var (table, next, receiver) = (BookieRequestTable(), EntryID(1), Receiver())
      for _ in 0..<10 {
        let entries = (next...next + Chance.number(in: 0...9)).map { AddRun.Entry(id: $0, size: 5) }
        #expect(
          table.register(.add(receiver, entries[...], slot: 0, generation: 0), now: .now(), timeout: .seconds(1))
            == next)
        next += EntryID(entries.count)
      }
      for _ in 0..<5000 where !table.isEmpty {
        let (id, count, before) = (Chance.number(in: 0...next), Chance.number(in: 1...6), receiver.answered)
        table.take(UInt64(id), count: count, now: .now())?.waiter.fail(.ok)
        let new = receiver.answered.dropFirst(before.count)
        #expect(new.isEmpty == (before.contains(id) || id == 0 || id == next))
        #expect((id..<id + EntryID(count)).starts(with: new))
      }
      #expect(receiver.answered.sorted() == Array(1..<next))
      #expect(table.isEmpty && table.addBytes == 0)
    }
  }

  @Test func aRunIsSentOnceToEachBookieAndConfirmedAsFarAsItHasItsQuorum() {
    var writer = LedgerWriter(
      ledgerID: 1, striping: LedgerStriping(ensembleSize: 4, writeQuorum: 2, ackQuorum: 2),
      ensemble: ["a", "b", "c", "d"])
    var actions: [LedgerWriter.Action] = []
    _ = writer.append(count: 2, now: .distantPast, &actions) { 10 + $0 }
    #expect(actions == (0...2).map { .send(0, slot: $0, generation: 0, count: 2) })
    actions = []
    writer.acknowledged([0, 1], slot: 1, generation: 0, &actions)
    writer.acknowledged([0, 1], slot: 0, generation: 0, &actions)
    #expect(actions == [.confirm(through: 0)])
    writer.acknowledged([1], slot: 2, generation: 0, &actions)
    #expect(writer.lastAddConfirmed == 1 && writer.confirmedLength == 21)
  }

  /// With even seeds the bookies are slow and stop early, and one of them fails.
  @Test(arguments: 0..<40 as Range<UInt64>) func aStripedLedgerIsReadInLanes(seed: UInt64) throws {
    try inVirtualTime(seed: seed) {
      let metadata = LedgerMetadata(
        options: LedgerOptions(ensembleSize: 3, writeQuorumSize: 2, ackQuorumSize: 2), ensemble: ["b0", "b1", "b2"],
        createdMs: 0, creatorToken: 0)
      var parameters = LedgerReader.Parameters()
      parameters.allowLanes = true
      let (first, isFaulty) = (Chance.number(in: 0...EntryID(5)), seed % 2 == 0)
      var reader = LedgerReader(
        ledgerID: 1, metadata: metadata, from: first, through: 99, maxBytes: 1 << 20, parameters: parameters)
      var (actions, requests) = ([LedgerReader.Action](), 0)
      reader.start(now: .now(), &actions)
      while !reader.isFinished {
        try #require(!actions.isEmpty)
        if isFaulty { reader.tick(now: .now() + .seconds(Chance.number(in: 0...1)), &actions) }
        guard
          case .read(let from, let count, _, let bookie) = actions.remove(at: Chance.number(in: 0...actions.count - 1))
        else { continue }
        requests += 1
        let entries = (0..<(isFaulty ? Chance.number(in: 1...count) : count)).map {
          LedgerEntry(
            ledgerID: 1, entryID: from + EntryID($0 * reader.stride), cumulativeLength: 0,
            payload: ByteBuffer(string: "x"))
        }
        reader.answered(
          from: from, bookie: bookie, isFaulty && bookie == "b1" ? .failed : .entries(.init(entries)), now: .now(),
          &actions)
      }
      guard case .finish(let result)? = actions.last else { throw LedgerError.closed(1) }
      #expect(try result.get().map(\.entryID) == Array(first...99))
      #expect(isFaulty || requests == 3)
    }
  }
}
