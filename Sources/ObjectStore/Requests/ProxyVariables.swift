import Glibc
import Inputs

/// Decides from `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` how an endpoint is reached.
struct ProxyVariables: Sendable {
  enum Route: Hashable, Sendable {
    case direct
    /// Direct, although this variable specifies a proxy.
    case ignoring(variable: String)
    case through(ForwardProxy)
  }

  /// For the credential services of an instance or container, which identify the caller by its address.
  static let unset: ProxyVariables = ProxyVariables()

  private var https: Route = .direct
  private var http: Route = .direct
  private var exceptions: [String] = []

  private init() {}

  /// - Parameter isEnabled: the variables are often set for other programs, so they apply only on request.
  init(_ environment: [String: String], isEnabled: Bool) throws(ObjectStoreError) {
    https = try Self.route(Self.variable("https_proxy", in: environment), isEnabled: isEnabled)
    http = try Self.route(Self.variable("http_proxy", in: environment), isEnabled: isEnabled)
    let list: String = Self.variable("no_proxy", in: environment)?.value.lowercased() ?? ""
    exceptions = list.split { $0 == "," || $0.isWhitespace }.map { String($0) }
  }

  func route(to endpoint: Endpoint) -> Route {
    // A proxy would reach its own machine at these addresses.
    let local: [String] = ["169.254.0.0/16", "fe80::/10"]
    if endpoint.isLoopback || (local + exceptions).contains(where: { Self.matches($0, endpoint) }) { return .direct }
    return endpoint.isTLS ? https : http
  }

  /// The lowercase name takes precedence, as in curl.
  private static func variable(_ name: String, in environment: [String: String]) -> (name: String, value: String)? {
    for name in [name, name.uppercased()] {
      if let value = environment[name]?.trimmed, !value.isEmpty { return (name, String(value)) }
    }
    return nil
  }

  private static func route(_ variable: (name: String, value: String)?, isEnabled: Bool) throws(ObjectStoreError)
    -> Route
  {
    guard let variable else { return .direct }
    guard isEnabled else { return .ignoring(variable: variable.name) }
    guard let proxy = ForwardProxy(variable.value) else {
      // The value may contain a password.
      throw ObjectStoreError(.invalid, "invalid \(variable.name): expected http://[user:password@]host[:port]")
    }
    return .through(proxy)
  }

  /// An entry is `*`, a network, or an address or domain with an optional port. A domain includes its subdomains.
  private static func matches(_ entry: String, _ endpoint: Endpoint) -> Bool {
    if entry == "*" { return true }
    if let slash = entry.firstIndex(of: "/") {
      guard let network = bits(of: entry[..<slash]), let address = bits(of: endpoint.host[...]),
        network.count == address.count, let length = Int(entry[slash...].dropFirst()), (0...network.count) ~= length
      else { return false }
      return network.prefix(length) == address.prefix(length)
    }
    if let address = bits(of: entry[...]) { return address == bits(of: endpoint.host[...]) }
    guard let named = try? HostText.read(entry.drop { $0 == "*" || $0 == "." }),
      named.port == nil || named.port == endpoint.port
    else { return false }
    if let address = bits(of: endpoint.host[...]) { return address == bits(of: named.host[...]) }
    return ".\(endpoint.host.lowercased())".hasSuffix(".\(named.host)")
  }

  private static func bits(of text: Substring) -> [Bool]? {
    guard let address = IPAddressText.canonical(text.prefix { $0 != "%" }) else { return nil }
    let isVersion4: Bool = IPAddressText.isVersion4(address)
    var bytes: [UInt8] = [UInt8](repeating: 0, count: isVersion4 ? 4 : 16)
    guard inet_pton(isVersion4 ? AF_INET : AF_INET6, address, &bytes) == 1 else { return nil }
    return bytes.flatMap { (byte: UInt8) -> [Bool] in (0..<8).map { (bit: UInt8) in byte & (0x80 >> bit) != 0 } }
  }
}
