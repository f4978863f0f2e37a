import Topics
import Queues

/// Messages that wait for a moment until they can go to another region. What does not fit is dropped and counted: the newest,
/// so that what arrives there is in order.
struct ForwardQueue {
  /// Bytes that may wait.
  let limit: Int
  private var waiting: Deque<ForwardedMessage> = []
  private(set) var bytes = 0
  /// Messages that were dropped.
  private(set) var dropped = 0

  init(limit: Int) { self.limit = limit }

  var first: ForwardedMessage? { waiting.first }

  /// Adds an entry, or drops it.
  mutating func append(_ message: ForwardedMessage) {
    let size = message.body.readableBytes
    guard bytes + size <= limit || waiting.isEmpty else { return drop(message) }
    waiting.append(message)
    bytes += size
  }

  /// Takes the first one out: it went.
  @discardableResult
  mutating func removeFirst() -> ForwardedMessage? {
    guard let message = waiting.popFirst() else { return nil }
    bytes -= message.body.readableBytes
    return message
  }

  /// Counts one that cannot go.
  mutating func drop(_ message: ForwardedMessage) { dropped += message.messages }

  /// Drops all that wait.
  mutating func dropAll() {
    while let message = removeFirst() { drop(message) }
  }
}
