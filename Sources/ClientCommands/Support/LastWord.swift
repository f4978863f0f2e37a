import EventLoops
import Glibc

/// Ends a client's command within a second of Ctrl-C or SIGTERM, whatever it waits for, and says what it has done.
package final class LastWord: Sendable {
  private struct State {
    /// nil: the command says it by itself.
    var text: (@Sendable () -> String)?
    var isConnecting = false
    var isSaid = false
  }

  /// For what has to be said, and for output that somebody still takes.
  private static let timeToWrite = TimeAmount.milliseconds(200)

  private let state: NIOLockedValueBox<State>
  private let loop: any EventLoop

  /// - Parameters:
  ///   - grace: time in which the command may end by itself.
  ///   - text: what it has done so far; asked on any thread.
  package init(grace: TimeAmount = .milliseconds(600), _ text: @escaping @Sendable () -> String) {
    state = NIOLockedValueBox(State(text: text))
    loop = MultiThreadedEventLoopGroup.singleton.next()
    Signals.listen(to: [SIGINT, SIGTERM], on: loop) { [self] signal in
      // Who has reached nobody has nothing to bring to its end.
      let isConnecting = state.withLockedValue { $0.isConnecting }
      loop.scheduleTask(in: isConnecting ? .zero : grace) { self.say(signal) }
    }
  }

  /// Waits for a server's first answer, and says so after a second.
  func connecting<Result: Sendable>(
    to address: String, _ body: () async throws -> Result
  ) async rethrows -> Result {
    state.withLockedValue { $0.isConnecting = true }
    let notice = loop.scheduleTask(in: .seconds(1)) { Output.note("connecting to \(address): no response yet\n") }
    defer {
      notice.cancel()
      state.withLockedValue { $0.isConnecting = false }
    }
    return try await body()
  }

  /// The command has come to its end, and says by itself what it has done.
  package func leaveToCommand() {
    let isSaid = state.withLockedValue { state in
      state.text = nil
      return state.isSaid
    }
    // The process is ending, and two must not say it.
    while isSaid { sleep(1) }
  }

  private func say(_ signal: CInt) {
    let (isFirst, text) = state.withLockedValue { state in
      defer { state.isSaid = true }
      return (!state.isSaid, state.text)
    }
    guard isFirst else { return }
    // Whoever reads the output may have stopped, so another thread writes.
    SystemThread {
      ProgressLine.end()
      if let text { Output.note(text() + "\n") }
      fflush(nil)
      _exit(128 + signal)
    }
    loop.scheduleTask(in: Self.timeToWrite) { _exit(128 + signal) }
  }
}
