import HTTP
import Inputs

/// The URL of a service.
struct Endpoint: Hashable, Sendable, CustomStringConvertible {
  let isTLS: Bool
  var host: String
  let port: Int
  /// Percent-encoded. It is empty, or starts with a slash and does not end with one.
  var path: String

  /// A URL without a scheme uses HTTPS.
  init(_ url: String) throws(ObjectStoreError) {
    // The URL is not shown here, because these parts usually contain a secret.
    guard !url.utf8.contains(where: "@?#".utf8.contains) else {
      throw ObjectStoreError(.invalid, "invalid endpoint: expected a URL without a user, password, query or fragment")
    }
    let text: Substring = url.trimmed
    let parts: [Substring] = (text.contains("://") ? text : "https://" + text).split(separator: "/")
    let schemes: [ServiceURLText.Scheme] = [.init("http", port: 80), .init("https", port: 443)]
    guard parts.count >= 2, let server = try? ServiceURLText.read("\(parts[0])//\(parts[1])", schemes: schemes),
      server.endpoints.count == 1
    else {
      throw ObjectStoreError(.invalid, "invalid endpoint \(url.shown): expected a URL such as https://host:9000")
    }
    (isTLS, host, port) = (server.scheme == "https", server.endpoints[0].host, server.endpoints[0].port)
    path = parts.dropFirst(2).map { "/" + PercentCoding.encode(PercentCoding.decode($0) ?? String($0)) }.joined()
  }

  /// The value of the `Host` header.
  var authority: String { HostText(host: host, port: port == (isTLS ? 443 : 80) ? nil : port).description }

  var isLoopback: Bool {
    guard let address = IPAddressText.canonical(host) else { return host.lowercased() == "localhost" }
    return address == "::1" || address.hasPrefix("127.")
  }

  var description: String { "\(isTLS ? "https" : "http")://\(authority)\(path)" }

  /// The percent-encoded path of an object, or of the endpoint itself.
  func path(of key: String?) -> String {
    guard let key else { return path.isEmpty ? "/" : path }
    return path + ObjectKey.segments(of: key).map { "/" + PercentCoding.encode($0) }.joined()
  }

  /// Checks a name that becomes part of a host name or path, such as a bucket or a region.
  static func checkName(_ name: String, of kind: String) throws(ObjectStoreError) {
    guard !name.isEmpty, name.first != ".", !name.contains("~"), PercentCoding.encode(name) == name else {
      throw ObjectStoreError(.invalid, "invalid \(kind) \(name.shown): expected letters, digits, dots, - and _")
    }
  }
}
