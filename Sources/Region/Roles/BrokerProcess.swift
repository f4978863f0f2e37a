import Admin
import Broker
import DataDirectories
import EventLoops
import FoundationEssentials
import Inputs
import Ledgers
import MetadataStore
import Telemetry

/// A broker of a region as a process of its own: it keeps nothing but certificates, and reaches bookies and metadata over
/// the network. A region has any number of them.
public struct BrokerProcess: Sendable {
  /// The broker.
  public var broker: Broker { role.broker }

  private let metadata: any MetadataStore
  private let role: BrokerRole
  private let parts: Assembly

  /// Starts everything; returns when clients are served.
  public static func start(
    _ configuration: StandaloneConfiguration, group: any EventLoopGroup, logger: Logger
  ) async throws -> BrokerProcess {
    logger.noteVariables(configuration.variables.names)
    if configuration.isFileEmpty { logger.noteEmptyConfiguration(configuration.file) }
    try configuration.validateBroker()
    let url = configuration.metadataStoreUrl ?? ""
    guard url.lowercased().contains("etcd:") else {
      throw RegionError(
        "a broker requires a metadata store that it shares with the bookies"
          + (url.isEmpty ? "" : ", and \(SecretText.hide(url).shown) cannot be shared")
          + "; specify --metadata-store-url etcd://host:port[,host:port]")
    }
    logger.noteKeysWithoutMeaning(configuration.keysWithoutMeaning, warnings: configuration.fileWarnings)
    DataDirectory.makeNewFilesPrivate()
    try DataDirectory.create(configuration.dataDirectory)
    let metadata = try await MetadataStoreURL.open(
      url, tls: configuration.metadataTLS, rules: configuration.clientTLSRules, logger: logger)
    return try await Assembly.start(logger) { parts in
      parts.add("the metadata store") { try await metadata.close() }
      try await RegionName.check(configuration.clusterName, in: metadata)

      var client = LedgerClientConfiguration()
      try configuration.bookkeeperClient.apply(to: &client, rules: configuration.clientTLSRules)
      client.maximumFrameSize = configuration.maximumFrameSize
      let ledgers = LedgerClient(metadata: metadata, group: group, configuration: client, logger: logger)
      parts.add("the ledger client") { try await ledgers.shutdown() }
      var sources = AdminSources()
      sources.storage = BookieAdminSources(bookies: [], ledgers: ledgers)
      let role = try await BrokerRole.start(
        configuration, metadata: metadata, ledgers: ledgers, own: BrokerRole.ownCertificate(configuration),
        sources: sources, in: parts, group: group,
        logger: logger)
      return BrokerProcess(metadata: metadata, role: role, parts: parts)
    }
  }

  /// Stops everything: clients are told, cursors saved, bundles handed to other brokers.
  public func shutdown() async {
    metadata.prepareForShutdown()
    await parts.stop()
  }

  /// Before ``shutdown()``: moves the namespaces with automatic failover to a standby, if no other broker stays.
  package func handOver() async { await role.failover.handOver() }
}
