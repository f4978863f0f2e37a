import Catalog
import EventLoops

/// Drives the ``PacerState`` of one link for streams on all event loops. Thread-safe.
final class LinkPacer: Sendable {
  private struct Shared {
    var state: PacerState = PacerState()
    var waiting: [PacerState.Ticket: StreamPacer] = [:]
    var timerLoop: (any EventLoop)?
    var timerDeadline: NIODeadline = .distantFuture
  }

  private let shared: NIOLockedValueBox<Shared> = NIOLockedValueBox(Shared())
  private let hasLimits: ManagedAtomic<Bool> = ManagedAtomic(false)

  /// Takes no lock on a link without limits.
  func limits(_ name: NamespaceName) -> Bool {
    hasLimits.load(ordering: .relaxed) && shared.withLockedValue { $0.state.rates.applies(to: name) }
  }

  func apply(_ rates: BandwidthRates) {
    shared.withLockedValue { shared in
      shared.state.apply(rates, now: .now())
      hasLimits.store(!rates.isUnlimited, ordering: .relaxed)
      armTimer(&shared)
    }
  }

  func takeDemand() -> [NamespaceName: BandwidthDemand] { shared.withLockedValue { $0.state.takeDemand(now: .now()) } }

  func cause(in name: NamespaceName) -> PacerState.Cause? { shared.withLockedValue { $0.state.cause(in: name) } }

  /// Returns no bytes if the stream has to wait. It is then woken when its turn comes.
  func request(backlog: Int, keepsPlace: Bool, for stream: StreamPacer) -> (ticket: PacerState.Ticket, bytes: Int?) {
    shared.withLockedValue { shared in
      let ticket: PacerState.Ticket = shared.state.request(
        backlog: backlog, in: stream.namespace, keepsPlace: keepsPlace)
      shared.timerLoop = stream.eventLoop
      let bytes: Int? = grantTurns(&shared, asking: ticket)
      if bytes == nil { shared.waiting[ticket] = stream }
      return (ticket, bytes)
    }
  }

  func wrote(_ bytes: Int, in name: NamespaceName, during ticket: PacerState.Ticket?) {
    guard hasLimits.load(ordering: .relaxed) else { return }
    shared.withLockedValue { $0.state.wrote(bytes, in: name, during: ticket, now: .now()) }
  }

  /// Leaves the next grant to the timer, so that a stream that asks again at once competes for it.
  func end(_ ticket: PacerState.Ticket) {
    shared.withLockedValue { shared in
      shared.waiting[ticket] = nil
      shared.state.end(ticket)
      armTimer(&shared)
    }
  }

  /// Returns the bytes that were granted to `asking`.
  private func grantTurns(_ shared: inout Shared, asking: PacerState.Ticket?) -> Int? {
    let now: NIODeadline = .now()
    var own: Int?
    while let (ticket, bytes) = shared.state.grantNext(now: now) {
      if ticket == asking { own = bytes }
      shared.waiting.removeValue(forKey: ticket)?.wake(ticket, bytes: bytes)
    }
    armTimer(&shared)
    return own
  }

  private func armTimer(_ shared: inout Shared) {
    let now: NIODeadline = .now()
    guard let deadline = shared.state.nextGrant(now: now), deadline < shared.timerDeadline else { return }
    shared.timerDeadline = deadline
    shared.timerLoop?.scheduleTask(in: deadline - now) { [self] in
      self.shared.withLockedValue { shared in
        guard shared.timerDeadline == deadline else { return }
        shared.timerDeadline = .distantFuture
        _ = grantTurns(&shared, asking: nil)
      }
    }
  }
}
