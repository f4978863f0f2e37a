import Queues
import Telemetry
import TopicLog

/// Checks the invariants of one stream, independently of the state machine that chooses its entries.
///
/// Each check returns the violation, or nil. Whatever a remote region claims counts as confirmed here: a false claim is an error of
/// its stream, and must not fence the topic.
struct ReplicationAudit: Sendable {
  struct Violation: Sendable, Equatable {
    var invariant: Invariant
    var detail: String
  }

  /// In the origin's log, as receipts identify entries.
  private var unconfirmed: Deque<Position> = []
  /// The same entries in a relay's log. Empty at the origin.
  private var relayed: Deque<Position> = []
  private var lastSent: Position = .earliest

  /// In the local log.
  var firstUnconfirmed: Position? { relayed.first ?? unconfirmed.first }

  /// A stream starts after the remote's watermark.
  mutating func opened(watermark: Position?) { lastSent = watermark ?? .earliest }

  /// The origin's entry `position` is about to be sent. A relay stores it at `local`.
  mutating func sending(_ position: Position, relayedFrom local: Position? = nil, isPermitted: Bool) -> Violation? {
    guard isPermitted else {
      return Violation(
        invariant: .permittedRegion,
        detail: "entry \(position) from another region was about to be forwarded without permission")
    }
    guard position > lastSent else {
      return Violation(invariant: .order, detail: "entry \(position) was about to be sent after \(lastSent)")
    }
    lastSent = position
    unconfirmed.append(position)
    if let local { relayed.append(local) }
    return nil
  }

  mutating func confirmed(through watermark: Position) {
    while let first = unconfirmed.first, first <= watermark {
      _ = unconfirmed.popFirst()
      if !relayed.isEmpty { _ = relayed.popFirst() }
    }
  }

  /// The sender is about to release the local log up to `position`.
  func movingCursor(to position: Position) -> Violation? {
    guard let first = firstUnconfirmed, first <= position else { return nil }
    return Violation(
      invariant: .exactlyOnce,
      detail: "the cursor was about to move to \(position), but entry \(first) is not confirmed")
  }
}
