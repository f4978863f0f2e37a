import EventLoops

/// Bounds the streams that one link opens at a time. Each opening loads a topic in the destination, so thousands at once would
/// all time out and be retried together. Thread-safe.
final class StreamOpenings: Sendable {
  private struct State {
    var slots: FairSlots
    var waiters: [Int: @Sendable () -> Void] = [:]
  }

  private let state: NIOLockedValueBox<State>

  init(_ limits: FairSlots.Limits = FairSlots.Limits(total: 512, tenant: 384, namespace: 256)) {
    state = NIOLockedValueBox(State(slots: FairSlots(limits)))
  }

  /// Calls `open` on `loop`, at once if a slot is free. The slot is taken until `open` calls its argument.
  func admit(
    for owner: SlotOwner, on loop: any EventLoop, _ open: @escaping @Sendable (@escaping @Sendable () -> Void) -> Void
  ) {
    let free: Int? = state.withLockedValue { state in
      let ticket: Int = state.slots.request(for: owner)
      if state.slots.holds(ticket) { return ticket }
      state.waiters[ticket] = { loop.execute { open { self.end(ticket) } } }
      return nil
    }
    if let free { open { self.end(free) } }
  }

  private func end(_ ticket: Int) {
    let next: [@Sendable () -> Void] = state.withLockedValue { state in
      state.slots.end(ticket).compactMap { state.waiters.removeValue(forKey: $0) }
    }
    for start in next { start() }
  }
}
