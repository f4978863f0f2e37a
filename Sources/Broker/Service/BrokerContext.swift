import Catalog
import EventLoops
import Failover
import Ledgers
import MetadataStore
import Ownership
import Schemas
import Telemetry
import TopicLog
import Topics

/// The stores, loops and settings that all parts of a broker work with. It refers to no part. Thread-safe.
final class BrokerContext: Sendable {
  let policies: PolicyStore
  let metadata: any MetadataStore
  let schemas: SchemaRegistry
  let loader: TopicLoader
  let group: any EventLoopGroup
  /// Nil where no second broker can reach the metadata: then all topics are this one's.
  let ownership: BundleOwnership?
  let clientGate: ClientGate
  let votes: StoredVotes
  let lineage: RegionLineage
  /// By destination.
  let authorityReader: NIOLockedValueBox<(@Sendable () async throws -> [String])?> = NIOLockedValueBox(nil)
  let copyChecks: NIOLockedValueBox<[String: CopyCheck]> = NIOLockedValueBox([:])
  let liveHosts: LiveHosts = LiveHosts()
  let startedAt: NIODeadline = .now()
  let logger: Logger

  init(
    configuration: BrokerConfiguration, metadata: any MetadataStore, ledgers: LedgerClient, policies: PolicyStore,
    group: any EventLoopGroup, ownership: BundleOwnership?, archives: (any LedgerArchives)?, logger: Logger
  ) {
    (self.policies, self.metadata, self.group) = (policies, metadata, group)
    (self.ownership, self.logger) = (ownership, logger)
    schemas = SchemaRegistry(metadata: metadata)
    clientGate = ClientGate(of: configuration.clusterName, in: metadata)
    votes = StoredVotes(of: configuration.clusterName, in: metadata, logger: logger)
    lineage = RegionLineage(policies: policies, votes: votes, incarnation: configuration.incarnation, logger: logger)
    loader = TopicLoader(
      configuration: configuration, metadata: metadata, ledgers: ledgers,
      cache: EntryCacheBudget(limit: configuration.managedLedgerCacheSize), policies: policies, schemas: schemas,
      archives: archives,
      logger: logger)
  }

  /// The current configuration, including dynamic settings.
  var configuration: BrokerConfiguration { loader.liveConfiguration.current.value }

  func owns(_ name: TopicName) -> Bool { ownership?.owns(name) ?? true }

  /// Whether receipts and messages may go out.
  var isSureOfItsTopics: Bool { ownership.map { $0.session != nil } ?? true }
}

extension Broker {
  /// The CAs of client certificates, in PEM.
  package func clientAuthorities() async throws -> [String] {
    try await context.authorityReader.withLockedValue { $0 }?() ?? []
  }

  package func readClientAuthorities(with reader: @escaping @Sendable () async throws -> [String]) {
    context.authorityReader.withLockedValue { $0 = reader }
  }
}
