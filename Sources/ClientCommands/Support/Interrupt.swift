import Commands
import EventLoops
import Glibc
import Telemetry

/// Ctrl-C, SIGTERM and a closed terminal as a flag that a loop can wait on.
package final class Interrupt: Sendable {
  private struct State {
    var isSet = false
    var signal: CInt?
    var waiters: [UInt64: CheckedContinuation<Void, Never>] = [:]
    var nextWaiter: UInt64 = 0
  }

  private let state = NIOLockedValueBox(State())

  /// Takes the signals over for the rest of the process. SIGHUP counts as an interrupt, except under `nohup`.
  static func install() -> Interrupt { install(for: Signals.isIgnored(SIGHUP) ? [] : [SIGHUP]) }

  /// The same for a server. SIGHUP stops it only if it logs to a terminal, which has then been closed. Otherwise the signal
  /// comes from a tool such as logrotate, which expects the server to keep running.
  package static func installForServer() -> Interrupt {
    guard isatty(STDERR_FILENO) == 0 else { return install() }
    Signals.listen(to: [SIGHUP]) { _ in
      Logger(label: "meridian").info("ignoring SIGHUP; send SIGTERM to stop the server")
    }
    return install(for: [])
  }

  private static func install(for others: [CInt]) -> Interrupt {
    let interrupt = Interrupt()
    Signals.listen(to: [SIGINT, SIGTERM] + others) { interrupt.set(by: $0) }
    return interrupt
  }

  package var isSet: Bool { state.withLockedValue { $0.isSet } }

  /// SIGINT asks a server for a fast stop, which leaves its namespaces where they are.
  package var isFastStop: Bool { state.withLockedValue { $0.signal == SIGINT } }

  /// What tells a shell that a command was ended: 130 after Ctrl-C, 143 after SIGTERM; nil if there was no signal.
  var exitCode: ExitCode? { state.withLockedValue { $0.signal.map { ExitCode(128 + $0) } } }

  package func set(by signal: CInt? = nil) {
    let waiters = state.withLockedValue { state in
      state.isSet = true
      state.signal = state.signal ?? signal
      defer { state.waiters.removeAll() }
      return state.waiters.values.map { $0 }
    }
    for waiter in waiters { waiter.resume() }
  }

  /// Returns when the signal came or the time is over.
  /// - Parameter time: nil waits for ever.
  package func wait(atMost time: Duration? = nil) async {
    await withCheckedContinuation { continuation in
      let waiter: UInt64? = state.withLockedValue { state in
        guard !state.isSet else { return nil }
        defer { state.nextWaiter += 1 }
        state.waiters[state.nextWaiter] = continuation
        return state.nextWaiter
      }
      guard let waiter else { return continuation.resume() }
      guard let time else { return }
      MultiThreadedEventLoopGroup.singleton.next().scheduleTask(in: TimeAmount(time)) {
        self.state.withLockedValue { $0.waiters.removeValue(forKey: waiter) }?.resume()
      }
    }
  }
}
