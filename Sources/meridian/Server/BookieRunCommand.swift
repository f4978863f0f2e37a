import ClientCommands
import Region
import Commands
import EventLoops
import Glibc
import Inputs
import Telemetry
import Transport

/// `meridian bookie run`: one bookie as a process.
struct BookieRunCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Run one bookie in this process, using an external metadata store.",
    discussion: """
      A bookie's id is permanent: it is recorded in its directories and in the metadata store. SIGTERM or Ctrl-C \
      shuts the bookie down gracefully. BookKeeper configuration files are accepted unchanged; flags override them.

      Example: meridian bookie run --metadata-store-url etcd://127.0.0.1:2379 --bookie-id b1 --data ./b1
      """)

  @Option(help: ArgumentHelp("Configuration file: key=value lines, YAML or JSON.", valueName: "file"))
  var config: String?
  @Option(
    name: .customLong("metadata-store-url"),
    help: ArgumentHelp(
      "URL of the region's shared metadata store: etcd://host:port[,host:port][/root].", valueName: "url"))
  var metadataStoreURL: String?
  @Option(name: .customLong("bookie-id"), help: "Bookie id (default host:port).") var bookieID: String?
  @Option(help: "Address to advertise to brokers and to listen on (default 127.0.0.1).") var host: String?
  @Option(
    name: .customLong("bind-address"),
    help: "Address to listen on, if different from --host; 0.0.0.0 means all interfaces.")
  var bindAddress: String?
  @Option(help: "Port for the BookKeeper protocol (default 3181).") var port: Int?
  @Option(help: ArgumentHelp("Directory for the journal and ledgers (default ./data).", valueName: "dir")) var data:
    String?
  @Option(
    name: .customLong("journal-dir"),
    help: ArgumentHelp("Journal directory; repeat the option or use commas for several.", valueName: "dir"))
  var journalDirectories: [String] = []
  @Option(
    name: .customLong("ledger-dir"),
    help: ArgumentHelp("Entry log directory; repeat the option or use commas for several.", valueName: "dir"))
  var ledgerDirectories: [String] = []
  @Option(name: .customLong("network-location"), help: "Failure domain, such as /zone-a/rack-3.")
  var networkLocation: String?
  @Option(name: .customLong("http-port"), help: "Port for health, metrics and administration (default 8000).")
  var httpPort: Int?
  @Option(help: "Listen address of the HTTP port (default 127.0.0.1).") var httpHost: String?
  @Flag(
    name: .customLong("autorecovery"), inversion: .prefixedNo,
    help: "Run auto-recovery in this process (default: yes).")
  var autoRecovery: Bool?
  @Option(name: .customLong("log-level"), help: "Log level: trace, debug, info, notice, warning or error.")
  var logLevel: String?

  @Flag(help: "Acknowledge that authentication is off, and shorten the startup warning.") var insecure = false

  func run() async throws {
    let interrupt = Interrupt.installForServer()
    let settings = try settings()
    let name = settings.bookie.bookieID
    let logger = try ServerLog.start(name, level: settings.logLevel)
    let group = MultiThreadedEventLoopGroup.sized(settings.numIOThreads > 0 ? settings.numIOThreads : nil)
    let process: BookieProcess
    do {
      process = try await EtcdWait.repeating(logger: logger, isStopping: { interrupt.isSet }) {
        try await BookieProcess.start(settings, group: group, logger: logger)
      }
    } catch {
      throw CommandFailure("bookie \(name) failed to start: \(ErrorText.describe(error))")
    }
    logger.info(
      "bookie \(name) is ready",
      metadata: ["port": "\(process.bookie.port)", "httpPort": "\(process.httpPort.map(String.init) ?? "none")"])
    print(
      StartNotice.bookie(
        name, host: settings.bookie.host, port: process.bookie.port, httpHost: settings.httpServerHost,
        httpPort: process.httpPort))
    fflush(nil)
    ServiceManager.tellReady(logger: logger)
    await interrupt.wait()
    logger.info("bookie \(name) is shutting down")
    await process.shutdown()
  }

  private static func paths(_ texts: [String], _ option: String) throws -> [String] {
    try Arguments.items(texts).map { try Arguments.read(option, $0, PathText.read) }
  }

  private func settings() throws -> BookieProcessConfiguration {
    var settings: BookieProcessConfiguration = try .load(config, variables: .ofProcess())
    if let metadataStoreURL { settings.metadataStoreURL = metadataStoreURL }
    if let bookieID { settings.bookie.bookieID = String(bookieID.trimmed) }
    if let host, !host.isEmpty { settings.bookie.host = try Arguments.read("--host", host, HostText.readName) }
    if let bindAddress, !bindAddress.isEmpty {
      settings.bookie.bindAddress = try Arguments.read("--bind-address", bindAddress, HostText.readName)
    }
    if let port { settings.bookie.port = port }
    if let data = try data.map({ try Arguments.read("--data", $0, PathText.read) }) {
      settings.bookie.journalDirectories = [data + "/journal"]
      settings.bookie.ledgerDirectories = [data + "/ledgers"]
    }
    if !journalDirectories.isEmpty {
      settings.bookie.journalDirectories = try Self.paths(journalDirectories, "--journal-dir")
    }
    if !ledgerDirectories.isEmpty {
      settings.bookie.ledgerDirectories = try Self.paths(ledgerDirectories, "--ledger-dir")
    }
    if let networkLocation { settings.bookie.networkLocation = String(networkLocation.trimmed) }
    if let httpHost { settings.httpServerHost = try Arguments.read("--http-host", httpHost, HostText.readName) }
    if let httpPort { settings.httpServerPort = httpPort }
    if let autoRecovery { settings.autoRecoveryDaemonEnabled = autoRecovery }
    if let logLevel { settings.logLevel = try Arguments.read("--log-level", logLevel, LogLevelText.read) }
    settings.isKnownToBeOpen = insecure
    try settings.validate()
    return settings
  }
}
