import ClientCommands
import Commands
import EventLoops
import Glibc
import Region
import Telemetry
import Transport

/// `meridian witness`: the third voter of two regions.
struct WitnessCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "witness", abstract: "Run a witness, which votes in the automatic failovers of two regions.",
    discussion: """
      A witness stores votes and no messages. Run it at a third site, and connect it to both regions with \
      `meridian join`. It reads the same flags and settings as `meridian standalone`, but its default name is \
      `witness`. Never restore its data directory from a backup: start it empty, and join it again.

      Example: meridian witness --data ./witness --advertised-address witness.example.com
      """)

  @OptionGroup var options: BrokerOptions

  func run() async throws {
    let interrupt: Interrupt = Interrupt.installForServer()
    var settings: StandaloneConfiguration = try options.settings(.standalone)
    if options.cluster == nil, settings.clusterName == StandaloneConfiguration().clusterName {
      settings.clusterName = "witness"
    }
    settings.requestShutdown = { interrupt.set() }
    let logger: Logger = try ServerLog.start(settings.clusterName, level: settings.logLevel)
    let group: MultiThreadedEventLoopGroup = .sized(max(1, settings.numIOThreads))
    let witness: Witness
    do {
      witness = try await Witness.start(settings, group: group, logger: logger)
    } catch {
      throw CommandFailure("witness \(settings.clusterName) failed to start: \(ErrorText.describe(error))")
    }
    logger.info("witness \(settings.clusterName) is ready")
    print(witness.notice)
    fflush(nil)
    ServiceManager.tellReady(logger: logger)
    await interrupt.wait()
    logger.info("witness \(settings.clusterName) is shutting down")
    await witness.shutdown()
  }
}
