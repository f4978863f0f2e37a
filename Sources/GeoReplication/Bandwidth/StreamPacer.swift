import Catalog
import EventLoops

/// One stream's turns under the bandwidth limits of its link. Confined to the stream's loop.
final class StreamPacer: @unchecked Sendable {
  private enum Phase {
    case idle
    case waiting(PacerState.Ticket)
    /// The turn has come, and the stream has not collected it yet.
    case offered(PacerState.Ticket, bytes: Int)
    case sending(PacerState.Ticket, bytes: Int)
  }

  let namespace: NamespaceName
  let eventLoop: any EventLoop
  private let link: LinkPacer
  private let onTurn: () -> Void
  private var phase: Phase = .idle
  private var isTurnEmpty: Bool = false
  private var waitedUntil: NIODeadline?
  private var grantedAt: NIODeadline = .distantPast

  init(of link: LinkPacer, in namespace: NamespaceName, on eventLoop: any EventLoop, onTurn: @escaping () -> Void) {
    (self.link, self.namespace, self.eventLoop, self.onTurn) = (link, namespace, eventLoop, onTurn)
  }

  var isWaiting: Bool { if case .waiting = phase { true } else { false } }
  /// Whether ``spend(_:)`` has used up the turn.
  var isSpent: Bool { if case .sending(_, let bytes) = phase { bytes <= 0 } else { false } }
  /// Whether the stream has had to wait within the last second.
  var hasWaited: Bool { isWaiting || waitedUntil.map { NIODeadline.now() - $0 < .seconds(1) } == true }
  /// Whether the stream has had to wait within the last minute.
  var isThrottled: Bool { isWaiting || waitedUntil.map { NIODeadline.now() - $0 < .seconds(60) } == true }
  /// The limit that holds the stream back, if any.
  var reason: String? {
    guard hasWaited, let cause = link.cause(in: namespace) else { return nil }
    return cause == .link ? "bandwidth limit of the link" : "bandwidth limit of \(namespace)"
  }

  /// The bytes of the current turn; nil if the stream has to wait for one.
  func turn(backlog: Int) -> Int? {
    switch phase {
    case .waiting: return nil
    case .offered(let ticket, let bytes), .sending(let ticket, let bytes):
      // Turns that timed out during a stall would add up to a burst. Queueing again would lose the place in the budget.
      let isStale: Bool = NIODeadline.now() - grantedAt >= PacerState.turnTimeout
      let left: Int = isStale ? min(bytes, Int(PacerState.turnBytes.lowerBound)) : bytes
      phase = .sending(ticket, bytes: left)
      return left
    case .idle:
      let (ticket, bytes): (PacerState.Ticket, Int?) = link.request(
        backlog: backlog, keepsPlace: isTurnEmpty, for: self)
      phase = bytes.map { .sending(ticket, bytes: $0) } ?? .waiting(ticket)
      (isTurnEmpty, grantedAt) = (true, .now())
      return bytes
    }
  }

  /// For a stream that fills its turn message by message.
  func spend(_ spent: Int) {
    if case .sending(let ticket, let bytes) = phase { phase = .sending(ticket, bytes: bytes - spent) }
  }

  func wrote(wireBytes: Int) {
    isTurnEmpty = false
    let ticket: PacerState.Ticket? = if case .sending(let ticket, _) = phase { ticket } else { nil }
    link.wrote(wireBytes, in: namespace, during: ticket)
  }

  func endTurn() {
    if case .sending = phase { withdraw() }
  }

  /// Gives up the turn or the place in the queue.
  func withdraw() {
    switch phase {
    case .idle: return
    case .waiting(let ticket), .offered(let ticket, _), .sending(let ticket, _):
      phase = .idle
      link.end(ticket)
    }
  }

  /// Can be called from any thread.
  func wake(_ ticket: PacerState.Ticket, bytes: Int) {
    eventLoop.execute { [self] in
      guard case .waiting(ticket) = phase else { return }
      grantedAt = .now()
      (phase, waitedUntil) = (.offered(ticket, bytes: bytes), grantedAt)
      onTurn()
      if case .offered = phase { withdraw() }
    }
  }
}
