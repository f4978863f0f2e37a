import Catalog
import EventLoops
import Failover
import Ownership
import Statistics
import TopicLog
import Topics

/// Finds out whether the missing parts of a transaction can still arrive. It looks at all topics of a namespace, so it is
/// only for transactions that are stuck.
struct DeliverySurvey: Sendable {
  private static let width: Int = 64
  private static let topicsPerRequest: Int = 250

  let broker: Broker

  /// The time, by this region's clock, before which all that it has stored in the namespace has reached `region`.
  func deliveredThroughMs(of namespace: NamespaceName, to region: String) async throws -> Int64 {
    let startMs: Int64 = WallClock.nowMs()
    let facts: FailoverFacts = try await broker.failover.facts(of: namespace, to: region)
    // That note is about settled topics, which have delivered everything.
    if let problem = facts.problems.first(where: { !$0.hasSuffix(WireText.unreplicatedTopics.rawValue) }) {
      throw BrokerError.notReady(problem)
    }
    var lagMs: Int64 = 0
    for topic in facts.topics where topic.isReplicated {
      guard let backlog = topic.backlog, backlog.seconds.isFinite else {
        throw BrokerError.notReady("The replication backlog of \(topic.name) is unknown")
      }
      if backlog.messages > 0 { lagMs = max(lagMs, Int64(min(max(0, backlog.seconds), 1e12) * 1000) + 1000) }
    }
    return startMs - lagMs
  }

  /// When entries of the namespace were last skipped on their way here, or with `destination` on their way there; 0 if
  /// none ever were.
  func lastSkipMs(in namespace: NamespaceName, to destination: String?) async throws -> Int64 {
    let names: [TopicName] = try await broker.catalog.storedTopics(in: namespace)
    let stored: [Int64?] = try await names.concurrentMap(atOnce: Self.width) { name in
      guard let log = try await StoredLog.read(name: name.storagePath, metadata: broker.context.metadata) else {
        return 0
      }
      guard !log.needsOpening else { return nil }
      return Self.lastSkipMs(to: destination) { log.cursors[$0]?.properties }
    }
    var latest: Int64 = stored.compactMap { $0 }.max() ?? 0
    var open: [(owner: BrokerSession?, topics: [TopicName])] = []
    for (name, time) in zip(names, stored) where time == nil {
      let owner: BrokerSession? = try await broker.ownership?.remoteOwner(of: name)
      if let index = open.lastIndex(where: { $0.owner?.id == owner?.id }),
        open[index].topics.count < Self.topicsPerRequest
      {
        open[index].topics.append(name)
      } else {
        open.append((owner, [name]))
      }
    }
    for (owner, topics) in open {
      let time: Int64
      if let owner {
        try owner.requireTransactions()
        time = try await broker.peers.ask(owner, .transactions(call: .skips(topics: topics, destination: destination)))
      } else {
        time = try await lastSkipMs(ofOwn: topics, to: destination)
      }
      latest = max(latest, time)
    }
    return latest
  }

  func lastSkipMs(ofOwn names: [TopicName], to destination: String?) async throws -> Int64 {
    try await names.concurrentMap(atOnce: Self.width) { (name: TopicName) async throws -> Int64 in
      guard try await broker.topics.loadIfExists(name) else { return 0 }
      return try await broker.topics.existingTopic(name).onLoop { topic in
        Self.lastSkipMs(to: destination) { topic.log.cursors[$0]?.properties }
      }
    }.max() ?? 0
  }

  /// - Parameter properties: those of the cursor with a name.
  static func lastSkipMs(to destination: String?, properties: (String) -> [String: Int64]?) -> Int64 {
    guard let cursor = properties(destination.map(Topic.replicatorCursorName) ?? Topic.progressCursorName) else {
      return 0
    }
    var latest: Int64 = cursor[.lastSkipMs] ?? 0
    for region in ReplicationGaps.regions(in: cursor) {
      for gap in ReplicationGaps(properties: cursor, region: region).records where gap.reason == .skipped {
        latest = max(latest, gap.recordedAtMs)
        // A gap keeps its first time while it grows. The destination surely knows all of it once it has a later entry.
        if destination != nil, cursor[.storedLedger, .storedEntry] ?? .earliest <= gap.through {
          latest = max(latest, WallClock.nowMs())
        }
      }
    }
    return latest
  }
}
