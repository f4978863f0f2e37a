import Console
import Inputs

/// What a process tells when it serves: where, by which address others reach it, and what to try next.
public enum StartNotice {
  /// Of a region or its broker.
  /// - Parameters:
  ///   - pulsar, tls, admin: what clients are told; empty for a port that there is not.
  ///   - advertised: the host in these.
  ///   - bound: the address that is listened on.
  ///   - hasConsole: whether the admin port serves the web console.
  public static func region(
    _ name: String, pulsar: String, tls: String, admin: String, advertised: String, bound: String,
    hasConsole: Bool = false
  ) -> [String] {
    var lines = ["Region \(name) is ready"]
    let places = [("Pulsar", pulsar), ("Pulsar over TLS", tls), ("admin API", admin)]
    for (what, url) in places where !url.isEmpty { lines.append("  \(url)  \(what)") }
    if hasConsole, !admin.isEmpty { lines.append("  \(ConsoleSite.url(at: admin))  web console") }
    lines.append("Listening on \(bound); \(reach(advertised, bound)).")
    if !pulsar.isEmpty { lines.append("Next: meridian produce greetings hello --service-url \(pulsar)") }
    return lines
  }

  /// Of a bookie.
  public static func bookie(_ name: String, host: String, port: Int, httpHost: String, httpPort: Int?) -> [String] {
    var lines = [
      "Bookie \(name) is ready",
      "  \(HostText(host: host, port: port))  BookKeeper protocol (advertised address)",
    ]
    if let httpPort {
      let isEvery = httpHost == "0.0.0.0" || httpHost == "::"
      let url = "http://\(HostText(host: isEvery ? host : httpHost, port: httpPort))"
      lines += ["  \(url)  administration", "Next: meridian bookie state --admin-url \(url)"]
    }
    return lines
  }

  /// What the log says of a region that other machines reach and that lets everybody in.
  static func warnings(_ configuration: StandaloneConfiguration) -> [String] {
    let hosts = [configuration.bindAddress] + configuration.broker.bindAddresses.map(\.host)
    guard !configuration.access.authenticates || configuration.access.onlyLogs,
      let host = hosts.first(where: { !isLocal($0) })
    else { return [] }
    let lines = [
      "THIS REGION IS OPEN: it listens on \(host) and does not enforce authentication",
      "anyone who can reach it can read, publish and delete everything",
      "set authenticationEnabled without accessLogOnly (docs/guides/authentication.md), or --bind-address 127.0.0.1; "
        + "--insecure shortens this warning",
    ]
    return configuration.isKnownToBeOpen ? [lines[0]] : lines
  }

  /// The same of a bookie.
  static func warnings(_ configuration: BookieProcessConfiguration) -> [String] {
    let (bookie, access) = (configuration.bookie, configuration.accessSettings.access)
    var missing: [String] = []
    if !isLocal(bookie.bindAddress ?? bookie.host), !bookie.tlsClientAuthentication {
      missing.append("tlsClientAuthentication")
    }
    if configuration.httpServerPort != nil, !isLocal(configuration.httpServerHost),
      !access.authenticates || access.onlyLogs
    {
      missing.append("authenticationEnabled")
    }
    guard !missing.isEmpty else { return [] }
    let lines = [
      "THIS BOOKIE IS OPEN: it is reachable from other machines and does not enforce authentication",
      "anyone who can reach it can read and destroy ledgers",
      "set \(missing.joined(separator: " and ")) (docs/guides/certificates.md#secure-the-bookies); "
        + "--insecure shortens this warning",
    ]
    return configuration.isKnownToBeOpen ? [lines[0]] : lines
  }

  /// The same of a proxy, once a broker has let it in without credentials.
  static func warnings(_ proxy: ProxyProcess) -> [String] {
    guard !isLocal(proxy.bindAddress) else { return [] }
    let lines = [
      "THIS PROXY IS OPEN: it listens on \(proxy.bindAddress) and its brokers do not enforce authentication",
      "anyone who can reach it can read, publish and delete everything",
      "set authenticationEnabled for the brokers (docs/guides/authentication.md); --insecure shortens this warning",
    ]
    return proxy.isKnownToBeOpen ? [lines[0]] : lines
  }

  private static func isLocal(_ host: String) -> Bool { host == "localhost" || host == "::1" || host.hasPrefix("127.") }

  private static func reach(_ advertised: String, _ bound: String) -> String {

    // Told to connect there, every machine connects to itself.
    guard isLocal(advertised) || ["0.0.0.0", "::"].contains(advertised) else {
      return "the advertised address is \(advertised)"
    }
    return isLocal(bound)
      ? "reachable only from this machine"
      : "the advertised address \(advertised) is reachable only from this machine (change it with "
        + "--advertised-address)"
  }
}
