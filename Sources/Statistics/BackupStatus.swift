/// The state of one namespace's backup in one region. All times are by that region's clocks.
package struct BackupStatus: Codable, Hashable, Sendable {
  /// A period to which the namespace cannot be restored, because the backup skipped messages.
  package struct Hole: Codable, Hashable, Sendable {
    package var fromMs: Int64
    /// Nil until the next base is complete.
    package var untilMs: Int64?
    package var reason: String

    package init(fromMs: Int64, untilMs: Int64?, reason: String) {
      (self.fromMs, self.untilMs, self.reason) = (fromMs, untilMs, reason)
    }
  }

  /// A restore uses the subscriptions from this long before its time.
  package static let settlingMs: Int64 = 5000

  package var namespace: String
  /// The URL of the backup.
  package var to: String
  package var series: String
  package var keepMs: Int64
  /// The time between two rounds.
  package var intervalMs: Int64 = 30_000
  package var asOfMs: Int64
  /// When the series started.
  package var enabledAtMs: Int64
  /// The earliest restorable time; nil until the first base is complete.
  package var windowStartMs: Int64?
  /// The latest time that the store alone can restore; nil until the first base is complete.
  package var windowEndMs: Int64?
  /// Nothing has changed between the window's end and this time. An idle namespace rarely writes a manifest.
  package var unchangedThroughMs: Int64?
  /// The end of the last round that saved anything.
  package var lastChangeMs: Int64?
  /// Set while a base is being written.
  package var baseStartedAtMs: Int64?
  /// The data that brokers have not saved yet; nil if it is unknown.
  package var backlogBytes: Int64?
  /// Why the window does not advance.
  package var problem: String?
  /// What the last check found missing or damaged in the store.
  package var damage: String?
  /// Why the brokers failed to delete expired objects. The window is not affected.
  package var expiryProblem: String?
  /// The latest holes that have not expired, oldest first.
  package var holes: [Hole] = []

  package init(namespace: String, to: String, series: String, keepMs: Int64, asOfMs: Int64, enabledAtMs: Int64) {
    (self.namespace, self.to, self.series) = (namespace, to, series)
    (self.keepMs, self.asOfMs, self.enabledAtMs) = (keepMs, asOfMs, enabledAtMs)
  }

  /// How far back the changes go that the backup may lack; nil until the first base is complete.
  package var ageMs: Int64? {
    windowEndMs.map { max(0, max(0, asOfMs) - max(0, $0, unchangedThroughMs ?? 0)) }
  }
}
