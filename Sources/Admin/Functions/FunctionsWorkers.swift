import Access
import EventLoops
import HTTP
import Inputs
import Transport

/// Pulsar's functions workers, to which a broker forwards the calls for functions and connectors.
package struct FunctionsWorkers: Sendable {
  private typealias Endpoint = ServiceURLText.Endpoint

  /// The worker sees the caller's credentials. The broker never adds its own.
  private static let forwardedFields: [String] = [
    "Authorization", "X-Original-Principal", "X-Pulsar-Auth-Method-Name", "Content-Type", "Content-Encoding", "Accept",
    "User-Agent",
  ]
  /// Shorter than the proxy's timeout, so that the caller learns which worker did not respond.
  private static let idleTimeout: TimeAmount = .seconds(110)
  private static let mostAttempts: Int = 4

  private let address: ServiceURLText
  private let tls: TLSContext?

  /// Reads the trust file if the address uses HTTPS.
  package init(_ address: ServiceURLText, trustRootsFile: String?, rules: TLSRules) throws {
    var client: TLSConfiguration = TLSConfiguration(trustRootsFile: trustRootsFile)
    client.rules = rules
    self.address = address
    tls = address.scheme == "https" ? try TLSContext(client, role: .client) : nil
  }

  /// Parses the URL of one or several workers.
  package static func address(_ text: String) throws(InputError) -> ServiceURLText {
    try ServiceURLText.read(text, schemes: [.init("http", port: 80), .init("https", port: 443)])
  }

  /// Reads the trust file again if it has changed, and returns whether it has.
  package func reloadCertificates() throws -> Bool { try tls?.reloadIfChanged() ?? false }

  /// Sends the request to the first worker that accepts a connection, and follows redirects between workers.
  func forward(_ request: AdminRequest, on loop: any EventLoop) async throws -> AdminResponse {
    var head: HTTPRequestHead = HTTPRequestHead(
      method: request.method, target: try Self.canonical(request.target), headers: HTTPHeaders())
    for name in Self.forwardedFields { head.headers[name] = request.headers[name] }
    head.headers["X-Forwarded-For"] = request.principal.address
    var candidates: [Endpoint] = address.endpoints
    // Workers only redirect calls that need no body: those for one instance, and those for the leader.
    var body: HTTPRequestBody? = request.bodyStream
    for _ in 0..<Self.mostAttempts {
      let response: HTTPResponse = try await send(head, body.take(), to: candidates, on: loop)
      guard response.status == 307 else {
        return AdminResponse(
          status: response.status, headers: response.headers.fields.map { ($0.name, $0.value) },
          bodyStream: response.body)
      }
      let redirect: (worker: Endpoint, target: String) = try destination(response.headers["Location"] ?? "")
      (candidates, head.target) = ([redirect.worker], redirect.target)
    }
    throw AdminFailure(503, "The functions workers keep redirecting this request to each other; try again")
  }

  private func send(
    _ head: HTTPRequestHead, _ body: HTTPRequestBody?, to candidates: [Endpoint], on loop: any EventLoop
  ) async throws -> HTTPResponse {
    var failures: [String] = []
    for worker in candidates {
      let name: String = (worker.host.contains(":") ? "[\(worker.host)]" : worker.host) + ":\(worker.port)"
      var head: HTTPRequestHead = head
      head.headers["Host"] = name
      var isConnected: Bool = false
      do {
        let relay: HTTPRelay = try await HTTPRelay(
          host: worker.host, port: worker.port, tls: tls, on: loop, connectTimeout: .seconds(5),
          idleTimeout: Self.idleTimeout)
        isConnected = true
        return try await relay.forward(head, body: body)
      } catch let error as HTTPError where error.status < 500 {
        throw AdminFailure(error.status, error.reason)
      } catch {
        failures.append("\(name): \((error as? HTTPError)?.reason ?? ErrorText.describe(error))")
        // This worker may have acted on the request, so it must not be repeated.
        if isConnected { break }
      }
    }
    throw AdminFailure(502, "Failed to forward the request to a functions worker: \(failures.joined(separator: "; "))")
  }

  /// The caller's credentials go to configured workers only.
  private func destination(_ location: String) throws -> (worker: Endpoint, target: String) {
    let parts: [Substring] = location.split(separator: "/", maxSplits: 2)
    let server: String = parts.prefix(2).joined(separator: "//")
    guard parts.count == 3, let worker = try? Self.address(server).endpoints.first, address.endpoints.contains(worker)
    else {
      throw AdminFailure(
        502,
        "A functions worker redirected the request to \(server.shown), which is not a configured worker; "
          + "list every worker in functionWorkerWebServiceURL")
    }
    return (worker, "/\(parts[2])")
  }

  /// The target in a spelling in which the worker cannot find another namespace than the one that the broker has authorized.
  private static func canonical(_ target: String) throws -> String {
    let names: [String] = AdminRequest.Target(target)?.components.filter { !$0.isEmpty } ?? []
    for name in names where name == "." || name == ".." || name.utf8.contains(where: "/\\;%".utf8.contains) {
      throw AdminFailure(400, "Invalid name \(name.shown) in the path: it must not be . or .., or contain / \\ ; or %")
    }
    let query: Substring = Substring(target.utf8.drop { $0 != UInt8(ascii: "?") })
    return "/" + names.map(PercentCoding.encode).joined(separator: "/") + query
  }
}
