import Statistics

/// Decides when a restore to the window's end has every message and acknowledgement from before a call.
package struct BackupWait: Sendable {
  private let first: BackupStatus
  /// The time that the window must reach, once that is known.
  package private(set) var targetMs: Int64?

  /// - Parameter first: the status at the time of the call.
  package init(since first: BackupStatus) { self.first = first }

  package mutating func isOver(at status: BackupStatus) -> Bool {
    // After a clock was set back, the window includes the time of the call, but not its messages.
    guard let endMs = status.windowEndMs, endMs >= first.asOfMs,
      status.series != first.series || endMs > first.windowEndMs ?? .min
    else { return false }
    // The broker that saved the change may have a faster clock than the one that answers.
    let changedMs: Int64 = min(status.lastChangeMs ?? status.asOfMs, status.asOfMs + BackupStatus.settlingMs)
    let neededMs: Int64 = targetMs ?? changedMs + BackupStatus.settlingMs
    targetMs = neededMs
    return endMs >= neededMs
  }

  package func isInHole(of status: BackupStatus) -> Bool {
    status.holes.contains { $0.fromMs < first.asOfMs && first.asOfMs < $0.untilMs ?? .max }
  }
}
