import EventLoops
import FoundationEssentials
import MeshOperations

extension RegionPart {
  func program() throws -> String {
    guard role == .etcd else { return try ChildProcess.ownExecutable() }
    let places = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map { "\($0)/etcd" }
    guard let etcd = places.first(where: FileManager.default.isExecutableFile) else {
      throw MeshError(
        "region \(region.name) sets `brokers`, which requires `etcd` on the PATH (Debian: etcd-server)")
    }
    return etcd
  }

  /// Its configuration file.
  /// - Parameter tokens: of a mesh with authentication.
  /// - Parameter ways: the port of the emulated WAN by which each other region reaches it.
  /// - Parameter rules: decide which of the topology's settings are for bookies.
  func settings(
    in directory: MeshDirectory, tokens: MeshTokens?, ways: [(region: String, port: Int)],
    rules: SettingsRules = .current
  ) -> [String: String] {
    var settings: [String: String] = declared(rules).merging(places(in: directory, ways: ways)) { $1 }
    guard let tokens, role != .etcd else { return settings }
    if role == .broker {
      settings["brokerClientAuthenticationPlugin"] = "token"
      settings["brokerClientAuthenticationParameters"] = tokens.adminTokenURL
    }
    return settings.merging(tokens.settings) { $1 }
  }

  /// Its share of the region's settings in the topology file.
  private func declared(_ rules: SettingsRules) -> [String: String] {
    switch role {
    case .standalone, .witness: region.settings
    case .broker: region.settings.filter { !rules.isForBookies($0.key) }
    case .bookie: region.settings.filter { rules.isForBookies($0.key) }
    case .etcd: [:]
    }
  }

  private func places(in directory: MeshDirectory, ways: [(region: String, port: Int)]) -> [String: String] {
    let (data, host) = (directory.region(name) + "/data", "127.0.0.1")
    let store = "etcd://\(host):\(region.parts[0].port)"
    switch role {
    case .etcd:
      let (clients, peers) = ("http://\(host):\(port)", "http://\(host):\(httpPort)")
      return [
        "name": "only", "data-dir": data, "listen-client-urls": clients, "advertise-client-urls": clients,
        "listen-peer-urls": peers,
        "initial-advertise-peer-urls": peers, "initial-cluster": "only=\(peers)",
      ]
    case .bookie:
      return [
        "metadataStoreUrl": store, "bookieId": "bookie-\(number)", "advertisedAddress": host, "bookiePort": "\(port)",
        "httpServerHost": host,
        "httpServerPort": "\(httpPort)", "journalDirectories": data + "/journal",
        "ledgerDirectories": data + "/ledgers",
      ]
    case .broker, .standalone, .witness:
      var settings = [
        "clusterName": region.name, "dataDirectory": data, "bindAddress": host, "advertisedAddress": host,
        "brokerServicePort": "\(port)",
        "brokerServicePortTls": "\(tlsPort)", "webServicePort": "\(httpPort)",
        "tlsCertificateFilePath": directory.certificate(region.name),
        "tlsKeyFilePath": directory.privateKey(region.name),
        "tlsTrustCertsFilePath": directory.certificates + "/ca.crt",
      ]
      guard role == .broker else { return settings }
      settings["metadataStoreUrl"] = store
      settings["advertisedListeners"] =
        "local:pulsar://\(host):\(port),local:pulsar+ssl://\(host):\(tlsPort)"
        + ways.map { ",from-\($0.region):pulsar+ssl://\(host):\($0.port)" }.joined()
      return settings
    }
  }
}
