import Access
import Admin
import Broker
import Catalog
import EventLoops
import GeoReplication
import Ledgers
import Region
import Telemetry
import Topics
import Transport

/// A broker's real admin server on the simulated network, with the mesh reports and peer records that it serves.
final class AdminHost: @unchecked Sendable {
  static let port: Int = 8080

  private(set) var reporter: MeshReporter?
  private var server: AdminServer?
  private var sources: AdminSources = AdminSources()
  private let trust: PeerTrust
  private let peers: AdminPeers
  private let metadata: MetadataClient
  private let logger: Logger

  /// Adds what the admin API needs to the settings of a broker that is about to start.
  init(
    _ broker: inout BrokerConfiguration, _ links: inout ReplicationConfiguration, _ metadata: MetadataClient,
    logger: Logger
  ) async throws {
    var settings: StandaloneConfiguration = StandaloneConfiguration()
    (settings.clusterName, settings.replication) = (broker.clusterName, links)
    let tls: TLSConfiguration = broker.tls ?? TLSConfiguration()
    trust = try await PeerTrust(
      settings, server: tls, metadata: metadata, doorkeeper: broker.doorkeeper, logger: logger)
    peers = AdminPeers(doorkeeper: broker.doorkeeper, links: links, server: tls)
    (self.metadata, self.logger) = (metadata, logger)
    (broker.tls, links.peers) = (trust.brokerTLS, trust.linkPeers)
    broker.webServiceURL = "http://\(metadata.machine.name):\(Self.port)"
  }

  /// Call it before the broker starts, so that the broker announces its capabilities.
  func startReports(of core: BrokerCore, _ lag: RegionLag, in parts: Assembly) async {
    let group: VirtualProcess = metadata.machine.process
    reporter = MeshReporter(of: core.broker, replication: core.replication, lag: lag, peers: peers, logger: logger)
    if !core.broker.configuration.isWitness { await reporter?.start(in: parts, on: group, keepsHistory: false) }
    (sources.member, sources.mesh) = (core.broker, reporter)
    sources.peers = trust.start(core, in: parts, group: group)
    sources.backups = core.backups
    sources.lag = { await lag.report() }
    sources.health = { try core.broker.ownership?.requireSession() }
  }

  /// Call it before the broker starts.
  func shareCredentials(of core: BrokerCore, in parts: Assembly) async throws {
    var settings: StandaloneConfiguration = StandaloneConfiguration()
    settings.clusterName = metadata.machine.region
    let doorkeeper: Doorkeeper = core.broker.configuration.doorkeeper
    let own: OwnCredentials = OwnCredentials(
      settings, tls: trust.brokerTLS, incarnation: core.replication.incarnation, doorkeeper: doorkeeper,
      peerTrust: trust, metadata: metadata)
    let guests: GuestTrust = GuestTrust(metadata, logger: logger)
    let revoker: TokenRevoker = try await TokenRevoker(
      core, named: metadata.machine.name, guests: guests, metadata: metadata, in: parts,
      on: metadata.machine.process.next(), logger: logger)
    sources.revocations = revoker
    sources.credentials = try await CredentialExchange(
      guests, own: own, revoker: revoker, core: core, doorkeeper: doorkeeper, metadata: metadata,
      logger: logger
    ).start(core.broker, in: parts, group: metadata.machine.process)
  }

  /// The server ends with its process. A graceful shutdown would close connections in the order of their addresses.
  func listen(for core: BrokerCore, _ ledgers: LedgerClient) async throws {
    sources.storage = BookieAdminSources(bookies: [], ledgers: ledgers)
    let machine: Machine = metadata.machine
    var configuration: AdminServerConfiguration = AdminServerConfiguration()
    (configuration.port, configuration.brokerID, configuration.consoleEnabled) = (Self.port, machine.name, false)
    configuration.doorkeeper = core.broker.configuration.doorkeeper
    configuration.incarnation = core.replication.incarnation
    configuration.runtimeConfiguration = { ["clusterName": machine.region] }
    server = try await AdminServer.start(
      configuration: configuration, broker: core.broker, policies: core.broker.policies, metadata: metadata,
      sources: sources, group: machine.process, logger: logger)
  }
}
