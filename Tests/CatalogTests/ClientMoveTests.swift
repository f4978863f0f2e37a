import Catalog
import TestSupport
import Testing

@Suite(.oneCore) struct ClientMoveTests {
  private func count(_ producers: Int, _ consumers: Int) -> ClientCount {
    ClientCount(producers: producers, consumers: consumers)
  }

  @Test func theTargetsOwnClientsAreNoArrivals() {
    let move = ClientMove(epoch: 0, left: count(2, 1), present: count(5, 5))
    #expect(move.arrived(connected: count(5, 3)) == .zero)
    #expect(move.arrived(connected: count(6, 9)) == count(1, 1))
  }

  @Test func aKindThatHasArrivedMayDisconnect() {
    let move = ClientMove(epoch: 0, left: count(2, 2), present: .zero).observing(connected: count(2, 1))
    #expect(move.arrived(connected: .zero) == count(2, 0) && !move.isComplete)
    #expect(move.observing(connected: count(0, 2)).isComplete)
  }

  @Test func onlyAnInterruptedFailoverKeepsItsCount() {
    let first = ClientMove(epoch: 0, left: count(3, 1), present: .zero)
    let second = ClientMove(epoch: 0, left: count(0, 2), present: .zero)
    var home = NamespaceHome()
    #expect(second.resuming(first, in: home) == second)
    home.transition = .init(to: "eu", step: .draining, sinceMs: 0)
    #expect(second.resuming(first, in: home).left == count(3, 2) && !first.led(to: home, in: "eu"))
    (home.epoch, home.region) = (1, "eu")
    #expect(first.led(to: home, in: "eu") && !first.led(to: home, in: "us"))
  }

  @Test func countsFromPeersCannotOverflow() {
    #expect(count(.max, 1) + count(.max, 1) == count(.max, 2) && count(0, 0) - count(1, 1) == .zero)
  }
}
