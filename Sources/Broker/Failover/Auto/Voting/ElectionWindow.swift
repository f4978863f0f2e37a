/// Limits the election messages that one voter has not confirmed yet. A value without I/O.
///
/// What does not fit is dropped, not queued: the elector repeats what still matters. Plain renewals and grants have an
/// allowance of their own, so that news about many namespaces cannot cost the others their lease.
struct ElectionWindow: Sendable {
  static let mostPlainMessages: Int = 32
  static let mostMessages: Int = 64
  static let mostItems: Int = 2048

  private var plainMessages: Int = 0
  private var messages: Int = 0
  private var items: Int = 0

  /// Returns whether a message with that many items may be sent. If so, call ``finish(items:)`` later.
  mutating func begin(items count: Int) -> Bool {
    let hasRoom: Bool =
      count == 0 ? plainMessages < Self.mostPlainMessages : messages < Self.mostMessages && items < Self.mostItems
    if hasRoom { add(1, items: count) }
    return hasRoom
  }

  mutating func finish(items count: Int) { add(-1, items: count) }

  private mutating func add(_ sign: Int, items count: Int) {
    if count == 0 { plainMessages += sign } else { (messages, items) = (messages + sign, items + sign * count) }
  }
}
