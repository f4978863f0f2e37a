import Failover
import Catalog
import Topics

/// The facts that many unloaded topics have in common. Each profile is stored once, with the number of its topics, so that
/// reports cost one step per profile.
struct IdleProfile: Hashable, Sendable {
  /// What happens when the topic is due.
  enum Job: Int, CaseIterable, Sendable {
    /// Read its metadata, and decide what it needs.
    case examine
    /// Load it, because another region may lack something.
    case replicate
    /// Load it for maintenance, and close it again.
    case visit
    /// Like `visit`, and offload its ledgers. The job has its own slots, so that a slow store delays no other topic.
    case offload
    /// Like `visit`, and compact it.
    case compact
  }

  var job: Job = .examine
  /// Whether the topic may have a replication backlog that no link counts.
  var hasUnknownLag: Bool = false
  /// For each region that stores all its entries, the incarnation.
  var replicas: [String: UInt64] = [:]
  /// The other destinations of a topic that was closed with a known backlog.
  var parked: [String: IdleParking.Wait] = [:]
  /// Whether it is ready for a failover that does not concern those destinations.
  var isReadyExceptParked: Bool = false
  var subscriptions: Int = 0
  var replicatedSubscriptions: Int = 0
  /// Whether retention or a durable subscription keeps messages.
  var keepsMessages: Bool = true
  var keys: FailoverFacts.Keys?
  /// Nil if the topic has no backup cursor.
  var backup: BackupStanding?
  /// The regions that the topic is replicated to; nil until it has been examined.
  var destinations: Set<String>?
  /// The replication quorum that is in force.
  var quorum: ReplicationQuorum?
  /// Whether the topic is settled under the current policies, and has nothing to save before the next failover epoch.
  var isReadyForFailover: Bool = false
  /// Whether a topic that is ready for a failover stays so when an epoch begins.
  var sleepsThroughEpochs: Bool = false

  /// Whether the topic is replicated only to these regions.
  func replicatesOnly(to regions: Set<String>) -> Bool {
    destinations.map { !$0.isEmpty && $0.isSubset(of: regions) } ?? false
  }
}
