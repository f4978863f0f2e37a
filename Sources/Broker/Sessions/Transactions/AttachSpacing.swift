import EventLoops

/// Keeps the end of a connection apart from the moment at which Java attaches a transaction coordinator to it.
///
/// Java registers the coordinator on another thread than the one that reads the broker's confirmation. If the connection ends in
/// between, that coordinator never reconnects.
struct AttachSpacing: Sendable {
  enum Reply: Sendable {
    case attach
    /// A close, or a lookup's `ServiceNotReady`, at which Java closes the connection itself.
    case close
  }

  static let gap: TimeAmount = .seconds(1)

  private var lastAttach: NIODeadline?
  private var lastClose: NIODeadline?
  private var closeWaitsSince: NIODeadline?

  /// Returns the time at which to ask again, or nil if the reply goes out now. A close waits for at most two gaps.
  mutating func postpone(_ reply: Reply, at now: NIODeadline) -> NIODeadline? {
    switch reply {
    case .attach:
      if let lastClose, now < lastClose + Self.gap { return lastClose + Self.gap }
      // Java attaches again after each request that a coordinator refuses, which could hold a close for a whole outage.
      if let closeWaitsSince, now >= closeWaitsSince + Self.gap { return now + Self.gap }
      lastAttach = now
    case .close:
      if let lastAttach, now < lastAttach + Self.gap {
        closeWaitsSince = closeWaitsSince ?? now
        return lastAttach + Self.gap
      }
      (lastClose, closeWaitsSince) = (now, nil)
    }
    return nil
  }
}
