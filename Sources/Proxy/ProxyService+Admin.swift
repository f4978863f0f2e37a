import Console
import Telemetry
import Bytes
import Catalog
import EventLoops
import HTTP
import Transport

/// The proxy's HTTP port: its own health and metrics, the console, and the admin API of the region with redirects followed.
extension ProxyService {
  private static let largestRequest = 16 << 20
  private static let mostLargeCalls = 32
  private static let largestAnswer = 256 << 20
  private static let connectTime: TimeAmount = .seconds(2)
  /// Longer than a broker waits for a bundle that moves.
  private static let answerTime = TimeAmount.seconds(120)
  /// Packages of functions and connectors can be very large. No broker redirects these calls, so they need not be buffered.
  private static let streamedPaths: [String] = ["/admin/v3/functions", "/admin/v3/source", "/admin/v3/sink"]
  private static let hopFields = [
    "host", "connection", "keep-alive", "content-length", "transfer-encoding", "expect", "upgrade", "te", "date",
    "x-original-principal", "x-meridian-proxy", "x-forwarded-for", "forwarded", "x-real-ip",
  ]

  package func respond(to request: HTTPRequest, on loop: any EventLoop) async -> HTTPResponse {
    called()
    let console: ConsoleSite = ConsoleSite(
      disabledBy: options.consoleEnabled ? nil : "the proxy option --console-enabled false")
    return await console.respond(to: request.head) { await answer(request, on: loop) }
  }

  private func answer(_ request: HTTPRequest, on loop: any EventLoop) async -> HTTPResponse {
    do {
      switch request.head.target {
      case "/metrics", "/metrics/": return Self.response(200, "text/plain; version=0.0.4", Array(metrics.utf8))
      case "/status.html" where !watch.map.brokers.isEmpty: return Self.response(200, "text/plain", Array("ok".utf8))
      default: break
      }
      let isStreamed: Bool = Self.streamedPaths.contains { request.head.target.hasPrefix($0) }
      let response: HTTPResponse =
        try await isStreamed ? stream(request, on: loop) : forward(request, on: loop)
      if !["GET", "HEAD", "OPTIONS"].contains(request.head.method), response.status < 300 {
        let what: String = "\(request.head.method) \(request.head.target.prefix { $0 != "?" })"
        logger.info(
          "forwarded admin request", metadata: ["request": what, "client": request.remoteAddress?.ipAddress ?? ""])
      }
      return response
    } catch {
      let known = error as? HTTPError
      let reason = known?.reason ?? "The proxy received no response from a broker: \(ErrorText.describe(error))"
      let status = known?.status ?? 502
      return Self.response(status, "application/json", AdminErrorBody.encoded(status: status, reason: reason))
    }
  }

  /// Whether a broker serves a stranger. Waits until one answers; false if cancelled.
  package func isRegionOpen(on loop: any EventLoop) async -> Bool {
    let head = HTTPRequestHead(method: "GET", target: "/admin/v2/tenants", headers: HTTPHeaders())
    repeat {
      if let answer = try? await forward(head, ByteBuffer(), for: nil, at: nil, on: loop), answer.status < 500 {
        return answer.status == 200
      }
    } while (try? await pause(for: .seconds(2))) != nil
    return false
  }

  private func stream(_ request: HTTPRequest, on loop: any EventLoop) async throws -> HTTPResponse {
    let relay: HTTPRelay = try await connect(to: nil) { broker, tls in
      try await HTTPRelay(
        host: broker.host, port: broker.port, tls: tls, on: loop, connectTimeout: Self.connectTime,
        idleTimeout: Self.answerTime)
    }
    return try await relay.forward(
      Self.forwarded(request.head, for: request.peer, at: request.remoteAddress?.ipAddress), body: request.body)
  }

  /// A body is held here before any broker has said who may send it.
  private func forward(_ request: HTTPRequest, on loop: any EventLoop) async throws -> HTTPResponse {
    let (isLarge, address) = (request.body.declaredLength ?? .max > 64 << 10, request.remoteAddress?.ipAddress ?? "")
    let hasRoom =
      !isLarge
      || largeCalls.withLockedValue { calls in
        guard calls.count < Self.mostLargeCalls, calls.count(where: { $0 == address }) < Self.mostLargeCalls / 4 else {
          return false
        }
        calls.append(address)
        return true
      }
    guard hasRoom else {
      Limit.httpBody.reached()
      throw HTTPError(429, "The proxy has too many large requests in flight; try again")
    }
    defer {
      if isLarge {
        largeCalls.withLockedValue { calls in _ = calls.firstIndex(of: address).map { calls.remove(at: $0) } }
      }
    }
    let body = try await request.body.collect(upTo: Self.largestRequest)
    return try await forward(request.head, body, for: request.peer, at: request.remoteAddress?.ipAddress, on: loop)
  }

  private func forward(
    _ head: HTTPRequestHead, _ body: ByteBuffer, for peer: TLSPeer?, at client: String?, on loop: any EventLoop
  )
    async throws -> HTTPResponse
  {
    var wanted: String?
    for _ in 0..<5 {
      let connection: HTTPClientConnection = try await connect(to: wanted) { broker, tls in
        try await .connect(
          host: broker.host, port: broker.port, tls: tls, on: loop, timeout: Self.connectTime,
          maximumAnswer: Self.largestAnswer)
      }
      let alarm = loop.scheduleTask(in: Self.answerTime) { connection.close() }
      defer {
        alarm.cancel()
        connection.close()
      }
      var sent: HTTPRequestHead = Self.forwarded(head, for: peer, at: client)
      sent.headers.append("Content-Length", "\(body.readableBytes)")
      let answer = try await connection.send(sent, body: body)
      let leavesRegion = answer.head.headers["X-Meridian-Active-Region"] != nil
      guard answer.head.status == 307, !leavesRegion, let next = answer.head.headers["Location"] else {
        // A response to HEAD has the length of the body that GET would return.
        let length = answer.head.headers["Content-Length"].flatMap { Int($0) }
        let body: HTTPResponse.Body = head.method == "HEAD" ? .stream(length: length) { _ in } : .bytes(answer.body)
        return HTTPResponse(
          status: answer.head.status, headers: Self.passing(answer.head.headers), body: body)
      }
      wanted = next
    }
    throw HTTPError(503, "The topic is moving between brokers: try again")
  }

  private func connect<Client>(
    to wanted: String?, with open: (BrokerEndpoint, TLSContext?) async throws -> Client
  ) async throws -> Client {
    var failure: any Error = HTTPError(503, "No broker is available for this request")
    let brokers = watch.map.brokers
    let secure = brokerTLS == nil ? [] : BrokerEndpoint.find(wanted, \.webServiceURLTLS, in: brokers)
    for broker in secure.isEmpty ? BrokerEndpoint.find(wanted, \.webServiceURL, in: brokers) : secure {
      do {
        return try await open(broker, secure.isEmpty ? nil : brokerTLS)
      } catch {
        failure = error
      }
    }
    throw failure
  }

  private static func forwarded(_ head: HTTPRequestHead, for peer: TLSPeer?, at client: String?) -> HTTPRequestHead {
    var fields = Self.passing(head.headers)
    let role: String? = head.headers["Authorization"] == nil ? peer?.commonName : nil
    // Proxies of every release remove this field from what a client sends.
    if let chain = peer?.guestChain {
      fields.append("Forwarded", "\(TLSPeer.guestChainLabel)=\(PercentCoding.encode(chain))")
    }
    // So the broker does not take the proxy's certificate for the client's.
    fields.append("X-Meridian-Proxy", role.map(PercentCoding.encode) ?? "")
    if let client { fields.append("X-Forwarded-For", client) }
    fields.append("Host", head.headers["Host"] ?? "proxy")
    return HTTPRequestHead(method: head.method, target: head.target, headers: fields)
  }

  private static func passing(_ headers: HTTPHeaders) -> HTTPHeaders {
    HTTPHeaders(headers.fields.filter { !hopFields.contains($0.name.lowercased()) }.map { ($0.name, $0.value) })
  }

  private static func response(_ status: Int, _ type: String, _ body: [UInt8]) -> HTTPResponse {
    HTTPResponse(status: status, headers: HTTPHeaders([("Content-Type", type)]), body: .bytes(ByteBuffer(bytes: body)))
  }
}
