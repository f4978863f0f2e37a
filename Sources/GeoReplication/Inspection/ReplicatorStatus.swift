import Catalog
import EventLoops
import Statistics
import TopicLog

/// The replication of one topic partition to one region, at one moment.
package struct ReplicatorStatus: Sendable {
  package let to: String
  package let isLinkDown: Bool
  /// Whether the logs of the two regions contradict each other, so that skipping a message cannot help.
  package let isStuck: Bool
  fileprivate let sample: ReplicatorSample

  package var topic: TopicName { sample.topic }
  package var phase: ReplicatorPhase { sample.phase }
  package var reason: String { sample.bandwidthLimit ?? sample.reason }
  package var isBlocked: Bool { sample.isBlocked }
  package var isPaused: Bool { sample.isPaused }
  package var via: [String] { sample.via }
  package var gaps: [ReplicationGap] { sample.gaps.records }
  package var messagesPerSecond: Double { sample.sentMessagesPerSecond }

  /// Nil if it is unknown.
  package var backlog: (seconds: Double, messages: UInt64, bytes: UInt64)? {
    sample.lag.map { ($0.seconds, $0.messages, $0.bytes) }
  }
}

extension ReplicationService {
  /// Whether a replicator must deliver an entry. It skips markers, and messages from or for other regions.
  package static func isReplicated(_ entry: LogEntry, to remote: String) -> Bool {
    switch EntryFilter(remote: remote).judge(entry) {
    case .skip: false
    case .send(_, _, let metadata): metadata.markerType == nil
    case .held, .blocked: true
    }
  }

  /// This broker's replicators, including those of topics that were closed with a backlog. Visits each loop once per link.
  /// - Parameter remote: nil selects all links.
  package func replicatorStatuses(to remote: String?, where isWanted: @escaping @Sendable (TopicName) -> Bool) async
    -> [ReplicatorStatus]
  {
    var all: [ReplicatorStatus] = []
    for link in allLinks where remote ?? link.remote == link.remote {
      let (to, status): (String, LinkStatus) = (link.remote, link.status)
      let isDown: Bool = !status.isUp && (status.wasUp || !status.reason.isEmpty)
      for group in Dictionary(grouping: link.replicators, by: { $0.eventLoop.id }).values {
        all += await group[0].eventLoop.perform {
          group.filter { isWanted($0.topic.name) }.map {
            ReplicatorStatus(
              to: to, isLinkDown: isDown && !$0.following.isIndirect, isStuck: $0.state.isStuck,
              sample: $0.sample(now: .now()))
          }
        }
      }
      all += (link.absentTopics(now: .now()).filter { isWanted($0.topic) } + parked.samples(on: link, where: isWanted))
        .map {
          ReplicatorStatus(to: to, isLinkDown: isDown, isStuck: false, sample: $0)
        }
    }
    return all
  }
}
