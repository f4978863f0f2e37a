import Catalog
import Topics

/// Decides how long an unloaded topic with a replication backlog stays unloaded.
struct IdleParking {
  /// What a parked topic waits for in one region.
  struct Wait: Hashable, Sendable {
    /// Nil if there is none, or it may be gone.
    var obstacle: ReplicationObstacle?
    /// The incarnation that the backlog was measured against; nil if nothing has been sent to the region.
    let incarnation: UInt64?
    let owesReports: Bool
    var hasMessages: Bool = true
  }

  private let account: any ParkedTopicAccount
  private let replicas: any UnloadedReplicaAccount

  init?(_ factory: (any TopicReplicatorFactory)?) {
    guard let account = factory as? any ParkedTopicAccount, let replicas = factory as? any UnloadedReplicaAccount else {
      return nil
    }
    (self.account, self.replicas) = (account, replicas)
  }

  /// Adds a topic's backlogs to a record that was made as for a settled topic, and has it loaded if it can send one of them.
  func park(_ name: TopicName, _ backlogs: [String: IdleTopic.Parked], in record: inout IdleTopics.Record) {
    var routes: [ParkedTopics.Route: ParkedBacklog] = [:]
    for (region, (backlog, incarnation)) in backlogs.sorted(by: { $0.key < $1.key }) {
      var obstacle: ReplicationObstacle? = account.obstacle(for: name, to: region)
      let isPaused: Bool = obstacle != nil && obstacle != .unreachable
      // A pause holds back only messages.
      if isPaused, backlog.owesReports || backlog.messages == 0 { obstacle = nil }
      record.profile.parked[region] = Wait(
        obstacle: obstacle, incarnation: incarnation, owesReports: backlog.owesReports,
        hasMessages: backlog.messages > 0)
      routes[ParkedTopics.Route(region: region, incarnation: incarnation, isPaused: isPaused)] = backlog
      if obstacle == nil { (record.profile.job, record.dueMs) = (.replicate, 0) }
    }
    record.backlogs = routes
    guard !backlogs.isEmpty else { return }
    (record.profile.isReadyExceptParked, record.profile.isReadyForFailover) = (record.profile.isReadyForFailover, false)
  }

  /// Schedules the topics whose obstacles may be gone.
  func resume(in index: IdleTopics) {
    let incarnations: [String: UInt64] = replicas.remoteIncarnations
    var changes: [IdleProfile: IdleProfile] = [:]
    // The links are asked while the index is not locked, because lag reports lock them first.
    for (profile, _) in index.profiles.values.joined() where !profile.parked.isEmpty {
      changes[profile] = profile.resumed(incarnations: incarnations) { account.persists($0, to: $1) }
    }
    if !changes.isEmpty { index.reschedule { changes[$0] } }
  }
}

extension IdleProfile {
  /// The profile of a parked topic that must be looked at; nil while it waits.
  func resumed(incarnations: [String: UInt64], persists: (ReplicationObstacle, String) -> Bool) -> IdleProfile? {
    var next: IdleProfile = self
    for (region, wait) in parked {
      if let known = wait.incarnation, incarnations[region] ?? known != known {
        (next.job, next.hasUnknownLag, next.isReadyExceptParked) = (.replicate, true, false)
      }
      guard let obstacle = wait.obstacle, !persists(obstacle, region) else { continue }
      next.parked[region]?.obstacle = nil
      // Whether a change of the pauses concerns a topic depends on its name.
      next.job = obstacle == .unreachable || next.job == .replicate ? .replicate : .examine
    }
    return next == self ? nil : next
  }
}
