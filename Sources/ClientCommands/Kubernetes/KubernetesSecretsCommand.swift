import Commands
import Inputs

/// `meridian kubernetes secrets`: each role's credentials in a Secret of its own.
struct KubernetesSecretsCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "secrets", abstract: "Create a region's keys, certificates and tokens in Secrets, and renew them.",
    discussion: """
      The CAs and token keys are created once, in the Secret PREFIX-authority, and never replaced. Certificates and \
      tokens are valid for 90 days, and are renewed after 45 days or when a name is missing. PREFIX-trust is a copy \
      of the authority's public keys and CRLs.

      Example: meridian kubernetes secrets --prefix us-meridian --region us --dns us.example.com
      """)

  enum Part: String, CaseIterable, ExpressibleByArgument {
    case trust, admin, monitor
    case brokerToken = "broker-token"
    case brokerTLS = "broker-tls"
    case proxyTLS = "proxy-tls"
    case insideEtcd = "inside-etcd"
    case insideBookie = "inside-bookie"
    case insideBroker = "inside-broker"
    case insideProxy = "inside-proxy"
  }

  @Option(help: "Start of the Secrets' names.") var prefix: String
  @Option(help: "Name of the region.") var region: String
  @Option(help: "Host names of the servers, besides localhost. Separate with commas, or repeat.") var dns: [String] = []
  @Option(help: "IP addresses of the servers, besides 127.0.0.1. Separate with commas, or repeat.") var ip: [String] =
    []
  @Option(help: ArgumentHelp("End of the name of a Secret to leave out; can be repeated.", valueName: "suffix"))
  var skip: [Part] = []
  @OptionGroup var cluster: KubernetesAPI.Options

  func validate() throws {
    try CertsCommand.Init.check(region: region)
    _ = try (CertsCommand.Issue.dnsNames(dns), CertsCommand.Issue.ipAddresses(ip))
  }

  func run() async throws {
    let api: KubernetesAPI = try KubernetesAPI(cluster)
    let parts: [Part] = Part.allCases.filter { !skip.contains($0) }
    guard !parts.isEmpty else { return print("all Secrets are left out") }
    let keys: KubernetesRecord = secret("authority", api)
    let values: KubernetesRecord.Values = try await authority(keys, for: parts)
    try await RegionAuthority.withDirectory { directory in
      let authority: RegionAuthority = try RegionAuthority(values, title: keys.title, region: region, in: directory)
      // One Secret's problem must not let the others expire.
      var problems: [String] = []
      for part in parts {
        let record: KubernetesRecord = secret(part.rawValue, api)
        do { try await record.update { try fill(part, &$0, authority) } } catch {
          problems.append("\(record.title): \(error)")
        }
      }
      guard problems.isEmpty else { throw CommandFailure(lines: problems) }
    }
    print("the Secrets of region \(region) are up to date")
  }

  private func secret(_ suffix: String, _ api: KubernetesAPI) -> KubernetesRecord {
    KubernetesRecord(api: api, kind: .secret, name: "\(prefix)-\(suffix)", release: prefix)
  }

  private func authority(_ keys: KubernetesRecord, for parts: [Part]) async throws -> KubernetesRecord.Values {
    if let values = try await keys.read() { return values }
    for part in parts {
      let other: KubernetesRecord = secret(part.rawValue, keys.api)
      guard try await other.read() != nil else { continue }
      // Another run may have created both in the meantime.
      if let values = try await keys.read() { return values }
      throw CommandFailure(
        "\(keys.title) is missing, but \(other.title) exists; restore it from a backup. New keys would lock out all "
          + "clients and joined regions; to create them anyway, delete the Secrets labeled meridian.io/release=\(prefix)"
      )
    }
    let new: KubernetesRecord.Values = try await RegionAuthority.withDirectory {
      try RegionAuthority.make(region: region, in: $0)
    }
    return try await keys.update { if $0.isEmpty { $0 = new } }
  }

  private func fill(_ part: Part, _ secret: inout KubernetesRecord.Values, _ authority: RegionAuthority) throws {
    func certify(_ name: String, by side: RegionAuthority.Side) throws {
      try authority.certify(
        name, by: side, dns: ["localhost"] + CertsCommand.Issue.dnsNames(dns).filter { $0 != "localhost" },
        ip: ["127.0.0.1"] + CertsCommand.Issue.ipAddresses(ip).filter { $0 != "127.0.0.1" }, in: &secret)
    }
    switch part {
    case .trust: try authority.publish(in: &secret)
    case .admin:
      try authority.authorize("admin", by: .outside, in: &secret)
      try authority.trust(.outside, in: &secret)
    case .monitor: try authority.authorize("monitor", by: .outside, in: &secret)
    case .brokerToken: try authority.authorize("broker", by: .inside, in: &secret)
    case .brokerTLS: try certify(region, by: .outside)
    case .proxyTLS: try certify("proxy@\(region)", by: .outside)
    case .insideEtcd: try certify("etcd", by: .inside)
    case .insideBookie: try certify("bookie", by: .inside)
    case .insideBroker: try certify("broker", by: .inside)
    case .insideProxy: try certify("proxy", by: .inside)
    }
  }
}
