import Failover
import MeshHealth

/// Shows the progress of a refill on standard error: one changing line on a terminal, and otherwise a line every five seconds.
struct RefillMeter: Sendable {
  private var phase: RefillCoordinator.Progress.Phase?
  /// The remaining bytes over the last half minute.
  private var samples: [(at: ContinuousClock.Instant, bytes: Int64)] = []
  private var loggedAt: ContinuousClock.Instant = .now
  private var reported: [String] = []

  mutating func show(_ progress: RefillCoordinator.Progress) {
    let (now, isNew): (ContinuousClock.Instant, Bool) = (.now, progress.phase != phase)
    samples.removeAll { isNew || now - $0.at > .seconds(30) || $0.bytes < progress.remainingBytes }
    samples.append((now, progress.remainingBytes))
    let isDue: Bool = !isNew && now - loggedAt >= .seconds(5)
    phase = progress.phase
    if isNew || isDue { loggedAt = now }
    // A stream that was refused a moment ago is not worth a line.
    if isDue, progress.problems != reported {
      reported = progress.problems
      for problem in reported { Output.note("Waiting for \(problem)\n") }
    }
    if ProgressLine.isAvailable { return ProgressLine.step(line(progress)) }
    if isNew || isDue || progress.remainingTopics == 0 { Output.note(line(progress) + "\n") }
  }

  private func line(_ progress: RefillCoordinator.Progress) -> String {
    let label: String =
      switch progress.phase {
      case .reading: "Reading the sources"
      case .draining: "Draining the old copy"
      case .history: "Restoring history"
      case .messages: "Catching up"
      }
    let count: String = "\(label): \(progress.topics - progress.remainingTopics) of \(progress.topics) topics"
    guard progress.remainingBytes > 0 else { return count }
    let left: String = "\(count), \(Humanize.bytes(Double(progress.remainingBytes))) left"
    guard let first = samples.first, let last = samples.last, last.at - first.at >= .seconds(1),
      first.bytes > last.bytes
    else { return "\(left), ETA unknown" }
    let rate: Double = (Double(first.bytes) - Double(last.bytes)) / (last.at - first.at).inSeconds
    return "\(left), \(Humanize.bytes(rate))/s, ETA \(Humanize.seconds(min(1e9, Double(last.bytes) / rate)))"
  }
}
