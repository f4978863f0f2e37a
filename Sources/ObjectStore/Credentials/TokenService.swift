/// The Security Token Service that issues a role's credentials.
struct TokenService: Hashable, Sendable {
  let endpoint: Endpoint
  /// The region that requests are signed for.
  let region: String

  /// A tenant can choose the bucket's region, so it is the last choice, and never leaves the role's partition.
  /// - Parameter url: replaces Amazon's service.
  init(role: String, url: String?, brokerRegion: String?, bucketRegion: String?, environment: [String: String])
    throws(ObjectStoreError)
  {
    let partition: AmazonPartition = AmazonPartition.containing(role: role)
    let candidates: [String?] = [
      brokerRegion, environment["AWS_REGION"], environment["AWS_DEFAULT_REGION"], bucketRegion,
    ]
    let nearest: String =
      candidates.compactMap { $0 }.first { AmazonPartition.containing(region: $0) == partition }
      ?? partition.defaultRegion
    guard let url = url ?? environment["AWS_ENDPOINT_URL_STS"] else {
      endpoint = try Endpoint(AmazonPartition.url(of: "sts", in: nearest))
      region = nearest
      return
    }
    let configured: Endpoint = try Endpoint(url)
    endpoint = configured
    region = AmazonPartition.region(ofHost: configured.host) ?? brokerRegion ?? nearest
  }
}
