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
    let address: String
    if let url { address = url } else { address = try AmazonPartition.url(of: "s3", in: region ?? "us-east-1") }
    var endpoint: Endpoint = try Endpoint(address)
    let isAmazon: Bool = AmazonPartition.isAmazon(host: endpoint.host)
    self.region = region ?? AmazonPartition.region(ofHost: endpoint.host) ?? "us-east-1"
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
}
