import Catalog
import Compaction
import EventLoops
import PulsarWire
import TopicLog
import Transactions

/// The part of a topic that keeps the backup's cursor. Used on the topic's loop.
package struct TopicBackup: Sendable {
  /// Every release reserves this prefix, so no subscription has the name.
  package static let cursorName: String = TopicLog.backupCursorName

  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  package var cursor: TopicCursor? {
    topic.log.hasBackupMark ? topic.log.cursors[Self.cursorName].flatMap { $0.isDurable ? $0 : nil } : nil
  }

  package var progress: BackupProgress? { cursor.map { BackupProgress($0.properties, position: $0.markDelete) } }

  /// Whether a backup still needs something of the topic.
  var hasUnsaved: Bool { cursor != nil && topic.log.stored.flatMap { BackupStanding($0) }?.isSaved == false }

  /// All changes are saved together, within `markDeleteInterval`.
  package func update(_ change: (inout BackupProgress) -> Void) {
    guard let cursor, var progress else { return }
    change(&progress)
    progress.write(into: &cursor.properties)
    cursor.acknowledgeCumulative(progress.position)
    // The pin keeps the history that a base has yet to copy.
    cursor.relay = progress.copy.map { CursorReplication(record: [0], pin: $0.after) }
  }

  // MARK: The policy

  var isConcerned: Bool { topic.sharedPolicies.value.common.isBackedUp || topic.log.hasBackupMark }

  /// Creates or deletes the cursor, as the policies say. Calls must not overlap.
  func followPolicy() async -> BrokerError? {
    guard topic.state != .closed else { return nil }
    do {
      if topic.sharedPolicies.value.common.isBackedUp {
        try await start()
      } else {
        if let cursor { try await topic.log.deleteCursor(cursor) }
        try await topic.log.saveBackupMark(false)
      }
      return nil
    } catch {
      return .notReady("Failed to save the backup cursor of topic \(topic.name): \(error)")
    }
  }

  private func start() async throws {
    let adoptedAtMs: Int64 = topic.progressCursor.properties[.adoptedAtMs] ?? 0
    if cursor == nil { try await createCursor(adoptedAtMs: adoptedAtMs) }
    update { progress in
      if progress.omitsUndecided { progress.interrupt(.abandonedDeletion) }
      if progress.adoptedAtMs != adoptedAtMs { progress.interrupt(.changedHistory) }
      (progress.omitsUndecided, progress.adoptedAtMs) = (false, adoptedAtMs)
    }
  }

  /// It starts at the end, because a base copies the history.
  private func createCursor(adoptedAtMs: Int64) async throws {
    try await topic.log.saveBackupMark(true)
    var progress = BackupProgress(id: Chance.number(in: 1...(1 << 53) - 1), position: decided.through)
    progress.adoptedAtMs = adoptedAtMs
    var properties: [String: Int64] = [:]
    progress.write(into: &properties)
    let cursor: TopicCursor = try await topic.log.openCursor(
      Self.cursorName, initial: .at(progress.position.successor), properties: properties)
    cursor.isActive = false
    if cursor.markDelete < topic.log.trimmedThrough { cursor.rewind(to: .earliest) }
  }

  /// A restore to a time before the first saved state of a subscription needs its start.
  func subscribed(_ new: TopicCursor) {
    guard cursor != nil, new.properties[.subscribedAtMs] == nil else { return }
    new.properties[.subscribedAtMs] = WallClock.nowMs()
    let inView: Position? = new.properties[.compactedLedger, .compactedEntry]
    new.properties[.subscribedAfterLedger, .subscribedAfterEntry] =
      inView.map { Position(ledgerID: $0.ledgerID, entryID: max(0, $0.entryID) - 1) } ?? new.markDelete
  }

  /// A recorded round has the subscription's resets up to that time.
  package func forgetResets(of subscription: String, throughMs: Int64?) {
    guard let saved: TopicCursor = topic.log.cursors[subscription], saved.properties[.resetAtMs] == throughMs else {
      return
    }
    saved.properties[.resetAfterLedger, .resetAfterEntry] = nil
  }

  // MARK: Transactions

  /// The last entry before any message, intent or marker of an undecided transaction, and the first such transaction.
  package var decided: (through: Position, next: (id: TransactionID, storedAtMs: Int64)?) {
    var first: (id: TransactionID, place: OpenPart.Place)?
    for (id, part) in topic.transactionDesk?.buffer.open ?? [:] {
      // Merged intents do not say where the first one is.
      guard let place = part.intents.isEmpty && part.marker == nil ? part.firstMessage : part.first else { continue }
      if place.position < first?.place.position ?? .latest { first = (id, place) }
    }
    guard let first else { return (topic.log.lastConfirmed, nil) }
    let through: Position = topic.log.position(before: first.place.position) ?? topic.log.trimmedThrough
    return (through, (first.id, first.place.storedAtMs))
  }

  // MARK: Deletion

  /// Sends the clients away and accepts no more entries. The log stays open until the topic is deleted or closed.
  package func seal() {
    topic.beginClosing(.subscriptionDeleted)
    topic.lifecycle.isSealed = true
  }
}
