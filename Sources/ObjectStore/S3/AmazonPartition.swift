import Inputs

/// A group of AWS regions with its own domain and its own accounts.
struct AmazonPartition: Hashable, Sendable {
  private static let standard: AmazonPartition = AmazonPartition("aws", "", "amazonaws.com", "us-east-1")
  private static let all: [AmazonPartition] = [
    AmazonPartition("aws-cn", "cn-", "amazonaws.com.cn", "cn-north-1"),
    AmazonPartition("aws-eusc", "eusc-", "amazonaws.eu", "eusc-de-east-1"),
    AmazonPartition("aws-us-gov", "us-gov-", "amazonaws.com", "us-gov-west-1"),
    AmazonPartition("aws-iso", "us-iso-", "c2s.ic.gov", "us-iso-east-1"),
    AmazonPartition("aws-iso-b", "us-isob-", "sc2s.sgov.gov", "us-isob-east-1"),
    AmazonPartition("aws-iso-e", "eu-isoe-", "cloud.adc-e.uk", "eu-isoe-west-1"),
    AmazonPartition("aws-iso-f", "us-isof-", "csp.hci.ic.gov", "us-isof-south-1"),
    standard,
  ]

  private let name: String
  private let regionPrefix: String
  private let domain: String
  let defaultRegion: String

  private init(_ name: String, _ regionPrefix: String, _ domain: String, _ defaultRegion: String) {
    (self.name, self.regionPrefix, self.domain, self.defaultRegion) = (name, regionPrefix, domain, defaultRegion)
  }

  /// Returns nil unless the text has the form of a region. Another label, such as `s3`, can select a host that belongs to
  /// a customer of Amazon.
  static func containing(region: String) -> AmazonPartition? {
    let words: [Substring] = region.split(separator: "-", omittingEmptySubsequences: false)
    guard (3...4).contains(words.count), words[0].count == 2 || words[0] == "eusc", !words.contains(""),
      words.dropLast().joined().utf8.allSatisfy({ (UInt8(ascii: "a")...UInt8(ascii: "z")).contains($0) }),
      words[words.count - 1].utf8.allSatisfy("0123456789".utf8.contains)
    else { return nil }
    return all.first { region.hasPrefix($0.regionPrefix) }
  }

  static func containing(role arn: String) -> AmazonPartition {
    all.first { arn.hasPrefix("arn:\($0.name):") } ?? standard
  }

  static func url(of service: String, in region: String) throws(ObjectStoreError) -> String {
    guard let partition = containing(region: region) else {
      throw ObjectStoreError(
        .invalid, "invalid AWS region \(region.shown): expected a name such as eu-west-1, or a service endpoint")
    }
    return "https://\(service).\(region).\(partition.domain)"
  }

  static func isAmazon(host: String) -> Bool { all.contains { host.hasSuffix(".\($0.domain)") } }

  /// Reads `s3.eu-west-1.amazonaws.com`, `s3.dualstack.eu-west-1.amazonaws.com` and `s3-eu-west-1.amazonaws.com`.
  static func region(ofHost host: String) -> String? {
    guard let partition = all.first(where: { host.hasSuffix(".\($0.domain)") }),
      var label = host.dropLast(partition.domain.count).split(separator: ".").last(where: { $0 != "vpce" })
    else { return nil }
    if label.hasPrefix("s3-") { label = label.dropFirst(3) }
    return label.split(separator: "-").count >= 3 ? String(label) : nil
  }
}
