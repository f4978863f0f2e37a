import Commands
import EventLoops
import Inputs
import Mesh

extension RegionKey: ExpressibleByArgument {}

/// `meridian secrets`: all credentials of a cluster, in a directory for each role.
struct SecretsCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "secrets", abstract: "Issue all certificates and tokens of a cluster, and rotate its keys.",
    discussion: """
      The signing keys stay in --authority. Each role gets a directory in --output with only its own credentials. A \
      Compose site runs these commands for you.

      Example: meridian secrets issue --region us --host us.example.com,10.0.0.1
      """,
    subcommands: [Issue.self, Rotate.self, Continue.self, Status.self])

  struct Place: ParsableArguments {
    @Option(help: "Name of the region.") var region: String
    @Option(help: "Directory of the CAs and token keys.") var authority = PathArgument("authority")
    @Option(help: "Parent of the directories etcd, bookie, broker, proxy and admin.") var output = PathArgument(
      "secrets")
    @Option(
      help: "Host names and IP addresses of the servers. Separate with commas, or repeat. Required, except for status.")
    var host: [String] = []

    var keys: AuthorityDirectory {
      get throws {
        try CertsCommand.Init.check(region: region)
        // The brokers' certificate is REGION.crt, in the directory of ca.crt.
        guard region != "ca" else { throw ValidationError("invalid region name \"ca\": it is reserved; use e.g. ca-1") }
        return AuthorityDirectory(authority.path, region: region)
      }
    }

    func rules() throws -> SecretIssuer.Rules {
      let hosts: [String] = try Arguments.items(host).map { try Arguments.read("--host", $0, HostText.readName) }
      guard !hosts.isEmpty else { throw ValidationError("specify the names of the servers with --host") }
      let addresses: [String] = hosts.filter { IPAddressText.isVersion4($0) || IPAddressText.isVersion6($0) }
      var rules = SecretIssuer.Rules(
        dns: try CertsCommand.Issue.dnsNames(hosts.filter { !addresses.contains($0) }), ip: addresses)
      // Operators copy the superuser's token, so it always has its whole life ahead.
      (rules.replacesForeign, rules.replacesTokensBefore) = (true, .max)
      return rules
    }

    /// Changes the keys, and brings the roles' directories in line with them.
    @discardableResult
    func issue(force: Bool = false, after change: (inout KeyRing) throws -> Void = { _ in }) throws -> KeyRing {
      var rules: SecretIssuer.Rules = try rules()
      rules.replacesCertificates = force
      return try keys.update(change) { try RoleDirectories(output.path).issue(from: $0, rules: rules) }
    }
  }

  /// Prints the state of the keys, and exits with the code for what must happen before a rotation's next step.
  private static let beforeRetiringCA: String = """
    Before you retire the old CA:
      1. Run `meridian failover client-config` again, and give the new all-regions.crt to each client and to HAProxy.
         A client of this region alone needs only the new ca.crt.
      2. Reload HAProxy.
      3. Restart the Java and Rust applications, including Spring, Flink and Spark: they may keep the old trust file.
    """

  private static func report(_ ring: KeyRing) throws {
    for line in ring.summary(of: RegionKey.allCases.filter { ring.isSettled || !ring[$0].isSettled }) { print(line) }
    if ring.isSettled, ring[.ca].added != nil {
      for line in beforeRetiringCA.split(separator: "\n") { print(String(line)) }
    }
    guard !ring.isSettled else { return }
    let restart: String = ring.needsEtcdRestart ? ", restart the etcd members one at a time" : ""
    print("Next: copy each role's directory to its machines\(restart), and run `meridian secrets continue`.")
    throw ExitCode(ring.needsEtcdRestart ? 11 : 10)
  }

  struct Issue: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "issue",
      abstract: "Create missing keys, replace the tokens, and renew the certificates that are due.",
      discussion: """
        Certificates and tokens are valid for 90 days. A certificate is due after 45 days, or if it lacks a name of \
        --host. CAs that you have appended to a role's ca.crt are kept. Run this command daily.

        Example: meridian secrets issue --region us --host us.example.com,10.0.0.1
        """)

    @OptionGroup var place: Place
    @Option(help: "Common name of the root CA, if it has to be created.") var commonName: String = "Meridian mesh CA"
    @Flag(help: "Replace every certificate, even if it is not due or is revoked.") var force: Bool = false

    func validate() throws { _ = try place.rules() }

    func run() throws {
      try place.keys.initialize(commonName: commonName)
      try place.issue(force: force)
      print("the certificates and tokens of region \(place.region) are up to date")
    }
  }

  struct Rotate: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "rotate", abstract: "Start to add a new key, to retire the old one, or to replace a leaked one.",
      discussion: """
        After `add`, the old and the new key are trusted. Before `retire`, give the clients new tokens, or follow \
        the printed steps for a CA. `replace` stops trusting the old key at once; after replacing ca, run `meridian join` again.

        Each action has one or more steps. After exit code 10, copy the roles' directories to their machines, and run \
        `meridian secrets continue`. After exit code 11, also restart the etcd members before you continue.

        Example: meridian secrets rotate add token-key ca --region us --host us.example.com
        """)

    enum Action: String, CaseIterable, ExpressibleByArgument { case add, retire, replace }

    @Argument(help: "What to do with the keys.") var action: Action
    @Argument(help: "Keys to rotate.") var keys: [RegionKey] = []
    @OptionGroup var place: Place

    func validate() throws {
      guard !keys.isEmpty else { throw ValidationError("specify one or more of token-key, ca and internal-ca") }
    }

    func run() throws {
      let request: KeyRotation.Request =
        switch action {
        case .add: .add
        case .retire: .retire
        case .replace: .replace
        }
      let changed: KeyRing = try place.issue { ring in
        try place.keys.requireUnshared()
        for key in RegionKey.allCases where keys.contains(key) { try ring.request(request, of: key) }
      }
      try report(changed)
    }
  }

  struct Continue: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "continue", "Confirm that a rotation's step has reached every machine, and start the next. Exits like `rotate`.",
      example: "secrets continue --region us --host us.example.com")

    @OptionGroup var place: Place
    @Option(help: "Time for the processes to reload their files (default: 15s).") var reloadTime: RelativeTime?

    func run() async throws {
      // A step whose files could not be written must not be confirmed.
      let delivered: KeyRing = try place.issue()
      if !delivered.isSettled { try await pause(for: Duration.seconds(reloadTime?.seconds ?? 15)) }
      try report(place.issue { try $0.confirm(delivered) })
    }
  }

  struct Status: ParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "status", "Show which generations of each key sign and are trusted. Exits like `rotate`.",
      example: "secrets status --region us")

    @OptionGroup var place: Place

    func run() throws {
      try report(place.keys.update({ _ in }, use: { _ in }))
    }
  }
}
