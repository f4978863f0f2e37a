import AdminClient
import Commands
import EventLoops
import PulsarClient
import Transport

/// How a command finds the region that it publishes to or consumes from.
struct ClientOptions: ParsableArguments {
  @Option(
    name: .customLong("service-url"),
    help: ArgumentHelp(
      "Pulsar address of the region, such as pulsar://localhost:6650.",
      discussion: "Without it: MERIDIAN_SERVICE_URL, then pulsar://localhost:6650.", valueName: "url"))
  var serviceURL: String?

  @Option(help: ArgumentHelp("Certificates to trust (PEM); the system's without it.", valueName: "file"))
  var tlsTrust: PathArgument?
  @Option(help: ArgumentHelp("The client's own certificate chain (PEM).", valueName: "file")) var tlsCert: PathArgument?
  @Option(help: ArgumentHelp("The key of that certificate (PEM).", valueName: "file")) var tlsKey: PathArgument?

  func validate() throws {
    guard (tlsCert == nil) == (tlsKey == nil) else {
      throw ValidationError("--tls-cert and --tls-key go together")
    }
  }

  /// The address in force.
  var address: String {
    serviceURL ?? Arguments.environment("MERIDIAN_SERVICE_URL") ?? "pulsar://localhost:6650"
  }

  /// A client for the region.
  /// - Parameter patience: how long the user wants to wait at most. Connecting always gets two seconds.
  func makeClient(group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton, patience: TimeAmount? = nil) throws
    -> PulsarClient
  {
    ProcessMemory.keepFreed()
    var configuration = ClientConfiguration(as: try .fromEnvironment())
    // Somebody is waiting at the prompt.
    configuration.operationTimeout = min(.seconds(10), max(.seconds(2), patience ?? .seconds(10)))
    configuration.connectionTimeout = min(.seconds(5), configuration.operationTimeout)
    var tls = configuration.tls ?? TLSConfiguration()
    if let tlsTrust { tls.trustRootsFile = tlsTrust.path }
    if let tlsCert { (tls.certificateChainFile, tls.privateKeyFile) = (tlsCert.path, tlsKey?.path) }
    if tls != TLSConfiguration() { configuration.tls = tls }
    return try PulsarClient(serviceURL: address, configuration: configuration, group: group)
  }
}
