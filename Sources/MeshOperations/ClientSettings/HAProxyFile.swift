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
        while [backend, backend + Self.adminSuffix].contains(where: { backends.contains("backend \($0)") }) {
          backend += "_"
        }
        choices.append(backend)
        backends += self.backends(named: backend, of: one, in: region, variable: "proc.\(name)")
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
      let isUp: String = "{ var(\(entrance.variable)),nbsrv gt 0 }"
      let isMeant: String = entrances.count == 1 ? "" : " { req.ssl_sni -i \(entrance.address.host) }"
      for backend in entrance.choices {
        choosing.append(
          "    tcp-request content set-var(\(entrance.variable)) str(\(backend)) if !\(isUp) { nbsrv(\(backend)) gt 0 }"
        )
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

  /// The admin ports are servers of their own, because `init-addr` does not cover the `addr` of a check.
  private func backends(named name: String, of one: BalancedNamespace, in region: String, variable: String) -> [String]
  {
    var service: [String] = ["backend \(name)"]
    var admin: [String] = [
      "backend \(name)\(Self.adminSuffix)",
      "    option httpchk GET \(SourceText.haproxyQuoted(AdminPath.failover(one.namespace, "active")))",
      "    http-check expect status 200",
      "    # Chooses this region if the chosen one is down, even while no client connects.",
      "    http-check set-var(\(variable)) var(\(variable)),nbsrv,bool,iif(/,\(name)/),concat(,\(variable)),word(1,/)",
    ]
    for (index, host) in one.hosts.filter({ $0.region == region }).enumerated() {
      guard let web = host.web else { continue }
      let server: String = "\(Self.label(of: region))-\(index + 1)"
      service.append("    server \(server) \(host.service.address) track \(name)\(Self.adminSuffix)/\(server)")
      admin.append("    server \(server) \(web.address) \(check(of: web))")
    }
    return service + admin
  }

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
