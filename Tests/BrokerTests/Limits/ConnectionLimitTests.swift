import TestSupport
import PulsarWire
import Testing

@testable import Broker

@Suite(.oneCore) struct ConnectionLimitTests {
  @Test func seatsAreCountedByKindAndGivenBack() {
    var limit = ConnectionLimit()
    let seats: [ConnectionLimit.Seat] = [.address("a"), .address("a"), .address("a"), .address("b"), .tenant("a")]
    let taken = seats.map { limit.take($0, of: 2) }
    #expect(taken == [true, true, false, true, true])
    limit.free([.address("a")])
    let again = seats.prefix(2).map { limit.take($0, of: 2) }
    #expect(again == [true, false])
  }

  @Test func aClientTooManyIsToldSo() async throws {
    try await TestRegion.with {
      $0.brokerMaxConnections = 1
    } _: { region in
      let first = try await region.connect()
      let second = try await WireClient.connect(port: region.broker.ports.pulsarPort ?? 0, handshake: false)
      var connect = ProtoCommandConnect()
      connect.clientVersion = "test"
      try await second.send(ProtoBaseCommand(connect))
      #expect(try await second.receive(.error).error.message.contains("maximum number of connections"))
      try await first.close()
    }
  }
}
