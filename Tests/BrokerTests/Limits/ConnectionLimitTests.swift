import TestSupport
import PulsarWire
import Testing

@testable import Broker

@Suite(.oneCore) struct ConnectionLimitTests {
  @Test func countsAllAndThoseOfOneMachine() {
    let limit = ConnectionLimit(total: 3, perHost: 2)
    #expect(limit.refusal(of: "10.0.0.1", among: ["10.0.0.1", "10.0.0.1", "10.0.0.2"]) == nil)
    #expect(limit.refusal(of: "10.0.0.1", among: ["10.0.0.1", "10.0.0.1", "10.0.0.1"]) != nil)
    #expect(limit.refusal(of: "10.0.0.4", among: ["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4"]) != nil)
    #expect(ConnectionLimit().refusal(of: "a", among: ["a", "a", "a"]) == nil)
  }

  @Test func aClientTooManyIsToldSo() async throws {
    try await TestRegion.with {
      $0.brokerMaxConnections = 1
    } _: { region in
      let first = try await region.connect()
      let second = try await WireClient.connect(port: region.broker.pulsarPort ?? 0, handshake: false)
      var connect = ProtoCommandConnect()
      connect.clientVersion = "test"
      try await second.send(ProtoBaseCommand(connect))
      #expect(try await second.receive(.error).error.message.contains("maximum number of connections"))
      try await first.close()
    }
  }
}
