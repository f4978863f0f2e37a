import Region
import Topics
import Catalog
import EventLoops
import GeoReplication
import Ledgers

/// A real broker that waits for its region's seat and serves, started again whenever it ends.
final class BrokerHost: @unchecked Sendable {
  let name: String
  private(set) var machine: Machine?
  private(set) var metadata: MetadataClient?
  /// Nil while it does not serve.
  private(set) var core: BrokerCore?
  /// What it last said.
  private(set) var lag: LagReport?
  private var parts: Assembly?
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

  func start() {
    guard !region.isLost else { return }
    let machine = Machine(name, in: region.name, loops: stage.dice.number(1...2), region.internet)
    let metadata = MetadataClient(region.metadata, machine)
    (self.machine, self.metadata) = (machine, metadata)
    machine.process.afterTurn = { [self] in region.history.checkPositions(of: self, in: region) }
    machine.run { [self] in
      do {
        try await Assembly.start(stage.logger(name)) { try await serve($0, machine, metadata) }
        try await watchLag()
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
    let seat = try await BrokerSeat.take(broker: name, metadata: metadata, ttl: .milliseconds(1500), logger: logger) {
      [self] reason in
      stage.note("\(name): \(reason)")
      stage.tally.note("brokers that lost their seat")
      if self.parts == nil { crash(for: .milliseconds(100)) } else { stop() }
    }
    parts.add("the seat") { await seat.release() }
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
    var links = region.shape.links
    links.tls = try Certificates.of(region.name)
    let core = try await BrokerCore(
      configuration, links: links, cluster: ClusterData(), namespaces: [], metadata: metadata, ledgers: ledgers,
      seat: seat,
      in: parts, group: machine.process, logger: logger)
    region.incarnation = core.replication.incarnation
    try await core.start()
    region.internet.hosts[region.name] = machine
    if !region.isSetUp { try await region.setUp(core.broker) }
    (self.core, self.parts) = (core, parts)
  }

  private func watchLag() async throws {
    while let core {
      let report = await core.replication.lag()
      if self.core != nil, region.seated === self {
        region.internet.hosts[region.name] = machine
        region.history.check(report, of: region)
        lag = report
      }
      try await pause(for: stage.milliseconds(50...600))
    }
  }

  /// Seconds instead of minutes, so that a short run sees ledgers roll over, snapshots, trimming and expiry.
  private var configuration: BrokerConfiguration {
    get throws {
      var broker = BrokerConfiguration(clusterName: region.name)
      broker.advertisedAddress = region.name
      broker.brokerServicePortTLS = 6651
      broker.tls = try Certificates.of(region.name)
      broker.tls?.clientAuth = .required
      broker.keepAliveInterval = .seconds(3)
      broker.connectionLivenessCheckTimeout = .seconds(1)
      broker.shutdownTimeout = .seconds(1)
      broker.brokerDeduplicationEntriesInterval = 4
      broker.retentionCheckInterval = .seconds(2)
      broker.messageExpiryCheckInterval = .seconds(2)
      broker.managedLedgerDefaultEnsembleSize = min(3, region.shape.bookies)
      broker.managedLedgerMaxEntriesPerLedger = region.shape.entriesPerLedger
      broker.managedLedgerCursorMaxEntriesPerLedger = region.shape.entriesPerLedger
      broker.managedLedgerMinLedgerRolloverTime = .zero
      if !region.shape.isTailCached { broker.managedLedgerCacheSize = 0 }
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
    return ledgers
  }
}
