import Transport
import Inputs

extension StandaloneConfiguration {
  static let tlsSettings: [RegionSetting] = [
    .file(
      "tlsCertificateFilePath", \.tlsCertificateFilePath,
      "Certificate chain (PEM) of the TLS ports; if unset, a certificate is generated automatically."),
    .file("tlsKeyFilePath", \.tlsKeyFilePath, "Private key (PEM) for the certificate used on the TLS ports."),
    .file(
      "tlsTrustCertsFilePath", \.tlsTrustCertsFilePath,
      "CA certificates (PEM) used to verify clients and other regions."),
    .flag(
      "tlsRequireTrustedClientCertOnConnect", \.tlsRequireTrustedClientCertOnConnect,
      "Reject clients without a trusted certificate on the TLS ports."),
    .tlsVersions("tlsProtocols", \.tlsRules, "TLS versions allowed on the TLS ports."),
    .ciphers(
      "tlsCiphers", \.tlsRules.ciphers, "Cipher suites allowed on the TLS ports; if empty, secure defaults are used."),
    .ciphers(
      "webServiceTlsCiphers", \.webServiceTlsCiphers,
      "Cipher suites allowed on the admin TLS port, if different from tlsCiphers."),
    .ciphers(
      "brokerClientTlsCiphers", \.clientTLSRules.ciphers,
      "Cipher suites allowed on outbound connections to regions, brokers, bookies and etcd."),
    .tlsVersions(
      "brokerClientTlsProtocols", \.clientTLSRules,
      "TLS versions allowed on outbound connections to regions, brokers, bookies and etcd."),
    RegionSetting(
      "tlsCrlFilePath", "Certificate revocation lists (CRLs, in PEM) applied to all connections.",
      show: { $0.tlsRules.revocationsFile ?? "" },
      read: {
        $0.tlsRules.revocationsFile = try PathText.read($1)
        $0.clientTLSRules.revocationsFile = $0.tlsRules.revocationsFile
      }),
    .tlsVersions(
      "webServiceTlsProtocols", \.tlsRules,
      "TLS versions allowed on all TLS ports, not only the admin port. If tlsProtocols is also set, the "
        + "stricter of the two applies."),
    .flag(
      "replicationRequiresClientCertificate", \.broker.replicationRequiresClientCertificate,
      "Require Pulsar clusters that replicate into this region to present a certificate issued for their cluster name."),
    .file(
      "replicationCaFilePath", \.replication.announcedAuthoritiesFile,
      "CA certificates (PEM) that joined regions should trust for this region's link; default: tlsTrustCertsFilePath."),
    .duration(
      "replicationCaOverlapSeconds", \.replication.authorityOverlap, .seconds(1), 1,
      "How long a joined region's CA remains trusted, in seconds, after that region has replaced or withdrawn it."),
    .flag(
      "brokerClientTlsEnabled", \.replication.isEncrypted,
      "Use TLS for every link to another region, and for authenticated calls between this region's brokers, which then "
        + "need webServicePortTls; if false, each region's cluster record decides for its link."),
    linkFile(
      "brokerClientTrustCertsFilePath", \.trustRootsFile,
      "CA certificates (PEM) used to verify other regions whose cluster record does not specify CA certificates."),
    linkFile(
      "brokerClientCertificateFilePath", \.certificateChainFile,
      "Client certificate chain (PEM) presented to other regions whose cluster record does not specify a "
        + "client certificate."),
    linkFile("brokerClientKeyFilePath", \.privateKeyFile, "Private key (PEM) of brokerClientCertificateFilePath."),
  ]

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
