import AdminClient
import Commands
import EventLoops
import MeshOperations
import PulsarClient
import Transport

/// How a command finds the region that it publishes to or consumes from.
struct ClientOptions: ParsableArguments {
  @Option(
    name: .customLong("service-url"),
    help: ArgumentHelp(
      "Pulsar URL of the region.",
      discussion: """
        If omitted, these are tried in order: MERIDIAN_SERVICE_URL, the selected context, the mesh running on this \
        machine, then pulsar://localhost:6650.
        """,
      valueName: "url"))
  var serviceURL: String?

  @OptionGroup var context: ContextOption

  @Option(help: ArgumentHelp("CA certificates to trust (PEM). Default: the system's CAs.", valueName: "file"))
  var tlsTrust: PathArgument?
  @Option(help: ArgumentHelp("Client certificate chain (PEM).", valueName: "file")) var tlsCert: PathArgument?
  @Option(help: ArgumentHelp("Private key of the client certificate (PEM).", valueName: "file"))
  var tlsKey: PathArgument?

  func validate() throws {
    guard (tlsCert == nil) == (tlsKey == nil) else {
      throw ValidationError("--tls-cert and --tls-key must be given together")
    }
  }

  /// Creates a client for the selected region.
  /// - Parameters:
  ///   - data: the value of `--data`, if given.
  ///   - patience: the longest time that the user wants to wait. Connecting always gets two seconds.
  /// - Returns: the client, and the URL that it connects to.
  func makeClient(
    data: String?, group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton, patience: TimeAmount? = nil
  ) throws -> (client: PulsarClient, address: String) {
    ProcessMemory.keepFreed()
    let region = try RegionFinder.resolver(data: data).region(.service, url: serviceURL, context: context.name)
    let address = region.serviceURL ?? RegionAddress.service.defaultURL
    var configuration = ClientConfiguration(as: region.identity)
    // Short timeouts, because a user is waiting at the prompt.
    configuration.operationTimeout = min(.seconds(10), max(.seconds(2), patience ?? .seconds(10)))
    configuration.connectionTimeout = min(.seconds(5), configuration.operationTimeout)
    var tls = configuration.tls ?? TLSConfiguration()
    if let tlsTrust { tls.trustRootsFile = tlsTrust.path }
    if let tlsCert { (tls.certificateChainFile, tls.privateKeyFile) = (tlsCert.path, tlsKey?.path) }
    if tls != TLSConfiguration() { configuration.tls = tls }
    return (try PulsarClient(serviceURL: address, configuration: configuration, group: group), address)
  }
}
