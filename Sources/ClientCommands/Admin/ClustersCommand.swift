import AdminClient
import JSONCoding
import Bytes
import Commands

/// `meridian clusters`: the regions that this one knows.
struct ClustersCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "clusters", abstract: "Manage cluster records, which tell a region how to reach other regions.",
    discussion: """
      Example: add region `eu` to the clusters of `us`, with a TLS link:

        meridian clusters create eu --broker-url-secure pulsar+ssl://eu.example.com:6651 \\
          --url http://eu.example.com:8080 --tls-enable --tls-trust-certs-filepath certs/ca.crt \\
          --tls-certs-filepath certs/us.crt --tls-key-filepath certs/us.key
      """,
    subcommands: [
      List.self, Get.self, Create.self, Update.self, Delete.self, LinkBandwidthVerbs.Get.self,
      LinkBandwidthVerbs.Set.self, LinkBandwidthVerbs.Remove.self,
    ])

  struct List: AdminList {
    static let configuration = CommandConfiguration.verb("list", "List the regions.", example: "clusters list")
    @OptionGroup var target: RegionTarget
    @OptionGroup var tables: TableOptions = TableOptions(Table(Self.title))

    static let title: String = "CLUSTER"
    var call: AdminCall { .get("clusters") }
  }

  struct Get: AdminShow {
    static let configuration = CommandConfiguration.verb(
      "get", "Show a cluster's service URLs and connection settings.", example: "clusters get eu")
    @OptionGroup var target: ClusterTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get(target.path) }
  }

  struct Create: AdminChange {
    static let configuration = CommandConfiguration.verb(
      "create", "Create a cluster record for a region.",
      example: "clusters create eu --url http://eu:8080 --broker-url pulsar://eu:6650")
    @OptionGroup var target: ClusterTarget
    @OptionGroup var data: ClusterDataOptions

    func call() -> AdminCall { .put(target.path, data.json) }
  }

  struct Update: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "update", "Update a cluster's service URLs and connection settings.",
      example: "clusters update eu --broker-url pulsar://eu2:6650")
    @OptionGroup var target: ClusterTarget
    @OptionGroup var data: ClusterDataOptions

    func run(_ session: AdminSession) async throws {
      let known = try await session.send(.get(target.path)).object
      try await session.send(.post(target.path, .object(known.merging(data.json.object) { _, new in new })))
    }
  }

  struct Delete: AdminVerb {
    static let configuration = CommandConfiguration.verb(
      "delete", "Delete a cluster record. Fails while a tenant or namespace lists the cluster.",
      example: "clusters delete eu")
    @OptionGroup var target: ClusterTarget

    func run(_ session: AdminSession) async throws {
      do {
        try await session.send(.delete(target.path))
      } catch let error as AdminClientError where error.status == 412 && error.code == nil {
        // Servers that send error codes name the command themselves.
        throw CommandFailure("\(error); to undo a join and remove the cluster from both regions, use `meridian leave`")
      }
    }
  }
}

/// Where a region is and how to reach it: the flags of pulsar-admin.
struct ClusterDataOptions: ParsableArguments {
  @Option(name: .customLong("url"), help: "Admin URL (http).") var url: String?
  @Option(name: .customLong("url-secure"), help: "Admin URL (https).") var urlSecure: String?
  @Option(name: .customLong("broker-url"), help: "Broker service URL (pulsar).") var brokerURL: String?
  @Option(name: .customLong("broker-url-secure"), help: "Broker service URL (pulsar+ssl).") var brokerURLSecure: String?
  @Option(name: .customLong("proxy-url"), help: "Proxy address.") var proxyURL: String?
  @Option(name: .customLong("proxy-protocol"), help: "Proxy protocol (SNI).") var proxyProtocol: String?
  @Option(name: .customLong("auth-plugin"), help: "Authentication plugin.") var authPlugin: String?
  @Option(name: .customLong("auth-parameters"), help: "Authentication parameters.") var authParameters: String?
  @Option(
    name: [.customLong("listener-name"), .customLong("listener")],
    help: "Name of the cluster's advertised listener to connect to.")
  var listenerName: String?
  @Flag(name: .customLong("tls-enable"), help: "Connect over TLS.") var tlsEnable = false
  @Flag(name: .customLong("tls-allow-insecure"), help: "Accept untrusted certificates.") var tlsAllowInsecure = false
  @Option(name: .customLong("tls-trust-certs-filepath"), help: "CA certificates to trust (PEM).") var trustCerts:
    String?
  @Option(name: .customLong("tls-certs-filepath"), help: "This region's client certificate chain (PEM).")
  var certificate: String?
  @Option(name: .customLong("tls-key-filepath"), help: "Private key of the client certificate (PEM).") var privateKey:
    String?

  var json: JSONValue {
    var fields: NameMap<JSONValue> = [:]
    let texts: [(String, String?)] = [
      ("serviceUrl", url), ("serviceUrlTls", urlSecure), ("brokerServiceUrl", brokerURL),
      ("brokerServiceUrlTls", brokerURLSecure), ("proxyServiceUrl", proxyURL), ("proxyProtocol", proxyProtocol),
      ("authenticationPlugin", authPlugin), ("authenticationParameters", authParameters),
      ("listenerName", listenerName), ("brokerClientTrustCertsFilePath", trustCerts),
      ("brokerClientCertificateFilePath", certificate), ("brokerClientKeyFilePath", privateKey),
    ]
    for (key, value) in texts {
      if let value { fields[key] = .string(value) }
    }
    if tlsEnable { fields["brokerClientTlsEnabled"] = .bool(true) }
    if tlsAllowInsecure { fields["tlsAllowInsecureConnection"] = .bool(true) }
    return .object(fields)
  }
}
