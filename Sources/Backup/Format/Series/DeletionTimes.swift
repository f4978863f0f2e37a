import Catalog

/// Dates a partitioned topic's deletion by its first partition, so that any earlier time restores all of it.
struct DeletionTimes: Sendable {
  private struct Group {
    var firstMs: Int64
    var lastMs: Int64
    var partitions: Set<Int?> = []
  }

  /// After a longer pause, a partition belongs to another deletion.
  private static let pauseMs: Int64 = 60_000

  private var groups: [TopicName: Group] = [:]

  /// When the last deletion of each topic or partitioned topic began.
  var latest: [TopicName: Int64] { groups.mapValues(\.firstMs) }

  func latest(of topic: TopicName) -> Int64? { groups[topic]?.firstMs }

  /// Takes each deletion once, oldest first. Returns when that of the whole topic began.
  @discardableResult
  mutating func add(_ log: TopicName, atMs: Int64) -> Int64 {
    var group = Group(firstMs: atMs, lastMs: atMs)
    if let known = groups.removeValue(forKey: log.partitionedTopic), log.partition != nil,
      known.partitions.isDisjoint(with: [nil, log.partition]), atMs &- known.lastMs <= Self.pauseMs
    {
      group = known
    }
    (group.firstMs, group.lastMs) = (min(group.firstMs, atMs), atMs)
    group.partitions.insert(log.partition)
    groups[log.partitionedTopic] = group
    return group.firstMs
  }
}

extension SeriesCoverage {
  /// The last restorable time before a deletion.
  func lastTime(before timeMs: Int64) -> Int64? {
    windows.last { $0.fromMs < timeMs }.map { min($0.throughMs, timeMs - 1) }
  }
}
