import Commands
import EventLoops
import Inputs
import Region
import Transport

/// `meridian proxy`: one address for all brokers of a region.
struct ProxyCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "proxy", abstract: "Run a proxy, for clients that reach one address of a region only.",
    discussion: """
      Passes lookups, messages and admin calls on to the region's brokers, and to nothing else. It keeps no data.
      Example: meridian proxy --metadata-store-url etcd://127.0.0.1:2379
      """)

  @Option(help: ArgumentHelp("The region's etcd, which names its brokers.", valueName: "url")) var metadataStoreUrl:
    String
  @Option(help: "Address to listen on.") var bindAddress = ProxyProcess().bindAddress
  @Option(help: "Port for Pulsar clients.") var pulsarPort = ProxyProcess().port
  @Option(help: "Port for Pulsar clients over TLS, with --tls-cert.") var pulsarTlsPort = ProxyProcess().tlsPort
  @Option(help: "Port of the admin API.") var adminPort = ProxyProcess().adminPort
  @Option(help: "Port of the admin API over TLS.") var adminTlsPort: Int?
  @Option(help: "Certificate chain (PEM).") var tlsCert: PathArgument?
  @Option(help: "Its private key (PEM).") var tlsKey: PathArgument?
  @Option(help: "Authorities that clients and brokers are checked against (PEM).") var tlsTrust: PathArgument?
  @Option(help: "Lists of revoked certificates (PEM).") var tlsCrl: PathArgument?
  @Option(help: "Versions of TLS that it speaks.") var tlsProtocols = "TLSv1.3,TLSv1.2"
  @Option(help: "The only cipher suites, with commas.") var tlsCiphers: String?
  @Flag(help: "Refuse TLS clients without a certificate.") var tlsRequireClientCert = false
  @Flag(help: "Use the brokers' TLS ports; for admin calls, if they have a webServicePortTls.") var tlsWithBrokers =
    false
  @Flag(help: "Pulsar connections come from a load balancer that speaks the PROXY protocol, v1 or v2.")
  var proxyProtocol = false
  @Option(help: "Clients at most.") var maxConnections = ProxyProcess().options.maximumConnections
  @Option(help: "Clients of one address at most; 0 is no limit.") var maxConnectionsPerIp = 0
  @Option(help: "Connections to one port before CONNECT; 0 is no limit.") var maxPendingConnections = ArrivalLimits()
    .waiting
  @Option(help: "TLS handshakes a second of one address, which may be a load balancer's; 0 is no limit.")
  var maxHandshakesPerIp = ArrivalLimits()
    .handshakesPerSecond
  @Option(help: "Seconds until CONNECT, or for the head of an HTTP request; a handshake has 10 at most.")
  var greetingTimeout = 20
  @Flag(help: "It is known that nobody is refused: say so in one line only.") var insecure = false
  @Option(help: "trace, debug, info, notice, warning or error.") var logLevel = "info"
  @OptionGroup var metadata: MetadataTLSOptions

  func validate() throws {
    guard metadataStoreUrl.lowercased().contains("etcd:") else {
      throw ValidationError("--metadata-store-url must be etcd://host:port[,host:port]")
    }
    guard (tlsCert == nil) == (tlsKey == nil) else {
      throw ValidationError("give both --tls-cert and --tls-key, or neither")
    }
    guard tlsCert != nil || adminTlsPort == nil else { throw ValidationError("--admin-tls-port needs --tls-cert") }
    guard tlsCert != nil && tlsTrust != nil || !tlsRequireClientCert else {
      throw ValidationError("--tls-require-client-cert needs --tls-cert and --tls-trust")
    }
    guard (1...3600).contains(greetingTimeout) else {
      throw ValidationError("--greeting-timeout must be from 1 to 3600")
    }
    guard maxConnections > 0 else { throw ValidationError("--max-connections must be 1 or more") }
    for port in [pulsarPort, pulsarTlsPort, adminPort, adminTlsPort ?? 1] where !(1...65_535).contains(port) {
      throw ValidationError("\(port) is not a port; use 1 to 65535")
    }
  }

  func run() async throws {
    let interrupt = Interrupt.install()
    let logger = try ServerLog.start("proxy", level: Arguments.read("--log-level", logLevel, LogLevelText.read))
    var proxy = ProxyProcess()
    proxy.bindAddress = try Arguments.read("--bind-address", bindAddress, HostText.readName)
    (proxy.port, proxy.tlsPort, proxy.adminPort, proxy.adminTLSPort) = (
      pulsarPort, pulsarTlsPort, adminPort, adminTlsPort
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
    proxy.options.maximumConnections = maxConnections
    proxy.options.maximumConnectionsPerAddress = maxConnectionsPerIp
    let parts: Assembly
    do {
      parts = try await proxy.start(
        metadata: metadata.open(metadataStoreUrl, rules: proxy.tls.rules, logger: logger),
        group: MultiThreadedEventLoopGroup.singleton,
        logger: logger)
    } catch {
      throw CommandFailure("the proxy cannot start: \(ErrorText.describe(error))")
    }
    logger.info("the proxy serves", metadata: ["port": "\(pulsarPort)", "adminPort": "\(adminPort)"])
    ServiceManager.tellReady(logger: logger)
    await interrupt.wait()
    await parts.stop()
  }
}
