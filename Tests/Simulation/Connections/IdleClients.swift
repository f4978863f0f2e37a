import Bytes
import EventLoops
import PulsarWire
import Transport

/// Clients of one broker that send CONNECT and then only answer pings.
final class IdleClients: @unchecked Sendable {
  /// The clients that the broker has admitted and that are still connected.
  private(set) var connected: Int = 0
  private(set) var pings: Int = 0
  private let machine: Machine
  private let broker: String

  init(of broker: BrokerHost, in region: RegionLife) {
    machine = Machine("idle-clients", in: region.name, region.internet)
    self.broker = broker.name
  }

  /// Starts to connect `count` more clients. A client that fails or is disconnected fails the run.
  func add(_ count: Int) {
    let loop: any EventLoop = machine.process.next()
    machine.internet.stage.after(.zero, on: loop) { [self] in
      for _ in 0..<count {
        _ = Connection.connect(host: broker, port: 6650, on: loop) { _ in Client(of: self) }
      }
    }
  }

  private func fail(_ reason: String) { machine.internet.stage.fail("An idle client \(reason)") }

  private final class Client: ConnectionOwner {
    private let clients: IdleClients
    private var decoder: PulsarFrameDecoder = PulsarFrameDecoder()
    private var isConnected: Bool = false

    init(of clients: IdleClients) { self.clients = clients }

    func opened(_ connection: Connection) {
      var connect: ProtoCommandConnect = ProtoCommandConnect()
      connect.clientVersion = "idle"
      connect.protocolVersion = 21
      var frame: ByteBuffer = ByteBuffer()
      do { try PulsarFrameEncoder.encode(ProtoBaseCommand(connect), into: &frame) } catch { connection.close(error) }
      connection.writeAndFlush(frame)
    }

    func received(_ bytes: ByteBuffer, on connection: Connection) {
      decoder.feed(bytes)
      do {
        while let frame = try decoder.next() { handle(frame, on: connection) }
      } catch {
        connection.close(error)
      }
    }

    private func handle(_ frame: PulsarFrame, on connection: Connection) {
      switch frame.command {
      case .ping:
        clients.pings += 1
        var pong: ByteBuffer = ByteBuffer()
        PulsarFrameEncoder.encodePong(into: &pong)
        connection.writeAndFlush(pong)
      case .other(let command) where command.type == .connected:
        isConnected = true
        clients.connected += 1
      default: clients.fail("has received \(frame)")
      }
    }

    func closed(_ connection: Connection, reason: (any Error)?) {
      if isConnected { clients.connected -= 1 }
      clients.fail("was disconnected: \(reason.map { "\($0)" } ?? "the broker closed the connection")")
    }
  }
}
