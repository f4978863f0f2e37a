import EventLoops
import Inputs
import Transport

/// A port of the proxy whose connections pass to one address unchanged, so that TLS ends at the broker.
package struct ForwardedPort: Hashable, Sendable {
  package let port: Int
  let host: String
  let targetPort: Int

  /// Reads `PORT=HOST:PORT`.
  package init(_ text: String) throws(InputError) {
    let forms: String = "PORT=HOST:PORT, such as 6661=broker-1:6651"
    let parts: [Substring] = text.split(separator: "=", maxSplits: 1)
    guard parts.count == 2, let port = Int(parts[0].trimmed), (1...65_535).contains(port) else {
      throw InputError("\(text.shown) does not start with a port from 1 to 65535 and =", write: forms)
    }
    let target: HostText = try HostText.read(parts[1])
    guard let targetPort = target.port else { throw InputError("\(text.shown) has no target port", write: forms) }
    (self.port, host, self.targetPort) = (port, target.host, targetPort)
  }

  /// Its connections count toward the limits of `service`.
  package func listen(host: String, for service: ProxyService, group: any EventLoopGroup) async throws -> Listener {
    var options: Connection.Options = Connection.Options()
    (options.arrivals, options.startsTLS) = (service.options.arrivals, true)
    return try await Listener.bind(host: host, port: port, group: group, options: options) {
      ForwardedSession(service, $0, to: self)
    }
  }
}
