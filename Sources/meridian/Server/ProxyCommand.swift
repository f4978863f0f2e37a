import ClientCommands
import Commands
import EventLoops
import FoundationEssentials
import Inputs
import Region
import Transport

/// `meridian proxy`: one address for all brokers of a region.
struct ProxyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "proxy", abstract: "Run a proxy that gives clients a single address for a region.",
    discussion: """
      Forwards lookups, messages and admin requests only to the region's brokers. The proxy stores no data. In \
      `meridian members`, its name is MERIDIAN_MEMBER_NAME, or its host name and port.
      Example: meridian proxy --metadata-store-url etcd://127.0.0.1:2379
      """)

  @Option(help: ArgumentHelp("URL of the region's etcd, used to discover its brokers.", valueName: "url"))
  var metadataStoreUrl: String
  @Option(help: "Address to listen on.") var bindAddress = ProxyProcess().bindAddress
  @Option(help: "Port for Pulsar clients, or off.") var pulsarPort = PortArgument(ProxyProcess().port)
  @Option(help: "TLS port for Pulsar clients; requires --tls-cert.") var pulsarTlsPort = ProxyProcess().tlsPort
  @Option(help: "Port of the admin API, or off.") var adminPort = PortArgument(ProxyProcess().adminPort)
  @Option(help: "Port of the admin API over TLS.") var adminTlsPort: Int?
  @Option(
    help: ArgumentHelp(
      "Pass the connections to a port on to one address, without ending TLS, as links need; can be repeated.",
      valueName: "port=host:port"))
  var forward: [String] = []
  @Option(help: "Serve the web console and its API on the admin ports: true or false.")
  var consoleEnabled: String = "true"
  @Option(help: "Certificate chain of the proxy (PEM).") var tlsCert: PathArgument?
  @Option(help: "Private key of the proxy's certificate (PEM).") var tlsKey: PathArgument?
  @Option(help: "CA certificates used to verify clients and brokers (PEM).") var tlsTrust: PathArgument?
  @Option(help: "Certificate revocation lists (CRLs, in PEM).") var tlsCrl: PathArgument?
  @Option(help: "Allowed TLS versions.") var tlsProtocols = "TLSv1.3,TLSv1.2"
  @Option(help: "Comma-separated list of allowed cipher suites.") var tlsCiphers: String?
  @Flag(help: "Refuse TLS clients without a certificate.") var tlsRequireClientCert = false
  @Flag(help: "Connect to brokers over TLS; admin requests use TLS if the broker sets webServicePortTls.")
  var tlsWithBrokers =
    false
  @Flag(help: "Expect a PROXY protocol header (v1 or v2) from a load balancer on Pulsar connections.")
  var proxyProtocol = false
  @Option(
    help: ArgumentHelp(
      "PROXY protocol header on the admin ports: required, optional or off. If omitted, it is optional with "
        + "--proxy-protocol and off without.", valueName: "mode"))
  var adminProxyProtocol: String?
  @Option(help: "Maximum number of client connections.") var maxConnections = ProxyProcess().options.maximumConnections
  @Option(help: "Maximum number of client connections per IP address; 0 means no limit.") var maxConnectionsPerIp = 0
  @Option(help: "Maximum connections per port that have not yet sent CONNECT; 0 means no limit.")
  var maxPendingConnections = ArrivalLimits()
    .waiting
  @Option(
    help: """
      Maximum TLS handshakes per second from one IP address; 0 means no limit. All clients behind a load balancer \
      count as one address.
      """)
  var maxHandshakesPerIp = ArrivalLimits()
    .handshakesPerSecond
  @Option(
    help:
      """
      Seconds that a client has to send CONNECT or its HTTP request headers. A TLS handshake must finish within this \
      time or 10 seconds, whichever is shorter.
      """)
  var greetingTimeout = 20
  @Flag(help: "Acknowledge that authentication is off, and shorten the startup warning.") var insecure = false
  @Flag(help: "Check the flags and the environment variables, and exit.") var check: Bool = false
  @Option(help: "Log level: trace, debug, info, notice, warning or error.") var logLevel = "info"
  @OptionGroup var metadata: MetadataTLSOptions

  /// The arguments of the process, with the flags that environment variables stand for if they start a proxy.
  static func addingVariables(to words: [String]) throws -> [String] {
    guard words.first == configuration.commandName, !words.contains(where: ["-h", "--help"].contains) else {
      return words
    }
    // An option that overrides a variable is not a repeated one.
    func name(_ word: String) -> Substring { word.prefix { $0 != "=" } }
    let given: [Substring] = words.map(name)
    let added: [String] = try ProxyVariables.ofProcess().flags.filter { !given.contains(name($0)) }
    return [words[0]] + added + words.dropFirst()
  }

  func validate() throws {
    guard metadataStoreUrl.lowercased().contains("etcd:") else {
      throw ValidationError("--metadata-store-url must be etcd://host:port[,host:port]")
    }
    guard (tlsCert == nil) == (tlsKey == nil) else {
      throw ValidationError("specify both --tls-cert and --tls-key, or neither")
    }
    guard tlsCert != nil || adminTlsPort == nil else { throw ValidationError("--admin-tls-port needs --tls-cert") }
    guard tlsCert != nil && tlsTrust != nil || !tlsRequireClientCert else {
      throw ValidationError("--tls-require-client-cert needs --tls-cert and --tls-trust")
    }
    guard (1...3600).contains(greetingTimeout) else {
      throw ValidationError("--greeting-timeout must be from 1 to 3600")
    }
    guard maxConnections > 0 else { throw ValidationError("--max-connections must be 1 or more") }
    guard tlsCert != nil || pulsarPort.number != nil else {
      throw ValidationError(
        "--pulsar-port off requires --tls-cert, because otherwise clients would have no port to connect to")
    }
    for port in [pulsarPort.number ?? 1, pulsarTlsPort, adminPort.number ?? 1, adminTlsPort ?? 1]
    where !(1...65_535).contains(port) {
      throw ValidationError("invalid port \(port): expected 1 to 65535")
    }
  }

  func run() async throws {
    let interrupt = Interrupt.installForServer()
    let logger = try ServerLog.start("proxy", level: Arguments.read("--log-level", logLevel, LogLevelText.read))
    try ProxyVariables.ofProcess().note(to: logger)
    var proxy = ProxyProcess()
    proxy.name =
      try Arguments.environment("MERIDIAN_MEMBER_NAME").map {
        try Arguments.read("MERIDIAN_MEMBER_NAME", $0, HostText.readName)
      }
      ?? "\(ProcessInfo.processInfo.hostName):\(pulsarPort.number ?? pulsarTlsPort)"
    proxy.bindAddress = try Arguments.read("--bind-address", bindAddress, HostText.readName)
    (proxy.port, proxy.tlsPort, proxy.adminPort, proxy.adminTLSPort) = (
      pulsarPort.number, pulsarTlsPort, adminPort.number, adminTlsPort
    )
    proxy.tls = TLSConfiguration(
      certificateChainFile: tlsCert?.path, privateKeyFile: tlsKey?.path, trustRootsFile: tlsTrust?.path)
    if tlsTrust != nil { proxy.tls.clientAuth = tlsRequireClientCert ? .required : .optional }
    proxy.tls.rules.revocationsFile = tlsCrl?.path
    proxy.tls.rules.minimumVersion = try Arguments.read("--tls-protocols", tlsProtocols, TLSRules.oldestVersion)
    if let tlsCiphers {
      proxy.tls.rules.ciphers = try Arguments.read("--tls-ciphers", tlsCiphers, TLSRules.readCiphers)
    }
    (proxy.usesTLSWithBrokers, proxy.isKnownToBeOpen) = (tlsWithBrokers, insecure)
    proxy.options.arrivals.waiting = max(0, maxPendingConnections)
    proxy.options.arrivals.handshakesPerSecond = max(0, maxHandshakesPerIp)
    proxy.options.arrivals.greetingTime = .seconds(greetingTimeout)
    proxy.options.expectsHeader = proxyProtocol
    proxy.options.consoleEnabled = try Arguments.read("--console-enabled", consoleEnabled, BooleanText.read)
    if let adminProxyProtocol {
      proxy.adminProxyProtocol = try Arguments.read("--admin-proxy-protocol", adminProxyProtocol, ProxyProcess.readMode)
    }
    proxy.options.maximumConnections = maxConnections
    proxy.options.maximumConnectionsPerAddress = maxConnectionsPerIp
    for text in forward {
      try Arguments.read("--forward", text) { text throws(InputError) in try proxy.forward(text) }
    }
    if check { return }
    let parts: Assembly
    do {
      parts = try await proxy.start(
        metadata: EtcdWait.repeating(logger: logger, isStopping: { interrupt.isSet }) {
          try await metadata.open(metadataStoreUrl, rules: proxy.tls.rules, logger: logger)
        },
        group: MultiThreadedEventLoopGroup.singleton,
        logger: logger)
    } catch {
      throw CommandFailure("the proxy failed to start: \(ErrorText.describe(error))")
    }
    logger.info(
      "proxy is ready",
      metadata: ["port": "\(pulsarPort.defaultValueDescription)", "adminPort": "\(adminPort.defaultValueDescription)"])
    ServiceManager.tellReady(logger: logger)
    await interrupt.wait()
    await parts.stop()
  }
}
