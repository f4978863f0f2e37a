import Catalog
import EventLoops
import Topics

/// Unloads topics that have no clients, so that they hold no timer and no open ledger.
extension Broker {
  private static let unloadingInterval: Duration = .seconds(5)
  private static let unloadingWidth: Int = 32

  /// Runs until cancelled.
  func keepUnloading() async {
    while !Task.isCancelled {
      await pauseUnlessCancelled(for: Self.unloadingInterval)
      let names: [TopicName] = await topicsToUnload()
      await withTaskGroup(of: Void.self) { group in
        for (index, name) in names.enumerated() where !Task.isCancelled {
          if index >= Self.unloadingWidth { await group.next() }
          group.addTask {
            // A topic that was requested since the previous round gets another round, so no request is cut short.
            await self.directory.remove(name, unlessWanted: true) { await self.close($0) }
            self.directory.clearWanted(name)
          }
        }
      }
    }
  }

  /// The topics that have been idle for too long, and above the limit the least recently used ones.
  private func topicsToUnload() async -> [TopicName] {
    let loaded: [Topic] = directory.all.compactMap { if case .persistent(let topic) = $0 { topic } else { nil } }
    let nowMs: Int64 = WallClock.nowMs()
    var idle: [(name: TopicName, sinceMs: Int64)] = []
    for topics in Dictionary(grouping: loaded, by: \.eventLoop.id).values {
      // In slices, so that the loop keeps serving its clients.
      for start in stride(from: 0, to: topics.count, by: 1024) {
        idle += await topics[0].eventLoop.perform {
          topics[start...].prefix(1024).compactMap { topic in
            topic.unloadableSinceMs(nowMs: nowMs).map { (name: topic.name, sinceMs: $0) }
          }
        }
      }
    }
    let excess: Int = configuration.maxLoadedTopics > 0 ? max(0, loaded.count - configuration.maxLoadedTopics) : 0
    let limitMs: Int64 = configuration.topicIdleUnloadTime.milliseconds
    let expired: Int = limitMs > 0 ? idle.count { nowMs - $0.sinceMs >= limitMs } : 0
    guard max(excess, expired) > 0 else { return [] }
    return idle.sorted { ($0.sinceMs, $0.name) < ($1.sinceMs, $1.name) }.prefix(max(excess, expired)).map(\.name)
  }
}
