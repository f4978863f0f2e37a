import Credentials
import HTTP
import Inputs

/// An HTTP proxy. It forwards plaintext requests, and opens tunnels for TLS. Its description has no password.
struct ForwardProxy: Hashable, Sendable, CustomStringConvertible {
  let host: String
  let port: Int
  private let authorization: String?

  /// Reads `[http://][user:password@]host[:port]`.
  init?(_ url: String) {
    var rest: Substring = url.lowercased().hasPrefix("http://") ? url.dropFirst(7) : url[...]
    guard !rest.contains("://") else { return nil }
    var user: String?
    if let sign = rest.lastIndex(of: "@") {
      user = PercentCoding.decode(rest[..<sign]) ?? String(rest[..<sign])
      rest = rest[sign...].dropFirst()
    }
    guard let server = try? HostText.read(rest.last == "/" ? rest.dropLast() : rest) else { return nil }
    (host, port) = (server.host, server.port ?? 80)
    authorization = user.map { "Basic " + Base64.encode(($0.contains(":") ? $0 : $0 + ":").utf8) }
  }

  var description: String { HostText(host: host, port: port).description }

  /// Addresses a plaintext request to the proxy.
  func forwarding(_ head: HTTPRequestHead, to endpoint: Endpoint) -> HTTPRequestHead {
    var forwarded: HTTPRequestHead = head
    forwarded.target = "http://\(endpoint.authority)\(head.target)"
    forwarded.headers["Proxy-Authorization"] = authorization
    return forwarded
  }

  func tunnelRequest(to endpoint: Endpoint) -> HTTPRequestHead {
    let target: String = HostText(host: endpoint.host, port: endpoint.port).description
    var fields: HTTPHeaders = HTTPHeaders([("Host", target)])
    fields["Proxy-Authorization"] = authorization
    return HTTPRequestHead(method: "CONNECT", target: target, headers: fields)
  }
}
