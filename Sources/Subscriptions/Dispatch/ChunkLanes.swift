import TopicLog

/// Keeps the chunks of each large message together: a client can only put a message together whose chunks all come to
/// it, from the first on.
///
/// Knows the chunks that are with a consumer or wait to be read again; a message is forgotten with the last of them.
package struct ChunkLanes: Sendable {
  /// Names a chunked message; chunks with the same one belong together.
  package typealias ID = Int

  /// Who may have a chunk.
  enum Turn: Equatable, Sendable {
    case anybody
    /// The consumer that has those before it.
    case only(ConsumerKey)
    /// An earlier chunk waits, and goes first.
    case wait
  }

  private struct Lane {
    var consumer: ConsumerKey
    var held: Set<Position> = []
    /// Sorted.
    var waiting: [Position] = []
    /// Whether the last chunk was seen.
    var isEnded = false
  }

  private var lanes: [ID: Lane] = [:]
  private var messages: [Position: ID] = [:]

  package var isEmpty: Bool { lanes.isEmpty }

  func turn(of position: Position, in message: ID) -> Turn {
    guard let lane = lanes[message] else { return .anybody }
    if let first = lane.waiting.first, first < position { return .wait }
    return lane.held.isEmpty ? .anybody : .only(lane.consumer)
  }

  /// The consumer that must get what waits at `position`; nil if there is no such restriction.
  func holder(of position: Position) -> ConsumerKey? {
    guard !lanes.isEmpty, let message = messages[position], let lane = lanes[message], !lane.held.isEmpty else {
      return nil
    }
    return lane.consumer
  }

  /// Whether a consumer has a part of a message and lacks the rest.
  func isIncomplete(at consumer: ConsumerKey) -> Bool {
    !lanes.isEmpty
      && lanes.values.contains {
        $0.consumer == consumer && !$0.held.isEmpty && (!$0.isEnded || !$0.waiting.isEmpty)
      }
  }

  /// Whether an earlier chunk waits that is not among `others`: reading what waits at `position` would be in vain.
  func isBlocked(_ position: Position, without others: [Position]) -> Bool {
    guard !lanes.isEmpty, let message = messages[position], let first = lanes[message]?.waiting.first else {
      return false
    }
    return first < position && !others.contains(first)
  }

  /// `positions`, and all else that their consumer has of the same messages: part of a message is of no use.
  func completing(_ positions: [Position]) -> [Position] {
    guard !lanes.isEmpty else { return positions }
    var all = positions
    var seen: Set<ID> = []
    for position in positions {
      guard let message = messages[position], seen.insert(message).inserted, let lane = lanes[message] else { continue }
      all.append(contentsOf: lane.held.subtracting(positions))
    }
    return all
  }

  mutating func delivered(_ position: Position, of message: ID, to consumer: ConsumerKey, isLast: Bool) {
    forget(position)
    messages[position] = message
    lanes[message, default: Lane(consumer: consumer)].consumer = consumer
    lanes[message]?.held.insert(position)
    if isLast { lanes[message]?.isEnded = true }
  }

  /// The chunk could not go anywhere yet, and will be read again.
  mutating func waits(_ position: Position, of message: ID) {
    forget(position)
    messages[position] = message
    var lane = lanes[message] ?? Lane(consumer: -1)
    lane.waiting.insert(position, at: lane.waiting.firstIndex { $0 > position } ?? lane.waiting.endIndex)
    lanes[message] = lane
  }

  /// The consumer does not have the entry any more, which may be a chunk: it will be read again.
  mutating func returned(_ position: Position) {
    if !lanes.isEmpty, let message = messages[position] { waits(position, of: message) }
  }

  /// The entry, which may be a chunk, is acknowledged or gone.
  package mutating func forget(_ position: Position) {
    guard !lanes.isEmpty, let message = messages.removeValue(forKey: position) else { return }
    lanes[message]?.held.remove(position)
    lanes[message]?.waiting.removeAll { $0 == position }
    if let lane = lanes[message], lane.held.isEmpty, lane.waiting.isEmpty { lanes[message] = nil }
  }

  mutating func forgetThrough(_ position: Position) {
    for key in messages.keys where key <= position { forget(key) }
  }

  package mutating func removeAll() {
    lanes.removeAll()
    messages.removeAll()
  }
}
