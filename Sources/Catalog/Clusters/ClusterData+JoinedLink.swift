import Inputs

extension ClusterData {
  /// Keeps TLS in the new record of a joined region. Tools such as Terraform replace the whole record with the fields that they
  /// know.
  /// - Returns: warnings for the caller.
  package mutating func keepTLS(of before: ClusterData, region: String) throws(PolicyError) -> [String] {
    func isSet(_ text: String?) -> Bool { text?.trimmed.isEmpty == false }
    guard before.brokerClientTlsEnabled, isSet(before.brokerServiceUrlTls), !hasNoAddress else { return [] }
    guard isSet(brokerServiceUrlTls) else {
      throw PolicyError(
        .preconditionFailed,
        "The link to the joined region \(region) requires TLS, but the record has no brokerServiceUrlTls: "
          + "set it, for example to \(before.brokerServiceUrlTls ?? "")")
    }
    var warnings: [String] = []
    if !brokerClientTlsEnabled {
      brokerClientTlsEnabled = true
      warnings.append("brokerClientTlsEnabled stays true, because the link to the joined region \(region) requires TLS")
    }
    let linkFields: KeyValuePairs<String, KeyPath<ClusterData, String?>> = [
      "listenerName": \.listenerName, "proxyServiceUrl": \.proxyServiceUrl,
      "authenticationPlugin": \.authenticationPlugin,
      "brokerClientTrustCertsFilePath": \.brokerClientTrustCertsFilePath,
      "brokerClientCertificateFilePath": \.brokerClientCertificateFilePath,
    ]
    let removed: [String] = linkFields.filter { isSet(before[keyPath: $1]) && !isSet(self[keyPath: $1]) }.map(\.key)
    if !removed.isEmpty {
      warnings.append("the update removed \(removed.joined(separator: ", ")), which the link to \(region) has used")
    }
    return warnings
  }
}
