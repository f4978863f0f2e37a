import Catalog
import EventLoops
import Topics

/// Describes parked topics as if their replicators were running. Thread-safe.
final class ParkedLag: Sendable {
  /// More than any page of the console shows.
  private static let listedTopics: Int = 10_000

  private let source: NIOLockedValueBox<(any ParkedTopicSource)?> = NIOLockedValueBox(nil)

  func attach(_ new: any ParkedTopicSource) { source.withLockedValue { $0 = new } }

  var regions: Set<String> { source.withLockedValue { $0 }?.parkedTopics.regions ?? [] }

  func sums(to region: String) -> [ParkedTopics.Sum] { source.withLockedValue { $0 }?.parkedSums(to: region) ?? [] }

  /// One sample for each of the wanted topics with the oldest backlogs.
  func samples(on link: Link, where isWanted: (TopicName) -> Bool) -> [ReplicatorSample] {
    let topics: ParkedTopics? = source.withLockedValue { $0 }?.parkedTopics
    return Self.samples(of: topics?.oldest(to: link.remote, limit: Self.listedTopics, where: isWanted) ?? [], on: link)
  }

  static func samples(of sums: [ParkedTopics.Sum], on link: Link) -> [ReplicatorSample] {
    guard !sums.isEmpty else { return [] }
    let (status, incarnation): (LinkStatus, UInt64?) = (link.status, link.remoteIncarnation)
    let (pauses, nowMs) = (link.policies.cachedPauses, ClockTrack.milliseconds(.now()))
    return sums.map { sum in
      let seconds: Double = sum.messages > 0 ? Double(max(0, nowMs - sum.bornAtMs)) / 1000 : 0
      // A rebuilt region lacks more than was measured.
      let isSame: Bool = sum.route.incarnation.map { incarnation ?? $0 == $0 } ?? true
      let isKnown: Bool = isSame && sum.route.isAgeKnown
      var sample: ReplicatorSample = ReplicatorSample(
        absent: sum.worst, lag: isKnown ? .init(seconds: seconds, messages: sum.messages, bytes: sum.bytes) : nil)
      sample.isAgeUnknown = !sum.route.isAgeKnown
      (sample.topics, sample.reason) = (sum.topics, "the topic is waiting to be loaded")
      if !status.isUp { (sample.phase, sample.reason) = (.backingOff, status.reason) }
      // The pause of one topic says nothing about the others, unless they were all found paused.
      if sum.messages > 0, let pause = pauses.pause(of: sum.worst, to: link.remote),
        sum.route.isPaused || sum.topics == 1 || pause.scope.topic == nil
      {
        (sample.isPaused, sample.reason) = (true, "replication \(pause.scope) is paused")
        if status.isUp { sample.phase = .streaming }
      }
      return sample
    }
  }
}

extension Link {
  func obstacle(for topic: TopicName) -> ReplicationObstacle? {
    guard status.isUp else { return .unreachable }
    // Before the pauses, so that a change in between counts as later.
    let revision: Int = policies.pauseRevision.load(ordering: .sequentiallyConsistent)
    return policies.cachedPauses.pause(of: topic, to: remote) == nil ? nil : .paused(revision: revision)
  }
}

extension ReplicationService: ParkedTopicAccount {
  package func countParkedTopics(of source: any ParkedTopicSource) { parked.attach(source) }

  package func obstacle(for topic: TopicName, to region: String) -> ReplicationObstacle? {
    // A topic's own policy may be the only one that lists the region.
    policies.cachedCluster(region) == nil ? nil : link(to: region).obstacle(for: topic)
  }

  package func persists(_ obstacle: ReplicationObstacle, to region: String) -> Bool {
    switch obstacle {
    case .unreachable: existingLink(to: region)?.status.isUp == false
    case .paused(let revision): revision == policies.pauseRevision.load(ordering: .sequentiallyConsistent)
    }
  }
}
