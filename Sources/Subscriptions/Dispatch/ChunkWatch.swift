import TopicLog

/// Notices the last chunk of a message going to a consumer that no longer has the first one.
///
/// Client libraries acknowledge the chunks of a message that stays incomplete for a minute, and then ignore the rest. Such an
/// acknowledgement can reach a broker that has never read the entry, so it cannot be refused.
struct ChunkWatch: Sendable {
  private static let maximumMessages: Int = 4096

  /// The first chunks of the messages whose last chunk has not been delivered.
  private var begun: [ChunkLanes.ID: Position] = [:]
  /// Those of them that no consumer has acknowledged individually. A cumulative acknowledgement is for another message.
  private var held: Set<Position> = []
  /// The last chunks of recent messages, because a producer without deduplication can store one twice.
  private var ended: [ChunkLanes.ID: Position] = [:]
  /// The subscription may have been moved into the middle of a message that was published until then.
  private var movedAtMs: Int64 = .min

  var isHolding: Bool { !held.isEmpty }

  /// The subscription was created, reset, or moved past messages without its consumers.
  mutating func moved(nowMs: Int64) {
    movedAtMs = nowMs
    ended = [:]
  }

  mutating func acknowledged(_ position: Position) { held.remove(position) }

  mutating func deliverFirst(_ position: Position, of message: ChunkLanes.ID, nowMs: Int64) {
    if begun.count >= Self.maximumMessages {
      (begun, held) = ([:], [])
      moved(nowMs: nowMs)
    }
    if let earlier = begun.updateValue(position, forKey: message) { held.remove(earlier) }
    held.insert(position)
  }

  /// Returns whether the consumer may be unable to assemble the message.
  mutating func deliverLast(_ position: Position, of message: ChunkLanes.ID, publishTimeMs: Int64) -> Bool {
    guard let first = begun.removeValue(forKey: message) else {
      return publishTimeMs > movedAtMs && (ended[message] ?? position) == position
    }
    if ended.count >= Self.maximumMessages { ended = [:] }
    ended[message] = position
    return held.remove(first) == nil
  }
}
