/// Whether a connection is read. Several things may forbid it at once, each for its own reason; it is read again when
/// none is left.
struct ReadGate: Hashable, Sendable {
  /// What forbids reading.
  struct Reasons: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    /// The other end does not take what it is sent: what it asks for would only pile up.
    static let unwritable = Reasons(rawValue: 1 << 0)
    /// Too much of what the connection published is on its way.
    static let publishes = Reasons(rawValue: 1 << 1)
    /// A large frame waits for its memory.
    static let memory: Reasons = Reasons(rawValue: 1 << 2)
    /// Too many of the connection's requests are being worked on.
    static let requests = Reasons(rawValue: 1 << 3)
    /// Too much waits in a topic's publish queue.
    static let topicRate = Reasons(rawValue: 1 << 4)
    /// The broker has taken all that its publish rate allows for now.
    static let brokerRate = Reasons(rawValue: 1 << 5)
    /// Topics have not done yet what the connection asked of them.
    static let topics = Reasons(rawValue: 1 << 6)
    /// Enough compressed frames were expanded in this turn of the loop.
    static let expansion: Reasons = Reasons(rawValue: 1 << 7)
  }

  private(set) var reasons: Reasons = []

  var isOpen: Bool { reasons.isEmpty }

  mutating func shut(_ reason: Reasons) { reasons.insert(reason) }

  mutating func open(_ reason: Reasons) { reasons.remove(reason) }
}
