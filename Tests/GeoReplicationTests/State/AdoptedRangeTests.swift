import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Topics

private func at(_ ledger: Int64, _ entry: Int64) -> Position { Position(ledgerID: ledger, entryID: entry) }

@Suite(.oneCore) struct AdoptedRangeTests {
  private let range = AdoptedRange(firstLedger: 5, lastLedger: 7, lastLocal: at(7, 3))

  @Test func onlyAWatermarkInANewerLedgerLeavesAGap() {
    for watermark in [.earliest, at(2, 9), at(5, 0), at(7, 3)] { #expect(range.gap(at: watermark, nowMs: 1) == nil) }
    let gap = ReplicationGap(from: at(5, -1), through: at(7, 3), recordedAtMs: 1, reason: .lost)
    #expect(range.gap(at: at(9, 0), nowMs: 1) == gap)
    #expect([at(7, 2), at(7, 3), at(9, 0)].map { range.isDelivered(by: $0) } == [false, true, false])
  }

  @Test func aCertainGapIgnoresTheWatermarkAndAnotherRange() {
    var properties: [String: Int64] = [:]
    range.write(into: &properties)
    AdoptedRange(certainGapFrom: at(4, 2), through: at(5, 1)).write(into: &properties)
    let gap = ReplicationGap(from: at(4, -1), through: at(7, 3), recordedAtMs: 1, reason: .lost)
    for watermark in [.earliest, at(2, 9), at(7, 3), at(9, 0)] {
      #expect(AdoptedRange(properties: properties)?.gap(at: watermark, nowMs: 1) == gap)
    }
  }

  @Test func aSecondAdoptionKeepsTheUndecidedRange() {
    var properties: [String: Int64] = [:]
    range.write(into: &properties)
    AdoptedRange(firstLedger: 11, lastLedger: 11, lastLocal: at(11, 2)).write(into: &properties)
    #expect(AdoptedRange(properties: properties) == AdoptedRange(firstLedger: 5, lastLedger: 7, lastLocal: at(11, 2)))
    AdoptedRange.remove(from: &properties)
    #expect(properties.isEmpty)
  }
}
