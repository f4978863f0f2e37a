import TestSupport
import PulsarWire
import Testing

@testable import PulsarClient

@Suite(.oneCore) struct AckTrackerTests {
  private func entry(_ ledger: Int64, _ entry: Int64) -> AckTracker.Entry { .init(ledgerID: ledger, entryID: entry) }

  private func part(_ entry: Int64, _ index: Int32, of size: Int32 = 3) -> MessageID {
    MessageID(ledgerID: 1, entryID: entry, batchIndex: index, batchSize: size)
  }

  @Test func aBatchIsAcknowledgedWhenAllItsMessagesAre() {
    var tracker = AckTracker(acknowledgesIndexes: false, maxGroupSize: 100)
    _ = tracker.delivered(batch: entry(1, 5), count: 3, ackSet: [])
    _ = tracker.acknowledge(part(5, 0))
    _ = tracker.acknowledge(part(5, 2))
    _ = tracker.acknowledge(part(5, 2))
    #expect(tracker.isEmpty)
    _ = tracker.acknowledge(part(5, 1))
    #expect(tracker.drain().individual == [MessageIDData(ledgerID: 1, entryID: 5)])
    _ = tracker.acknowledge(part(5, 1))
    #expect(tracker.isEmpty)
  }

  @Test func aTransactionNamesOnlyItsOwnMessagesAndItsCommitIsNotToldAgain() {
    var tracker = AckTracker(acknowledgesIndexes: false, maxGroupSize: 100)
    for id: Int64 in [5, 6] { _ = tracker.delivered(batch: entry(1, id), count: 3, ackSet: []) }
    _ = tracker.acknowledge(part(5, 0))
    #expect(tracker.transactionalIDs([part(5, 1)], isCumulative: false).map(\.ackSet) == [[0b101]])
    #expect(tracker.transactionalIDs([part(5, 1)], isCumulative: true).map(\.ackSet) == [[0b100]])
    let all = (0..<3).map { part(6, $0) }
    #expect(tracker.transactionalIDs(all, isCumulative: false) == [MessageIDData(ledgerID: 1, entryID: 6)])
    tracker.committed(all + [part(5, 1)], isCumulative: false)
    #expect(tracker.isEmpty)
    // The plain acknowledgement has waited for the rest of its batch.
    tracker.committed([part(5, 2)], isCumulative: false)
    #expect(tracker.drain().individual == [MessageIDData(ledgerID: 1, entryID: 5)])
  }

  @Test func theBrokerDecidesWhetherACommitSurvivedAReconnect() {
    for left: Int64 in [0b111, 0b110] {
      var tracker = AckTracker(acknowledgesIndexes: false, maxGroupSize: 100)
      _ = tracker.delivered(batch: entry(1, 5), count: 3, ackSet: [])
      tracker.committed([part(5, 0)], isCumulative: false)
      tracker.resubscribed()
      let wanted = tracker.delivered(batch: entry(1, 5), count: 3, ackSet: [left])
      #expect(wanted.ackSet == [left])
    }
  }

  @Test func manyAreTakenEntryByEntry() {
    var tracker = AckTracker(acknowledgesIndexes: true, maxGroupSize: 100)
    for id: Int64 in [5, 6] { _ = tracker.delivered(batch: entry(1, id), count: 3, ackSet: []) }
    let ids = [
      part(5, 0), part(5, 1), part(5, 2), part(5, 2), part(6, 1), MessageID(ledgerID: 1, entryID: 7), part(6, 0),
    ]
    var (next, steps) = (0, [Int]())
    while next < ids.count {
      _ = tracker.acknowledge(ids[...], from: &next)
      steps.append(next)
    }
    #expect(steps == [4, 5, 6, 7])
    #expect(
      tracker.drain().individual == [
        MessageIDData(ledgerID: 1, entryID: 5), MessageIDData(ledgerID: 1, entryID: 7),
        MessageIDData(ledgerID: 1, entryID: 6, ackSet: [0b100]),
      ])
  }

  @Test func withIndexesTheBitsThatAreLeftAreTold() {
    var tracker = AckTracker(acknowledgesIndexes: true, maxGroupSize: 100)
    _ = tracker.delivered(batch: entry(1, 5), count: 3, ackSet: [])
    _ = tracker.acknowledge(part(5, 1))
    #expect(tracker.drain().individual == [MessageIDData(ledgerID: 1, entryID: 5, ackSet: [0b101])])
    #expect(tracker.isEmpty)
    _ = tracker.acknowledge(part(5, 0))
    _ = tracker.acknowledge(part(5, 2))
    #expect(tracker.drain().individual == [MessageIDData(ledgerID: 1, entryID: 5)])
  }

  @Test func whatWasAcknowledgedDoesNotComeAgainWithItsBatch() {
    var tracker = AckTracker(acknowledgesIndexes: false, maxGroupSize: 100)
    _ = tracker.delivered(batch: entry(1, 5), count: 3, ackSet: [])
    _ = tracker.acknowledge(part(5, 0))
    let again = tracker.delivered(batch: entry(1, 5), count: 3, ackSet: [])
    #expect(!again.contains(0) && again.contains(1) && again.contains(2))
    let byBroker = tracker.delivered(batch: entry(1, 5), count: 3, ackSet: [0b100])
    #expect(!byBroker.contains(1) && byBroker.contains(2))
  }

  @Test func cumulativeWithinABatchStopsBeforeIt() {
    var tracker = AckTracker(acknowledgesIndexes: false, maxGroupSize: 100)
    _ = tracker.delivered(batch: entry(1, 5), count: 3, ackSet: [])
    _ = tracker.acknowledge(MessageID(ledgerID: 1, entryID: 3))
    tracker.acknowledgeCumulative(part(5, 1))
    let round = tracker.drain()
    #expect(round.cumulative == MessageIDData(ledgerID: 1, entryID: 4))
    #expect(round.individual.isEmpty)
    tracker.acknowledgeCumulative(part(5, 2))
    #expect(tracker.drain().cumulative == MessageIDData(ledgerID: 1, entryID: 5))
  }

  @Test func cumulativeDoesNotGoBackAndNotBeforeTheFirstEntry() {
    var tracker = AckTracker(acknowledgesIndexes: false, maxGroupSize: 100)
    _ = tracker.delivered(batch: entry(1, 0), count: 3, ackSet: [])
    tracker.acknowledgeCumulative(part(0, 1))
    #expect(tracker.drain().isEmpty)
    tracker.acknowledgeCumulative(MessageID(ledgerID: 1, entryID: 9))
    _ = tracker.drain()
    tracker.acknowledgeCumulative(MessageID(ledgerID: 1, entryID: 8))
    #expect(tracker.isEmpty)
  }

  @Test func cumulativeCanBeSaidAgainToTheNextBroker() {
    var tracker = AckTracker(acknowledgesIndexes: true, maxGroupSize: 100)
    for _ in 0..<2 {
      tracker.acknowledgeCumulative(MessageID(ledgerID: 1, entryID: 9))
      #expect(tracker.drain().cumulative == MessageIDData(ledgerID: 1, entryID: 9))
      tracker.resubscribed()
    }
  }

  @Test func theLastChunkStandsForAll() {
    var tracker = AckTracker(acknowledgesIndexes: true, maxGroupSize: 100)
    tracker.delivered(chunks: [entry(1, 2), entry(1, 4), entry(1, 5)])
    _ = tracker.acknowledge(MessageID(ledgerID: 1, entryID: 5))
    #expect(tracker.drain().individual.map(\.entryID) == [2, 4, 5])
  }

  @Test func aFullGroupIsToldAtOnce() {
    var tracker = AckTracker(acknowledgesIndexes: true, maxGroupSize: 2)
    let isFullAtOne = tracker.acknowledge(MessageID(ledgerID: 1, entryID: 1))
    let isFullAtTwo = tracker.acknowledge(MessageID(ledgerID: 1, entryID: 2))
    #expect(!isFullAtOne && isFullAtTwo)
  }

  @Test func bitsOfManyWords() {
    var bits = BatchBits(count: 130)
    #expect(bits.ackSet.count == 3 && bits.contains(129) && !bits.contains(130) && !bits.contains(-1))
    bits.removeAll(through: 127)
    #expect(!bits.contains(127) && bits.contains(128))
    bits.removeAll(through: 500)
    #expect(bits.isEmpty && bits.ackSet.isEmpty)
    #expect(BatchBits(count: 0).isEmpty)
  }
}
