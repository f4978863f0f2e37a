import Admin
import Inputs
import Transport

/// Where Pulsar's functions workers run, and where they keep their packages.
struct FunctionsWorkerSettings: Sendable {
  private var url: String?
  private var tlsURL: String?
  /// An invalid TLS URL only causes a warning, and must not send tokens to the plaintext URL instead.
  private var wantsTLS: Bool = false
  /// A worker has no setting for this. It asks a broker when it starts.
  private(set) var packageStoreURI: String?

  static let settings: [Setting<FunctionsWorkerSettings>] = [
    Setting(
      "functionWorkerWebServiceURL",
      "HTTP or HTTPS URLs of Pulsar's functions workers, separated by commas. Admin calls for functions and "
        + "connectors are forwarded to the first one that is reachable.",
      show: { $0.url ?? "" },
      read: {
        _ = try FunctionsWorkers.address($1)
        $0.url = $1
      }),
    Setting(
      "functionWorkerWebServiceURLTLS",
      "HTTPS URLs of Pulsar's functions workers; overrides functionWorkerWebServiceURL.",
      show: { $0.tlsURL ?? "" },
      read: {
        $0.wantsTLS = !$1.isEmpty
        _ = try ServiceURLText.read($1, schemes: [.init("https", port: 443)])
        $0.tlsURL = $1
      }),
    Setting(
      "functionWorkerMetadataServiceUri",
      "ZooKeeper address and ledger path of the functions workers' package store: zk://host:2181[;host:2181]/ledgers.",
      show: { $0.packageStoreURI ?? "" }, read: { $0.packageStoreURI = try packageStore($1) }),
  ]

  /// Nil if none are configured.
  func workers(trustRootsFile: String?, rules: TLSRules) throws -> FunctionsWorkers? {
    try (wantsTLS ? tlsURL : url).map {
      try FunctionsWorkers(FunctionsWorkers.address($0), trustRootsFile: trustRootsFile, rules: rules)
    }
  }

  private static func packageStore(_ text: String) throws -> String {
    let parts: [Substring] = text.split(separator: "/", maxSplits: 2)
    guard parts.count == 3, parts[0] == "zk:" || parts[0].hasPrefix("zk+"), text.hasPrefix("\(parts[0])//"),
      text.last != "/", !text.contains(where: \.isWhitespace)
    else {
      throw InputError("\(text.shown) is not a ZooKeeper address with a ledger path", write: "zk://host:2181/ledgers")
    }
    for host in parts[1].split(whereSeparator: ";,".contains) { _ = try HostText.read(host) }
    return text
  }
}
