import Bytes
import EventLoops
import Glibc
import MeshHealth

/// One changing line on standard error that shows what a long operation is doing, and for how long.
///
/// It appears only on a terminal, after the first second. ``Output`` erases it before it writes anything else.
/// A process has one such line, so code at any depth can update it. Updates without an operation have no effect.
package enum ProgressLine {
  private struct Operation {
    let start: ContinuousClock.Instant = .now
    var label: String
    var detail: String = ""
  }

  private struct State {
    var operation: Operation?
    var hasThread: Bool = false
    var isDrawn: Bool = false
    /// Other output, such as a prompt, has not ended its line.
    var isLineTaken: Bool = false
    /// A program that reads the output from a pipe needs a moment to print it.
    var quietUntil: ContinuousClock.Instant = .now

    mutating func erase() {
      if isDrawn { put("") }
      isDrawn = false
    }
  }

  private static let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  /// Whether standard error is a terminal that can redraw a line.
  package static let isAvailable: Bool =
    isatty(STDERR_FILENO) == 1 && getenv("TERM").map { String(cString: $0) } != "dumb"

  /// Shows `label` until ``end()``.
  /// - Parameter json: whether the command prints JSON. Nothing is shown then.
  package static func begin(_ label: String, json: Bool) {
    guard isAvailable, !json else { return }
    let hadThread: Bool = state.withLockedValue { state in
      defer { state.hasThread = true }
      state.operation = Operation(label: label)
      return state.hasThread
    }
    guard !hadThread else { return }
    // Not a timer of an event loop, because writing to a terminal can block.
    SystemThread {
      while true {
        usleep(200_000)
        draw()
      }
    }
  }

  /// Erases the line. `runAsRoot` calls it when a command returns or throws.
  static func end() {
    state.withLockedValue { state in
      state.erase()
      state.operation = nil
    }
  }

  /// Replaces the label, and removes the detail. The elapsed time keeps running.
  package static func step(_ label: String, _ detail: String = "") {
    state.withLockedValue { state in
      state.operation?.label = label
      state.operation?.detail = detail
    }
  }

  /// Replaces the detail after the label.
  package static func update(_ detail: String) { state.withLockedValue { $0.operation?.detail = detail } }

  /// Shows a count such as `3 of 12 regions` as the detail.
  package static func update(_ done: Int, of total: Int, _ noun: String) { update("\(done) of \(total) \(noun)") }

  /// Erases the line, and keeps it away while `write` runs.
  /// - Parameter endsLine: false keeps it away until later output has ended the line.
  static func hidden(endsLine: Bool = true, _ write: () -> Void) {
    guard isAvailable else { return write() }
    // The lock is not held during the write: a full pipe must not keep `LastWord` from printing.
    state.withLockedValue { state in
      state.erase()
      state.isLineTaken = true
    }
    write()
    state.withLockedValue { ($0.isLineTaken, $0.quietUntil) = (!endsLine, .now + .milliseconds(300)) }
  }

  private static func draw() {
    // A background job must not draw over the shell's prompt.
    guard [-1, 0, getpgrp()].contains(tcgetpgrp(STDERR_FILENO)) else { return }
    state.withLockedValue { state in
      guard let operation = state.operation, !state.isLineTaken, state.quietUntil <= .now else { return }
      let seconds: Int64 = (ContinuousClock.now - operation.start).components.seconds
      guard seconds >= 1 else { return }
      let elapsed: String = seconds < 60 ? "\(seconds)s" : Humanize.seconds(Double(seconds))
      let text: String = "[\(elapsed)] \(operation.label)" + (operation.detail.isEmpty ? "" : ": \(operation.detail)")
      // A line that wraps cannot be erased.
      put(Terminal.cut(text.printable, to: Terminal.size(of: STDERR_FILENO).columns - 1))
      state.isDrawn = true
    }
  }

  private static func put(_ text: String) { _ = Output.write("\r\(text)\u{1B}[K".utf8, to: STDERR_FILENO) }
}
