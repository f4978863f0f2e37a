import EventLoops

/// The required feature that keeps a release without backups from taking the backup's cursor for a subscription.
extension TopicLog {
  package static let backupCursorName: String = "pulsar.replica.backup"

  /// On the loop.
  package var hasBackupMark: Bool { record.hasBackup }

  /// When the topic was created in this region. On the loop.
  package var createdAtMs: Int64 { record.createdAtMs }

  package func saveBackupMark(_ isNeeded: Bool) async throws {
    try await eventLoop.run {
      try requireOpen()
      record.hasBackup = isNeeded
      do { try await record.save() } catch {
        record.hasBackup = true
        throw error
      }
    }
  }
}
