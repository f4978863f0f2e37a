import Commands
import EventLoops
import Glibc
import Inputs
import JSONCoding
import Mesh

extension SecretIssuer.Part: ExpressibleByArgument {}

/// `meridian kubernetes secrets`: each role's credentials in a Secret of its own.
struct KubernetesSecretsCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "secrets",
    abstract: "Create a region's keys, certificates and tokens in Secrets, and renew or rotate them.",
    discussion: """
      The CAs and token keys are created once, in the Secret PREFIX-authority, and only --generations replaces them. \
      Certificates and tokens are valid for 90 days, and are renewed after 45 days or when a name is missing. \
      PREFIX-trust is a copy of the authority's public keys and CRLs.

      Example: meridian kubernetes secrets --prefix us-meridian --region us --dns us.example.com
      """)

  struct Generations: InputArgument {
    let key: RegionKey
    let numbers: [Int]

    init(reading argument: String) throws(InputError) {
      let sides: [Substring] = argument.split(separator: "=", maxSplits: 1)
      let words: [String] = sides.count == 2 ? ListText.read(String(sides[1])) : []
      numbers = words.compactMap { Int($0) }.filter { (1...9999).contains($0) }.sorted()
      guard (1...2).contains(words.count), numbers.count == words.count, let key = RegionKey(rawValue: String(sides[0]))
      else { throw InputError("expected token-key, ca or internal-ca with one or two numbers", write: "ca=1,2") }
      self.key = key
    }
  }

  @Option(help: "Start of the Secrets' names.") var prefix: String
  @Option(help: "Name of the region.") var region: String
  @Option(help: "Host names of the servers, besides localhost. Separate with commas, or repeat.") var dns: [String] = []
  @Option(help: "IP addresses of the servers, besides 127.0.0.1. Separate with commas, or repeat.") var ip: [String] =
    []
  @Option(help: ArgumentHelp("End of the name of a Secret to leave out; can be repeated.", valueName: "suffix"))
  var skip: [SecretIssuer.Part] = []
  @Option(
    help: ArgumentHelp(
      "Trusted generations of token-key, ca or internal-ca; can be repeated. ca=1,2 adds a CA, and ca=2 retires the first.",
      valueName: "key=numbers"))
  var generations: [Generations] = []
  @Option(
    help: ArgumentHelp("Replace the region's own tokens if they were issued before this time.", valueName: "time"))
  var replaceTokensBefore: TimeArgument?
  @Option(help: "Time for a changed Secret to reach the pods, after each step of a rotation (default: 2m).")
  var reloadTime: RelativeTime?
  @OptionGroup var cluster: KubernetesAPI.Options

  private var parts: [SecretIssuer.Part] { SecretIssuer.Part.allCases.filter { !skip.contains($0) } }

  func validate() throws {
    try CertsCommand.Init.check(region: region)
    _ = try rules()
    let needed: [RegionKey: SecretIssuer.Part] = [.tokenKey: .trust, .ca: .brokerTLS, .internalCA: .insideBroker]
    for wanted in generations where wanted.numbers != [1] && skip.contains(where: { $0 == needed[wanted.key] }) {
      throw ValidationError(
        "cannot rotate \(wanted.key.rawValue): this region does not use it, or uses existingSecrets")
    }
  }

  func run() async throws {
    let api: KubernetesAPI = try KubernetesAPI(cluster)
    guard !parts.isEmpty else { return print("all Secrets are left out") }
    let authority: KubernetesRecord = secret("authority", api)
    try await requireRestartedEtcd(for: create(authority), api)
    var keys: KeyRing = try await change(authority) { keys in
      for wanted in generations { try keys.request(.trust(wanted.numbers), of: wanted.key) }
    }
    while true {
      let issued: KeyRing = keys
      let hasNewTokens: Bool = try await issue(from: issued, api)
      // A renewal leaves the steps of a rotation to the upgrade that has started them.
      let confirms: Bool = !generations.isEmpty && !issued.isSettled
      if confirms || hasNewTokens && replaceTokensBefore != nil { try await awaitReload() }
      // Another run may have changed the keys too, and then the Secrets above are outdated.
      keys = try await change(authority) { if confirms { try $0.confirm(issued) } }
      if keys.values == issued.values { break }
    }
    for line in keys.summary() { print(line) }
    print("the Secrets of region \(region) are up to date")
  }

  private func rules() throws -> SecretIssuer.Rules {
    var rules = try SecretIssuer.Rules(dns: CertsCommand.Issue.dnsNames(dns), ip: CertsCommand.Issue.ipAddresses(ip))
    rules.replacesTokensBefore = replaceTokensBefore.map { $0.ms / 1000 + ($0.ms % 1000).signum() } ?? 0
    guard rules.replacesTokensBefore <= WallClock.nowMs() / 1000 else {
      throw ValidationError("--replace-tokens-before is in the future, so the new tokens would be too old as well")
    }
    return rules
  }

  private func secret(_ suffix: String, _ api: KubernetesAPI) -> KubernetesRecord {
    KubernetesRecord(api: api, kind: .secret, name: "\(prefix)-\(suffix)", release: prefix)
  }

  /// Creates the keys, unless they exist.
  private func create(_ authority: KubernetesRecord) async throws -> KeyRing {
    if try await authority.read() == nil {
      for other in parts.map({ secret($0.rawValue, authority.api) }) {
        // Another run may have created both in the meantime.
        guard try await other.read() != nil, try await authority.read() == nil else { continue }
        throw CommandFailure(
          "\(authority.title) is missing, but \(other.title) exists; restore it from a backup. New keys would lock out all "
            + "clients and joined regions; to create them anyway, delete the Secrets labeled meridian.io/release=\(prefix)"
        )
      }
      let first: [RegionKey: Int] = Dictionary(generations.map { ($0.key, $0.numbers[0]) }) { $1 }
      let new = try KeyRing(creatingFor: region, title: authority.title, generations: first)
      try await authority.update { if $0.isEmpty { $0 = new.values } }
    }
    return try await change(authority) { _ in }
  }

  private func change(_ authority: KubernetesRecord, _ body: (inout KeyRing) throws -> Void) async throws -> KeyRing {
    let stored: SecretValues = try await authority.update { values in
      var keys = try KeyRing(values, title: authority.title, region: region)
      try body(&keys)
      values = keys.values
    }
    return try KeyRing(stored, title: authority.title, region: region)
  }

  /// - Returns: whether a token was replaced.
  private func issue(from keys: KeyRing, _ api: KubernetesAPI) async throws -> Bool {
    let issuer = SecretIssuer(keys, rules: try rules())
    // One Secret's problem must not let the others expire.
    var (problems, hasNewTokens): ([String], Bool) = ([], false)
    for part in parts {
      let record: KubernetesRecord = secret(part.rawValue, api)
      do {
        try await record.update { values in
          let tokens: SecretValues = values.filter { $0.key.hasSuffix(".token") }
          try issuer.fill(part, in: &values)
          if tokens.contains(where: { values[$0.key] != $0.value }) { hasNewTokens = true }
        }
      } catch {
        problems.append("\(record.title): \(error)")
      }
    }
    guard problems.isEmpty else { throw CommandFailure(lines: problems) }
    return hasNewTokens
  }

  private func awaitReload() async throws {
    let seconds: Int64 = reloadTime?.seconds ?? 120
    print("waiting \(seconds) s for the pods to reload their Secrets")
    fflush(nil)
    try await pause(for: Duration.seconds(seconds))
  }

  /// An etcd member that has not restarted since the internal CA was added would refuse every new certificate.
  private func requireRestartedEtcd(for keys: KeyRing, _ api: KubernetesAPI) async throws {
    guard let next = keys[.internalCA].added, !skip.contains(.insideEtcd),
      generations.contains(where: { $0.key == .internalCA && $0.numbers == [next] }),
      let etcd = try await api.get(api.path(.statefulSets, "\(prefix)-etcd"))
    else { return }
    let trusted: String = etcd["spec"]["template"]["metadata"]["annotations"]["meridian.io/internal-ca"].text
    guard ListText.read(trusted).contains("\(next)"), etcd["status"]["updatedReplicas"] == etcd["spec"]["replicas"],
      etcd["status"]["observedGeneration"] == etcd["metadata"]["generation"]
    else {
      throw CommandFailure(
        "not every etcd member has restarted with generation \(next) of internal-ca; first finish the upgrade that adds it"
      )
    }
  }
}
