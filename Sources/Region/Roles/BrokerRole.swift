import Access
import Admin
import Broker
import Catalog
import EventLoops
import FailoverService
import GeoReplication
import Ledgers
import MetadataStore
import Ownership
import Telemetry
import Topics
import Transport

/// The half of a region that keeps nothing: the client of its ledgers, the broker, its replicators and the admin API, over
/// whatever metadata store and bookies there are.
struct BrokerRole: Sendable {
  let broker: Broker
  let replication: ReplicationService
  let admin: AdminServer
  let failover: FailoverAutomation

  /// Starts everything, in the order in which the parts need each other; returns when clients are served.
  /// - Parameters:
  ///   - ledgers: reaches the bookies; its owner shuts it down, after this.
  ///   - own: what ``ownCertificate(_:)`` gave.
  ///   - sources: what the admin API shows besides the broker.
  static func start(
    _ configuration: StandaloneConfiguration, metadata: any MetadataStore, ledgers: LedgerClient,
    own: RegionCertificate?, sources: AdminSources, in parts: Assembly, group: any EventLoopGroup, logger: Logger
  ) async throws -> BrokerRole {
    let dynamic: DynamicConfiguration = try await DynamicConfiguration(
      over: configuration.choosingFreePorts(group: group), metadata: metadata, logger: logger)
    let configuration: StandaloneConfiguration = dynamic.current
    try await RegionName.record(configuration.clusterName, in: metadata, logger: logger)
    // A crash may have interrupted a change of protection.
    try await ProtectionGate.update(of: configuration.clusterName, in: metadata)
    if configuration.startsClosed { try await ClientGate.closeIfNew(metadata, logger: logger) }
    let doorkeeper = try configuration.accessSettings.start(in: parts, logger: logger)
    for line in StartNotice.warnings(configuration) + SecurityWarnings.all(in: configuration) {
      logger.warning("\(line)")
    }
    let guests: GuestTrust = GuestTrust(metadata, logger: logger)
    var tls = try tlsConfiguration(configuration, own)
    tls.guestAuthorities = guests.authorities
    var links = configuration.replication
    links.tls = links.tls ?? TLSConfiguration()
    links.tls?.rules = configuration.clientTLSRules
    links.credential = { doorkeeper.ownCredential }
    let (name, peers) = (configuration.brokerName, AdminPeers(doorkeeper: doorkeeper, links: links, server: tls))
    let member = configuration.metadataStoreUrl.map { _ in
      BrokerCore.Member(
        name: name, sessionTimeout: configuration.metadataStoreSessionTimeout, balance: configuration.balance,
        peers: peers)
    }
    let peerTrust = try await PeerTrust(
      configuration, server: tls, metadata: metadata, doorkeeper: doorkeeper, logger: logger)
    links.peers = peerTrust.linkPeers
    let core = try await BrokerCore(
      brokerConfiguration(configuration, doorkeeper, peerTrust.brokerTLS), links: links,
      cluster: OwnClusterRecord.addresses(for: configuration, in: metadata),
      namespaces: configuration.namespaces, metadata: metadata, ledgers: ledgers, member: member,
      offload: configuration.broker.isWitness ? nil : configuration.tieredStorage, backup: configuration.backup,
      in: parts, group: group,
      logger: logger)
    let (broker, replication) = (core.broker, core.replication)
    dynamic.follow(in: parts, on: group.next()) { [brokerTLS = peerTrust.brokerTLS] changed in
      broker.ownership?.reconfigure(changed.balance)
      replication.setCompression(changed.replication.compression)
      await broker.reconfigure(brokerConfiguration(changed, doorkeeper, brokerTLS))
    }
    var adminConfiguration = AdminServerConfiguration()
    adminConfiguration.host = configuration.bindAddress
    adminConfiguration.port = configuration.webServicePort ?? 0
    adminConfiguration.servesPlaintext = configuration.webServicePort != nil
    adminConfiguration.tlsPort = configuration.webServicePortTls
    adminConfiguration.tls = configuration.webServicePortTls.map { _ in tls }
    if !configuration.webServiceTlsCiphers.isEmpty {
      adminConfiguration.tls?.rules.ciphers = configuration.webServiceTlsCiphers
    }
    adminConfiguration.http = configuration.http.sharing(configuration.broker.arrivals)
    adminConfiguration.maximumBodySize = configuration.httpMaxRequestSize
    adminConfiguration.incarnation = replication.incarnation
    adminConfiguration.doorkeeper = doorkeeper
    adminConfiguration.writeQuorum = configuration.broker.defaults.persistence.bookkeeperWriteQuorum
    adminConfiguration.brokerID = name
    adminConfiguration.consoleEnabled = configuration.consoleEnabled
    let workers: FunctionsWorkers? = try configuration.functionsWorker.workers(
      trustRootsFile: links.tls?.trustRootsFile ?? configuration.tlsTrustCertsFilePath,
      rules: configuration.clientTLSRules)
    adminConfiguration.functionsWorkers = workers
    adminConfiguration.metricsGateway = configuration.metricsGateway
    adminConfiguration.functionPackageStoreURI = configuration.functionsWorker.packageStoreURI
    adminConfiguration.runtimeConfiguration = {
      var present = dynamic.current
      present.access = doorkeeper.settings
      return present.settings
    }
    adminConfiguration.metadataStoreURL =
      configuration.metadataStoreUrl.map(SecretText.hide) ?? "rocksdb:\(configuration.dataDirectory)/metadata"
    var sources = sources
    let certificates: @Sendable () -> [CertificateEnd] = {
      [broker.ports.certificateEnd, ledgers.certificateEnd].compactMap { $0 } + replication.certificateEnds
    }
    let lag = RegionLag(of: broker) {
      var report = await replication.lag()
      report.certificates = Set(certificates()).sorted { $0.file < $1.file }
      return report
    } ask: {
      try await peers.lag(of: $0)
    }
    sources.lag = { await lag.report() }
    let mesh = MeshReporter(
      of: broker, replication: replication, lag: lag, peers: peers, ledgers: LedgerOperator(client: ledgers),
      logger: logger)
    // A witness does not announce the capability, so regions neither send it lag reports nor wait for any.
    if !configuration.broker.isWitness {
      await mesh.start(in: parts, on: group, keepsHistory: configuration.consoleEnabled)
    }
    sources.mesh = mesh
    sources.backups = core.backups
    core.backups?.recordInboundLag { mesh.inboundLagMs(of: $0) }
    sources.metrics.append { BackupMetrics.samples(await broker.backups.statuses(), cluster: replication.region) }
    let failover: FailoverAutomation = FailoverAutomation(of: broker, reports: mesh, on: group.next())
    sources.lagPart = { await mesh.lagPart() }
    sources.member = broker
    if let ownership = broker.ownership {
      replication.bandwidth.share(with: RegionBandwidthPeers(ownership: ownership, peers: peers))
      sources.bandwidthReport = { replication.bandwidth.report }
    }
    sources.settings = dynamic
    sources.members = try await MemberUpkeep(metadata: metadata, parts: parts, loop: group.next(), logger: logger)
      .start(
        configuration, ownership: broker.ownership, ledgers: ledgers,
        ownBookies: sources.storage?.bookies.map(\.bookieID) ?? [])
    sources.requestShutdown = configuration.requestShutdown
    sources.consoleActions = ActionSources(
      sharedTokenClusters: configuration.consoleSharedTokenClusters,
      trustRootsFile: links.tls?.trustRootsFile ?? configuration.tlsTrustCertsFilePath,
      rules: configuration.clientTLSRules, peerAuthorities: peerTrust.brokerTLS.peerAuthorities)
    sources.load = LoadMeter().measure
    if let storage = core.tieredStorage {
      sources.offload = storage
      sources.metrics.append { storage.samples }
      OffloadUpkeep(
        storage: storage, broker: broker, metadata: metadata, sweepInterval: configuration.tieredStorage.sweepInterval,
        logger: logger
      ).start(in: parts, on: group)
    }
    sources.peers = peerTrust.start(core, in: parts, group: group)
    let issued: OwnCredentials = OwnCredentials(
      configuration, tls: tls, incarnation: replication.incarnation, doorkeeper: doorkeeper, peerTrust: peerTrust,
      metadata: metadata)
    broker.readClientAuthorities { [weak issued] in
      try await issued?.offer(publishes: false).credentials.authorities ?? []
    }
    let revoker: TokenRevoker = try await TokenRevoker(
      core, named: name, guests: guests, metadata: metadata, in: parts, on: group.next(), logger: logger)
    sources.revocations = revoker
    sources.credentials = try await CredentialExchange(
      guests, own: issued, revoker: revoker, core: core, doorkeeper: doorkeeper, metadata: metadata, logger: logger
    ).start(broker, in: parts, group: group)
    sources.health = { try broker.ownership?.requireSession() }
    sources.metrics.append { LinkMetrics.samples(await lag.ownLinks(), cluster: configuration.clusterName) }
    sources.metrics.append { LinkMetrics.samples(canaries: replication.canaryResults, cluster: replication.region) }
    sources.metrics.append { BacklogLimitMetrics.samples(replication.backlogLimits, cluster: replication.region) }
    sources.metrics.append { mesh.arrivals.samples }
    sources.metrics.append { mesh.load.samples }
    sources.metrics.append { await VoteReports(broker: broker).samples() }
    sources.metrics.append { PolicyDriftMetrics.samples(mesh.policyDifferences(), cluster: replication.region) }
    sources.metrics.append { CertificateMetrics.samples(certificates(), role: "broker") }
    sources.links = { await lag.report().links }
    sources.brokerLinks = { await lag.ownLinks() }
    sources.linkInspection = LinkSources(replication, forward: peers.forwarding(within: broker.ownership))
    sources.metrics.append { TrafficMetrics.samples(replication.traffic, cluster: replication.region) }
    if !configuration.broker.isWitness { sources.storageCheck = { try await broker.checkStorage() } }
    sources.bookieCount = { try await ledgers.knownBookies().count }
    sources.bookieGroups = {
      try await ledgers.availableBookies().compactMap(\.group).reduce(into: [:]) { $0[$1, default: 0] += 1 }
    }
    // Whoever reaches one port reaches the other: the admin port is bound first, and answers when the broker serves.
    let opening = group.next().makePromise(of: Void.self)
    let admin = try await AdminServer.start(
      configuration: adminConfiguration, broker: broker, policies: broker.policies, metadata: metadata,
      sources: sources,
      opening: opening.futureResult, group: group, logger: logger)
    parts.add("the admin API") { await admin.shutdown() }
    do {
      try await core.start(in: parts, measure: LoadMeter().measure)
      opening.succeed(())
    } catch {
      opening.fail(error)
      throw error
    }
    let watch = [
      CertificateWatch("the TLS port", logger: logger, ends: certificates) {
        try own?.renewIfDue(nowMs: WallClock.nowMs())
        let isNew = try broker.ports.reloadCertificates()
        return try admin.reloadCertificates() || isNew
      },
      CertificateWatch("the links", logger: logger) { try replication.reloadCertificates() },
      CertificateWatch("connections to bookies", logger: logger) { try ledgers.reloadCertificates() },
      CertificateWatch("connections to functions workers", logger: logger) {
        try workers?.reloadCertificates() ?? false
      },
    ]
    let access: AccessWatch? = AccessWatch(
      configuration.file, configuration.variables, .broker, doorkeeper, logger: logger
    ) {
      broker.sessions.authenticateAgain()
    }
    if member != nil {
      // The files must agree even where a dynamic value overrides them, because that value can be deleted.
      await SharedSettingsPublisher(dynamic.base, doorkeeper, metadata, salt: replication.incarnation, logger: logger)
        .start(in: parts, on: group)
    }
    let memory = MemoryWatch(logger: logger)
    parts.add("background maintenance") {
      for certificates in watch { certificates.cancel() }
      access?.cancel()
      memory.cancel()
    }
    failover.start()
    parts.add("failover automation") { failover.stop() }
    return BrokerRole(broker: broker, replication: replication, admin: admin, failover: failover)
  }

  private static func brokerConfiguration(
    _ configuration: StandaloneConfiguration, _ doorkeeper: Doorkeeper, _ tls: TLSConfiguration
  ) -> BrokerConfiguration {
    var broker = configuration.broker
    broker.doorkeeper = doorkeeper
    broker.clusterName = configuration.clusterName
    broker.bindAddress = configuration.bindAddress
    broker.advertisedAddress = configuration.advertisedAddress
    broker.brokerServicePort = configuration.brokerServicePort
    broker.brokerServicePortTLS = configuration.brokerServicePortTls
    broker.tls = tls
    broker.hasOwnBookies = configuration.metadataStoreUrl == nil
    broker.webServiceURL = configuration.addresses.serviceUrl ?? ""
    broker.webServiceURLTLS = configuration.addresses.serviceUrlTls ?? ""
    broker.defaultNumPartitions = configuration.createsPartitionedTopics ? configuration.defaultNumPartitions : 0
    return broker
  }

  /// The certificates of the TLS port: the given ones, or those of an authority made for this region alone.
  private static func tlsConfiguration(_ configuration: StandaloneConfiguration, _ own: RegionCertificate?) throws
    -> TLSConfiguration
  {
    var tls = TLSConfiguration()
    tls.verification = .none
    tls.rules = configuration.tlsRules
    tls.clientAuth = configuration.tlsRequireTrustedClientCertOnConnect ? .required : .optional
    guard let own else {
      tls.certificateChainFile = configuration.tlsCertificateFilePath
      tls.privateKeyFile = configuration.tlsKeyFilePath
      tls.trustRootsFile = configuration.tlsTrustCertsFilePath
      if tls.trustRootsFile == nil, tls.clientAuth == .optional { tls.clientAuth = .none }
      return tls
    }
    try own.renewIfDue(nowMs: WallClock.nowMs())
    tls.certificateChainFile = own.certificateFile
    tls.privateKeyFile = own.keyFile
    tls.trustRootsFile = configuration.tlsTrustCertsFilePath ?? own.authorityFile
    return tls
  }

  /// Nil if the region is given one.
  static func ownCertificate(_ configuration: StandaloneConfiguration) -> RegionCertificate? {
    guard configuration.tlsCertificateFilePath == nil || configuration.tlsKeyFilePath == nil else { return nil }
    return RegionCertificate(
      cluster: configuration.clusterName, directory: configuration.dataDirectory + "/certs",
      address: configuration.advertisedAddress)
  }
}
