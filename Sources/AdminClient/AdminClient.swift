import Credentials
import Catalog
import Bytes
import EventLoops
import HTTP
import Transport

/// A client of the admin API: JSON in, JSON out, errors as one sentence with the server's own reason.
///
/// Connections are kept alive and reused; a call that finds none idle opens one. Calls may run at once.
public final class AdminClient: Sendable {
  /// What the server answered: status below 300, headers, body.
  public struct Response: Sendable {
    /// HTTP status.
    public var status: Int
    /// Headers in order.
    public var headers: [(name: String, value: String)]
    /// The body, empty for 204.
    public var body: [UInt8]

    /// The first header of the name, whatever its case.
    public func header(_ name: String) -> String? {
      headers.first { $0.name.lowercased() == name.lowercased() }?.value
    }
  }

  /// Answers beyond this are refused.
  public static let maximumAnswer = 256 << 20
  private static let maximumRedirects = 5

  /// The address, as given.
  public let url: String
  private let address: AdminURL
  private let timeout: Duration
  private let credential: ClientCredential?
  private let connections: AdminConnections
  private let transport: (any AdminTransport)?

  /// Prepares a client; nothing is connected yet.
  /// - Parameters:
  ///   - url: `http://host:port` or `https://host:port`, with commas between several brokers of a region.
  ///   - tls: certificates for `https`; nil: the system's trust roots and host name verification.
  ///   - timeout: for each call, connecting included.
  /// - Throws: `AdminClientError.badURL`, or what reading the certificates fails with.
  public convenience init(
    url: String, tls: TLSConfiguration? = nil, timeout: Duration = .seconds(30),
    group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
  ) throws {
    try self.init(url: url, as: AdminIdentity(tls: tls), timeout: timeout, group: group)
  }

  package init(
    url: String, as identity: AdminIdentity, timeout: Duration,
    group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
  ) throws {
    self.url = url
    credential = identity.credential
    address = try AdminURL(url)
    self.timeout = timeout
    transport = identity.transport
    // With a transport the connections stay unused, so no certificates are read for them.
    var own: AdminURL = address
    if transport != nil { own.isTLS = false }
    connections = try AdminConnections(to: own, tls: identity.tls, timeout: timeout, group: group)
  }

  /// Closes the idle connections. The client may still be used.
  public func close() {
    connections.close()
  }

  deinit {
    close()
  }

  /// Percent-encodes a text for use as one path component or query value.
  public static func escape(_ text: String) -> String { PercentCoding.encode(text) }

  /// A path of percent-encoded components below `prefix`: `path("/admin/v2/tenants", "a/b")` is `/admin/v2/tenants/a%2Fb`.
  public static func path(_ prefix: String, _ components: String...) -> String {
    components.reduce(prefix) { $0 + "/" + PercentCoding.encode($1) }
  }

  /// The path of a topic below `/admin/v2`: `/admin/v2/persistent/tenant/namespace/topic`.
  public static func path(of topic: TopicName) -> String {
    path("/admin/v2/\(topic.domain.rawValue)", topic.namespace.tenant, topic.namespace.localName, topic.localName)
  }

  /// GET, decoded.
  public func get<Value: Decodable>(
    _ path: String, query: [String: String] = [:], as type: Value.Type = Value.self
  ) async throws(AdminClientError) -> Value {
    let response = try await send("GET", path, query: query)
    return try decode(type, response, "GET \(path)")
  }

  /// GET of something that may not be set: nil for 204.
  public func getOptional<Value: Decodable>(
    _ path: String, query: [String: String] = [:], as type: Value.Type = Value.self
  ) async throws(AdminClientError) -> Value? {
    let response = try await send("GET", path, query: query)
    return response.body.isEmpty ? nil : try decode(type, response, "GET \(path)")
  }

  /// GET as text.
  public func text(_ path: String, query: [String: String] = [:]) async throws(AdminClientError) -> String {
    String(decoding: try await send("GET", path, query: query).body, as: UTF8.self)
  }

  /// PUT with a JSON body.
  @discardableResult
  public func put(
    _ path: String, query: [String: String] = [:], _ body: some Encodable & Sendable
  ) async throws(AdminClientError) -> Response {
    try await send("PUT", path, query: query, body: try encode(body, path))
  }

  /// PUT without a body.
  @discardableResult
  public func put(_ path: String, query: [String: String] = [:]) async throws(AdminClientError) -> Response {
    try await send("PUT", path, query: query)
  }

  /// POST with a JSON body.
  @discardableResult
  public func post(
    _ path: String, query: [String: String] = [:], _ body: some Encodable & Sendable
  ) async throws(AdminClientError) -> Response {
    try await send("POST", path, query: query, body: try encode(body, path))
  }

  /// POST without a body.
  @discardableResult
  public func post(_ path: String, query: [String: String] = [:]) async throws(AdminClientError) -> Response {
    try await send("POST", path, query: query)
  }

  /// DELETE.
  @discardableResult
  public func delete(_ path: String, query: [String: String] = [:]) async throws(AdminClientError) -> Response {
    try await send("DELETE", path, query: query)
  }

  /// Sends a request and returns the answer; a status of 400 or above is thrown as `refused` with the server's reason.
  ///
  /// Another broker may own what the path names: the request follows with method and body to where a 307 or 308 sends it.
  /// Any other redirect is thrown as `refused` too, with the address that it names.
  /// - Parameter path: percent-encoded, see `path(_:_:)`.
  public func send(
    _ method: String, _ path: String, query: [String: String] = [:], body: [UInt8]? = nil
  ) async throws(AdminClientError) -> Response {
    var target = path
    if !query.isEmpty {
      target +=
        "?"
        + query.sorted { $0.key < $1.key }
        .map { "\(PercentCoding.encode($0.key))=\(PercentCoding.encode($0.value))" }.joined(separator: "&")
    }
    if let transport {
      let response: Response = try await transport.send(.init(method, target, body: body, timeout: timeout))
      if response.status < 300 { return response }
      throw AdminClientError(status: response.status, body: response.body, request: "\(method) \(path)")
    }
    let deadline = NIODeadline.now() + TimeAmount(timeout)
    var address = address
    var redirects = 0
    while true {
      let answer = try await ask(address, method, target, body, deadline)
      let (status, bytes) = (answer.head.status, Array(answer.body.readableBytesView))
      if status < 300 {
        return Response(status: status, headers: answer.head.headers.fields.map { ($0.name, $0.value) }, body: bytes)
      }
      guard status < 400 else {
        throw AdminClientError(status: status, body: bytes, request: "\(method) \(path)")
      }
      let location = answer.head.headers["Location"]
      let next = location.flatMap { AdminRedirect($0, from: address) }
      // What was meant for TLS does not go on without it.
      guard status == 307 || status == 308, let next, next.address.isTLS || !address.isTLS,
        redirects < Self.maximumRedirects
      else {
        throw .refused(
          status: status,
          reason:
            "\(address) redirected the request to \(location ?? "no address") without applying it: use that address directly",
          request: "\(method) \(path)")
      }
      redirects += 1
      (address, target) = (next.address, next.target)
    }
  }

  private func ask(
    _ address: AdminURL, _ method: String, _ target: String, _ body: [UInt8]?, _ deadline: NIODeadline
  ) async throws(AdminClientError) -> HTTPAnswer {
    var request = AdminConnections.Request(method: method, target: target, body: body)
    do {
      request.authorization = try await credential?.proof().field
    } catch {
      throw .credentials(reason: ErrorText.describe(error))
    }
    do {
      return try await connections.send(request, to: address, by: deadline)
    } catch let error as AdminClientError {
      throw error
    } catch {
      throw .unreachable(url: address.description, reason: ErrorText.describe(error))
    }
  }

  private func encode(_ body: some Encodable, _ path: String) throws(AdminClientError) -> [UInt8] {
    do {
      return try PolicyJSON.encode(body)
    } catch {
      throw .badAnswer(request: path, reason: "failed to encode the body as JSON: \(error)")
    }
  }

  private func decode<Value: Decodable>(
    _ type: Value.Type, _ response: Response, _ request: String
  ) throws(AdminClientError) -> Value {
    do {
      return try PolicyJSON.decode(type, from: response.body, what: "answer")
    } catch {
      throw .badAnswer(request: request, reason: error.reason)
    }
  }
}
