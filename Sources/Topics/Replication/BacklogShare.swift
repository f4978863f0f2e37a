import Catalog

/// The replication backlog of one namespace for one destination, on one or more brokers. Brokers exchange it as JSON.
package struct BacklogShare: Codable, Sendable, Equatable {
  package struct Route: Codable, Hashable, Sendable {
    package let namespace: NamespaceName
    package let destination: String

    package init(namespace: NamespaceName, destination: String) {
      (self.namespace, self.destination) = (namespace, destination)
    }
  }

  /// Topics whose backlogs differ by at most an eighth. Grouping keeps a share small however many topics there are.
  private struct Group: Codable, Sendable, Equatable {
    var topics: Double = 0
    var bytes: Double = 0
  }

  private var groups: [Int: Group] = [:]
  /// The age of the oldest unreplicated message.
  package private(set) var seconds: Double = 0
  /// False if topics or brokers are missing, so that the figures are lower bounds.
  package var isComplete: Bool = true

  package init() {}

  package var bytes: Double { groups.values.reduce(0) { $0 + $1.bytes } }

  package mutating func addTopic(bytes: Int64, seconds: Double) {
    self.seconds = max(self.seconds, seconds)
    guard bytes > 0 else { return }
    let size: Double = Double(bytes)
    let key: Int = size.exponent * 8 + Int(size.significand * 8)
    groups[key, default: Group()].topics += 1
    groups[key, default: Group()].bytes += size
  }

  package mutating func add(_ other: BacklogShare) {
    groups.merge(other.groups) { Group(topics: $0.topics + $1.topics, bytes: $0.bytes + $1.bytes) }
    seconds = max(seconds, other.seconds)
    isComplete = isComplete && other.isComplete
  }

  /// The bytes by which the topics exceed `topicLimit`.
  package func excess(over topicLimit: Int64) -> Double {
    groups.values.reduce(0) { $0 + max(0, $1.bytes - $1.topics * Double(topicLimit)) }
  }

  /// The size to which the largest backlogs must be cut so that `total` remains; nil if no more than that is stored.
  ///
  /// The result stays the same after some topics were cut, so brokers can act at different moments.
  package func topicLimit(forTotal total: Double) -> Int64? {
    var bytesLeft: Double = total
    var topicsLeft: Double = groups.values.reduce(0) { $0 + $1.topics }
    for (_, group) in groups.sorted(by: { $0.key < $1.key }) {
      let equalPart: Double = bytesLeft / topicsLeft
      if group.bytes > equalPart * group.topics { return Int64(exactly: equalPart.rounded(.down)) }
      bytesLeft -= group.bytes
      topicsLeft -= group.topics
    }
    return nil
  }
}
