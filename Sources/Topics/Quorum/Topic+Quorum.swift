import Catalog
import EventLoops
import Statistics
import TopicLog

extension Topic {
  /// The state of the replication quorum; nil if the namespace has none. On the topic's loop.
  package var quorumStats: ReplicationQuorumStats? { quorum?.stats }

  /// A replicator's ``TopicReplicator/progress`` may have changed. On the topic's loop.
  package func replicatorAdvanced() { quorum?.advance() }

  /// With shared message IDs and a synchronous quorum, the last position that clients may be given as the end of the topic.
  /// A reader would wait forever for a later one if this region were lost. Nil if there is no such limit.
  package func quorumEnd() async throws -> Position? {
    guard let quorum = await perform({ $0.fence?.home.series == nil ? nil : $0.quorum }) else { return nil }
    // The last owner may have sent receipts for entries that are still to be judged.
    let deadline: NIODeadline = .now() + .seconds(3)
    while await eventLoop.perform({ quorum.isInheriting }), .now() < deadline, !Task.isCancelled {
      await pauseUnlessCancelled(for: .milliseconds(20))
    }
    return try await inTask { topic in
      guard let safe = quorum.safeEnd else { return nil }
      let saved: [String: Int64] = topic.progressCursor.properties
      // The previous active region may have shown all that this one inherited, even if an older entry still waits here.
      let end: Position = max(
        safe, saved[.quorumShownLedger, .quorumShownEntry] ?? .earliest,
        saved[.inheritedLedger, .inheritedEntry] ?? .earliest)
      guard end > quorum.savedEnd else { return end }
      // Clients store the answer, so it must not fall after a crash.
      topic.progressCursor.properties[.quorumShownLedger, .quorumShownEntry] = end
      try await topic.progressCursor.flush()
      quorum.savedEnd = max(quorum.savedEnd, end)
      return end
    }
  }

  /// Saves that the quorum is in force before the first message, which the next owner would otherwise take for an old
  /// backlog. Throws ``BrokerError``.
  func startQuorum() async throws {
    let started = await perform { topic in
      topic.applyQuorum()
      return topic.quorum
    }
    do {
      try await started?.save(self)
    } catch {
      throw BrokerError.notReady("Failed to save the replication quorum of topic \(name): \(error)")
    }
  }

  /// Gives the replicators of a closing topic a moment to release the held receipts.
  func closeQuorum() async {
    let deadline = NIODeadline.now() + HeldAnswers.closingTimeout
    while await perform({ $0.keepsQuorumOpen(until: deadline) }) { await pauseUnlessCancelled(for: .milliseconds(10)) }
  }

  private func keepsQuorumOpen(until deadline: NIODeadline) -> Bool {
    guard let quorum else { return false }
    guard quorum.expectsRelease || lifecycle.pendingAppends > 0, NIODeadline.now() < deadline, !lifecycle.isDeleted,
      !log.isTakenOver
    else {
      quorum.close()
      return false
    }
    // A closing topic no longer listens to its log.
    for replicator in replicators.all { replicator.entriesAppended() }
    return true
  }
}
