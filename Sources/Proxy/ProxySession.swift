import Bytes
import EventLoops
import HTTP
import Inputs
import PulsarWire
import Transport

/// One client of the proxy and its connection to a broker. Confined to the client's loop.
///
/// Only CONNECT is read. It names the broker, or none if the connection is for lookups. Everything behind it passes as bytes: the
/// broker sees that a proxy has connected, and tells the client to stay with it. A ``RoutedSession`` takes over for the libraries
/// that cannot do that.
final class ProxySession: ConnectionOwner, @unchecked Sendable {
  private enum Phase { case header, greeting, connecting, passing, closed }

  private static let patience = TimeAmount.seconds(5)

  private let service: ProxyService
  private let client: Connection
  private let isTLS: Bool
  private let tlsAfterHeader: TLSContext?
  private var phase: Phase
  private var address: SocketAddress?
  private var isCounted = false
  private var broker: Connection?
  private var router: RoutedSession?
  /// What the client has sent before there is a broker for it.
  private var unread = ByteBuffer()
  private var tally = FrameTally()
  private var timer: Scheduled<Void>?

  init(_ service: ProxyService, _ client: Connection, isTLS: Bool, tlsAfterHeader: TLSContext?) {
    (self.service, self.client, self.isTLS, self.tlsAfterHeader) = (service, client, isTLS, tlsAfterHeader)
    phase = service.options.expectsHeader ? .header : .greeting
    address = client.remoteAddress
  }

  func opened(_ connection: Connection) {}

  func received(_ bytes: ByteBuffer, on connection: Connection) {
    if phase == .passing, let other = other(connection) {
      if connection === client { service.count(bytes, &tally) }
      if let router { return router.received(bytes, on: connection) }
      other.writeAndFlush(bytes)
      if !other.isWritable { connection.pauseReading() }
    } else if phase != .closed, connection === client {
      unread.writeImmutableBuffer(bytes)
      if phase == .header { readHeader() }
      if phase == .greeting { readGreeting() }
    }
  }

  func writabilityChanged(_ connection: Connection) {
    if let router { return router.writabilityChanged(connection) }
    if phase == .passing, connection.isWritable { other(connection)?.resumeReading() }
  }

  func closed(_ connection: Connection, reason: (any Error)?) {
    // An attempt that failed is not the broker.
    guard connection === client || connection === broker else { return }
    if connection === client, isCounted { service.left(address?.ipAddress ?? "") }
    // A routed session can outlive its first broker, and still needs the client's bytes.
    if router == nil || connection === client { phase = .closed }
    if let router { return router.closed(connection, reason: reason) }
    timer.take()?.cancel()
    guard let other = other(connection), other.isActive else { return }
    // Last receipts and acknowledgements are still on their way.
    other.closeOutput()
    other.resumeReading()
    after(Self.patience) { other.close() }
  }

  private func other(_ connection: Connection) -> Connection? { connection === client ? broker : client }

  private func after(_ time: TimeAmount, _ body: @escaping @Sendable () -> Void) {
    timer?.cancel()
    timer = client.eventLoop.scheduleTask(in: time, body)
  }

  private func readHeader() {
    switch ProxyHeader(unread) {
    case .incomplete: break
    case .invalid:
      refuse(.notAllowedError, "This port expects a PROXY protocol header: connect through the load balancer")
    case .whole(let length, let source):
      unread.moveReaderIndex(forwardBy: length)
      (phase, address) = (.greeting, source ?? address)
      if let tlsAfterHeader { client.startTLS(tlsAfterHeader, received: exchange(&unread, with: ByteBuffer())) }
    }
  }

  private func readGreeting() {
    do {
      guard let frame = try PulsarFrameDecoder(maxMessageSize: ArrivalLimits.greetingBytes).decode(buffer: &unread)
      else {
        return
      }
      guard case .other(var command) = frame.command, command.type == .connect else {
        return refuse(.notAllowedError, "The first command must be CONNECT")
      }
      isCounted = service.admit(address?.ipAddress ?? "")
      guard isCounted else { return refuse(.notAllowedError, "The proxy has reached its connection limit") }
      let wanted = command.connect.hasProxyToBrokerURL ? command.connect.proxyToBrokerURL : nil
      command.connect.passThroughProxy(for: client.peer?.commonName, at: address?.ipAddress)
      command.connect.offerRouting(isTLS: isTLS)
      command.connect.noteArrival(serverName: client.peer?.serverName, at: client.localAddress)
      if let chain = client.peer?.guestChain {
        (command.connect.originalAuthMethod, command.connect.originalAuthData) = (TLSPeer.guestChainLabel, chain)
      }
      phase = .connecting
      client.pauseReading()
      let brokers = BrokerEndpoint.find(wanted, service.brokerPort, in: service.watch.map.brokers)
      connect(
        to: brokers[...], command.connect, isRouted: wanted == nil && command.connect.hasMeridianRoutingScheme,
        failure: wanted == nil
          ? "No broker is available in this region"
          : "The requested broker is not in this region; look up the topic again")
    } catch {
      refuse(.notAllowedError, "\(error)")
    }
  }

  private func connect(
    to brokers: ArraySlice<BrokerEndpoint>, _ greeting: ProtoCommandConnect, isRouted: Bool, failure: String
  ) {
    guard phase == .connecting else { return }
    guard let target = brokers.first else { return refuse(.serviceNotReady, failure) }
    service.connect(to: target, on: client.eventLoop, for: self).whenComplete { [self] result in
      switch result {
      case .failure(let error):
        connect(
          to: brokers.dropFirst(), greeting, isRouted: isRouted,
          failure: "The proxy cannot reach the broker: \(ErrorText.describe(error))")
      case .success(let connection):
        guard phase == .connecting else { return connection.close() }
        (phase, broker) = (.passing, connection)
        client.letIn()
        service.count(unread, &tally)
        if isRouted {
          router = RoutedSession(service, client, greeting: greeting, to: target, over: connection)
          router?.received(exchange(&unread, with: ByteBuffer()), on: client)
          return
        }
        connection.write(ProtoBaseCommand(greeting).frame)
        connection.writeAndFlush(exchange(&unread, with: ByteBuffer()))
        client.resumeReading()
        follow(target)
      }
    }
  }

  /// A machine that has lost power closes nothing: the client would wait for its own keep-alive.
  private func follow(_ target: BrokerEndpoint) {
    guard service.watch.map.has(target.session) else { return client.close() }
    after(.seconds(2)) { self.follow(target) }
  }

  private func refuse(_ code: ProtoServerError, _ reason: String) {
    service.rejected()
    service.logger.info("refused client", metadata: ["client": address?.description ?? "?", "reason": reason])
    phase = .closed
    client.writeAndFlush(ProtoBaseCommand.error(.max, code, reason).frame)
    client.close()
  }
}

extension ProtoCommandConnect {
  /// Only the proxy says who and where the client is.
  mutating func passThroughProxy(for principal: String?, at address: String?) {
    meridianClientAddress = address ?? ""
    proxyVersion = "Meridian"
    clearProxyToBrokerURL()
    clearOriginalAuthData()
    clearOriginalAuthMethod()
    clearOriginalPrincipal()
    // A token or a password goes to the broker as it is, and speaks for itself.
    if let principal, authData.isEmpty { originalPrincipal = principal }
  }

  mutating func offerRouting(isTLS: Bool) {
    clearMeridianRoutingScheme()
    if ClientLibrary(version: clientVersion).needsRoutingProxy {
      meridianRoutingScheme = isTLS ? "pulsar+ssl" : "pulsar"
    }
  }

  mutating func noteArrival(serverName: String?, at local: SocketAddress?) {
    clearMeridianServerName()
    clearMeridianProxyAddress()
    if let serverName { meridianServerName = serverName }
    if let host = local?.ipAddress { meridianProxyAddress = HostText(host: host, port: local?.port).description }
  }

  /// Keeps a new token for the brokers that are connected to later. The way in which the client authenticates cannot change.
  mutating func refresh(with answer: ProtoCommandAuthResponse) {
    if !authData.isEmpty, !answer.response.authData.isEmpty { authData = answer.response.authData }
  }
}
