import Broker
import Catalog
import Compaction
import EventLoops
import Ledgers
import Ownership
import Telemetry
import TopicLog
import Topics

/// Moves the backup's cursors forward when they keep too much data on the bookies. It needs neither the store nor a leader.
struct BacklogRelief: Sendable {
  /// Skipping less would not help a disk.
  private static let smallestRelief: Int64 = 1 << 20

  let broker: Broker
  let namespace: NamespaceName
  private var topics: BackupTopics { BackupTopics(broker) }

  /// How much a stalled backup may keep: as much as still fits on the fullest bookie. Nil if no bookie reports its space.
  static func diskAllowance(of bookies: [BookieInfo]) -> Int64? {
    let serving: [BookieInfo] = bookies.filter { !$0.isDraining }
    let room: [Double] = serving.compactMap { bookie in
      guard let free = bookie.freeDiskBytes, let total = bookie.totalDiskBytes else { return nil }
      // The margin covers the time that trimming and garbage collection need.
      return Double(free) - Double(total) * (1.02 - (bookie.diskUsageLimit ?? 0.95))
    }
    return room.min().map { max(smallestRelief, Int64(min(max(0, $0), 1e18))) }
  }

  func othersBacklog() async -> Int64 {
    let answers: [Int64?] = await (broker.ownership?.others ?? []).concurrentMap { other in
      // A broker that does not answer counts as having no backlog.
      try? await withTimeout(.seconds(2), on: topics.group.next()) {
        try await broker.peers.ask(other, .backupBacklog(namespace: namespace)) as Int64
      }
    }
    return answers.reduce(0) { $0 + ($1 ?? 0) }
  }

  /// The saved entries that cannot be trimmed, because a base has not finished with the entries before them.
  func pinnedBytes() async -> Int64 {
    await topics.inspect(topics.present(in: namespace)) { (topic: Topic) -> Int64 in
      guard let progress: BackupProgress = topic.backup.progress, let copy = progress.copy else { return 0 }
      return topic.log.sizeInBytes(from: copy.through.successor)
        - topic.log.sizeInBytes(from: progress.position.successor)
    }.reduce(0, +)
  }

  /// Returns whether any topic has skipped.
  func skip(because reason: BackupProgress.Interruption) async -> Bool {
    let loaded: [Bool] = await topics.inspect(topics.present(in: namespace).sorted()) { Self.skip($0, because: reason) }
    let names: [TopicName] = topics.unloaded(in: namespace, limit: 1000) { standing, _ in
      standing.map { $0.backlogBytes > 0 || $0.isCopying } ?? false
    }.names
    let unloaded: [Bool] = await names.sorted().concurrentMap(atOnce: 16) { name in
      // A topic that fails to load is tried again at the next check.
      (try? await withTimeout(.seconds(10), on: topics.group.next()) { try await skip(name, because: reason) }) == true
    }
    return (loaded + unloaded).contains(true)
  }

  private func skip(_ name: TopicName, because reason: BackupProgress.Interruption) async throws -> Bool {
    guard let topic: Topic = try await topics.visit(name) else { return false }
    let hasSkipped: Bool = await topic.eventLoop.perform { Self.skip(topic, because: reason) }
    await topics.leave(name)
    return hasSkipped
  }

  /// The new position and its cause are saved together, and nothing is trimmed before that.
  private static func skip(_ topic: Topic, because reason: BackupProgress.Interruption) -> Bool {
    let end: Position = topic.backup.decided.through
    guard let progress = topic.backup.progress, progress.position < end || progress.copy != nil else { return false }
    topic.backup.update {
      $0.position = max($0.position, end)
      $0.interrupt(reason)
    }
    if reason == .diskSpace { topic.log.rollOver(ifAtLeast: smallestRelief) }
    return true
  }
}
