import Console
import Telemetry
import Bytes
import Catalog
import EventLoops
import HTTP
import Ownership
import Transport

/// The proxy's HTTP port: its own health and metrics, the console, and the admin API of the region with redirects followed.
extension ProxyService {
  /// A connection to a broker.
  private struct Opened<Client> {
    let client: Client
    let session: BrokerSession.ID
  }

  private static let notRepeated: HTTPError = HTTPError(
    502, "The broker's session ended before it responded. The request may have taken effect, so it was not repeated.")
  private static let largestRequest = 16 << 20
  private static let mostLargeCalls = 32
  private static let largestAnswer = 256 << 20
  private static let connectTime: TimeAmount = .seconds(2)
  /// Longer than a broker waits for a bundle that moves.
  private static let answerTime = TimeAmount.seconds(120)
  /// Brokers that one request may visit, by redirects and after a broker is lost.
  private static let mostVisits: Int = 8
  /// Methods that change nothing, so that another broker may get the request after one that did not respond.
  private static let safeMethods: [String] = ["GET", "HEAD", "OPTIONS"]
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
      if !Self.safeMethods.contains(request.head.method), response.status < 300 {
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
    let head: HTTPRequestHead = Self.forwarded(request.head, for: request.peer, at: request.remoteAddress?.ipAddress)
    let body: HTTPRequestBody? = request.body.declaredLength == 0 ? nil : request.body
    for _ in 0..<Self.mostVisits {
      let opened: Opened<HTTPRelay> = try await connect(to: nil) { broker, tls in
        try await HTTPRelay(
          host: broker.host, port: broker.port, tls: tls, on: loop, connectTimeout: Self.connectTime,
          idleTimeout: Self.answerTime)
      }
      let relay: HTTPRelay = opened.client
      let session: BrokerSession.ID = opened.session
      do {
        var response: HTTPResponse = try await watch.during(session, on: loop) {
          try await relay.forward(head, body: body)
        }
        if case .stream(let length, let write) = response.body {
          response.body = .stream(length: length) { [watch] writer in
            try await watch.during(session, on: loop) { try await write(writer) }
          }
        }
        return response
      } catch is SessionEnded {
        guard body == nil, Self.safeMethods.contains(head.method) else { throw Self.notRepeated }
      }
    }
    throw HTTPError(503, "No broker is available for this request")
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
    var sent: HTTPRequestHead = Self.forwarded(head, for: peer, at: client)
    sent.headers.append("Content-Length", "\(body.readableBytes)")
    for _ in 0..<Self.mostVisits {
      guard let answer: HTTPAnswer = try await send(sent, body, to: wanted, on: loop) else {
        // The other brokers learn of the loss at about the same time as the proxy.
        try await pause(for: TimeAmount.milliseconds(200))
        wanted = nil
        continue
      }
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

  /// Returns nil if the broker has left the region, and another one may get the request.
  private func send(_ head: HTTPRequestHead, _ body: ByteBuffer, to wanted: String?, on loop: any EventLoop)
    async throws -> HTTPAnswer?
  {
    let opened: Opened<HTTPClientConnection>
    do {
      opened = try await connect(to: wanted) { broker, tls in
        try await HTTPClientConnection.connect(
          host: broker.host, port: broker.port, tls: tls, on: loop, timeout: Self.connectTime,
          maximumAnswer: Self.largestAnswer)
      }
    } catch {
      // Nothing was sent.
      guard wanted != nil, endpoints(for: wanted).brokers.isEmpty else { throw error }
      return nil
    }
    let connection: HTTPClientConnection = opened.client
    let alarm = loop.scheduleTask(in: Self.answerTime) { connection.close() }
    defer {
      alarm.cancel()
      connection.close()
    }
    do {
      let answer: HTTPAnswer = try await watch.during(opened.session, on: loop) {
        try await connection.send(head, body: body)
      }
      return answer
    } catch is SessionEnded {
      connection.abort()
      guard Self.safeMethods.contains(head.method) else { throw Self.notRepeated }
      return nil
    }
  }

  private func endpoints(for wanted: String?) -> (brokers: [BrokerEndpoint], tls: TLSContext?) {
    let brokers: [BrokerSession] = watch.map.brokers
    let secure: [BrokerEndpoint] = brokerTLS == nil ? [] : BrokerEndpoint.find(wanted, \.webServiceURLTLS, in: brokers)
    guard secure.isEmpty else { return (secure, brokerTLS) }
    return (BrokerEndpoint.find(wanted, \.webServiceURL, in: brokers), nil)
  }

  private func connect<Client>(
    to wanted: String?, with open: (BrokerEndpoint, TLSContext?) async throws -> Client
  ) async throws -> Opened<Client> {
    var failure: any Error = HTTPError(503, "No broker is available for this request")
    let (brokers, tls) = endpoints(for: wanted)
    for broker in brokers {
      do {
        let client: Client = try await open(broker, tls)
        return Opened(client: client, session: broker.session)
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
