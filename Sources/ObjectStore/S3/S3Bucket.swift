import Inputs

/// The URL of a bucket, and the region that its requests are signed for.
struct S3Bucket: Hashable, Sendable {
  let endpoint: Endpoint
  let region: String

  init(_ name: String, region: String?, endpoint url: String?, addressing: ObjectStoreConfiguration.Addressing)
    throws(ObjectStoreError)
  {
    try Endpoint.checkName(name, of: "bucket")
    if let region { try Endpoint.checkName(region, of: "region") }
    var endpoint: Endpoint = try Endpoint(url ?? Self.amazonURL(of: "s3", in: region ?? "us-east-1"))
    let isAmazon: Bool = endpoint.host.hasSuffix(".amazonaws.com") || endpoint.host.hasSuffix(".amazonaws.com.cn")
    self.region = region ?? (isAmazon ? Self.region(in: endpoint.host) : nil) ?? "us-east-1"
    // A wildcard certificate covers one label only.
    let isLabel: Bool = name.utf8.count <= 63 && name.allSatisfy { $0.isLowercase || $0.isNumber || $0 == "-" }
    if addressing == .virtualHost || (addressing == .automatic && isAmazon && isLabel) {
      guard IPAddressText.canonical(endpoint.host) == nil else {
        throw ObjectStoreError(
          .invalid, "virtual-host addressing requires a host name, but the endpoint is \(endpoint)")
      }
      endpoint.host = "\(name).\(endpoint.host)"
    } else {
      endpoint.path += "/\(name)"
    }
    self.endpoint = endpoint
  }

  static func amazonURL(of service: String, in region: String) -> String {
    "https://\(service).\(region).amazonaws.com\(region.hasPrefix("cn-") ? ".cn" : "")"
  }

  /// Reads `s3.eu-west-1.amazonaws.com`, `s3.dualstack.eu-west-1.amazonaws.com` and `s3-eu-west-1.amazonaws.com`.
  private static func region(in host: String) -> String? {
    guard var label = host.split(separator: ".").prefix(while: { $0 != "amazonaws" }).last(where: { $0 != "vpce" })
    else { return nil }
    if label.hasPrefix("s3-") { label = label.dropFirst(3) }
    return label.split(separator: "-").count >= 3 ? String(label) : nil
  }
}
