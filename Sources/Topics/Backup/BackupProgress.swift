import TopicLog

/// How much of a topic its backup has. It is the position and the properties of the backup's cursor.
package struct BackupProgress: Equatable, Sendable {
  /// An unfinished copy of the topic's history.
  package struct Copy: Equatable, Sendable {
    package let base: Int64
    package var after: Position
    package let through: Position

    package init(base: Int64, after: Position, through: Position) {
      (self.base, self.after, self.through) = (base, after, through)
    }
  }

  /// Why the backup no longer matches the topic. The numbers are stored.
  package enum Interruption: Int64, Sendable {
    case backlogLimit = 1
    case diskSpace = 2
    case changedHistory = 3
    case abandonedDeletion = 4
  }

  /// Distinguishes a recreated topic from its predecessor.
  package let id: Int64
  /// The rounds have saved the entries through this one.
  package var position: Position
  /// A fingerprint of the series that `base` and `copy` belong to.
  package var series: Int64 = 0
  /// The last base that has all of the topic; 0 for none.
  package var base: Int64 = 0
  package var copy: Copy?
  /// The ``BackupStanding/digest(of:)`` of the last saved state; 0 if that is unknown.
  package var state: Int64 = 0
  /// A fingerprint of the last saved schemas.
  package var schemas: Int64 = 0
  /// Present until a manifest has recorded the hole.
  package var interruption: Interruption?
  /// Whether undecided transactions were left out, because the topic was about to be deleted.
  package var omitsUndecided: Bool = false
  /// The last adoption of ledgers that the backup accounts for.
  var adoptedAtMs: Int64 = 0

  package init(id: Int64, position: Position) { (self.id, self.position) = (id, position) }

  package init(_ properties: [String: Int64], position: Position) {
    self.init(id: properties[.backupID] ?? 0, position: position)
    (series, base) = (properties[.backupSeries] ?? 0, properties[.backupBase] ?? 0)
    (state, schemas) = (properties[.backupState] ?? 0, properties[.backupSchemas] ?? 0)
    interruption = properties[.backupInterruption].map { Interruption(rawValue: $0) ?? .changedHistory }
    (omitsUndecided, adoptedAtMs) = (properties[.backupOmission] != nil, properties[.adoptedAtMs] ?? 0)
    if let base = properties[.copyBase], let after = properties[.copyAfterLedger, .copyAfterEntry],
      let through = properties[.copyThroughLedger, .copyThroughEntry]
    {
      copy = Copy(base: base, after: after, through: through)
    }
  }

  /// Nil if the topic has no backup cursor.
  package init?(_ log: StoredLog) {
    guard let cursor = log.cursors[TopicBackup.cursorName] else { return nil }
    self.init(cursor.properties, position: cursor.markDelete)
  }

  package func write(into properties: inout [String: Int64]) {
    (properties[.backupID], properties[.backupSeries], properties[.backupBase]) = (id, series, base)
    (properties[.backupState], properties[.backupSchemas]) = (state, schemas)
    properties[.backupInterruption] = interruption?.rawValue
    properties[.backupOmission] = omitsUndecided ? 1 : nil
    properties[.adoptedAtMs] = adoptedAtMs == 0 ? nil : adoptedAtMs
    properties[.copyBase] = copy?.base
    properties[.copyAfterLedger, .copyAfterEntry] = copy?.after
    properties[.copyThroughLedger, .copyThroughEntry] = copy?.through
  }

  /// Only a new base makes the topic restorable again.
  package mutating func interrupt(_ reason: Interruption) { (interruption, base, copy) = (reason, 0, nil) }
}
