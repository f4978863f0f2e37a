import Catalog
import HTTP
import Inputs

/// Finds the advertised admin address that an HTTP client connected to.
///
/// The comparison ignores letter case, a trailing dot and IPv6 notation.
enum ListenerChoice {
  /// The listener whose admin address is in the `Host` header.
  ///
  /// A `Host` without a port means port 80 or 443, depending on the client's scheme. A load balancer that terminates TLS hides
  /// that scheme, so a plaintext request matches either port unless `X-Forwarded-Proto` decides.
  static func find(_ headers: HTTPHeaders, isTLS: Bool, in listeners: [ListenerAddress]) -> ListenerAddress? {
    guard let host = headers["Host"] else { return nil }
    func match(_ scheme: String, _ port: Int) -> ListenerAddress? {
      let used = HostPort(host, defaultPort: port)
      return listeners.first { $0.scheme == scheme && HostPort(host: $0.host, port: $0.port) == used }
    }
    let usedTLS = headers.tokens("X-Forwarded-Proto").first.map { $0 == "https" } ?? isTLS
    guard usedTLS else { return match("http", 80) ?? match("https", 443) }
    // Port 0 matches nothing: a TLS client is sent to a plaintext listener only if it named that port.
    return match("https", 443) ?? match("http", 0)
  }
}
