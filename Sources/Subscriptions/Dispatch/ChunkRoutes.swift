import Queues

/// Where the chunks of a message go if nothing is remembered of what was delivered: all to one consumer.
struct ChunkRoutes: Sendable {
  /// Messages whose last chunk did not come yet; the oldest are given up, as their producer may be gone.
  static let maximum = 1000

  private var consumers: [ChunkLanes.ID: ConsumerKey] = [:]
  private var order: Deque<ChunkLanes.ID> = []

  /// The consumer that has all chunks so far.
  func consumer(of message: ChunkLanes.ID) -> ConsumerKey? { consumers[message] }

  /// The next chunk goes to `consumer`; nil if there is none, or if it would be incomplete.
  mutating func set(_ message: ChunkLanes.ID, _ consumer: ConsumerKey?) {
    guard let consumer else {
      consumers[message] = nil
      return
    }
    guard consumers.updateValue(consumer, forKey: message) == nil else { return }
    order.append(message)
    if order.count > Self.maximum { consumers[order.removeFirst()] = nil }
  }
}
