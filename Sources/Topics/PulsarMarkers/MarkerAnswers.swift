import TopicLog

/// The snapshot requests of one Pulsar cluster that wait for their responses.
struct MarkerAnswers: Sendable {
  private struct Request: Hashable, Sendable {
    var id: String
    /// Tells the two rounds of a snapshot apart: they share the id, but not their entry.
    var fingerprint: Int
  }

  /// Pulsar asks at most twice per second, and abandons a snapshot after 30 seconds.
  static let capacity: Int = 64

  private var waiting: [(id: String, end: Position)] = []
  private var seen: [Int] = []

  /// Notes a request that arrived when the local log ended at `end`.
  mutating func requested(id: String, fingerprint: Int, end: Position) {
    // Pulsar would count the response to a resent request as that of its second round, and finish the snapshot too early.
    let hash = Request(id: id, fingerprint: fingerprint).hashValue
    guard !seen.contains(hash) else { return }
    seen = seen.suffix(Self.capacity - 1) + [hash]
    waiting = waiting.suffix(Self.capacity - 1) + [(id, end)]
  }

  /// Takes the responses that no longer overtake an entry. Having sent the entries is not enough: Pulsar can reject one
  /// and store what follows it.
  mutating func takeResponses(stored: Position) -> [SubscriptionMarker] {
    let due = waiting.prefix { $0.end <= stored }.map { SubscriptionMarker.response(id: $0.id, end: $0.end) }
    waiting.removeFirst(due.count)
    return due
  }

  /// The position that must be stored before the next response.
  var awaited: Position? { waiting.first?.end }
}
