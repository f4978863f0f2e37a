import Access
import Admin
import Bookie
import DataDirectories
import EventLoops
import Ledgers
import MetadataStore
import Telemetry
import Transport

/// One bookie as a process of its own: it registers in a metadata store that the region shares, serves the BookKeeper port,
/// and takes its part in keeping ledgers in as many copies as they want.
public struct BookieProcess: Sendable {
  /// The bookie.
  public let bookie: Bookie

  private let metadata: any MetadataStore
  private let admin: BookieAdminServer?
  private let parts: Assembly

  /// Starts everything; returns when the bookie serves and is registered.
  public static func start(
    _ configuration: BookieProcessConfiguration, group: any EventLoopGroup, logger: Logger
  ) async throws -> BookieProcess {
    var configuration = configuration
    logger.noteVariables(configuration.variables.names)
    if configuration.isFileEmpty { logger.noteEmptyConfiguration(configuration.file) }
    try configuration.validate()
    DataDirectory.makeNewFilesPrivate()
    configuration.bookie.httpPort = configuration.httpServerPort.flatMap { $0 > 0 ? $0 : nil }
    logger.noteKeysWithoutMeaning(configuration.keysWithoutMeaning, warnings: configuration.fileWarnings)
    let metadata = try await MetadataStoreURL.open(
      configuration.metadataStoreURL, tls: configuration.metadataTLS, rules: configuration.bookie.tlsRules,
      logger: logger)
    return try await Assembly.start(logger) { parts in
      parts.add("the metadata store") { try await metadata.close() }
      let doorkeeper = try configuration.accessSettings.start(in: parts, logger: logger)
      for line in StartNotice.warnings(configuration) { logger.warning("\(line)") }
      let bookie = try await Bookie.start(
        configuration: configuration.bookie, metadata: metadata, group: group, logger: logger)
      parts.add("the bookie") { try await bookie.shutdown() }
      await MemberUpkeep(metadata: metadata, parts: parts, loop: group.next(), logger: logger).enroll(
        .bookie, bookie.bookieID)
      DataDirectory.restrict(
        configuration.bookie.journalDirectories + configuration.bookie.ledgerDirectories, logger: logger)
      var client = LedgerClientConfiguration()
      let registry = LocalBookieRegistry()
      registry.register(bookie)
      client.localBookies = registry
      if var tls = configuration.bookie.tls {
        // One bookie is another one's client when it repairs ledgers.
        tls.verification = configuration.placement.checksHostNames ? .fullHostname : .certificate
        client.tls = try TLSContext(tls, role: .client)
      }
      client.placement = configuration.placement.placement
      client.maximumFrameSize = configuration.bookie.maximumFrameSize
      let ledgers = LedgerClient(metadata: metadata, group: group, configuration: client, logger: logger)
      parts.add("the ledger client") { try await ledgers.shutdown() }
      var autoRecovery: AutoRecovery?
      if configuration.autoRecoveryDaemonEnabled {
        autoRecovery = AutoRecovery.start(
          client: ledgers, metadata: metadata, name: configuration.bookie.bookieID,
          configuration: configuration.autoRecovery, logger: logger)
      }
      parts.add("auto-recovery") { [autoRecovery] in await autoRecovery?.shutdown() }
      try await RevocationStore(metadata, doorkeeper, region: nil, logger: logger).start(in: parts, on: group.next())
      VerifierReport.publish(
        doorkeeper, as: .bookie(configuration.bookie.bookieID), in: metadata, parts: parts, on: group.next(),
        logger: logger)
      let admin = try await startAdmin(configuration, doorkeeper, bookie, ledgers, autoRecovery, group, logger)
      parts.add("the admin API") { await admin?.shutdown() }
      let certificates = CertificateWatch(
        "the bookie's port", logger: logger,
        ends: { [bookie.certificateEnd, ledgers.certificateEnd].compactMap { $0 } }
      ) {
        try [bookie.reloadCertificates(), ledgers.reloadCertificates(), admin?.reloadCertificates()].contains(true)
      }
      let access: AccessWatch? = AccessWatch(
        configuration.file, configuration.variables, .bookie, doorkeeper, logger: logger)
      let memory = MemoryWatch(logger: logger)
      parts.add("background maintenance") {
        certificates.cancel()
        access?.cancel()
        memory.cancel()
      }
      return BookieProcess(bookie: bookie, metadata: metadata, admin: admin, parts: parts)
    }
  }

  private static func startAdmin(
    _ configuration: BookieProcessConfiguration, _ doorkeeper: Doorkeeper, _ bookie: Bookie, _ ledgers: LedgerClient,
    _ autoRecovery: AutoRecovery?, _ group: any EventLoopGroup, _ logger: Logger
  ) async throws -> BookieAdminServer? {
    guard let port = configuration.httpServerPort ?? configuration.metricsPort else { return nil }
    let isForMetrics = configuration.httpServerPort == nil
    var server = AdminServerConfiguration()
    server.host = isForMetrics ? configuration.metricsHost : configuration.httpServerHost
    (server.port, server.tlsPort, server.tls) = (port, configuration.httpServerTLSPort, configuration.bookie.tls)
    server.tls?.clientAuth = configuration.bookie.tlsTrustPath == nil ? .none : .optional
    server.doorkeeper = doorkeeper
    server.http = configuration.http.sharing(configuration.bookie.arrivals)
    let settings = [
      "metadataServiceUri": SecretText.hide(configuration.metadataStoreURL),
      "autoRecoveryDaemonEnabled": "\(configuration.autoRecoveryDaemonEnabled)",
    ]
    do {
      return try await BookieAdminServer.start(
        configuration: server,
        sources: BookieAdminSources(
          bookies: [bookie], ledgers: ledgers, autoRecovery: autoRecovery, settings: settings),
        isForMetrics: isForMetrics, group: group, logger: logger)
    } catch {
      throw RegionError("\(error) (--http-port\(server.tlsPort == nil ? "" : " or httpServerTlsPort"))")
    }
  }

  /// The port for administration; nil: none.
  public var httpPort: Int? { admin.flatMap { $0.isForMetrics ? nil : $0.port } }

  /// Stops everything: the bookie leaves the list of available ones and flushes what it has.
  public func shutdown() async {
    metadata.prepareForShutdown()
    await parts.stop()
  }
}

extension MetadataStore {
  /// Lets the process end within ten seconds when the store has ended before it.
  func prepareForShutdown() { giveUp(after: .seconds(4)) }
}
