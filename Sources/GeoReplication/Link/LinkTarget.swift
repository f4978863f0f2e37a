import Credentials
import Catalog
import PulsarClient
import Transport

/// Where a link leads and how its connections are secured, as the cluster's record says.
struct LinkTarget: Sendable, Equatable {
  /// Any broker of the region.
  var address: ServiceAddress
  /// What connections are physically made to, if not to the brokers themselves.
  var proxy: ServiceAddress?
  /// Which of its brokers' addresses are asked for.
  var listener: String?
  /// Certificates, if connections are TLS.
  var tls: TLSConfiguration?
  let credential: ClientCredential?

  /// Why a record does not lead anywhere.
  struct Fault: Error, CustomStringConvertible {
    var description: String
  }

  /// The target of a cluster's record; files that it does not name are those of `defaults`. `isEncrypted` demands TLS also
  /// where the record does not.
  init(
    cluster: String, record: ClusterData?, defaults: TLSConfiguration?, isEncrypted: Bool = false,
    credential: ClientCredential? = nil
  ) throws(Fault) {
    self.credential = credential
    guard let record else {
      throw Fault(
        description:
          "cluster \(cluster) is not configured in this region: create it with `meridian join` or `meridian clusters create`"
      )
    }
    let plain = record.brokerServiceUrl.flatMap { $0.isEmpty ? nil : $0 }
    let secure = record.brokerServiceUrlTls.flatMap { $0.isEmpty ? nil : $0 }
    listener = record.listenerName
    let needsTLS = isEncrypted || record.brokerClientTlsEnabled
    let field = needsTLS ? "brokerServiceUrlTls" : "brokerServiceUrl"
    guard let url = needsTLS ? secure : plain ?? secure else {
      throw Fault(description: "the record of cluster \(cluster) has no \(field)")
    }
    do {
      address = try ServiceAddress(url)
      if let proxy = record.proxyServiceUrl, !proxy.isEmpty {
        self.proxy = try ServiceAddress(proxy)
      }
    } catch {
      throw Fault(description: "invalid record for cluster \(cluster): \(error)")
    }
    if address.isTLS { tls = Self.tls(of: record, defaults: defaults, credential: credential) }
  }

  static func tls(of record: ClusterData, defaults: TLSConfiguration?, credential: ClientCredential?)
    -> TLSConfiguration
  {
    var tls = defaults ?? TLSConfiguration()
    credential?.apply(to: &tls)
    tls.clientAuth = .none
    tls.verification = record.tlsAllowInsecureConnection ? .none : .fullHostname
    if let file = record.brokerClientTrustCertsFilePath, !file.isEmpty { tls.trustRootsFile = file }
    if let file = record.brokerClientCertificateFilePath, !file.isEmpty { tls.certificateChainFile = file }
    if let file = record.brokerClientKeyFilePath, !file.isEmpty { tls.privateKeyFile = file }
    return tls
  }
}
