import Bytes
import EventLoops
import Telemetry

/// Keeps the record's ``ViewReplication`` up to date. Synchronous members are used on the loop.
extension TopicLog {
  /// Appends a run that is not empty. If it has batches from another region's compacted view, the record says so first.
  package func append(_ run: EntryRun, hasCompactedBatches: Bool, completion: @escaping RunCompletion) {
    guard hasCompactedBatches else { return roller.append(run, completion: completion) }
    if record.views.beginAppend(entries: run.count) { roller.holdUntilRecordIsSaved() }
    roller.append(run) { [weak self] indices, result in
      self?.record.views.endAppend(entries: indices.count, in: try? result.get().ledgerID)
      completion(indices, result)
    }
  }

  /// Whether the log may have such batches at or after a position.
  package func mayHaveCompactedBatches(from position: Position) -> Bool {
    record.views.batchesBefore > max(0, position.ledgerID)
  }

  /// Whether the stored record says that a replicator's position is in the compacted view.
  package var isViewTransferSaved: Bool { record.views.isSending && record.views.isSendingSaved }

  /// Saves whether any cursor has a position in the compacted view, if that has changed.
  package func saveViewTransfer() async throws {
    try await eventLoop.run {
      guard endReason == nil, !isClosing else { return }
      let isSending: Bool = cursors.values.contains { $0.properties[.sentViewLedger] != nil }
      guard isSending != record.views.isSending || isSending != record.views.isSendingSaved else { return }
      record.views.isSending = isSending
      try await record.save()
    }
  }

  /// Calls ``saveViewTransfer()`` in the background.
  package func saveViewTransferSoon() {
    spawn {
      await self.logger.attempt("save the record of topic \(self.name)") { try await self.saveViewTransfer() }
    }
  }
}
