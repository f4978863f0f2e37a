import Transport
import Inputs

extension StandaloneConfiguration {
  static let tlsSettings: [RegionSetting] = [
    .file(
      "tlsCertificateFilePath", \.tlsCertificateFilePath,
      "Certificate chain of the TLS ports (PEM); without one, the region makes its own."),
    .file("tlsKeyFilePath", \.tlsKeyFilePath, "Private key of that certificate (PEM)."),
    .file(
      "tlsTrustCertsFilePath", \.tlsTrustCertsFilePath,
      "Authorities that the certificates of clients and other regions must come from (PEM)."),
    .flag(
      "tlsRequireTrustedClientCertOnConnect", \.tlsRequireTrustedClientCertOnConnect,
      "Whether a client without a certificate is refused on the TLS ports."),
    tlsVersions("tlsProtocols", "Versions of TLS that the TLS ports speak."),
    tlsVersions("webServiceTlsProtocols", "As tlsProtocols; the stricter one of both holds for all TLS ports."),
    .flag(
      "replicationRequiresClientCertificate", \.broker.replicationRequiresClientCertificate,
      "Whether Pulsar clusters that replicate into the region must show a certificate that names them."),
    .flag(
      "brokerClientTlsEnabled", \.replication.isEncrypted,
      "Whether every link to another region is TLS; otherwise the region's record says it."),
    linkFile(
      "brokerClientTrustCertsFilePath", \.trustRootsFile,
      "Authorities that other regions' certificates must come from where their record names none (PEM)."),
    linkFile(
      "brokerClientCertificateFilePath", \.certificateChainFile,
      "Certificate chain that is shown to other regions whose record names none (PEM)."),
    linkFile("brokerClientKeyFilePath", \.privateKeyFile, "Private key of that certificate (PEM)."),
  ]

  /// Older versions than these are not spoken at all.
  private static func tlsVersions(_ name: String, _ meaning: String) -> RegionSetting {
    RegionSetting(
      name, meaning, show: { $0.oldestTLSVersion == .tlsv12 ? "TLSv1.3,TLSv1.2" : "TLSv1.3" },
      read: {
        let versions = ListText.read($1)
        guard versions.contains("TLSv1.2") || versions.contains("TLSv1.3") else {
          throw InputError("\($1.shown) has no version that is spoken here", write: "TLSv1.3,TLSv1.2")
        }
        if !versions.contains("TLSv1.2") { $0.oldestTLSVersion = .tlsv13 }
      })
  }

  private static func linkFile(
    _ name: String, _ path: WritableKeyPath<TLSConfiguration, String?> & Sendable, _ meaning: String
  ) -> RegionSetting {
    RegionSetting(
      name, meaning, show: { $0.replication.tls?[keyPath: path] ?? "" },
      read: {
        var tls = $0.replication.tls ?? TLSConfiguration()
        tls[keyPath: path] = try PathText.read($1)
        $0.replication.tls = tls
      })
  }
}
