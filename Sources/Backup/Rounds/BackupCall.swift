import Catalog

/// What one broker's backup service asks of another's. The names are on the wire: keep them.
enum BackupCall: Codable, Sendable {
  /// Starts the broker's part of a round, or asks again for its report.
  /// - Parameter recorded: repeats the last `commit`, which may have been lost.
  case capture(order: CaptureOrder, recorded: UInt64?)
  /// A recorded manifest lists the packs of a report.
  case commit(namespace: NamespaceName, ticket: UInt64)
  /// Reads a pack that the caller has written, which needs the same store and the same key.
  case probe(policy: BackupPolicy, pack: PackReference)
  /// For the leader.
  case round(namespace: NamespaceName)
}

struct BackupAnswer: Codable, Sendable {
  /// Nil while the broker is still capturing.
  var report: CaptureReport?
  /// Identifies the report. The broker draws it, because a repeated order can give another report.
  var ticket: UInt64?
  /// The key that the broker encrypts with.
  var keyID: String?
  var failure: String?
}
