import Catalog
import DataDirectories
import Transport
import Admin
import Bookie
import Broker
import EventLoops
import FoundationEssentials
import GeoReplication
import Ledgers
import MetadataStore
import Telemetry

/// One region in one process: embedded metadata, bookies, a broker, its replicators and the admin API.
///
/// The floors below know nothing of each other's being here; the same types make a region of many processes.
public struct Standalone: Sendable {
  /// What it was started with.
  public let configuration: StandaloneConfiguration
  /// The broker.
  public var broker: Broker { role.broker }
  /// The replicators.
  public var replication: ReplicationService { role.replication }
  /// The admin API.
  public var admin: AdminServer { role.admin }

  private let role: BrokerRole
  private let parts: Assembly

  /// Builds what the start will need and no setting decides, beside the reading of settings. Join it before the process ends.
  package static func warmUp() -> SystemThread {
    SystemThread(name: "warm-up") {
      TLSContext.loadLibrary()
      _ = PolicyTable.all
    }
  }

  /// Starts everything, in the order in which the parts need each other; returns when clients are served.
  public static func start(
    _ configuration: StandaloneConfiguration, group: any EventLoopGroup, logger: Logger
  ) async throws -> Standalone {
    logger.noteVariables(configuration.variables.names)
    if configuration.isFileEmpty { logger.noteEmptyConfiguration(configuration.file) }
    try configuration.validate()
    logger.noteKeysWithoutMeaning(configuration.keysWithoutMeaning, warnings: configuration.fileWarnings)
    return try await Assembly.start(logger) { parts in
      Standalone(
        configuration: configuration, role: try await assemble(configuration, in: parts, group, logger), parts: parts)
    }
  }

  private static func assemble(
    _ configuration: StandaloneConfiguration, in parts: Assembly, _ group: any EventLoopGroup, _ logger: Logger
  ) async throws -> BrokerRole {
    let data = configuration.dataDirectory
    DataDirectory.makeNewFilesPrivate()
    try DataDirectory.create(data)
    let lock = try DataDirectoryLock(directory: data)
    parts.add("the data directory lock") { withExtendedLifetime(lock) {} }
    let bookieConfigurations = (1...configuration.numberOfBookies).map { configuration.bookie($0) }
    // They are on one disk: whichever needs it first when that is full has what is left.
    let databases = bookieConfigurations.map(\.indexPath)
    let metadata = try await RocksDBStore.open(path: data + "/metadata", sharedBallast: databases, logger: logger)
    parts.add("the metadata store") { try await metadata.close() }
    try await WitnessMark.requireAbsent(in: metadata, directory: data)
    try await RegionName.check(configuration.clusterName, in: metadata)
    let stores = ["metadata"] + bookieConfigurations.map(\.bookieID)
    DataDirectory.restrict(stores.map { "\(data)/\($0)" }, logger: logger)
    // Keys take as long to make as the storage takes to open. The broker makes what is missing then, and tells why it cannot.
    let own = BrokerRole.ownCertificate(configuration)
    let keys = SystemThread(name: "certificate") { _ = try? own?.renewIfDue(nowMs: WallClock.nowMs()) }
    parts.add("the certificate") { try await NIOThreadPool.singleton.runIfActive { keys.join() } }

    let registry = LocalBookieRegistry()
    let bookies = NIOLockedValueBox<[Bookie]>([])
    parts.add("the bookies") {
      // Each flushes its cache: side by side that takes the time of one.
      await withTaskGroup(of: Void.self) { group in
        for bookie in bookies.withLockedValue({ $0 }) {
          group.addTask { await logger.attempt("stop \(bookie.bookieID)") { try await bookie.shutdown() } }
        }
      }
    }
    for var configuration in bookieConfigurations {
      configuration.environment.files = PosixFiles(sharedBallast: databases)
      let bookie = try await Bookie.start(
        configuration: configuration, metadata: metadata, group: group, logger: logger)
      registry.register(bookie)
      bookies.withLockedValue { $0.append(bookie) }
    }
    try await LostMetadataCheck.run(bookies.withLockedValue { $0 }, metadata: metadata, logger: logger)
    if configuration.brokerServicePort == nil {
      // The broker reaches its bookies in process, and their ports are plaintext.
      for bookie in bookies.withLockedValue({ $0 }) { await bookie.closePort() }
    }
    var clientConfiguration = LedgerClientConfiguration()
    try configuration.bookkeeperClient.apply(to: &clientConfiguration, rules: configuration.clientTLSRules)
    clientConfiguration.localBookies = registry
    clientConfiguration.maximumFrameSize = configuration.maximumFrameSize
    let ledgers = LedgerClient(metadata: metadata, group: group, configuration: clientConfiguration, logger: logger)
    parts.add("the ledger client") { try await ledgers.shutdown() }
    let autoRecovery = AutoRecovery.start(
      client: ledgers, metadata: metadata, name: configuration.clusterName,
      configuration: configuration.storage.autoRecovery, logger: logger)

    parts.add("auto-recovery") { await autoRecovery.shutdown() }
    var sources = AdminSources()
    sources.storage = BookieAdminSources(
      bookies: bookies.withLockedValue { $0 }, ledgers: ledgers, autoRecovery: autoRecovery)
    if !keys.hasEnded { try await NIOThreadPool.singleton.runIfActive { keys.join() } }
    return try await BrokerRole.start(
      configuration, metadata: metadata, ledgers: ledgers, own: own, sources: sources, in: parts, group: group,
      logger: logger)
  }

  /// Stops everything: clients are told, cursors saved, bookies flushed.
  public func shutdown() async {
    await parts.stop()
  }

  /// Before ``shutdown()``: moves the namespaces with automatic failover to a standby, if no other broker stays.
  package func handOver() async { await role.failover.handOver() }
}
