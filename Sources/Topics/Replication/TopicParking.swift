import Catalog
import TopicLog

/// Why a topic can send nothing to a region.
package enum ReplicationObstacle: Hashable, Sendable {
  case unreachable
  /// - Parameter revision: that of the region's pauses in which the pause was found.
  case paused(revision: Int)
}

/// A replicator that lets its topic be unloaded with a backlog. On the topic's loop.
package protocol ParkableReplicator: AnyObject {
  var obstacle: ReplicationObstacle? { get }
  /// Nil unless the backlog is known, and the replicator can do nothing until the obstacle is gone.
  var parkedBacklog: ParkedBacklog? { get }
  /// The entries that wait to be sent; 0 if an obstacle or a fault of the topic holds them back.
  var sendableEntries: Int64 { get }
  /// Closes the stream that a pause leaves open, until the topic is used or the pause ends.
  func park()
}

/// The part of a topic that decides whether it may stay unloaded, and with which backlogs. Used on the topic's loop.
///
/// A topic is *parked* if each destination is either settled or behind an obstacle.
struct TopicParking {
  /// What a topic that is being closed saves for one region.
  typealias Mark = (backlog: ParkedBacklog, digest: Int64)

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  private var policies: EffectivePolicies { topic.sharedPolicies.value }

  /// The regions whose copies of subscriptions need not be up to date when the topic is unloaded.
  var unreachableRegions: Set<String> {
    let regions: Set<String> = policies.plan.remoteClusters.filter { replicator(to: $0)?.obstacle == .unreachable }
    return policies.allowsParking(regions: regions.count) ? regions : []
  }

  /// The backlog of each destination that is not settled; nil if one of them needs the loaded topic.
  var backlogs: [String: ParkedBacklog]? {
    guard topic.replicators.factory != nil else { return [:] }
    var parked: [String: ParkedBacklog] = [:]
    for region in policies.plan.remoteClusters {
      let owesReports: Bool = topic.owesReports(to: region)
      if topic.replicators.running[region]?.isSettled == true, !owesReports { continue }
      guard var backlog = replicator(to: region)?.parkedBacklog, !topic.log.isTakenOver else { return nil }
      backlog.owesReports = owesReports
      parked[region] = backlog
    }
    return policies.allowsParking(regions: parked.count) ? parked : nil
  }

  /// Two regions that have paused each other would each wait for the other's stream to close.
  func closeStreams(to regions: some Sequence<String>) {
    for region in regions.sorted() { replicator(to: region)?.park() }
  }

  /// To be called in the same turn of the loop as ``backlogs``, so that the digests describe what was measured.
  func marks(for backlogs: [String: ParkedBacklog]) -> [String: Mark]? {
    guard !backlogs.isEmpty else { return [:] }
    guard let log: StoredLog = topic.log.stored else { return nil }
    return backlogs.reduce(into: [:]) { $0[$1.key] = ($1.value, ParkedBacklog.digest(of: log, to: $1.key)) }
  }

  private func replicator(to region: String) -> (any ParkableReplicator)? {
    topic.replicators.running[region] as? any ParkableReplicator
  }
}

extension Topic {
  /// Whether a region lacks changes of replicated subscriptions. On the topic's loop.
  package func owesReports(to region: String) -> Bool { subscriptionSync.owesReports(to: region) }

  /// The entries that the topic could send, if it has no clients that would keep it loaded anyway. On the topic's loop.
  package var unattendedBacklog: Int64 {
    guard usage.idleSinceMs != nil else { return 0 }
    return replicators.all.reduce(0) { $0 + (($1 as? any ParkableReplicator)?.sendableEntries ?? 0) }
  }
}

extension EffectivePolicies {
  /// Whether a topic may be unloaded with a backlog for so many regions. Relays, refills and backlog limits work on loaded
  /// topics, and only a loaded topic reports a quorum that its other destinations cannot form.
  func allowsParking(regions: Int) -> Bool {
    regions == 0
      || plan.relay == nil && common.refill == nil
        && common.replicationBacklogLimit == nil
        && replicationQuorum?.regions ?? 1 <= plan.remoteClusters.count + 1 - regions
  }
}
