import Inputs

/// The two addresses of a region.
package enum RegionAddress: Sendable {
  /// The admin API.
  case admin
  /// The Pulsar protocol.
  case service

  /// The address of a region on this machine with default ports.
  package var defaultURL: String { self == .admin ? "http://localhost:8080" : "pulsar://localhost:6650" }

  /// The environment variable that sets the address.
  var variable: String { self == .admin ? "MERIDIAN_ADMIN_URL" : "MERIDIAN_SERVICE_URL" }

  /// Parses a URL and returns it in the form that is stored: one scheme, and a port for every host.
  package func normalized(_ url: String) throws(InputError) -> String {
    let parsed = try parse(url)
    return "\(parsed.scheme)://"
      + parsed.endpoints.map { "\(HostText(host: $0.host, port: $0.port))" }.joined(separator: ",")
  }

  /// Whether `url` has the scheme of `known`, and lists only hosts and ports that `known` lists.
  package func isURL(_ url: String, within known: String?) -> Bool {
    guard let known, let given = try? parse(url), let stored = try? parse(known), given.scheme == stored.scheme else {
      return false
    }
    return given.endpoints.allSatisfy { endpoint in
      stored.endpoints.contains { $0.port == endpoint.port && $0.host.lowercased() == endpoint.host.lowercased() }
    }
  }

  func parse(_ url: String) throws(InputError) -> ServiceURLText {
    try ServiceURLText.read(
      url,
      schemes: self == .admin
        ? [.init("http", port: 80), .init("https", port: 443)]
        : [.init("pulsar", port: 6650), .init("pulsar+ssl", port: 6651)])
  }
}
