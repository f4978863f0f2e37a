import Inputs

/// Builds the URLs that clients are sent to. A region's URL may list several hosts.
enum RedirectURL {
  private static let schemes: [ServiceURLText.Scheme] = [
    .init("pulsar", port: 6650), .init("pulsar+ssl", port: 6651), .init("http", port: 80), .init("https", port: 443),
  ]

  /// One of the URL's hosts, because a lookup response cannot list several.
  static func oneHost(of url: String, choice: UInt64) -> String {
    guard let read = try? ServiceURLText.read(url, schemes: schemes) else { return url }
    return text(read.scheme, [read.endpoints[Int(choice % UInt64(read.endpoints.count))]])
  }

  /// The hosts of `url`, followed by those of `fallback`.
  static func joining(_ url: String, _ fallback: String?) -> String {
    guard let read = try? ServiceURLText.read(url, schemes: schemes) else { return url }
    let more = fallback.flatMap { try? ServiceURLText.read($0, schemes: schemes) }?.endpoints ?? []
    let all = read.endpoints + more.filter { !read.endpoints.contains($0) }
    // Java's URI parser rejects a list that contains an IPv6 address.
    return text(read.scheme, all.contains { $0.host.contains(":") } ? [all[0]] : all)
  }

  /// Whether ``joining(_:_:)`` adds a host of `fallback`.
  static func canJoin(_ url: String, _ fallback: String) -> Bool {
    joining(url, fallback).count > joining(url, nil).count
  }

  private static func text(_ scheme: String, _ endpoints: [ServiceURLText.Endpoint]) -> String {
    "\(scheme)://" + endpoints.map { "\(HostText(host: $0.host, port: $0.port))" }.joined(separator: ",")
  }
}
