import EventLoops
import Ledgers
import MetadataStore
import Telemetry

extension TopicLog {
  /// Ends the topic for good: later appends fail with `.terminated`. Appends under way are waited for.
  /// Returns the topic's last position.
  public func terminate() async throws -> Position {
    try await eventLoop.run {
      try requireOpen()
      if let terminatedAt = record.terminatedAt { return terminatedAt }
      roller.refuse(.terminated(topic: name))
      await roller.drained()
      if let endReason { throw endReason }
      try await roller.closeWriters()
      record.terminatedAt = chain.lastConfirmed
      do {
        try await record.save()
      } catch {
        // Closing the log writes the record again: it must not say what nobody was told.
        record.terminatedAt = nil
        throw error
      }
      return chain.lastConfirmed
    }
  }

  /// Lets a terminated log accept appends again. From then on, the caller must keep clients' messages out. On the loop.
  package func resumeAfterTermination() { if !isClosing { roller.resumeAfterTermination() } }

  /// Closes the log: refuses appends, waits for those under way (`closeTimeout`), saves every cursor and the record.
  /// Nothing is lost if it is not called, or fails half way: the next owner then recovers the log. Never throws for a log
  /// that has ended already.
  public func close() async throws {
    try await eventLoop.run {
      guard endReason == nil, !isClosing else { return }
      isClosing = true
      roller.refuse(.closed(topic: name))
      stopMaintenance()
      let limit = eventLoop.scheduleTask(in: TimeAmount(configuration.closeTimeout)) {
        self.roller.stop(
          .appendUndecided(topic: self.name, reason: "the log was closed before the write was confirmed"))
      }
      await roller.drained()
      limit.cancel()
      guard endReason == nil else { return }
      do {
        let isSaved: Bool = try await closeJointly()
        try await registry.saveCursors()
        if !isSaved { try await record.save() }
        if !record.condemned.isEmpty {
          await trimmer.deleteCondemned()
          // Nobody has to look for them again.
          try await record.save()
        }
      } catch {
        logger.warning(
          "failed to close topic log cleanly; the next owner will recover it",
          metadata: ["topic": "\(name)", "error": "\(error)"])
      }
      end(.closed(topic: name))
    }
  }

  /// Closes the ledgers. Returns whether one transaction has also saved the cursors and the record.
  private func closeJointly() async throws -> Bool {
    guard roller.phase != .stopped else { return false }
    let isSaved: NIOLockedValueBox<Bool> = NIOLockedValueBox(false)
    try await roller.closeWriters { ledger in
      let version: MetadataVersion? = await withTaskExecutorPreference(self.eventLoop) {
        await JointSave(log: self).close(ledger, atMs: WallClock.nowMs())
      }
      isSaved.withLockedValue { $0 = version != nil }
      return version
    }
    if isSaved.withLockedValue({ $0 }) { return true }
    return await JointSave(log: self).close()
  }

  /// Deletes the topic: its ledgers, its cursors and its record. The log has ended afterwards, whether or not that
  /// succeeds; a deletion that was cut short is finished when the topic is opened again.
  public func delete() async throws {
    try await eventLoop.run {
      try requireOpen()
      isClosing = true
      roller.stop(.deleted(topic: name))
      stopMaintenance()
      defer { end(.deleted(topic: name)) }
      await roller.dropPrepared()
      for cursor in cursors.values { cursor.stop() }
      try await record.delete()
    }
  }

  // MARK: The end

  /// Ends the log because it can no longer be vouched for.
  func fail(_ error: TopicLogError) {
    guard endReason == nil else { return }
    logger.error("topic log stopped after an error", metadata: ["topic": "\(name)", "error": "\(error)"])
    end(error)
    onFailure?(error)
    onFailure = nil
  }

  /// Lets go of everything. All later calls fail with `error`.
  func end(_ error: TopicLogError) {
    guard endReason == nil else { return }
    endReason = error
    stopMaintenance()
    roller.end(error)
    registry.end()
    listeners.removeAll()
    dropCaches()
  }
}
