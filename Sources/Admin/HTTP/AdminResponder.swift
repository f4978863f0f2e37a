import Access
import AdminAPI
import Catalog
import Bookie
import Bytes
import Console
import EventLoops
import HTTP
import Ledgers
import MetadataStore
import Telemetry

/// Turns HTTP requests into calls of route handlers and their outcome into responses: limits, routing, errors.
struct AdminResponder: Sendable {
  typealias Handler = @Sendable (AdminRequest) async throws -> AdminResponse

  /// Requests that come before these are there wait.
  var routes: LazyRoutes
  var doorkeeper: Doorkeeper
  /// Nil in a process without a broker.
  var policies: PolicyStore?
  var maximumBodySize: Int
  var logger: Logger
  var isTLS = false
  /// Nil in a process without a broker.
  var console: ConsoleSite?
  /// The error for the HTTP lookups of client libraries while the region is closed to them.
  var closedRefusal: @Sendable () -> BrokerError? = { nil }
  private let warnings: NIOLockedValueBox<WarningThrottle> = NIOLockedValueBox(WarningThrottle())

  /// Answers one request.
  func respond(to request: HTTPRequest) async -> HTTPResponse {
    guard let console else { return await route(request) }
    return await console.respond(to: request.head) { await route(request) }
  }

  private func route(_ request: HTTPRequest) async -> HTTPResponse {
    let answer: AdminResponse
    do {
      answer = await self.answer(IncomingRequest(request), by: try await routes.get()).compressed(
        for: request.head.headers)
    } catch {
      answer = .failure(503, "The server failed to start: \(error)")
    }
    var headers = HTTPHeaders()
    if let contentType = answer.contentType { headers.append("Content-Type", contentType) }
    for (name, value) in answer.headers { headers.append(name, value) }
    return HTTPResponse(
      status: answer.status, headers: headers, body: answer.bodyStream ?? .bytes(ByteBuffer(bytes: answer.body)))
  }

  private func answer(_ request: IncomingRequest, by routes: RouteTable<Route>) async -> AdminResponse {
    guard let target = AdminRequest.Target(request.head.target) else {
      return .failure(400, "Malformed request path or query")
    }
    let method = request.head.method
    // HEAD is GET without the body, which the server leaves out.
    let isRead = method == "GET" || method == "HEAD"
    switch routes.match(isRead ? "GET" : method, target.components) {
    case .notFound:
      if policies != nil, let feature = UnsupportedAPI.find(target.components) {
        return .failure(code: feature.code, feature.reason)
      }
      let hint = target.components.contains("") ? ": a name in the path is empty" : ""
      return .failure(code: .routeNotFound, "No route matches /\(target.components.joined(separator: "/"))\(hint)")
    case .methodNotAllowed(let routed):
      let methods = routed.flatMap { $0 == "GET" ? ["GET", "HEAD"] : [$0] }
      let allowed: String = (methods + ["OPTIONS"]).joined(separator: ", ")
      var answer = AdminResponse.failure(
        code: .methodNotAllowed, "Method \(method) is not allowed: expected \(methods.joined(separator: ", "))")
      if method == "OPTIONS" { answer = .text(allowed) }
      answer.headers.append(("Allow", allowed))
      return answer
    case .found(let route, let matched):
      let parameters: [String: String] = route.decodingSubscription(
        in: matched, userAgent: request.head.headers["User-Agent"] ?? "")
      let (what, permission) = ("\(method) \(request.head.target.prefix { $0 != "?" })", route.permission(parameters))
      if route.action == .lookUp, let refusal = closedRefusal(),
        request.head.headers["User-Agent"]?.lowercased().hasPrefix("pulsar") == true
      {
        return .failure(code: refusal.code, refusal.message)
      }
      let who = request.sender
      var principal = Principal(address: who.address)
      var replicatorOf: [String] = []
      do throws(BrokerError) {
        if doorkeeper.guards(route.action) || who.hasGuestCertificate {
          principal = try await doorkeeper.authenticate(who, for: what)
        }
        principal = principal.located(by: who, doorkeeper.settings)
        if route.admitsReplicators { replicatorOf = clusters(of: principal, who, lacking: permission) }
        if replicatorOf.isEmpty { try doorkeeper.require(permission, of: principal, by: policies, for: what) }
      } catch {
        var answer = AdminResponse.failure(code: error.code, error.message)
        if error.kind == .unauthenticated {
          answer.headers += doorkeeper.settings.httpChallenges.map { ("WWW-Authenticate", $0) }
        }
        return answer
      }
      let answer = await run(route, request, target, parameters, as: principal, replicatorOf: replicatorOf, by: routes)
      // Of reads, those that can show messages or settings; not what monitors ask all the time.
      if !isRead || [.consume, .operate, .manageFunctions, .manageSources, .manageSinks].contains(route.action),
        answer.status != 307
      {
        doorkeeper.audit?.record(
          principal, "\(method) \(request.head.target)", [401, 403].contains(answer.status) ? .refused : .allowed,
          ["HTTP \(answer.status)", answer.audited].compactMap { $0 }.joined(separator: ": "))
      }
      return answer
    }
  }

  /// The other clusters that the caller has proven to be, if it lacks the permission but may replicate into its topic.
  private func clusters(of principal: Principal, _ who: Introduction, lacking permission: Permission) -> [String] {
    guard let topic = permission.topic, let policies, !doorkeeper.allows(permission, of: principal, by: policies),
      doorkeeper.allows(Permission(.replicate, topic), of: principal, by: policies)
    else { return [] }
    return (doorkeeper.regions(of: principal) + who.certifiedRegions).filter {
      $0 != policies.localCluster && policies.cachedCluster($0) != nil
    }
  }

  private func run(
    _ route: Route, _ request: IncomingRequest, _ target: AdminRequest.Target, _ parameters: [String: String],
    as principal: Principal, replicatorOf: [String], by routes: RouteTable<Route>
  ) async -> AdminResponse {
    let (method, body): (String, ByteBuffer)
    do {
      method = request.head.method
      // Published messages grow when a broker encodes them and passes them to their topic's owner.
      let limit: Int = route.pattern == PeerPaths.request ? 8 * min(maximumBodySize, .max / 8) : maximumBodySize
      body = route.streamsBody ? ByteBuffer() : try await request.body(upTo: limit)
    } catch let error as HTTPError {
      return .failure(error.status, error.reason)
    } catch { return .failure(400, "Failed to read the request body: \(error)") }
    let call = AdminRequest(
      method: method, parameters: parameters, query: target.query, body: Array(body.readableBytesView),
      target: request.head.target, headers: request.head.headers, isTLS: isTLS, principal: principal,
      replicatorOf: replicatorOf,
      bodyStream: route.streamsBody ? request.stream : nil,
      callAsSender: { await self.answer(request.followed(by: $0), by: routes) })
    let what = "\(method) /\(target.components.joined(separator: "/"))"
    do {
      let answer = try await route.handler(call)
      logWarnings(of: answer, what)
      if method != "GET", method != "HEAD", answer.status < 300, request.head.target != PeerPaths.request {
        noteChange(what, request, principal)
      }
      return answer
    } catch {
      return failure(error, what)
    }
  }

  /// pulsar-admin and most other tools do not show the header.
  private func logWarnings(of answer: AdminResponse, _ what: String) {
    for (name, value) in answer.headers where name == "Warning" {
      guard let suppressed = warnings.withLockedValue({ $0.admit(what + value, now: .now()) }) else { continue }
      var metadata: Logger.Metadata = ["request": what, "warning": String(value.drop { $0 != "\"" })]
      if suppressed > 0 { metadata["suppressed"] = "\(suppressed)" }
      logger.warning("accepted admin request with a warning", metadata: metadata)
    }
  }

  /// Who changed what.
  private func noteChange(_ what: String, _ request: IncomingRequest, _ principal: Principal) {
    var client = request.remoteAddress.map { "\($0)" } ?? "?"
    if let name = request.peer?.commonName { client += " (\(name))" }
    if principal.proxyAddress != nil { client = "\(principal.address) through \(client)" }
    logger.info("\(what)", metadata: ["client": "\(client)"])
  }

  private func log(_ error: any Error, _ what: String) {
    logger.warning("admin request failed", metadata: ["request": "\(what)", "reason": "\(error)"])
  }

  private func failure(_ error: any Error, _ what: String) -> AdminResponse {
    switch error {
    case let error as PolicyError:
      if error.status >= 500 { log(error, what) }
      return .failure(code: error.code, error.reason)
    case let error as BrokerError:
      if error.status >= 500 { log(error, what) }
      return .failure(code: error.code, error.message)
    case let error as AdminFailure:
      return error.code.map { .failure(code: $0, error.reason) } ?? .failure(error.status, error.reason)
    case let error as LedgerError:
      if error.code.status >= 500 { log(error, what) }
      return .failure(code: error.code, "\(error)")
    case BookieError.closed:
      return .failure(503, "\(BookieError.closed)")
    case is CancellationError:
      return .failure(503, "The server is shutting down; try again")
    default:
      if let code = AdminErrorCode(mistake: error) { return .failure(code: code, "\(error)") }
      log(error, what)
      return .failure(500, "\(error)")
    }
  }
}

/// A refusal by the admin API itself, with any HTTP status.
struct AdminFailure: Error, CustomStringConvertible {
  var status: Int
  var reason: String
  /// Nil selects the general code of the status.
  private(set) var code: AdminErrorCode?

  init(code: AdminErrorCode, _ reason: String) {
    self.init(code.status, reason)
    self.code = code
  }

  init(_ status: Int, _ reason: String) {
    self.status = status
    self.reason = reason
  }

  var description: String { reason }
}

extension LedgerError {
  /// The error code of the admin API.
  fileprivate var code: AdminErrorCode {
    switch self {
    case .invalidRequest: .badRequest
    case .unauthorized: .forbidden
    case .noSuchLedger: .ledgerNotFound
    case .noSuchEntry: .entryNotFound
    case .fenced, .closed: .conflict
    case .metadata: .metadataError
    case .notEnoughBookies, .dataUnavailable, .timeout, .shutDown: .unavailable
    }
  }
}
