import Catalog
import Inputs

/// A whole `haproxy.cfg`. TLS passes through, so the regions authenticate the clients themselves.
///
/// Each region of a namespace is a backend, and a variable of the process names the one in use. The variable changes only
/// when that backend has no server, so a stale region that also passes its check draws no clients away.
struct HAProxyFile {
  /// One address that clients connect to.
  private struct Entrance {
    let address: HostText
    let variable: String
    /// The backends that the variable can name.
    let choices: [String]
    let backendSuffix: String
  }

  /// One public host of the region whose backend is named `backend`.
  private struct Server {
    let backend: String
    let name: String
    let service: RegionHost.Endpoint
    let web: RegionHost.Endpoint
  }

  private static let adminSuffix: String = "-admin"

  let namespaces: [BalancedNamespace]
  let trustFile: String?

  var lines: [String] {
    var entrances: [Entrance] = []
    var backends: [String] = []
    var header: [String] = []
    var firstChoices: [String] = []
    for (index, one) in namespaces.enumerated() {
      let name: String = "ns\(index + 1)"
      var choices: [String] = []
      for region in one.hosts.regions {
        var backend: String = "\(name)-\(Self.label(of: region))"
        let taken: [String] = choices.flatMap { [$0, $0 + Self.adminSuffix] }
        while taken.contains(backend) || taken.contains(backend + Self.adminSuffix) { backend += "_" }
        choices.append(backend)
      }
      let servers: [Server] = zip(one.hosts.regions, choices).flatMap { (region: String, backend: String) -> [Server] in
        one.hosts.filter { $0.region == region }.enumerated().compactMap { (index: Int, host: RegionHost) -> Server? in
          host.web.map {
            let label: String = "\(backend.dropFirst(name.count + 1))-\(index + 1)"
            return Server(backend: backend, name: label, service: host.service, web: $0)
          }
        }
      }
      for backend in choices {
        backends += serviceBackend(backend, servers)
        backends += adminBackend(backend, servers, of: one.namespace, variable: "proc.\(name)")
      }
      firstChoices += choices.prefix(1).map { "    set-var proc.\(name) str(\($0))" }
      for (endpoint, suffix) in [(one.service, ""), (one.admin, Self.adminSuffix)] as [(RegionHost.Endpoint?, String)] {
        guard let endpoint else { continue }
        entrances.append(
          Entrance(address: endpoint.address, variable: "proc.\(name)", choices: choices, backendSuffix: suffix))
      }
      let urls: String = [one.service, one.admin].compactMap { $0?.url }.joined(separator: " and ")
      header.append("# \(name): sends the clients of \(urls) to the active region of \(one.namespace).")
    }
    let ports: [Int] = Set(entrances.compactMap(\.address.port)).sorted()
    let frontends: [String] = ports.flatMap { (port: Int) -> [String] in
      frontend(on: port, for: entrances.filter { $0.address.port == port })
    }
    return [header, global, firstChoices, defaults, frontends, backends].flatMap { $0 }
  }

  private var global: [String] {
    [
      "# HAProxy stays with a region while it passes its check. It reports a standby as DOWN, which is normal.",
      "# Reload it when the trust file or the address of a host name changes.",
      "# On a machine without IPv6, replace [::] with 0.0.0.0.",
      "global",
      "    # After a reload, the old process checks no region, so its clients must move to the new one.",
      "    hard-stop-after 10s",
    ]
  }

  private var defaults: [String] {
    [
      "defaults",
      "    mode tcp",
      "    balance source",
      "    timeout connect 2s",
      "    timeout check 2s",
      "    timeout client 10m",
      "    timeout server 10m",
      "    default-server inter 1s fastinter 300ms downinter 500ms fall 3 rise 1",
      "    default-server on-marked-down shutdown-sessions init-addr libc,none",
    ]
  }

  private func frontend(on port: Int, for entrances: [Entrance]) -> [String] {
    var (choosing, accepting, routing): ([String], [String], [String]) = ([], [], [])
    for entrance in entrances {
      let isUp: String = "{ \(Self.passingHosts(entrance.variable)) gt 0 }"
      let isMeant: String = entrances.count == 1 ? "" : " { req.ssl_sni -i \(entrance.address.host) }"
      for backend in entrance.choices {
        let passes: String = "{ nbsrv(\(backend)\(Self.adminSuffix)) gt 0 }"
        choosing.append("    tcp-request content set-var(\(entrance.variable)) str(\(backend)) if !\(isUp) \(passes)")
      }
      accepting.append("    tcp-request content accept if\(isMeant) \(isUp)")
      routing.append(
        "    use_backend %[var(\(entrance.variable))]\(entrance.backendSuffix)\(isMeant.isEmpty ? "" : " if")\(isMeant)"
      )
    }
    let start: [String] = [
      "frontend port-\(port)",
      "    bind \(Self.bound(entrances[0].address))",
      "    # While no region is active, a connection waits. Closing it at once would build up the client's backoff.",
      "    tcp-request inspect-delay 2s",
    ]
    return [start, choosing, accepting, ["    tcp-request content accept if WAIT_END"], routing].flatMap { $0 }
  }

  private func serviceBackend(_ name: String, _ servers: [Server]) -> [String] {
    let start: [String] = [
      "backend \(name)",
      "    # Without a region, the closed port makes HAProxy keep trying, for longer than a client waits.",
      "    retries 15",
      // With 1, HAProxy would not pause between two attempts at a host that refuses them.
      "    option redispatch 2",
      "    option abortonclose",
    ]
    let rows: [String] = servers.map {
      "    server \($0.name) \($0.service.address) track \($0.backend)\(Self.adminSuffix)/\($0.name)"
        + ($0.backend == name ? "" : " backup")
    }
    return start + rows + ["    server none 127.0.0.1:1 backup"]
  }

  /// The admin ports are servers of their own, because `init-addr` does not cover the `addr` of a check.
  private func adminBackend(_ name: String, _ servers: [Server], of namespace: NamespaceName, variable: String)
    -> [String]
  {
    let start: [String] = [
      "backend \(name)\(Self.adminSuffix)",
      "    option httpchk GET \(SourceText.haproxyQuoted(AdminPath.failover(namespace, "active")))",
      "    http-check expect status 200",
      "    # Chooses this region if the chosen one is down, even while no client connects.",
      "    http-check set-var(\(variable)) \(Self.passingHosts(variable)),bool,iif(/,\(name)/),concat(,\(variable)),word(1,/)",
    ]
    let own: [Server] = servers.filter { $0.backend == name }
    return start + own.map { "    server \($0.name) \($0.web.address) \(check(of: $0.web))" }
  }

  /// Counts in the admin backend of the chosen region, which has no backup servers.
  private static func passingHosts(_ variable: String) -> String { "var(\(variable)),concat(\(adminSuffix)),nbsrv" }

  private func check(of web: RegionHost.Endpoint) -> String {
    guard web.scheme == "https", let trustFile else { return "check" }
    let check: String = "check check-ssl verify required ca-file \(SourceText.haproxyQuoted(trustFile))"
    // HAProxy compares only the DNS names of a certificate.
    let name: String = web.address.host
    if IPAddressText.isVersion4(name) || IPAddressText.isVersion6(name) { return check }
    return "\(check) check-sni \(name) verifyhost \(name)"
  }

  private static func bound(_ address: HostText) -> String {
    if JoiningRegion.isThisMachine(address.host) { return address.description }
    return IPAddressText.isVersion4(address.host)
      ? "\(HostText(host: "", port: address.port))" : "\(HostText(host: "::", port: address.port)) v4v6"
  }

  private static func label(of region: String) -> String {
    region.filter { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }
  }
}
