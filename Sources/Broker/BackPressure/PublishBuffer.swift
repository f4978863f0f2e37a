import Topics
import EventLoops

/// The bytes of messages that are on their way from all connections of a broker to its bookies.
final class PublishBuffer: Sendable {
  /// Bytes; 0 for no limit.
  let limit: Int
  private let used = ManagedAtomic<Int>(0)

  /// For messages that wait in the topics' publish queues. They do not count against `limit`.
  let queueBudget: PublishQueueBudget

  init(limit: Int) {
    self.limit = max(0, limit)
    queueBudget = PublishQueueBudget(publishBufferSize: limit)
  }

  var bytes: Int { used.load(ordering: .relaxed) }
  var isFull: Bool { limit > 0 && bytes >= limit }

  /// What a connection may have in flight. It shrinks as the buffer fills, which leaves room for the next one. A connection
  /// with nothing in flight is always read.
  var allowance: Int { limit == 0 ? .max : max(1, (limit - bytes) / 2) }

  /// Counts bytes that came in, or with a negative `delta` that are settled.
  func change(by delta: Int) { used.wrappingIncrement(by: delta, ordering: .relaxed) }
}

/// What one connection published that its topics have not settled.
///
/// Confined to the session's loop, but outlives the session: what is under way when a connection ends still counts.
final class PendingPublishes: @unchecked Sendable {
  private(set) var count = 0
  private(set) var bytes = 0
  private let buffer: PublishBuffer
  private var reported = 0

  init(buffer: PublishBuffer) { self.buffer = buffer }

  func add(count sends: Int = 1, bytes more: Int) {
    count += sends
    bytes += more
  }

  /// Whether the connection has as much under way as it may.
  func isTooMuch(count most: Int, bytes limit: Int) -> Bool { count >= most || bytes >= min(limit, buffer.allowance) }

  /// Whether half of what the connection may have under way is free.
  func isHalfFree(count most: Int, bytes limit: Int) -> Bool {
    count <= most / 2 && bytes <= min(limit, buffer.allowance) / 2
  }

  func settle(_ replies: [PublishReply]) {
    for reply in replies {
      count -= reply.settled
      bytes -= reply.settledBytes
    }
    report()
  }

  /// Brings the broker's count up to date: once for what one read brought or settled.
  func report() {
    guard bytes != reported else { return }

    buffer.change(by: bytes - reported)
    reported = bytes
  }
}
