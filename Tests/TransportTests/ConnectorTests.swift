import Bytes
import EventLoops
import Glibc
import TestSupport
import Testing

@testable import Transport

private let group = MultiThreadedEventLoopGroup.singleton

@Suite(.oneCore) struct ConnectorTests {
  /// A port that takes no connection and refuses none: its queue is full.
  private final class SilentPort {
    let address: SocketAddress
    private let listener: Socket
    private var queued: [Socket] = []

    init(host: String) throws {
      let any = try SocketAddress(ipAddress: host, port: 0)
      let listener = try Socket(for: any)
      _ = any.withSystemAddress { bind(listener.descriptor, $0, $1) }
      listen(listener.descriptor, 0)
      let address = try #require(listener.localAddress)
      (self.listener, self.address) = (listener, address)
      for _ in 0..<8 {
        let socket = try Socket(for: address)
        _ = address.withSystemAddress { Glibc.connect(socket.descriptor, $0, $1) }
        queued.append(socket)
      }
    }
  }

  private func connect(_ addresses: [SocketAddress], timeout: TimeAmount) async throws -> SocketAddress {
    let loop = group.next()
    let promise = loop.makePromise(of: SocketAddress.self)
    loop.execute {
      let connector = Connector(on: loop, timeout: timeout) { result in
        promise.completeWith(result.map { $0.1 })
      }
      connector.connect(to: addresses, host: "several", port: 1)
    }
    return try await promise.futureResult.get()
  }

  @Test func anAddressThatDoesNotAnswerHoldsUpTheNextOneOnlyShortly() async throws {
    let silent = try SilentPort(host: "127.0.0.1")
    let listener = try await Listener.bind(host: "127.0.0.2", port: 0, group: group) { _ in nil }
    let good = try #require(listener.localAddress)
    let start = ContinuousClock.now
    #expect(try await connect([silent.address, good], timeout: .seconds(20)) == good)
    let time = ContinuousClock.now - start
    #expect(time >= .milliseconds(240) && time < .seconds(10))
    // One that refuses does not hold up anything.
    let refusing = try await Listener.bind(host: "127.0.0.1", port: 0, group: group) { _ in nil }
    let refused = try #require(refusing.localAddress)
    try await refusing.close().get()
    #expect(try await connect([refused, good], timeout: .seconds(20)) == good)
    try await listener.close().get()
    await #expect(throws: ConnectionError.unreachable(host: "several", port: 1, codes: [ECONNREFUSED, ECONNREFUSED])) {
      try await connect([refused, good], timeout: .seconds(20))
    }
  }

  @Test func nobodyAnswersInTime() async throws {
    let silent = try SilentPort(host: "127.0.0.1")
    await #expect(throws: ConnectionError.connectTimeout(.milliseconds(50))) {
      try await connect([silent.address], timeout: .milliseconds(50))
    }
  }

  @Test func familiesTakeTurns() throws {
    let addresses = try ["::1", "::2", "::3", "127.0.0.1"].map { try SocketAddress(ipAddress: $0, port: 1) }
    #expect(HostNames.alternating(addresses) == [addresses[0], addresses[3], addresses[1], addresses[2]])
    #expect(HostNames.alternating([]) == [])
  }

  @Test func namesOfThisMachineAreFound() async throws {
    let addresses = try HostNames.resolve("localhost", port: 80)
    #expect(addresses.contains { $0.ipAddress == "127.0.0.1" || $0.ipAddress == "::1" })
    #expect(addresses.allSatisfy { $0.port == 80 })
    await #expect(throws: ConnectionError.self) { try await HostNames.resolve("a\0b", port: 1, on: group.next()).get() }
    await #expect(throws: SocketAddressError.invalidPort(70_000)) {
      try await HostNames.resolve("localhost", port: 70_000, on: group.next()).get()
    }
  }
}
