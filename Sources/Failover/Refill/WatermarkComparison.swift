import Catalog
import EventLoops

/// Finds the unloaded topics of a survivor in which the target of a failover lacks nothing, without loading them. A topic that
/// is idle in the survivor can still have messages that the target lacks, so their snapshots are compared.
struct WatermarkComparison: Sendable {
  let namespace: NamespaceName
  /// The lost regions.
  let origins: Set<String>
  let target: any FailoverSite
  /// The topics that have not been compared by then count as incomplete.
  var deadline: NIODeadline = .distantFuture

  func complete(_ topics: [TopicName], in survivor: (any FailoverSite)?) async -> Set<TopicName> {
    guard let survivor else { return [] }
    var complete: Set<TopicName> = []
    for start in stride(from: 0, to: topics.count, by: SavedWatermarks.topicsPerCall) {
      let now: NIODeadline = .now()
      guard now < deadline else { break }
      let limit: TimeAmount = min(deadline, now + .seconds(10)) - now
      let page: [TopicName] = Array(topics[start...].prefix(SavedWatermarks.topicsPerCall))
      let copies: [[SavedWatermarks]] = await [target, survivor].concurrentMap { site in
        // Without an answer, the topics are loaded.
        (try? await withTimeout(limit) { try await site.savedWatermarks(of: page, in: namespace) }) ?? []
      }
      guard copies.allSatisfy({ $0.count == page.count }) else { break }
      for (index, topic) in page.enumerated() where copies[0][index].covers(copies[1][index], of: origins) {
        complete.insert(topic)
      }
    }
    return complete
  }
}
