import Catalog

/// Dates a partitioned topic's deletion by its first partition, so that any earlier time restores all of it.
struct DeletionTimes: Sendable {
  private struct Group {
    var firstMs: Int64
    var lastMs: Int64
    /// When each partition was deleted. Empty for a topic without partitions.
    var partitions: [Int: Int64] = [:]
  }

  /// After a longer pause, a partition belongs to another deletion.
  private static let pauseMs: Int64 = 60_000

  private var groups: [TopicName: Group] = [:]

  /// When the last deletion of each topic or partitioned topic began.
  var latest: [TopicName: Int64] { groups.mapValues(\.firstMs) }

  /// When the last deletion ended.
  var endMs: Int64? { groups.values.map(\.lastMs).max() }

  func latest(of topic: TopicName) -> Int64? { groups[topic]?.firstMs }

  /// Takes each deletion once, oldest first. Returns when that of the whole topic began.
  @discardableResult
  mutating func add(_ log: TopicName, atMs: Int64) -> Int64 {
    var group = Group(firstMs: atMs, lastMs: atMs)
    if let known = groups.removeValue(forKey: log.partitionedTopic), let partition: Int = log.partition,
      !known.partitions.isEmpty, atMs &- known.lastMs <= Self.pauseMs
    {
      group = known
      if let earlierMs: Int64 = known.partitions[partition] {
        // These are two deletions, and each other partition belongs to the nearer one.
        group.partitions = known.partitions.filter { $0.value &- earlierMs > atMs &- $0.value }
        group.firstMs = group.partitions.values.min() ?? atMs
      }
    }
    (group.firstMs, group.lastMs) = (min(group.firstMs, atMs), atMs)
    if let partition: Int = log.partition { group.partitions[partition] = atMs }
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
