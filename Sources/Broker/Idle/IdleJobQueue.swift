import Catalog

/// The due topics of one job. The namespaces take turns, so that a large one delays no other.
struct IdleJobQueue: Sendable {
  private struct Pass {
    let namespace: NamespaceName
    var shards: ArraySlice<UInt8>
    var topics: ArraySlice<TopicName> = []
  }

  private var passes: [Pass] = []
  private var turn: Int = 0

  var isEmpty: Bool { passes.isEmpty }

  /// Begins a pass over the due shards of each namespace that has none in progress.
  mutating func add(_ due: [(namespace: NamespaceName, shard: UInt8)]) {
    var shards: [NamespaceName: ArraySlice<UInt8>] = [:]
    for (namespace, shard) in due { shards[namespace, default: []].append(shard) }
    for pass in passes { shards[pass.namespace] = nil }
    for (namespace, _) in due {
      if let own = shards.removeValue(forKey: namespace) { passes.append(Pass(namespace: namespace, shards: own)) }
    }
  }

  /// - Parameter admits: a namespace that it refuses misses its turn.
  /// - Parameter take: returns the due topics of a shard.
  mutating func next(admits: (NamespaceName) -> Bool, take: (NamespaceName, UInt8) -> [TopicName]) -> TopicName? {
    var refused: Int = 0
    while refused < passes.count {
      if turn >= passes.count { turn = 0 }
      guard admits(passes[turn].namespace) else {
        (turn, refused) = (turn + 1, refused + 1)
        continue
      }
      refused = 0
      if let topic = passes[turn].topics.popFirst() {
        turn += 1
        return topic
      }
      if let shard = passes[turn].shards.popFirst() {
        passes[turn].topics = take(passes[turn].namespace, shard)[...]
      } else {
        passes.swapAt(turn, passes.count - 1)
        passes.removeLast()
      }
    }
    return nil
  }
}
