import Backup
import Ownership
import Broker
import Topics
import Catalog
import EventLoops
import GeoReplication
import Ledgers
import MetadataStore
import Telemetry
import TopicLog

/// All of a broker that messages pass through: policies, sessions, topics and replicators.
package struct BrokerCore: Sendable {
  /// What it takes to be one broker of several.
  package struct Member: Sendable {
    let name: String
    let sessionTimeout: Duration
    let balance: BalanceConfiguration
    let peers: any BrokerPeers

    package init(name: String, sessionTimeout: Duration, balance: BalanceConfiguration, peers: any BrokerPeers) {
      (self.name, self.sessionTimeout, self.balance, self.peers) = (name, sessionTimeout, balance, peers)
    }
  }

  package let broker: Broker
  package let replication: ReplicationService
  package let backups: BackupService?
  let tieredStorage: TieredStorage?
  private let policySync: PolicySync

  /// Reads the region's metadata and makes the parts. They serve after ``start(in:measure:)``.
  /// - Parameters:
  ///   - cluster: how this region is reached.
  ///   - namespaces: are made unless they exist.
  ///   - member: nil where no second broker can reach the metadata.
  ///   - offload: nil for a broker without tiered storage.
  ///   - archives: takes the place of the object stores that policies specify.
  ///   - backup: nil for a broker without backups.
  ///   - backupAccess: takes the place of the stores and key files that backup policies specify.
  package init(
    _ configuration: BrokerConfiguration, links: ReplicationConfiguration, cluster: ClusterData,
    namespaces: [NamespaceName],
    metadata: any MetadataStore, ledgers: LedgerClient, member: Member?,
    offload: TieredStorageConfiguration? = nil, archives: (any LedgerArchives)? = nil,
    backup: BackupSettings? = nil, backupAccess: BackupAccess? = nil, in parts: Assembly,
    group: any EventLoopGroup, logger: Logger
  ) async throws {
    var configuration = configuration
    configuration.incarnation = try await RegionIncarnation.loadOrCreate(in: metadata)
    try await LedgerNumbers.begin(incarnation: configuration.incarnation, in: metadata)
    try await LedgerNumbers.skipAhead(nowMs: WallClock.nowMs(), in: metadata)
    configuration.startLedger = try await LedgerNumbers.boundary(in: metadata)
    let policies = try await PolicyStore.open(
      metadata: metadata, localCluster: configuration.clusterName, logger: logger)
    parts.add("the policy store") { policies.close() }
    policies.defaultBundles.store(configuration.defaultNumberOfNamespaceBundles, ordering: .relaxed)
    if configuration.isWitness {
      try await policies.bootstrapWitness(cluster: cluster)
    } else {
      try await policies.bootstrap(cluster: cluster, namespaces: namespaces)
    }

    replication = ReplicationService(
      region: configuration.clusterName, incarnation: configuration.incarnation, policies: policies,
      configuration: links, group: group, logger: logger)
    let ownership = member.map {
      BundleOwnership(
        name: $0.name, sessionTimeout: $0.sessionTimeout, settings: $0.balance, policies: policies, on: group.next(),
        logger: logger)
    }
    parts.add("the broker session") { await ownership?.leave() }
    tieredStorage = offload.map { TieredStorage($0, broker: configuration, policies: policies, metadata: metadata) }
    parts.add("tiered storage") { [tieredStorage] in try await tieredStorage?.close() }
    broker = Broker(
      configuration: configuration, metadata: metadata, ledgers: ledgers, policies: policies, group: group,
      ownership: ownership, peers: member?.peers, archives: archives ?? tieredStorage,
      logger: logger)

    broker.setReplicatorFactory(replication)
    if let backup, let access = backupAccess ?? tieredStorage?.backupAccess {
      backups = BackupService(of: broker, settings: backup, access: access, on: group.next())
    } else {
      backups = nil
    }
    policySync = PolicySync(over: replication)
    policySync.receive(at: broker, logger: logger)
    parts.add("policy sync") { [policySync] in policySync.stop() }
    parts.add("the replication links") { [replication] in await replication.shutdown() }
    parts.add("the broker") { [broker] in try await broker.shutdown() }
  }

  /// - Parameter measure: what the process uses of its machine.
  package func start(in parts: Assembly, measure: @escaping @Sendable () async -> LoadReport) async throws {
    try await broker.start()
    replication.start(isLeader: { [weak broker] in broker?.ownership?.isLeader != false })
    policySync.start()
    try await broker.ownership?.join(broker.handover, at: broker.ports.listeners, measure: measure)
    parts.add("bundle ownership") { await broker.ownership?.handOverAll(within: broker.configuration.shutdownTimeout) }
    guard let backups else { return }
    backups.start()
    parts.add("backups") { await backups.stop() }
  }
}
