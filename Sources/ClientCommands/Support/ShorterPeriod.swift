import Commands
import EventLoops
import Glibc
import MeshHealth

/// Announces that a `--keep` period gets shorter. It waits instead of asking, because scripts can have a terminal too.
package struct ShorterPeriod: ParsableArguments {
  @Flag(help: "Do not wait ten seconds on a terminal before shortening the --keep time.") var yes: Bool = false

  package init() {}

  /// - Parameter loss: a sentence without its full stop.
  package func announce(fromMs: Int64, toMs: Int64, loss: String) async throws {
    let (old, new): (String, String) = (Humanize.seconds(Double(fromMs) / 1000), Humanize.seconds(Double(toMs) / 1000))
    Output.note("warning: this shortens --keep from \(old) to \(new). \(loss).\n")
    guard !yes, isatty(STDERR_FILENO) == 1 || isatty(STDIN_FILENO) == 1 else { return }
    ProgressLine.end()
    Output.note("Continuing in 10 seconds. Press Ctrl-C to change nothing.\n")
    try await pause(for: TimeAmount.seconds(10))
  }
}
