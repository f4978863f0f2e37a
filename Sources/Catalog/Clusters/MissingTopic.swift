import EventLoops

/// A topic or partition that clients keep asking a region for after a forced failover, although it does not exist there.
package struct MissingTopic: Codable, Hashable, Sendable {
  private static let mostListed: Int = 10

  package let region: String
  /// Of a partitioned topic, the highest partition that was asked for.
  package let topic: TopicName
  /// Whether the region has the partitioned topic, with fewer partitions.
  package let hasPartitions: Bool

  package init(_ topic: TopicName, in region: String, hasPartitions: Bool) {
    (self.region, self.topic, self.hasPartitions) = (region, topic, hasPartitions)
  }

  /// Those that a region reports, one for each topic; nil if there are none.
  package static func listed(_ all: [MissingTopic]) -> [MissingTopic]? {
    var highest: [TopicName: MissingTopic] = [:]
    for one in all.sorted(by: { ($0.topic.partition ?? 0) < ($1.topic.partition ?? 0) }) {
      highest[one.topic.partitionedTopic] = one
    }
    let sorted: [MissingTopic] = highest.values.sorted { $0.topic < $1.topic }
    return sorted.isEmpty ? nil : Array(sorted.prefix(mostListed))
  }
}

/// The recent requests for missing topics that one broker has told clients to retry. A value without I/O.
package struct MissingTopicRequests: Sendable {
  private struct Series: Sendable {
    let first: NIODeadline
    var last: NIODeadline
    var highest: TopicName
  }

  /// A client that gives up sooner needs no operator.
  private static let shortest: TimeAmount = .seconds(5)
  /// Clients retry at least once a minute.
  private static let lifetime: TimeAmount = .seconds(90)
  private static let capacity: Int = 100

  private var byTopic: [TopicName: Series] = [:]

  package init() {}

  package mutating func note(_ name: TopicName, now: NIODeadline) {
    expire(now: now)
    let whole: TopicName = name.partitionedTopic
    guard byTopic[whole] != nil || byTopic.count < Self.capacity else { return }
    var series: Series = byTopic[whole] ?? Series(first: now, last: now, highest: name)
    series.last = now
    if (name.partition ?? 0) > (series.highest.partition ?? 0) { series.highest = name }
    byTopic[whole] = series
  }

  package mutating func forget(_ name: TopicName) { byTopic[name.partitionedTopic] = nil }

  /// The topics that clients keep asking for.
  package mutating func lasting(now: NIODeadline) -> [TopicName] {
    expire(now: now)
    return byTopic.values.filter { $0.last - $0.first >= Self.shortest }.map(\.highest).sorted()
  }

  private mutating func expire(now: NIODeadline) { byTopic = byTopic.filter { now - $0.value.last < Self.lifetime } }
}
