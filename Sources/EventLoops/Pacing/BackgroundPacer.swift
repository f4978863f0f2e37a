/// Keeps all background work of a broker within a ``BackgroundRate``, in pieces that are granted in the order of the requests.
/// Thread-safe. Without a limit, work takes no lock.
package final class BackgroundPacer: Sendable {
  private struct Waiter {
    let eventLoop: any EventLoop
    let grant: @Sendable (Int) -> Void
  }

  private struct State {
    var rate: BackgroundRate
    var pacer: BytePacer
    /// The next one is the last of `due`; `arrived` follows in order.
    var due: [Waiter] = []
    var arrived: [Waiter] = []
    var timer: NIODeadline?

    var next: Waiter? { due.last ?? arrived.first }

    mutating func removeNext() {
      if due.isEmpty { (due, arrived) = (arrived.reversed(), []) }
      due.removeLast()
    }

    mutating func takePiece(now: NIODeadline) -> Int? {
      guard now < rate.limitedUntil else { return 0 }
      guard pacer.busyUntil(now: now) == nil else { return nil }
      let piece: Int = min(max(1, rate.bytesPerSecond / BackgroundPacer.piecesPerSecond), 1 << 20)
      pacer.bytesPerSecond = rate.bytesPerSecond
      pacer.charge(piece, now: now)
      return piece
    }
  }

  private static let piecesPerSecond: Int = 64
  /// A larger publish is a matter of throughput, and its latency depends on its size.
  private static let largestSmallPublish: Int = 32 << 10
  private static let sampleInterval: TimeAmount = .milliseconds(1)

  /// A backlog up to this size is not worth a wait.
  package let negligibleBytes: Int
  private let state: NIOLockedValueBox<State>
  private let limitedUntil: ManagedAtomic<UInt64> = ManagedAtomic(0)
  private let nextSample: ManagedAtomic<UInt64> = ManagedAtomic(0)

  package init(minimumBytesPerSecond: Int) {
    let rate: BackgroundRate = BackgroundRate(minimum: minimumBytesPerSecond)
    negligibleBytes = min(rate.minimum / Self.piecesPerSecond / 2, 64 << 10)
    state = NIOLockedValueBox(State(rate: rate, pacer: BytePacer(bytesPerSecond: 0, longestCharge: .seconds(1))))
  }

  package func isLimiting(now: NIODeadline) -> Bool { now.uptimeNanoseconds < limitedUntil.load(ordering: .relaxed) }

  /// A client's publish of `bytes` was stored.
  package func published(_ bytes: Int, from start: NIODeadline, to end: NIODeadline) {
    // Samples are spaced by their start, because the publishes that a stall has delayed all end together.
    guard bytes <= Self.largestSmallPublish, start.uptimeNanoseconds >= nextSample.load(ordering: .relaxed) else {
      return
    }
    nextSample.store((start + Self.sampleInterval).uptimeNanoseconds, ordering: .relaxed)
    state.withLockedValue { state in
      state.rate.published(after: end - start, now: end)
      limitedUntil.store(state.rate.limitedUntil.uptimeNanoseconds, ordering: .relaxed)
    }
  }

  /// Returns the size of a piece, or nil if `grant` gets one later, on `eventLoop`. A size of 0 means that the limit has ended.
  func request(on eventLoop: any EventLoop, grant: @escaping @Sendable (Int) -> Void) -> Int? {
    let piece: Int? = state.withLockedValue { state in
      if state.next == nil, let piece = state.takePiece(now: .now()) { return piece }
      state.arrived.append(Waiter(eventLoop: eventLoop, grant: grant))
      return nil
    }
    if piece == nil { serve() }
    return piece
  }

  /// Corrects the charge for a piece by what was done with it.
  func settle(_ piece: Int, used: Int) {
    state.withLockedValue { state in
      if used > 0 { state.rate.worked(used, now: .now()) }
      state.pacer.correct(by: used - piece)
    }
    if used < piece { serve() }
  }

  private func serve(timer fired: NIODeadline? = nil) {
    let now: NIODeadline = .now()
    var granted: [(waiter: Waiter, piece: Int)] = []
    let timer: (eventLoop: any EventLoop, at: NIODeadline)? = state.withLockedValue { state in
      if state.timer == fired { state.timer = nil }
      while let waiter = state.next, let piece = state.takePiece(now: now) {
        state.removeNext()
        granted.append((waiter, piece))
      }
      guard let waiter = state.next else { return nil }
      let at: NIODeadline = min(state.pacer.busyUntil(now: now) ?? now, state.rate.limitedUntil)
      if let set = state.timer, set <= at { return nil }
      state.timer = at
      return (waiter.eventLoop, at)
    }
    for (waiter, piece) in granted { waiter.eventLoop.execute { waiter.grant(piece) } }
    if let timer { timer.eventLoop.scheduleTask(deadline: timer.at) { self.serve(timer: timer.at) } }
  }
}
