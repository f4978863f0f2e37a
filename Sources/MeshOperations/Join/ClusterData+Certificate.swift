import Catalog

extension ClusterData {
  /// Makes the link authenticate with its certificate alone, so that the other region does not receive the brokers' token.
  package mutating func authenticateByCertificate() {
    guard let chain = brokerClientCertificateFilePath, let key = brokerClientKeyFilePath else { return }
    authenticationPlugin = "org.apache.pulsar.client.impl.auth.AuthenticationTls"
    authenticationParameters = "tlsCertFile:\(chain),tlsKeyFile:\(key)"
  }
}
