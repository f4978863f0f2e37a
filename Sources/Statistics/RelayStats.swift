/// What a region forwards of one topic partition from one origin to one other region.
public struct RelayStats: Codable, Hashable, Sendable {
  /// What the relay is doing.
  public enum State: String, Codable, Hashable, Sendable {
    /// The destination has every message that this region could give it.
    case caughtUp
    /// The destination lacks messages, and may get them by another path.
    case standby
    /// The stream is open, and messages are waiting or in flight.
    case sending
    /// The next message cannot be sent; see ``RelayStats/reason``.
    case blocked
  }

  /// The region in which the messages were published.
  public var origin: String
  /// The destination.
  public var to: String
  /// What the relay is doing.
  public var state: State
  /// Why it is blocked, or why the last attempt failed; otherwise empty.
  public var reason: String
  /// The size of the log from the first entry that the destination may lack. It includes other origins' entries.
  public var backlogBytes: Int64
  /// Messages that the destination has confirmed since the topic was loaded.
  public var msgOutCount: Int64
  /// Their size.
  public var bytesOutCount: Int64

  /// Statistics of their parts.
  public init(
    origin: String, to: String, state: State, reason: String = "", backlogBytes: Int64 = 0, msgOutCount: Int64 = 0,
    bytesOutCount: Int64 = 0
  ) {
    (self.origin, self.to, self.state, self.reason) = (origin, to, state, reason)
    (self.backlogBytes, self.msgOutCount, self.bytesOutCount) = (backlogBytes, msgOutCount, bytesOutCount)
  }
}
