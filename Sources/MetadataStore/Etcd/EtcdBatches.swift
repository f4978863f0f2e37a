import EventLoops

/// Collects operations from all callers, and hands them to `send` as `BatchPace` decides. Thread-safe.
final class EtcdBatches<Operation: Sendable>: Sendable {
  private struct State {
    var pace: BatchPace
    var waiting: [Operation] = []
    /// When the earliest timer fires.
    var alarm: NIODeadline?
  }

  private let eventLoop: any EventLoop
  private let send: @Sendable ([Operation]) async -> Void
  private let state: NIOLockedValueBox<State>

  /// - Parameter send: answers the callers. It is never cancelled, and several calls can overlap.
  init(limit: Int, on eventLoop: any EventLoop, send: @escaping @Sendable ([Operation]) async -> Void) {
    self.eventLoop = eventLoop
    self.send = send
    state = NIOLockedValueBox(State(pace: BatchPace(limit: limit)))
  }

  func add(_ operation: Operation) {
    let needsLook: Bool = state.withLockedValue { state in
      state.waiting.append(operation)
      return state.waiting.count == 1 || state.waiting.count == state.pace.enough
    }
    if needsLook { eventLoop.execute { self.sendWhatIsDue() } }
  }

  private func sendWhatIsDue() {
    while let batch = takeBatch() {
      Task(on: eventLoop) {
        await self.send(batch)
        self.state.withLockedValue { $0.pace.end(count: batch.count, waiting: $0.waiting.count, now: .now()) }
        self.sendWhatIsDue()
      }
    }
  }

  /// If operations remain that are not due, a timer looks at them again.
  private func takeBatch() -> [Operation]? {
    let now: NIODeadline = .now()
    let (batch, timer): ([Operation]?, TimeAmount?) = state.withLockedValue { state in
      guard !state.waiting.isEmpty else { return (nil, nil) }
      if let delay = state.pace.delay(of: state.waiting.count, now: now) {
        if let alarm = state.alarm, alarm <= now + delay { return (nil, nil) }
        state.alarm = now + delay
        return (nil, delay)
      }
      let batch: [Operation] = Array(state.waiting.prefix(state.pace.limit))
      state.waiting.removeFirst(batch.count)
      state.pace.begin(now: now)
      return (batch, nil)
    }
    if let timer {
      _ = eventLoop.scheduleTask(in: timer) {
        self.state.withLockedValue { $0.alarm = nil }
        self.sendWhatIsDue()
      }
    }
    return batch
  }
}
