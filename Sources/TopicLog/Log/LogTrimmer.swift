import EventLoops
import Telemetry

/// Removes the ledgers that a log no longer needs, and deletes them. Confined to the log's loop.
final class LogTrimmer: @unchecked Sendable {
  private unowned let log: TopicLog
  /// While positive, the log is not trimmed.
  private var trimHolds: Int = 0
  private var isDelayUnsaved: Bool = false
  private(set) var isUndoUnsaved: Bool = false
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
    let passed: [Int64] = log.chain.trimmable(
      acknowledged: acknowledged(ignoring: nil), floor: nil, retention: .nothing, nowMs: WallClock.nowMs())
    guard let last: Int64 = passed.last else { return }
    let isProtected: Bool = log.configuration.protectionMs != nil
    log.record.trimDelay.truncate(through: last, inEpoch: isProtected ? log.failoverEpoch?().number : nil)
    if isProtected { isDelayUnsaved = true }
  }

  /// Cancels a truncation that protection has delayed.
  func undoTruncation() {
    guard log.record.trimDelay.hasMarks, log.record.trimDelay.truncatedLedger >= 0 else { return }
    log.record.trimDelay.cancelTruncation()
    (isDelayUnsaved, isUndoUnsaved) = (true, true)
  }

  func saveUndo() async throws {
    try await saveRecord()
    isUndoUnsaved = false
  }

  /// A cursor or a policy may need protected ledgers again.
  func reviewDelay() {
    if log.record.trimDelay.hasMarks { trimSoon() }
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
    guard log.endReason == nil, !log.isClosing else { return }
    updateDelay()
    guard isDelayUnsaved || !trimmable().isEmpty else { return }
    log.spawn {
      do {
        try await self.trimRounds.request()
      } catch {
        self.log.logger.warning(
          "failed to trim topic log; retrying later", metadata: ["topic": "\(self.log.name)", "error": "\(error)"])
      }
    }
  }

  /// A region that was down or cut off may not know yet of a failover that cancels the truncation.
  private var isTruncationUnconfirmed: Bool {
    guard let epoch: Int64 = log.record.trimDelay.truncationEpoch else { return false }
    return log.failoverEpoch?() != FailoverEpoch(number: epoch, isCurrent: true)
  }

  private func trimmable() -> [Int64] {
    guard trimHolds == 0, !log.configuration.isTrimmingSuspended else { return [] }
    let floor: Position = min(log.trimFloor ?? .latest, log.visibility?.firstUndecided ?? .latest)
    var delay: TrimDelay = log.record.trimDelay
    if isTruncationUnconfirmed { delay.cancelTruncation() }
    guard let keepMs: Int64 = log.configuration.protectionMs else { return released(by: delay, floor: floor) }
    let last: Int64 = delay.lastExpired(keepMs: keepMs, nowMs: WallClock.nowMs())
    return released(by: delay, floor: floor).filter { $0 <= last }
  }

  private func released(by delay: TrimDelay, floor: Position?, ignoring ignored: String? = nil) -> [Int64] {
    delay.released(
      in: log.chain, acknowledged: acknowledged(ignoring: ignored), floor: floor,
      retention: log.configuration.retention,
      nowMs: WallClock.nowMs())
  }

  private func acknowledged(ignoring ignored: String?) -> Position {
    var position: Position = .latest
    for cursor in log.cursors.values where cursor.isDurable && cursor.name != ignored {
      position = min(position, cursor.safeMarkDelete)
    }
    return position
  }

  /// Holds, floors and the bases of a backup do not restart a delay: they recur, so it might never end.
  private func updateDelay() {
    // After a failover, the operator undoes a truncation in another region, and nothing carries that here.
    if let epoch: Int64 = log.record.trimDelay.truncationEpoch, let now = log.failoverEpoch?(), now.number != epoch {
      log.logger.warning("cancelled a waiting truncation after a failover", metadata: ["topic": "\(log.name)"])
      log.record.trimDelay.cancelTruncation()
      isDelayUnsaved = true
    }
    if log.configuration.protectionMs != nil {
      // A cancelled truncation changes which ledgers are released.
      while true {
        let ids: [Int64] = released(by: log.record.trimDelay, floor: nil, ignoring: TopicLog.backupCursorName)
        guard log.record.trimDelay.observe(released: ids, nowMs: WallClock.nowMs()) else { return }
        isDelayUnsaved = true
      }
    } else if log.record.trimDelay.hasMarks, !isTruncationUnconfirmed {
      log.record.trimDelay.dropMarks()
      isDelayUnsaved = true
    }
  }

  private func saveRecord() async throws {
    let wasUnsaved: Bool = exchange(&isDelayUnsaved, with: false)
    do { try await log.record.save() } catch {
      if wasUnsaved { isDelayUnsaved = true }
      throw error
    }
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
    updateDelay()
    let ids = trimmable()
    if let last = ids.last.flatMap({ log.chain.segment($0)?.lastPosition }) {
      guard isUnneeded(through: last) else { return }
      for cursor in log.cursors.values where !cursor.isDurable { cursor.overtaken(through: last) }
      for id in ids { if let segment = log.chain.segment(id) { log.record.condemn(segment) } }
      log.chain.trim(ids)
      log.reader.forget(ids)
      log.record.views.trimmed(firstLedger: log.chain.segments.first?.ledgerID)
      updateDelay()
      // The record lets go of them before they vanish.
      try await saveRecord()
    } else if isDelayUnsaved {
      try await saveRecord()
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
