import EventLoops
import Telemetry

/// Removes the ledgers that a log no longer needs, and deletes them. Confined to the log's loop.
final class LogTrimmer: @unchecked Sendable {
  private unowned let log: TopicLog
  /// While positive, the log is not trimmed.
  private var trimHolds: Int = 0
  /// Retention does not keep the ledgers up to this one.
  private var truncatedLedger: Int64 = -1
  private lazy var trimRounds: SerialRounds = SerialRounds(on: log.eventLoop) { [weak log] in
    try await log?.trimmer.trimNow()
  }

  init(log: TopicLog) { self.log = log }

  func hold() { trimHolds += 1 }
  func release() { trimHolds -= 1 }

  /// Returns after a round of trimming that began after this call.
  func trim() async throws { try await trimRounds.request() }

  /// Exempts from retention the closed ledgers that every durable cursor has passed by now.
  func truncate() {
    if let last: Int64 = passedLedgers(floor: nil).last { truncatedLedger = max(truncatedLedger, last) }
  }

  /// Finishes the deletions that a former owner began.
  func collectGarbage() async {
    await deleteCondemned()
    await log.logger.attempt("release offloaded ledgers") { try await log.record.releaseCondemnedCopies() }
  }

  /// Deletes a ledger that never got an entry.
  func discard(_ id: Int64) {
    log.record.condemn(id)
    log.spawn { await self.deleteCondemned() }
  }

  /// Trims in the background if there is something to trim.
  func trimSoon() {
    guard log.endReason == nil, !log.isClosing, !trimmable().isEmpty else { return }
    log.spawn {
      do {
        try await self.trimRounds.request()
      } catch {
        self.log.logger.warning(
          "failed to trim topic log; retrying later", metadata: ["topic": "\(self.log.name)", "error": "\(error)"])
      }
    }
  }

  private func trimmable() -> [Int64] {
    guard trimHolds == 0 else { return [] }
    let floor: Position = min(log.trimFloor ?? .latest, log.visibility?.firstUndecided ?? .latest)
    let due: [Int64] = passedLedgers(floor: floor, retention: log.configuration.retention)
    guard truncatedLedger >= 0 else { return due }
    let truncated: [Int64] = passedLedgers(floor: floor).filter { $0 <= truncatedLedger }
    return truncated.count > due.count ? truncated : due
  }

  private func passedLedgers(floor: Position?, retention: RetentionRules = RetentionRules(timeMs: 0, size: 0))
    -> [Int64]
  {
    var acknowledged = Position.latest
    for cursor in log.cursors.values where cursor.isDurable { acknowledged = min(acknowledged, cursor.safeMarkDelete) }
    return log.chain.trimmable(acknowledged: acknowledged, floor: floor, retention: retention, nowMs: WallClock.nowMs())
  }

  /// Checks, independently of ``trimmable()``, that no durable cursor would need an entry up to `last` after a crash.
  private func isUnneeded(through last: Position) -> Bool {
    log.cursors.values.allSatisfy { cursor in
      guard cursor.isDurable, let needed = log.chain.first(after: cursor.safeMarkDelete) else { return true }
      return log.require(
        .safeTrim, needed > last, "trimming through \(last) would delete \(needed), which \(cursor.name) needs")
    }
  }

  /// One round of trimming.
  private func trimNow() async throws {
    guard log.endReason == nil, !log.isClosing else { return }
    let ids = trimmable()
    if let last = ids.last.flatMap({ log.chain.segment($0)?.lastPosition }) {
      guard isUnneeded(through: last) else { return }
      for cursor in log.cursors.values where !cursor.isDurable { cursor.overtaken(through: last) }
      for id in ids { if let segment = log.chain.segment(id) { log.record.condemn(segment) } }
      log.chain.trim(ids)
      log.reader.forget(ids)
      log.record.views.trimmed(firstLedger: log.chain.segments.first?.ledgerID)
      // The record lets go of them before they vanish.
      try await log.record.save()
    }
    await deleteCondemned()
    try await log.record.releaseCondemnedCopies()
  }

  /// Deletes ledgers that left the log. Those that cannot be deleted now stay in the record and are tried again.
  func deleteCondemned() async {
    for id in log.record.condemned.sorted() {
      do {
        try await log.provider.delete(id)
        log.record.deleted(id)
      } catch {
        log.logger.warning(
          "failed to delete ledger; retrying later", metadata: ["ledger": "\(id)", "error": "\(error)"])
      }
    }
  }
}
