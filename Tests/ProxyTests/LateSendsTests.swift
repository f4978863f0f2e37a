import PulsarWire
import TestSupport
import Testing

@testable import Proxy

@Suite(.oneCore) struct LateSendsTests {
  /// The producer has sent the IDs 0 to 2, and has so many receipts.
  private func admitsAfterMove(_ sequenceID: UInt64, receipts: Int, isChunk: Bool = false) -> Bool {
    var sends = LateSends()
    sends.open(.producer(7), hasMoved: true)
    for id: UInt64 in 0...2 { _ = sends.admits(id, isChunk: false, of: .producer(7)) }
    for _ in 0..<receipts { sends.confirm(.producer(7)) }
    sends.open(.producer(7), hasMoved: true)
    return sends.admits(sequenceID, isChunk: isChunk, of: .producer(7))
  }

  @Test func aMovedProducerMustStartWithItsUnconfirmedMessages() {
    #expect(admitsAfterMove(1, receipts: 1))
    #expect(admitsAfterMove(2, receipts: 2))
    #expect(admitsAfterMove(3, receipts: 3))
    #expect(!admitsAfterMove(3, receipts: 2))
    #expect(!admitsAfterMove(2, receipts: 2, isChunk: true))
  }

  @Test func aResendToTheSameBrokerLeavesNothingUnconfirmed() {
    var sends = LateSends()
    for hasMoved: Bool in [true, false] {
      sends.open(.producer(7), hasMoved: hasMoved)
      _ = sends.admits(0, isChunk: false, of: .producer(7))
    }
    sends.confirm(.producer(7))
    sends.open(.producer(7), hasMoved: true)
    let isAdmitted: Bool = sends.admits(1, isChunk: false, of: .producer(7))
    #expect(isAdmitted)
  }
}
