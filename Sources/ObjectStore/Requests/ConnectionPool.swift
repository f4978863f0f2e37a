import EventLoops
import HTTP
import Transport

/// Sends requests to one endpoint, and reuses connections. Callers limit how many requests are in flight. Thread-safe.
final class ConnectionPool: Sendable {
  private struct Idle {
    let connection: HTTPClientConnection
    let expiry: Scheduled<Void>
  }

  private static let maximumIdle: Int = 16
  /// Servers close idle connections themselves, some after 20 seconds.
  private static let idleTime: TimeAmount = .seconds(15)
  /// The slowest transfer that does not time out, in bytes per second.
  private static let slowestRate: Int = 256 << 10

  let endpoint: Endpoint
  private let route: ProxyVariables.Route
  private let group: any EventLoopGroup
  private let timeout: TimeAmount
  private let trustedCertificatesPath: String?
  private let idle: NIOLockedValueBox<[Idle]> = NIOLockedValueBox([])
  private let tls: NIOLockedValueBox<TLSContext?> = NIOLockedValueBox(nil)

  init(
    _ endpoint: Endpoint, configuration: ObjectStoreConfiguration, proxies: ProxyVariables, group: any EventLoopGroup
  ) {
    route = proxies.route(to: endpoint)
    (self.endpoint, self.group) = (endpoint, group)
    (timeout, trustedCertificatesPath) = (configuration.requestTimeout, configuration.trustedCertificatesPath)
  }

  /// Makes one attempt, and returns the response whatever its status is.
  func send(_ request: StoreRequest) async throws -> HTTPAnswer {
    try Task.checkCancellation()
    do {
      if let connection = takeIdle() {
        do {
          return try await exchange(request, on: connection)
        } catch  where !(error is ObjectStoreError) && !Task.isCancelled {
          // The server may have closed the connection just before the request. That does not count as an attempt.
        }
      }
      return try await exchange(request, on: connect())
    } catch {
      try Task.checkCancellation()
      throw error as? ObjectStoreError ?? ObjectStoreError(.unavailable, "\(peer): \(ErrorText.describe(error))")
    }
  }

  func closeIdle() {
    while let connection = takeIdle() { connection.close() }
  }

  /// The other end, for errors.
  private var peer: String {
    switch route {
    case .direct: endpoint.authority
    case .ignoring(let variable):
      "\(endpoint.authority) (\(variable) applies only with managedLedgerOffloadUseProxyVariables=true)"
    case .through(let proxy): "\(endpoint.authority) (through the proxy \(proxy))"
    }
  }

  private func exchange(_ request: StoreRequest, on connection: HTTPClientConnection) async throws -> HTTPAnswer {
    let bytes: Int = request.workSize + (request.body?.readableBytes ?? 0)
    var head: HTTPRequestHead = request.head(for: endpoint)
    if case .through(let proxy) = route, !endpoint.isTLS { head = proxy.forwarding(head, to: endpoint) }
    let expected: ExpectedResponse = request.expected
    let answer: HTTPAnswer = try await using(connection, for: timeout + .seconds(Int64(bytes / Self.slowestRate))) {
      try await connection.send(head, body: request.body, window: { expected.window(for: $0) })
    }
    // A server can reject a request before it has read the body, which then still occupies the connection.
    let isDrained: Bool = request.body == nil || answer.head.status < 300
    if answer.isReusable, isDrained { keep(connection) } else { connection.abort() }
    try expected.check(answer)
    return answer
  }

  /// Aborts the connection if `work` fails, is cancelled or exceeds the time limit.
  private func using<Value>(_ connection: HTTPClientConnection, for limit: TimeAmount, _ work: () async throws -> Value)
    async throws -> Value
  {
    let deadline: NIODeadline = .now() + limit
    let alarm: Scheduled<Void> = connection.eventLoop.scheduleTask(in: limit) { connection.abort() }
    defer { alarm.cancel() }
    do {
      return try await withTaskCancellationHandler {
        try await work()
      } onCancel: {
        connection.abort()
      }
    } catch {
      connection.abort()
      guard NIODeadline.now() >= deadline else { throw error }
      throw ObjectStoreError(.unavailable, "\(peer) did not respond within \(limit.nanoseconds / 1_000_000) ms")
    }
  }

  private func connect() async throws -> HTTPClientConnection {
    let security: TLSContext? = endpoint.isTLS ? try await context() : nil
    guard case .through(let proxy) = route else {
      return try await connect(host: endpoint.host, port: endpoint.port, tls: security)
    }
    let connection: HTTPClientConnection = try await connect(host: proxy.host, port: proxy.port, tls: nil)
    guard let security else { return connection }
    try await using(connection, for: timeout) {
      let status: Int = try await connection.send(proxy.tunnelRequest(to: endpoint)).head.status
      guard (200..<300).contains(status) else {
        throw ObjectStoreError(.unavailable, "\(peer): the proxy refused the tunnel with status \(status)")
      }
      try await connection.startTLS(security, serverHostname: endpoint.host)
    }
    return connection
  }

  private func connect(host: String, port: Int, tls: TLSContext?) async throws -> HTTPClientConnection {
    try await HTTPClientConnection.connect(
      host: host, port: port, tls: tls, on: group.next(), timeout: min(timeout, .seconds(10)),
      maximumAnswer: ExpectedResponse.documentBytes)
  }

  private func context() async throws -> TLSContext {
    if let known = tls.withLockedValue({ $0 }) { return known }
    let configuration: TLSConfiguration = TLSConfiguration(trustRootsFile: trustedCertificatesPath)
    do {
      let made: TLSContext = try await NIOThreadPool.singleton.runIfActive {
        try TLSContext(configuration, role: .client)
      }
      tls.withLockedValue { $0 = made }
      return made
    } catch {
      throw ObjectStoreError(.invalid, ErrorText.describe(error))
    }
  }

  private func takeIdle() -> HTTPClientConnection? {
    while let entry = idle.withLockedValue({ $0.popLast() }) {
      entry.expiry.cancel()
      if entry.connection.isActive { return entry.connection }
    }
    return nil
  }

  private func keep(_ connection: HTTPClientConnection) {
    let expiry: Scheduled<Void> = connection.eventLoop.scheduleTask(in: Self.idleTime) { [idle] in
      let expired: Idle? = idle.withLockedValue { idle in
        idle.firstIndex { $0.connection === connection }.map { idle.remove(at: $0) }
      }
      expired?.connection.close()
    }
    let evicted: Idle? = idle.withLockedValue { idle in
      idle.append(Idle(connection: connection, expiry: expiry))
      return idle.count > Self.maximumIdle ? idle.removeFirst() : nil
    }
    evicted?.expiry.cancel()
    evicted?.connection.close()
  }
}
