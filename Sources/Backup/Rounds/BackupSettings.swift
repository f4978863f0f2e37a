import EventLoops

/// The schedule of a broker's backups.
package struct BackupSettings: Sendable {
  /// The time from the start of one round to the start of the next (`backupIntervalSeconds`).
  package var interval: Duration

  package init(interval: Duration = .seconds(30)) { self.interval = interval }

  var intervalMs: Int64 { TimeAmount(interval).nanoseconds / 1_000_000 }
  /// How often a broker checks its limits, and whether it is the leader.
  var tick: Duration { min(interval, .seconds(1)) }
  /// For one small request. A directory has no timeout of its own.
  var requestTimeout: TimeAmount { TimeAmount(min(max(interval * 2, .seconds(10)), .seconds(60))) }
  /// For a broker's part of a round.
  var captureTimeout: TimeAmount { TimeAmount(interval * 8 + .seconds(60)) }
  /// How long a broker delays its answer to the leader while its part is unfinished.
  var pollTime: Duration { min(max(interval / 6, .milliseconds(400)), .seconds(5)) }
  /// The time between an idle namespace's manifests: an hour by default.
  var idleMs: Int64 { intervalMs * 120 }
  /// The time between checks of the stored objects: a day by default.
  var checkMs: Int64 { intervalMs * 2880 }
}
