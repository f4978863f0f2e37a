import Inputs
import PulsarWire

/// What a broker can find out about the address that a client has connected to. A value without I/O.
///
/// No command names that address, and port mappings hide it from the server, so this is evidence and not proof.
struct UsedAddress: Sendable {
  /// From the TLS handshake.
  var serverName: String?
  /// The proxy's end of the client's connection.
  var proxy: HostPort?
  /// The client's IP address, as the proxy sees it.
  var client: String?

  /// The hosts that the client may have used, out of a region's public ones.
  func matches(among hosts: [HostPort]) -> [HostPort] {
    var names: [String] = [serverName, proxy?.host].compactMap { $0 }.map { HostPort(host: $0, port: 0).host }
    if proxy.map({ Self.isLoopback($0.host) }) == true { names.append("localhost") }
    return hosts.filter { names.contains($0.host) }
  }

  /// Whether the client has an address of its own for the region's proxy. It may not reach the public hosts, and cannot
  /// have been redirected here.
  func bypasses(_ hosts: [HostPort], answers: [HostPort: Bool]) -> Bool {
    let matching: [HostPort] = matches(among: hosts)
    if matching.isEmpty, serverName != nil { return true }
    // A neighbor of the proxy is unlikely to reach what the broker cannot.
    return isNeighbor && hosts.allSatisfy { answers[$0] == false } && !matching.contains { $0.port == proxy?.port }
  }

  /// The index of the best host: one that the client has used, that answers, and that has the proxy's port, in this order.
  func choose(among hosts: [HostPort], answers: [HostPort: Bool], chance: UInt64) -> Int {
    let matching: [HostPort] = matches(among: hosts)
    var best: [Int] = Array(hosts.indices)
    func prefer(_ isBetter: (HostPort) -> Bool) {
      let better: [Int] = best.filter { isBetter(hosts[$0]) }
      if !better.isEmpty { best = better }
    }
    prefer(matching.contains)
    prefer { answers[$0] == true }
    prefer { matching.contains($0) && $0.port == proxy?.port }
    return best.isEmpty ? 0 : best[Int(chance % UInt64(best.count))]
  }

  /// On the proxy's machine or in its /24 network, but not the gateway, through which Docker passes outside clients.
  private var isNeighbor: Bool {
    guard let client = client.flatMap({ IPAddressText.canonical($0) }), let proxy else { return false }
    if Self.isLoopback(client) { return true }
    let (theirs, ours): ([Substring], [Substring]) = (client.split(separator: "."), proxy.host.split(separator: "."))
    return theirs.count == 4 && theirs.prefix(3) == ours.prefix(3) && theirs[3] != "1"
  }

  private static func isLoopback(_ address: String) -> Bool { address == "::1" || address.hasPrefix("127.") }
}

extension UsedAddress {
  /// A client that forges these fields changes only where its own lookups lead.
  init(proxied command: ProtoCommandConnect) {
    func short(_ text: String) -> String? { (1...255).contains(text.utf8.count) ? text : nil }
    self.init(serverName: short(command.meridianServerName))
    guard command.hasMeridianRoutingScheme else { return }
    proxy = short(command.meridianProxyAddress).flatMap { HostPort($0, defaultPort: 0) }
    client = short(command.meridianClientAddress)
  }
}
