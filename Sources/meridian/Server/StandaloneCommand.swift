import ClientCommands
import Region
import Commands
import EventLoops
import Glibc
import Telemetry
import Transport

/// `meridian standalone`: one region in one process.
struct StandaloneCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "standalone", abstract: "Run one region in this process: a broker, bookies, and embedded metadata.",
    discussion: """
      Creates the tenant `public` and the namespace `public/default`. SIGTERM or Ctrl-C shuts the region down \
      gracefully. After SIGTERM, it first hands its namespaces with automatic failover over to a standby.

      Example: meridian standalone --data ./data
      """)

  @OptionGroup var options: BrokerOptions

  func run() async throws {
    let interrupt = Interrupt.installForServer()
    let warming = Standalone.warmUp()
    defer { warming.join() }
    var settings = try options.settings(.standalone)
    settings.requestShutdown = { interrupt.set() }
    let logger = try ServerLog.start(settings.clusterName, level: settings.logLevel)
    let group = MultiThreadedEventLoopGroup.sized(settings.numIOThreads > 0 ? settings.numIOThreads : nil)
    let region: Standalone
    do {
      region = try await Standalone.start(settings, group: group, logger: logger)
    } catch {
      throw CommandFailure("region \(settings.clusterName) failed to start: \(ErrorText.describe(error))")
    }
    logger.info("region \(settings.clusterName) is ready")
    let address = region.broker.ports.address
    print(
      StartNotice.region(
        settings.clusterName, pulsar: address.serviceURL, tls: address.serviceURLTLS,
        admin: address.webServiceURL.isEmpty ? address.webServiceURLTLS : address.webServiceURL,
        advertised: settings.advertisedAddress, bound: settings.bindAddress, hasConsole: settings.consoleEnabled))
    fflush(nil)
    ServiceManager.tellReady(logger: logger)
    await interrupt.wait()
    logger.info("region \(settings.clusterName) is shutting down")
    if !interrupt.isFastStop { await region.handOver() }
    await region.shutdown()
  }
}
