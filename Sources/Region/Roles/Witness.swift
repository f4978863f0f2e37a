import Admin
import DataDirectories
import EventLoops
import Ledgers
import MetadataStore
import Telemetry

/// The third voter of two regions: a broker on embedded metadata, without bookies, namespaces or clients.
package struct Witness: Sendable {
  private let role: BrokerRole
  private let parts: Assembly

  /// What to print once it votes.
  package var notice: [String] {
    let (name, address) = (role.broker.configuration.clusterName, role.broker.ports.address)
    let places: [(url: String, what: String)] = [
      (address.serviceURLTLS, "links of regions"), (address.webServiceURL, "admin API"),
      (address.webServiceURLTLS, "admin API over TLS"),
    ]
    return ["Witness \(name) is ready"] + places.filter { !$0.url.isEmpty }.map { "  \($0.url)  \($0.what)" }
      + ["Next: add a context for it, and run `meridian join REGION REGION \(name)`"]
  }

  /// Starts everything, and returns when regions can connect.
  package static func start(_ given: StandaloneConfiguration, group: any EventLoopGroup, logger: Logger) async throws
    -> Witness
  {
    logger.noteVariables(given.variables.names)
    if given.isFileEmpty { logger.noteEmptyConfiguration(given.file) }
    let configuration: StandaloneConfiguration = try narrowed(given)
    logger.noteKeysWithoutMeaning(configuration.keysWithoutMeaning, warnings: configuration.fileWarnings)
    return try await Assembly.start(logger) { parts in
      Witness(role: try await assemble(configuration, in: parts, group, logger), parts: parts)
    }
  }

  /// Refuses the settings that a witness cannot honor, and turns off what only a region needs.
  static func narrowed(_ given: StandaloneConfiguration) throws -> StandaloneConfiguration {
    guard given.metadataStoreUrl == nil else {
      throw RegionError("a witness uses its embedded metadata store; remove metadataStoreUrl")
    }
    guard given.namespaces.isEmpty else {
      throw RegionError("a witness has no namespaces; remove them from its settings")
    }
    guard !given.startsClosed else { throw RegionError("a witness has no clients to close out; remove --closed") }
    guard given.brokerServicePortTls != nil else {
      throw RegionError("regions reach a witness over TLS; set --pulsar-tls-port (brokerServicePortTls) to a port")
    }
    try given.validateBroker()
    var configuration: StandaloneConfiguration = given
    configuration.broker.isWitness = true
    configuration.consoleEnabled = false
    return configuration
  }

  private static func assemble(
    _ configuration: StandaloneConfiguration, in parts: Assembly, _ group: any EventLoopGroup, _ logger: Logger
  ) async throws -> BrokerRole {
    let data: String = configuration.dataDirectory
    DataDirectory.makeNewFilesPrivate()
    try DataDirectory.create(data)
    let lock: DataDirectoryLock = try DataDirectoryLock(directory: data)
    parts.add("the data directory lock") { withExtendedLifetime(lock) {} }
    let metadata: RocksDBStore = try await RocksDBStore.open(path: data + "/metadata", logger: logger)
    parts.add("the metadata store") { try await metadata.close() }
    try await WitnessMark.claim(metadata, directory: data)
    try await RegionName.check(configuration.clusterName, in: metadata)
    DataDirectory.restrict([data + "/metadata"], logger: logger)
    // It finds no bookie, and nothing asks it for a ledger.
    let ledgers: LedgerClient = LedgerClient(
      metadata: metadata, group: group, configuration: LedgerClientConfiguration(), logger: logger)
    parts.add("the ledger client") { try await ledgers.shutdown() }
    return try await BrokerRole.start(
      configuration, metadata: metadata, ledgers: ledgers, own: BrokerRole.ownCertificate(configuration),
      sources: AdminSources(), in: parts, group: group, logger: logger)
  }

  /// Stops everything. Votes are already durable.
  package func shutdown() async { await parts.stop() }
}
