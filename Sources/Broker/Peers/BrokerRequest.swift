import Bytes
import Catalog
import Election
import Failover
import JSONCoding
import Ownership
import Statistics
import TopicLog
import Verification
import Topics

/// What one broker asks of another when a call concerns the topics of several. The names are on the wire: keep them.
package enum BrokerRequest: Codable, Sendable {
  /// What only a topic's owner can do.
  package enum Order: Codable, Sendable {
    case exists, open, unload, terminate, trim, truncate, internalStats, reserve, release, remove
    case reserveIgnoringReplication, removeCopy, sendingRegions, awaitBackup
    case relayedReports(region: String, reports: RelayedReports)
    case owedEntries(destination: OwedEntries.Origin)
    case use(region: String, isRelease: Bool)
    case divergentEntries(after: Position)
    case voidPage(query: VoidQuery)
    case readPosition(at: Position)
    case verifiedCopy, removeLeaseMark
    case publish(batch: PublishBatch)
    case digests(request: DigestRequest)
    case refill(action: RefillStep.Action)
    case compact, compactionStatus
    case sharedInternalStats, sharedLastID
    case delete(force: Bool)
    case stats(options: StatsOptions)
    case subscriptions(onlyDurable: Bool)
    case subscriptionSettings
    case inherit(subscriptions: [SubscriptionSettings], isNew: Bool)
    case setReplicated(name: String, isOn: Bool)
    case subscribe(name: String, at: InitialPosition, isReplicated: Bool, properties: NameMap<String>)
    case unsubscribe(name: String, force: Bool)
    case resetToTime(name: String, ms: Int64)
    case reset(name: String, to: Position, isExcluded: Bool)
    case setProperties(name: String, properties: NameMap<String>)
    case skipAll(name: String)
    case expireByAge(name: String?, seconds: Int)
    case expire(name: String, through: Position, isExcluded: Bool)
  }

  case topic(name: TopicName, order: Order)
  /// The loaded topics of a namespace.
  case names(namespace: NamespaceName)
  /// For its own topics of a namespace.
  case failover(namespace: NamespaceName, order: FailoverOrder)
  /// The producers and consumers of its own topics of a namespace.
  case clients(namespace: NamespaceName, minimumAgeMs: Int64)
  /// Applies the stored refill order to its own topics of a namespace.
  case refill(namespace: NamespaceName)
  /// About the standbys of its own topics, from the leader.
  case standbys(question: StandbyQuestion)
  /// Of all its topics that are loaded or looked after.
  case stats
  /// Of its topics in the namespaces that have a replication backlog limit.
  case replicationBacklogs
  /// The bytes of its topics that the backup has not saved.
  case backupBacklog(namespace: NamespaceName)
  /// For the leader.
  case finish(deletion: Deletion)
  /// For the leader.
  case finishGlobalDeletions(name: TopicName)
  /// For the leader: how much is left of the region's leases.
  case loan(request: LoanRequest)
  /// For the leader.
  case elector(request: ElectorRequest)
  /// Applies the stored vote on a namespace to its own topics.
  case refreshLease(namespace: NamespaceName)
  /// What in its own topics and sessions could stop a failover.
  case glance(at: TopicGlance)
  /// For the audit of its own topics.
  case copies(work: CopyWork)
  case presence
  /// For or from a transaction coordinator.
  case transactions(call: TransactionCall)
  /// For its backup service.
  case backup(call: String)
}

/// How a broker reaches the others.
package protocol BrokerPeers: Sendable {
  /// Returns what ``PeerResponder/answer(_:)`` returns there.
  func send(_ request: BrokerRequest, to broker: BrokerSession) async throws -> [UInt8]
}
