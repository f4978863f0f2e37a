import Bytes
import EventLoops
import HTTP
import Transport

/// One client of a ``ForwardedPort`` and its connection to the target. Confined to the client's loop.
///
/// The target is called when the client has sent something, so a load balancer's checks do not reach it.
final class ForwardedSession: ConnectionOwner, @unchecked Sendable {
  private enum Phase { case greeting, connecting, passing, closed }

  private static let patience: TimeAmount = .seconds(5)
  /// How long a slow reader may take for the last bytes.
  private static let linger: TimeAmount = .seconds(30)

  private let service: ProxyService
  private let client: Connection
  private let route: ForwardedPort
  private var phase: Phase = .greeting
  private var mayHaveHeader: Bool
  private var address: String
  private var isCounted: Bool = false
  private var target: Connection?
  private var unread: ByteBuffer = ByteBuffer()
  private var timer: Scheduled<Void>?

  init(_ service: ProxyService, _ client: Connection, to route: ForwardedPort) {
    (self.service, self.client, self.route) = (service, client, route)
    mayHaveHeader = service.options.expectsHeader
    address = client.remoteAddress?.ipAddress ?? ""
  }

  func opened(_ connection: Connection) {}

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    if phase == .passing, let other = other(connection) {
      other.writeAndFlush(bytes)
      if !other.isWritable { connection.pauseReading() }
    } else if phase != .closed, connection === client {
      unread.writeImmutableBuffer(bytes)
      if phase == .greeting, isPastHeader(), unread.readableBytes > 0 { connect() }
    }
  }

  func writabilityChanged(_ connection: Connection) {
    if phase == .passing, connection.isWritable { other(connection)?.resumeReading() }
  }

  func closed(_ connection: Connection, reason: (any Error)?) {
    // An attempt that failed is not the target.
    guard connection === client || connection === target else { return }
    if connection === client, isCounted { service.left(address) }
    phase = .closed
    timer.take()?.cancel()
    guard let other = other(connection), other.isActive else { return }
    // The last bytes are still on their way.
    other.closeOutput()
    other.resumeReading()
    timer = client.eventLoop.scheduleTask(in: Self.linger) { other.close() }
  }

  private func other(_ connection: Connection) -> Connection? { connection === client ? target : client }

  /// Drops a PROXY protocol header, which the target does not expect.
  private func isPastHeader() -> Bool {
    guard mayHaveHeader else { return true }
    switch ProxyHeader(unread) {
    case .incomplete: return false
    case .invalid: break
    case .whole(let length, let source):
      unread.moveReaderIndex(forwardBy: length)
      address = source?.ipAddress ?? address
    }
    mayHaveHeader = false
    return true
  }

  private func connect() {
    isCounted = service.admit(address)
    guard isCounted else { return refuse("the proxy has reached its connection limit") }
    phase = .connecting
    client.pauseReading()
    Connection.connect(host: route.host, port: route.targetPort, on: client.eventLoop, timeout: Self.patience) { _ in
      self
    }
    .whenComplete { [self] result in
      switch result {
      case .failure(let error): refuse("cannot reach \(route.host): \(ErrorText.describe(error))")
      case .success(let connection):
        guard phase == .connecting else { return connection.close() }
        (phase, target) = (.passing, connection)
        client.letIn()
        connection.writeAndFlush(exchange(&unread, with: ByteBuffer()))
        client.resumeReading()
      }
    }
  }

  private func refuse(_ reason: String) {
    service.rejected()
    service.logger.info("refused client", metadata: ["client": address, "port": "\(route.port)", "reason": reason])
    phase = .closed
    client.close()
  }
}
