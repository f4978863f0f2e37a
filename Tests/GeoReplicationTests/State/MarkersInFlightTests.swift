import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import GeoReplication

@Suite(.oneCore) struct MarkersInFlightTests {
  @Test(arguments: [false, true]) func aMarkersReceiptNeverConfirmsAnEntry(hasPositions: Bool) {
    var markers = MarkersInFlight()
    _ = markers.add(after: Position(ledgerID: 1, entryID: 4)) {}
    // Entry 4, the marker, entry 5.
    let receipts: [(highest: UInt64, oldest: Int64)] = [(4, 4), (1 << 63, 5), (5, 5)]
    var isMarker: [Bool] = []
    for (highest, oldest) in receipts {
      let receipt = SendReceiptCommand(producerID: 1, sequenceID: 0, highestSequenceID: hasPositions ? highest : 0)
      let entry = Position(ledgerID: 1, entryID: oldest)
      isMarker.append(markers.take(receipt, mode: hasPositions ? .position : .ordered, oldestEntry: entry) != nil)
    }
    #expect(isMarker == [false, true, false])
  }
}
