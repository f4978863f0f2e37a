/// The schedule of a broker's backups.
package struct BackupSettings: Sendable {
  /// The time from the start of one round to the start of the next (`backupIntervalSeconds`).
  package var interval: Duration

  package init(interval: Duration = .seconds(30)) { self.interval = interval }
}
