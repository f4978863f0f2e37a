import Broker
import Topics
import Catalog
import EventLoops
import GeoReplication
import Ledgers
import MetadataStore
import Telemetry

/// All of a broker that messages pass through: policies, sessions, topics and replicators.
package struct BrokerCore: Sendable {
  package let broker: Broker
  package let replication: ReplicationService

  /// Reads the region's metadata and makes the parts. They serve after ``start()``.
  /// - Parameters:
  ///   - cluster: how this region is reached.
  ///   - namespaces: are made unless they exist.
  ///   - seat: nil where no second broker can reach the metadata.
  package init(
    _ configuration: BrokerConfiguration, links: ReplicationConfiguration, cluster: ClusterData,
    namespaces: [NamespaceName],
    metadata: any MetadataStore, ledgers: LedgerClient, seat: BrokerSeat?, in parts: Assembly,
    group: any EventLoopGroup, logger: Logger
  ) async throws {
    var configuration = configuration
    configuration.incarnation = try await RegionIncarnation.loadOrCreate(in: metadata)
    try await LedgerNumbers.begin(incarnation: configuration.incarnation, in: metadata)
    let policies = try await PolicyStore.open(
      metadata: metadata, localCluster: configuration.clusterName, logger: logger)
    parts.add("the policies") { policies.close() }
    try await policies.bootstrap(cluster: cluster, namespaces: namespaces)

    replication = ReplicationService(
      region: configuration.clusterName, incarnation: configuration.incarnation, policies: policies,
      configuration: links, group: group, logger: logger)
    broker = Broker(
      configuration: configuration, metadata: metadata, ledgers: ledgers, policies: policies, group: group,
      ownership: seat ?? SoleOwnership(),
      logger: logger)
    seat?.keep(for: broker, on: group.next(), logger: logger)
    broker.setReplicatorFactory(replication)
    parts.add("the links") { [replication] in await replication.shutdown() }
    parts.add("the broker") { [broker] in try await broker.shutdown() }
  }

  package func start() async throws {
    try await broker.start()
    try await replication.start()
  }
}
