import Bytes

extension TopicLog {
  /// The durable cursor `name`; created at `initial`, with `properties`, if there is none. Durable when it returns.
  public func openCursor(
    _ name: String, initial: InitialPosition, properties: [String: Int64] = [:]
  ) async throws -> TopicCursor {
    try await openCursor(name, initial: initial, properties: properties, replication: nil)
  }

  /// - Parameter replication: saved with a cursor that is created.
  package func openCursor(
    _ name: String, initial: InitialPosition, properties: [String: Int64], replication: CursorReplication?
  ) async throws -> TopicCursor {
    try await registry.openCursor(name, initial: initial, properties: properties, replication: replication)
  }

  /// As ``openCursor(_:initial:properties:)``, for a cursor that its user opens at every load. In a new log, it may not be
  /// durable yet when this returns, but it is before the first entry is written.
  package func openCursorBeforeEntries(
    _ name: String, initial: InitialPosition, properties: [String: Int64]
  ) async throws -> TopicCursor {
    try await registry.openCursorBeforeEntries(name, initial: initial, properties: properties)
  }

  /// Whether the topic did not exist before this log was opened. It never changes afterwards.
  package var isNew: Bool { registry.isLogNew }

  /// Makes a cursor that lives in memory only, until `deleteCursor` or the end of the log. A cursor of the same name is
  /// replaced if it is not durable; if it is durable, the new one is not listed in `cursors`.
  public func makeNonDurableCursor(name: String, start: InitialPosition) -> TopicCursor {
    registry.makeNonDurableCursor(name: name, start: start)
  }

  /// Deletes the cursor `name` and its saved state. What only it held back can be trimmed afterwards.
  public func deleteCursor(_ name: String) async throws {
    try await registry.deleteCursor(name)
  }

  /// Deletes this cursor and its saved state; throws `noSuchCursor` if it was deleted before. Another one that has taken
  /// its name since is left alone. If it fails, the cursor is as it was.
  public func deleteCursor(_ cursor: TopicCursor) async throws {
    try await registry.deleteCursor(cursor)
  }

  /// Forgets a cursor that is not durable, at once. Another one that has taken its name since is left alone.
  public func dropCursor(_ cursor: TopicCursor) {
    registry.dropCursor(cursor)
  }
}
