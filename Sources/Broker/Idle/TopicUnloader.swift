import Catalog
import EventLoops
import Topics

/// Unloads topics without clients: after `topicIdleUnloadSeconds`, and sooner above `maxLoadedTopics`. Thread-safe.
final class TopicUnloader: Sendable {
  private typealias Candidate = (topic: Topic, idleSinceMs: Int64)

  /// No topic is unloaded sooner than this after its last use.
  private static let minimumIdleMs: Int64 = 1000

  /// How long a topic that waits for another region's stream to close counts as unloaded.
  private static let streamWaitMs: Int64 = 3000

  /// Concurrent closes. There are more than concurrent loads, so that unloading keeps up.
  private static let unloadingWidth: Int = 512

  private let context: BrokerContext
  private let directory: TopicDirectory
  private let indexer: IdleIndexer
  private let holder: TopicHolder

  init(context: BrokerContext, directory: TopicDirectory, indexer: IdleIndexer, holder: TopicHolder) {
    (self.context, self.directory) = (context, directory)
    (self.indexer, self.holder) = (indexer, holder)
  }

  var isAboveTopicLimit: Bool {
    context.configuration.maxLoadedTopics > 0 && directory.count > context.configuration.maxLoadedTopics
  }

  /// Runs until it is cancelled.
  func keepUnloading() async {
    var last: NIODeadline = .now()
    var pause: TimeAmount = .seconds(1)
    while !Task.isCancelled {
      await pauseUnlessCancelled(for: Duration(pause))
      pause = .seconds(1)
      let idleMs: Int64 = context.configuration.topicIdleUnloadTime.milliseconds
      guard isAboveTopicLimit || idleMs > 0 && .now() - last >= .milliseconds(idleMs / 10) else { continue }
      last = .now()
      // Clients keep loading topics during a long round, so the next one follows at once.
      if await unloadIdleTopics(idleMs: idleMs > 0 ? idleMs : .max) > 0 { pause = max(.zero, pause - (.now() - last)) }
    }
  }

  /// Returns the number of topics that were ready to be closed.
  private func unloadIdleTopics(idleMs: Int64) async -> Int {
    let nowMs: Int64 = WallClock.nowMs()
    // A tenth more than necessary, so that the next new topic does not start another round.
    let tenth: Int = context.configuration.maxLoadedTopics / 10
    var excess: Int = isAboveTopicLimit ? directory.count - context.configuration.maxLoadedTopics + tenth : 0
    let all: [Candidate] = await candidates(idleSinceMs: nowMs - (excess > 0 ? Self.minimumIdleMs : idleMs))
    let expired: Int = all.prefix { nowMs - $0.idleSinceMs >= idleMs }.count
    // If topics with clients fill the limit, the last ones used still stay: a short-lived producer would reload its topic.
    let end: Int = max(expired, all.count - tenth)
    return await withTaskGroup(of: Void.self) { tasks in
      var (next, started): (Int, Int) = (0, 0)
      while !Task.isCancelled {
        let count: Int = min(Self.unloadingWidth, end - next, max(excess, expired - next))
        guard count > 0 else { break }
        for (candidate, readiness) in await onLoops(
          of: all[next..<next + count], { $0.topic.usage.prepareUnloading(nowMs: nowMs) })
        {
          switch readiness {
          case .busy: break
          case .waiting(let sinceMs): if nowMs - sinceMs < Self.streamWaitMs { excess -= 1 }
          case .ready:
            if started >= Self.unloadingWidth { await tasks.next() }
            (started, excess) = (started + 1, excess - 1)
            tasks.addTask {
              await self.directory.remove(candidate.topic.name, unlessWantedAfterMs: candidate.idleSinceMs) {
                await self.indexer.close($0)
              }
            }
          }
        }
        next += count
      }
      return started
    }
  }

  /// Visits each loop once. On a busy broker, one visit per topic would be slower than clients load new topics.
  private func onLoops<Value: Sendable>(
    of candidates: some Sequence<Candidate>, _ body: @escaping @Sendable (Candidate) -> Value
  ) async -> [(Candidate, Value)] {
    var all: [(Candidate, Value)] = []
    let byLoop = Dictionary(grouping: candidates) { $0.topic.eventLoop.id }
    for loop in context.group.makeIterator() {
      guard let some = byLoop[loop.id] else { continue }
      all += await loop.perform { some.map { ($0, body($0)) } }
    }
    return all
  }

  /// The topics that have not been used since `limitMs`, least recently used first.
  private func candidates(idleSinceMs limitMs: Int64) async -> [Candidate] {
    let held: Set<TopicName> = holder.heldNames
    var unwanted: [Candidate] = directory.unwanted(sinceMs: limitMs)
    if !held.isEmpty { unwanted.removeAll { held.contains($0.topic.name) } }
    let all: [Candidate] = await onLoops(of: unwanted) { $0.topic.usage.idleSinceMs }.compactMap { candidate, usedMs in
      usedMs.map { (candidate.topic, max($0, candidate.idleSinceMs)) }
    }
    // Sorting indexes leaves the topics' memory untouched, except for ties.
    let times: [Int64] = all.map { $0.idleSinceMs }
    let order: [Int] = times.indices.filter { times[$0] <= limitMs }.sorted {
      times[$0] == times[$1] ? all[$0].topic.name < all[$1].topic.name : times[$0] < times[$1]
    }
    return order.map { all[$0] }
  }
}
