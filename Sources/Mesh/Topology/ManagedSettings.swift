/// The configuration keys that a topology file cannot set, because a local mesh sets them or depends on their defaults.
enum ManagedSettings {
  /// What to do instead of setting the key; nil if the file may set it.
  static func remedy(for key: String, in region: Topology.Region?) -> String? {
    switch key {
    case "clusterName": "the region's name in this file is its cluster name"
    case "dataDirectory": "use --data"
    case "brokerServicePort": "use the region's key `pulsar`"
    case "brokerServicePortTls": "use the region's key `pulsarTls`"
    case "webServicePort", "webServicePortTls": "use the region's key `admin`, which is a plaintext port"
    case "bindAddress", "bindAddresses", "advertisedAddress", "advertisedListeners", "internalListenerName":
      "remove it, because a local mesh listens only on 127.0.0.1"
    case "metadataStoreUrl", "metadataStoreTlsTrustCertsFilePath", "metadataStoreTlsCertificateFilePath",
      "metadataStoreTlsKeyFilePath":
      "use the region's key `brokers` to run it with etcd"
    case "tlsCertificateFilePath", "tlsKeyFilePath", "tlsTrustCertsFilePath", "replicationCaFilePath",
      "brokerClientTlsEnabled", "brokerClientTrustCertsFilePath", "brokerClientCertificateFilePath",
      "brokerClientKeyFilePath":
      "remove it, because a local mesh issues its own certificates, and its links always use TLS"
    case _ where key.hasPrefix("bookkeeperTLS"): "remove it, because the bookies of a local mesh do not use TLS"
    case "authenticationEnabled", "authorizationEnabled", "authenticationProviders", "superUserRoles", "tokenPublicKey",
      "tokenAuthClaim", "tokenAudience", "tokenAudienceClaim", "tlsRoleSource", "brokerClientAuthenticationPlugin",
      "brokerClientAuthenticationParameters", "basicAuthConf":
      "use `authentication: true`, which sets up tokens and client certificates"
    case _ where key.hasPrefix("openID"): "remove it, because a local mesh accepts only its own tokens and certificates"
    case "numberOfBookies" where (region?.brokers ?? 0) > 0: "use the key `bookies` in a region with `brokers`"
    default: nil
    }
  }
}
