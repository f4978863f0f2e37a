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
  func settings(in directory: MeshDirectory, tokens: MeshTokens?, ways: [(region: String, port: Int)]) -> [String:
    String]
  {
    var settings = places(in: directory, ways: ways)
    guard let tokens, role != .etcd else { return settings }
    if role == .broker {
      settings["brokerClientAuthenticationPlugin"] = "token"
      settings["brokerClientAuthenticationParameters"] = tokens.adminTokenURL
    }
    return settings.merging(tokens.settings) { $1 }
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
