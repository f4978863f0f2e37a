import Election

/// The latest messages that one voter has not confirmed. They also travel in the reply to its next message. A value without I/O.
///
/// A link can point at a lost broker or proxy for longer than a lease. The link in the other direction then carries both sides.
struct ElectionMailbox<Message: Sendable>: Sendable {
  static var capacity: Int { 32 }
  /// The elector has repeated by then what still matters.
  static var lifetime: Milliseconds { 3000 }

  private var waiting: [(number: Int, at: BootTime, message: Message)] = []
  private var count: Int = 0

  /// Returns the number for ``confirm(_:)``.
  mutating func add(_ message: Message, at now: BootTime) -> Int {
    count += 1
    if waiting.count == Self.capacity { waiting.removeFirst() }
    waiting.append((count, now, message))
    return count
  }

  mutating func confirm(_ number: Int) { waiting.removeAll { $0.number == number } }

  /// Oldest first. Each message is returned once.
  mutating func take(at now: BootTime) -> [Message] {
    exchange(&waiting, with: []).filter { now - $0.at < Self.lifetime }.map(\.message)
  }
}
