import Catalog
import ClientCommands
import Region
import Commands
import Inputs

/// What every process with a broker takes.
struct BrokerOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Configuration file: JSON, YAML or key=value lines as in Pulsar; flags override it.", valueName: "file")
  )
  var config: String?
  @Option(help: ArgumentHelp("Data directory (default ./data).", valueName: "dir")) var data: String?
  @Option(help: "Name of the region (default standalone).") var cluster: String?
  @Option(name: .customLong("pulsar-port"), help: "Port for Pulsar clients, or off (default 6650).") var pulsarPort:
    PortArgument?
  @Option(name: .customLong("pulsar-tls-port"), help: "Port for Pulsar clients over TLS, or off (default 6651).")
  var pulsarTLSPort: PortArgument?
  @Option(name: .customLong("admin-port"), help: "Port of the admin API, or off (default 8080).") var adminPort:
    PortArgument?
  @Option(name: .customLong("admin-tls-port"), help: "Port of the admin API over TLS.") var adminTLSPort: PortArgument?
  @Option(name: .customLong("bind-address"), help: "Address to listen on (default 0.0.0.0).") var bindAddress: String?
  @Option(name: .customLong("advertised-address"), help: "Address advertised to clients (default localhost).")
  var advertisedAddress: String?
  @Option(help: "Comma-separated addresses advertised to clients in different networks, as name:pulsar://host:port.")
  var advertisedListeners: String?
  @Option(help: "Comma-separated additional ports, each bound to one listener, as name:pulsar://address:port.")
  var bindAddresses: String?
  @Option(
    name: .customLong("public-urls"),
    help: ArgumentHelp(
      "Comma-separated URLs at which applications reach this region; a failover sends clients to them.",
      valueName: "urls"))
  var publicURLs: String?
  @Flag(help: "Keep a rebuilt, empty region closed to clients until its refill ends.") var closed: Bool = false
  @Option(name: .customLong("tls-cert"), help: "Certificate chain of the TLS port (PEM).") var certificate: String?
  @Option(name: .customLong("tls-key"), help: "Private key of the TLS port (PEM).") var privateKey: String?
  @Option(name: .customLong("tls-trust"), help: "CA certificates used to verify clients (PEM).")
  var trust: String?
  @Option(name: .customLong("log-level"), help: "Log level: trace, debug, info, notice, warning or error.")
  var logLevel: String?

  @Flag(help: "Acknowledge that authentication is off, and shorten the startup warning.") var insecure = false

  /// The configuration file, over it the environment variables, and over those the flags.
  func settings(_ role: ProcessRole) throws -> StandaloneConfiguration {
    var settings: StandaloneConfiguration = try .load(config, role: role, variables: .ofProcess())
    if let data { settings.dataDirectory = try Arguments.read("--data", data, PathText.read) }
    if let cluster { settings.clusterName = String(cluster.trimmed) }
    if let pulsarPort { settings.brokerServicePort = pulsarPort.number }
    if let pulsarTLSPort { settings.brokerServicePortTls = pulsarTLSPort.number }
    if let adminPort { settings.webServicePort = adminPort.number }
    if let adminTLSPort { settings.webServicePortTls = adminTLSPort.number }
    // A variable that is not set leaves an empty address: none.
    if let bindAddress, !bindAddress.isEmpty {
      settings.bindAddress = try Arguments.read("--bind-address", bindAddress, HostText.readName)
    }
    if let advertisedAddress, !advertisedAddress.isEmpty {
      settings.advertisedAddress = try Arguments.read("--advertised-address", advertisedAddress, HostText.readName)
    }
    if let advertisedListeners {
      settings.broker.advertisedListeners = try Self.listeners(
        "--advertised-listeners", advertisedListeners, ListenerAddress.allSchemes)
    }
    if let bindAddresses {
      settings.broker.bindAddresses = try Self.listeners(
        "--bind-addresses", bindAddresses, ListenerAddress.pulsarSchemes)
    }
    if let publicURLs {
      settings.broker.publicAddress = try Arguments.read("--public-urls", publicURLs, PublicAddressText.read)
    }
    if closed { settings.startsClosed = true }
    if let certificate {
      settings.tlsCertificateFilePath = try Arguments.read("--tls-cert", certificate, PathText.read)
    }
    if let privateKey { settings.tlsKeyFilePath = try Arguments.read("--tls-key", privateKey, PathText.read) }
    if let trust { settings.tlsTrustCertsFilePath = try Arguments.read("--tls-trust", trust, PathText.read) }
    if let logLevel { settings.logLevel = try Arguments.read("--log-level", logLevel, LogLevelText.read) }
    settings.isKnownToBeOpen = insecure
    return settings
  }

  private static func listeners(_ option: String, _ list: String, _ schemes: [ServiceURLText.Scheme]) throws
    -> [ListenerAddress]
  {
    try ListText.read(list).map { item in
      try Arguments.read(option, item) { text throws(InputError) in try ListenerAddress(text, schemes: schemes) }
    }
  }
}
