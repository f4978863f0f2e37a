import Catalog
import EventLoops
import Topics

/// Unloads topics without clients: after `topicIdleUnloadSeconds`, and sooner above `maxLoadedTopics`.
extension Broker {
  private typealias Candidate = (topic: Topic, idleSinceMs: Int64)

  /// No topic is unloaded sooner than this after its last use.
  private static let minimumIdleMs: Int64 = 1000
  /// How long a topic that waits for another region's stream to close counts as unloaded.
  private static let streamWaitMs: Int64 = 3000

  var isAboveTopicLimit: Bool { configuration.maxLoadedTopics > 0 && directory.count > configuration.maxLoadedTopics }

  /// Runs until it is cancelled.
  func keepUnloading() async {
    let idleMs: Int64 = configuration.topicIdleUnloadTime.milliseconds
    var last: NIODeadline = .now()
    while !Task.isCancelled {
      await pauseUnlessCancelled(for: .seconds(1))
      guard isAboveTopicLimit || idleMs > 0 && .now() - last >= .milliseconds(idleMs / 10) else { continue }
      last = .now()
      await unloadIdleTopics(idleMs: idleMs > 0 ? idleMs : .max)
    }
  }

  private func unloadIdleTopics(idleMs: Int64) async {
    let nowMs: Int64 = WallClock.nowMs()
    // A tenth more than necessary, so that the next new topic does not start another round.
    let target: Int = configuration.maxLoadedTopics - configuration.maxLoadedTopics / 10
    var excess: Int = isAboveTopicLimit ? directory.count - target : 0
    let candidates: [Candidate] = await candidates(idleSinceMs: nowMs - (excess > 0 ? Self.minimumIdleMs : idleMs))
    await withTaskGroup(of: Void.self) { tasks in
      var started: Int = 0
      for (topic, idleSinceMs) in candidates {
        guard !Task.isCancelled, excess > 0 || nowMs - idleSinceMs >= idleMs else { break }
        switch await topic.eventLoop.perform({ topic.prepareUnloading(nowMs: nowMs) }) {
        case .busy: break
        case .waiting(let sinceMs): if nowMs - sinceMs < Self.streamWaitMs { excess -= 1 }
        case .ready:
          if started >= 128 { await tasks.next() }
          (started, excess) = (started + 1, excess - 1)
          tasks.addTask {
            await self.directory.remove(topic.name, unlessWantedAfterMs: idleSinceMs) { await self.close($0) }
          }
        }
      }
    }
  }

  /// The topics that have not been used since `limitMs`, least recently used first.
  private func candidates(idleSinceMs limitMs: Int64) async -> [Candidate] {
    let held: Set<TopicName> = heldTopics.withLockedValue { $0.values.reduce(into: []) { $0.formUnion($1.names) } }
    let unwanted: [Candidate] = directory.unwanted(sinceMs: limitMs).filter { !held.contains($0.topic.name) }
    var all: [Candidate] = []
    for topics in Dictionary(grouping: unwanted, by: { $0.topic.eventLoop.id }).values {
      all += await topics[0].topic.eventLoop.perform {
        topics.compactMap { topic, wantedMs -> Candidate? in topic.idleSinceMs.map { (topic, max($0, wantedMs)) } }
      }
    }
    return all.filter { $0.idleSinceMs <= limitMs }.sorted {
      ($0.idleSinceMs, $0.topic.name) < ($1.idleSinceMs, $1.topic.name)
    }
  }
}
