import ClientCommands
import Region
import Commands
import EventLoops
import Glibc
import Telemetry
import Transport

/// `meridian broker`: a broker of a region whose bookies and metadata are other processes.
struct BrokerCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "broker",
    abstract: "Run a broker, using external bookies and an external metadata store.",
    discussion: """
      Serves Pulsar clients, the admin API and replication. A broker stores nothing locally except certificates (in \
      --data). Start any number of brokers, each with its own --advertised-address or --admin-port. They share the \
      topics and take over from a broker that stops or whose session expires (after 10 s). After SIGTERM, a region's \
      last broker first hands its namespaces with automatic failover over to a standby.

      Example: meridian broker --metadata-store-url etcd://127.0.0.1:2379 --cluster us
      """)

  @Option(
    name: .customLong("metadata-store-url"),
    help: ArgumentHelp(
      "URL of the region's shared metadata store: etcd://host:port[,host:port][/root].", valueName: "url"))
  var metadataStoreURL: String?
  @OptionGroup var options: BrokerOptions

  func run() async throws {
    let interrupt = Interrupt.installForServer()
    var settings = try options.settings(.broker)
    if let metadataStoreURL { settings.metadataStoreUrl = metadataStoreURL }
    settings.requestShutdown = { interrupt.set() }
    let logger = try ServerLog.start(settings.clusterName, level: settings.logLevel)
    let group = MultiThreadedEventLoopGroup.sized(settings.numIOThreads > 0 ? settings.numIOThreads : nil)
    let broker: BrokerProcess
    do {
      broker = try await EtcdWait.repeating(logger: logger, isStopping: { interrupt.isSet }) {
        try await BrokerProcess.start(settings, group: group, logger: logger)
      }
    } catch {
      throw CommandFailure(
        "failed to start the broker for region \(settings.clusterName): \(ErrorText.describe(error))")
    }
    logger.info("broker for region \(settings.clusterName) is ready")
    let address = broker.broker.ports.address
    print(
      StartNotice.region(
        settings.clusterName, pulsar: address.serviceURL, tls: address.serviceURLTLS,
        admin: address.webServiceURL.isEmpty ? address.webServiceURLTLS : address.webServiceURL,
        advertised: settings.advertisedAddress, bound: settings.bindAddress, hasConsole: settings.consoleEnabled))
    fflush(nil)
    ServiceManager.tellReady(logger: logger)
    await interrupt.wait()
    logger.info("broker for region \(settings.clusterName) is shutting down")
    if !interrupt.isFastStop { await broker.handOver() }
    await broker.shutdown()
  }
}
