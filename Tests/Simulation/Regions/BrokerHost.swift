import Backup
import Broker
import Catalog
import EventLoops
import FailoverService
import GeoReplication
import Ledgers
import Ownership
import Region
import Statistics
import Topics

/// A real broker, started again whenever it ends.
final class BrokerHost: BrokerPeers, @unchecked Sendable {
  let name: String
  /// It does not start while an ``Outage`` lasts.
  var outages: Int = 0
  private(set) var machine: Machine?
  private(set) var metadata: MetadataClient?
  /// Nil while it does not serve.
  private(set) var core: BrokerCore?
  /// What it last said.
  private(set) var lag: LagReport?
  private var regionLag: RegionLag?
  private var admin: AdminHost?
  private var parts: Assembly?
  private var failover: FailoverAutomation?
  private let region: RegionLife

  init(_ name: String, _ region: RegionLife) {
    self.name = name
    self.region = region
  }

  private var stage: Stage { region.stage }

  /// The topics that it has loaded.
  var topics: [Topic] {
    (core?.broker.directory.all ?? []).compactMap { if case .persistent(let topic) = $0 { topic } else { nil } }
  }

  /// By the word of the metadata.
  var hasSession: Bool { core != nil && region.metadata.holder(of: RegionKeys.sessions + name) === machine }

  func send(_ request: BrokerRequest, to other: BrokerSession) async throws -> [UInt8] {
    try await call(other) { try await $0.core?.broker.responder.answer(request) }
  }

  /// Stands for a call of another broker's admin port.
  private func call<Value: Sendable>(
    _ other: BrokerSession, _ body: @escaping @Sendable (BrokerHost) async throws -> Value?
  ) async throws -> Value {
    let (answers, answer) = AsyncStream.makeStream(of: Value?.self)
    stage.after(.seconds(1)) { answer.finish() }
    if let host = region.brokers.first(where: { $0.name == other.broker }), let near = machine, let far = host.machine,
      let delay = region.internet.delay(from: near, to: far)
    {
      stage.after(delay) { far.run { answer.yield(try? await body(host)) } }
    }
    for await case let value? in answers.prefix(1) { return value }
    throw BrokerError.notReady("\(other.broker) does not answer")
  }

  func start() {
    guard !region.isLost else { return }
    guard outages == 0 else { return stage.after(.milliseconds(250)) { self.start() } }
    let machine = Machine(name, in: region.name, loops: stage.network.number(1...2), region.internet)
    let metadata = MetadataClient(region.metadata, machine)
    (self.machine, self.metadata) = (machine, metadata)
    if region.shape.story?.election?.hasDrift == true {
      machine.process.bootClock.setRate(stage.network.pick([0.95, 1.05, 0.98, 1.02]), at: stage.now)
    }
    machine.process.afterTurn = { [self] in region.history.checkPositions(of: self, in: region) }
    machine.run { [self] in
      do {
        try await Assembly.start(stage.logger(name)) { try await serve($0, machine, metadata) }
        if !region.isWitness { try await watchLag() }
      } catch {
        stage.note("\(name) does not start: \(error)")
        crash(for: .milliseconds(100))
      }
    }
  }

  func crash(for time: TimeAmount, losesPower: Bool = false) {
    guard let machine, !machine.isDead else { return }
    machine.crash(losesPower: losesPower)
    (core, parts, lag) = (nil, nil, nil)
    stage.after(time) { self.start() }
  }

  /// Ends in good order, as after SIGTERM.
  func handOverAndStop() {
    machine?.run { [self] in
      await failover?.handOver()
      stop()
    }
  }

  /// Ends in good order, as after SIGINT.
  func stop() {
    guard let parts = parts.take() else { return }
    (core, lag) = (nil, nil)
    machine?.run {
      await parts.stop()
      self.crash(for: .milliseconds(100))
    }
  }

  private func serve(_ parts: Assembly, _ machine: Machine, _ metadata: MetadataClient) async throws {
    let logger = stage.logger(name)

    let ledgers = LedgerClient(
      metadata: metadata, group: machine.process, configuration: ledgerConfiguration, logger: logger)
    parts.add("the ledger client") { try await ledgers.shutdown() }
    if region.shape.repairs {
      var soon = AutoRecoveryConfiguration()
      soon.lostBookieRecoveryDelay = .zero
      soon.openLedgerRereplicationGracePeriod = .seconds(1)
      let repair = AutoRecovery.start(
        client: ledgers, metadata: metadata, name: name, configuration: soon, logger: logger)
      parts.add("auto-recovery") { await repair.shutdown() }
    }
    if region.startsClosed { try await ClientGate.closeIfNew(metadata, logger: logger) }
    var links = region.shape.links
    links.tls = try Certificates.of(region.name)
    var configuration: BrokerConfiguration = try configuration
    if let issuer = region.issuer { configuration.doorkeeper = try issuer.makeDoorkeeper() }
    if region.shape.hasAdmin { admin = try await AdminHost(&configuration, &links, metadata, logger: logger) }
    let session: Duration = region.shape.story?.election?.hasLongSessions == true ? .seconds(12) : .milliseconds(1500)
    let backup: BackupSettings? = region.shape.backup.map { BackupSettings(interval: $0.interval) }
    let core = try await BrokerCore(
      configuration, links: links, cluster: region.shape.ownRecord(of: region.name), namespaces: [], metadata: metadata,
      ledgers: ledgers,
      member: region.isWitness
        ? nil : .init(name: name, sessionTimeout: session, balance: BalanceConfiguration(), peers: self),
      archives: region.shape.story?.has(.offload) == true && !region.isWitness
        ? MemoryArchives(of: region, on: machine) : nil,
      backup: backup, backupAccess: backup == nil ? nil : region.vault.access(from: self),
      in: parts, group: machine.process, logger: logger)
    region.incarnation = core.replication.incarnation
    let afterTurn = machine.process.afterTurn
    // The broker registers its handlers while it starts.
    if region.runsPreviousRelease {
      machine.process.afterTurn = { PreviousRelease.removeCapabilities(of: core.broker, self.stage) }
    }
    let regionLag = RegionLag(of: core.broker) {
      await core.replication.lag()
    } ask: { other in
      try await self.call(other) { await $0.lagPart() }
    }
    await admin?.startReports(of: core, regionLag, in: parts)
    if region.issuer != nil { try await admin?.shareCredentials(of: core, in: parts) }
    failover = admin.map { FailoverAutomation(of: core.broker, reports: $0.reporter, on: machine.process.any()) }
    try await core.start(in: parts) { LoadReport() }
    failover?.start()
    parts.add("failover automation") { [failover] in failover?.stop() }
    machine.process.afterTurn = afterTurn
    try await admin?.listen(for: core, ledgers)
    (self.core, self.parts, self.regionLag) = (core, parts, regionLag)
  }

  private func lagPart() async -> RegionLag.Part? {
    guard core != nil else { return nil }
    if let reporter = admin?.reporter { return await reporter.lagPart() }
    return await regionLag?.part()
  }

  private func watchLag() async throws {
    while let core, let regionLag {
      if !region.isSetUp, self === region.brokers[0] {
        await stage.logger(name).attempt("set the region up") { try await region.setUp(core.broker) }
      }
      // Its judge asks through the admin API.
      if region.isSetUp, region.shape.mix != nil { return }
      let (asked, betrayals, wasDeceived) = (stage.now, region.metadata.betrayals, region.hasDeceivedBroker)
      let report = await regionLag.report()
      guard self.core != nil else { return }
      if !wasDeceived, betrayals == region.metadata.betrayals {
        region.history.check(report, askedAt: asked, of: region)
      }
      lag = report
      try await pause(for: stage.network.milliseconds(50...600 * region.brokers.count))
    }
  }

  /// Seconds instead of minutes, so that a short run sees ledgers roll over, snapshots, trimming and expiry.
  private var configuration: BrokerConfiguration {
    get throws {
      var broker = BrokerConfiguration(clusterName: region.name)
      broker.advertisedAddress = name
      broker.isWitness = region.isWitness
      broker.hasOwnBookies = region.shape.brokers == 1
      broker.brokerServicePortTLS = 6651
      broker.tls = try Certificates.of(region.name)
      broker.tls?.clientAuth = .required
      broker.keepAliveInterval = .seconds(3)
      broker.connectionLivenessCheckTimeout = .seconds(1)
      broker.shutdownTimeout = .seconds(1)
      broker.brokerDeduplicationEntriesInterval = 4
      broker.maxHeldReceiptsPerTopic = QuorumScenario.maxHeldReceipts
      if region.shape.topics.contains(.bystander) { broker.maxPendingPublishBytesPerConnection = 300 }
      if region.shape.scenario == .unloading || region.shape.backup != nil && region.shape.story == nil {
        broker.topicIdleUnloadTime = .seconds(1)
      }
      if region.shape.scenario == .unloading || region.shape.story?.has(.idleUnloading) == true {
        (broker.idlePageSize, broker.idlePageInterval) = (1, .milliseconds(250))
      }
      broker.retentionCheckInterval = .seconds(2)
      broker.messageExpiryCheckInterval = .seconds(2)
      broker.defaults.persistence.bookkeeperEnsemble = min(3, region.shape.bookies)
      broker.managedLedgerMaxEntriesPerLedger = region.shape.entriesPerLedger
      broker.managedLedgerCursorMaxEntriesPerLedger = region.shape.entriesPerLedger
      broker.managedLedgerMinLedgerRolloverTime = .zero
      if !region.shape.isTailCached { broker.managedLedgerCacheSize = 0 }
      if region.shape.isCrowded { (broker.maxMessagePublishBufferSize, broker.maxReadsInFlightSize) = (4096, 64) }
      region.shape.story?.configure(&broker)
      region.shape.mix?.configure(&broker)
      if region.shape.story?.election?.sickness != nil || region.shape.hasProxies, !region.isWitness {
        broker.publicAddress = BrokerAddress(
          serviceURL: region.shape.publicURL(of: region.name), serviceURLTLS: "",
          webServiceURL: "", webServiceURLTLS: "")
      }
      return broker
    }
  }

  private var ledgerConfiguration: LedgerClientConfiguration {
    var ledgers = LedgerClientConfiguration()
    ledgers.addEntryTimeout = .seconds(1)
    ledgers.readEntryTimeout = .seconds(1)
    ledgers.connectTimeout = .seconds(1)
    ledgers.maximumReconnectDelay = .seconds(1)
    ledgers.ensembleChangeRetryDelay = .seconds(1)
    ledgers.lostBookieGracePeriod = .seconds(1)
    if region.shape.isCrowded { ledgers.minimumBackgroundBytesPerSecond = 4096 }
    return ledgers
  }
}
