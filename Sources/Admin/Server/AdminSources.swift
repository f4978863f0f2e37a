import Backup
import Broker
import Catalog
import EventLoops
import GeoReplication
import Members
import MeshHealth
import MetadataStore
import Ownership
import Statistics

/// Where an admin server gets what it shows beyond the broker: replication reports, figures of bookies, health.
public struct AdminSources: Sendable {
  /// The lag report of this region (answered at `/meridian/v1/lag`); nil: no replication service runs.
  public var lag: (@Sendable () async throws -> any Encodable & Sendable)?
  /// The links of this region (answered at `/meridian/v1/links`); nil: no replication service runs.
  public var links: (@Sendable () async throws -> any Encodable & Sendable)?
  /// This broker's claims on the bandwidth limits, for the other brokers.
  package var bandwidthReport: (@Sendable () -> any Encodable & Sendable)?
  /// This broker's part of the lag, for the others.
  package var lagPart: (@Sendable () async throws -> any Encodable & Sendable)?
  /// The lag of this broker's own topics on each link.
  package var brokerLinks: (@Sendable () async -> [LinkLag])?
  /// The broker as one of its region's.
  package var member: Broker?
  /// The processes that the region expects.
  package var members: (any MemberAuthority)?
  /// Measures the CPU and memory use of the process since the last call.
  package var load: @Sendable () async -> LoadReport = { LoadReport() }
  /// Decides where namespaces may offload to; nil without tiered storage.
  package var offload: (any OffloadAuthority)?
  /// Nil on a witness.
  package var backups: BackupService?
  /// The region's dynamic settings.
  package var settings: (any DynamicSettingsAuthority)?
  /// Starts the graceful shutdown of the process.
  package var requestShutdown: (@Sendable () -> Void)?
  /// Nil refuses the console's actions.
  package var consoleActions: ActionSources?
  /// The reports of the whole mesh; nil if no replication service runs.
  package var mesh: (any MeshReporting)?
  /// The regions that this one is joined with.
  package var peers: PeerSources?
  /// The credentials that namespaces share with other regions.
  package var credentials: CredentialSources?
  /// The tokens that the region has revoked.
  package var revocations: (any RevocationAuthority)?
  /// The details, traffic and tests of links.
  package var linkInspection: LinkSources?
  /// The bookies of this process and the region's ledgers (served at `/api/v1`, with their figures in `/metrics`); nil: the
  /// process has neither.
  public var storage: BookieAdminSources?
  /// More figures for `/metrics`, for example of the bookies of this process.
  public var metrics: [@Sendable () async -> [MetricSample]] = []
  /// How many bookies the region has, also those that are away for now; nil: unknown.
  public var bookieCount: (@Sendable () async throws -> Int)?
  /// The groups that operators have put bookies in, and how many are there now in each; nil: unknown.
  public var bookieGroups: (@Sendable () async throws -> [String: Int])?
  /// Throws with a reason while the region cannot serve.
  public var health: @Sendable () async throws -> Void = {}
  /// Stores a message and reads it, or throws what keeps it from that; nil: nobody can tell. One call at a time.
  public var storageCheck: (@Sendable () async throws -> Void)?

  /// Nothing beyond the broker.
  public init() {}
}

/// All that the handlers of routes work with. It is a class because every group of routes and its closures store it,
/// and copying all these fields would take kilobytes of code for each.
final class AdminServices: Sendable {
  let broker: any BrokerAdministration
  let policies: PolicyStore
  let metadata: any MetadataStore
  let sources: AdminSources
  let initialConfiguration: AdminServerConfiguration
  let startedAtMs: Int64
  let loop: any EventLoop
  /// Host and port of this broker's admin API.
  let brokerID: @Sendable () -> String

  init(
    broker: any BrokerAdministration, policies: PolicyStore, metadata: any MetadataStore, sources: AdminSources,
    initialConfiguration: AdminServerConfiguration, startedAtMs: Int64, loop: any EventLoop,
    brokerID: @escaping @Sendable () -> String
  ) {
    self.broker = broker
    self.policies = policies
    self.metadata = metadata
    self.sources = sources
    self.initialConfiguration = initialConfiguration
    self.startedAtMs = startedAtMs
    self.loop = loop
    self.brokerID = brokerID
  }

  var localCluster: String { policies.localCluster }

  /// The current configuration, including dynamic settings.
  var configuration: AdminServerConfiguration {
    var current: AdminServerConfiguration = initialConfiguration
    sources.settings?.apply(to: &current)
    return current
  }
}
