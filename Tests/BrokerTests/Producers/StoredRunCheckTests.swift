import Access
import PulsarWire
import Telemetry
import TestSupport
import Testing
import TopicLog

@testable import Topics

@Suite(.oneCore) struct StoredRunCheckTests {
  private let us = OriginKey(region: "us", incarnation: 7)
  private let eu = OriginKey(region: "eu", incarnation: 9)

  /// The invariant that entries violate, given as (predecessor, entry), after a watermark at entry 4.
  private func violated(_ chain: [(Int64, Int64)], stampedBy origin: OriginKey? = nil, local: OriginKey? = nil)
    -> Invariant?
  {
    let origin = origin ?? us
    let steps = chain.map {
      OriginStep(position: OriginPosition(ledgerID: 1, entryID: $1), previous: OriginPosition(ledgerID: 1, entryID: $0))
    }
    let stamp = chain.last.map {
      OriginStamp(region: origin.region, incarnation: origin.incarnation, ledgerID: 1, entryID: $1)
    }
    return StoredRunCheck.violation(
      of: steps, stamped: stamp, from: us, watermark: OriginPosition(ledgerID: 1, entryID: 4), local: local ?? eu)?
      .invariant
  }

  @Test func aStreamMustContinueItsWatermark() {
    #expect(violated([(4, 5), (5, 9)]) == nil)
    #expect(violated([(3, 4)]) == .exactlyOnce)
    #expect(violated([(4, 6), (6, 5)]) == .order)
    #expect(violated([(4, 5), (6, 7)]) == .contiguousWatermark)
    #expect(violated([(4, 5)], local: us) == .permittedRegion)
    #expect(violated([(4, 5)], stampedBy: OriginKey(region: "us", incarnation: 8)) == .watermarkKey)
    #expect(violated([]) == .watermarkKey)
  }

  @Test func positionsGrowAndCountersCountEveryMessage() {
    func violated(entry: Int64 = 5, index: UInt64, local: UInt64, isLocal: Bool) -> Invariant? {
      StoredRunCheck.violation(
        first: Position(ledgerID: 1, entryID: entry), after: Position(ledgerID: 1, entryID: 4), messages: 3,
        isLocal: isLocal, before: TopicCounters(nextIndex: 10, localMessages: 2),
        after: TopicCounters(nextIndex: index, localMessages: local))?.invariant
    }
    #expect(violated(index: 13, local: 5, isLocal: true) == nil)
    #expect(violated(index: 13, local: 2, isLocal: false) == nil)
    #expect(violated(index: 13, local: 2, isLocal: true) == .honestLag)
    #expect(violated(index: 12, local: 2, isLocal: false) == .honestLag)
    #expect(violated(entry: 4, index: 13, local: 5, isLocal: true) == .growingPositions)
  }
}
