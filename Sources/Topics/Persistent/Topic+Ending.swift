import Subscriptions
import Catalog
import Compaction
import EventLoops
import TopicLog

extension Topic {
  /// Where the epoch of exclusive producers is kept.
  static func epochKey(_ name: TopicName) -> String { "/topic-epochs/\(name.storagePath)" }

  /// Makes an epoch durable before its producer hears of it.
  func saveTopicEpoch(_ epoch: Int64) async throws {
    guard let metadata = try await onLoop({ $0.metadata }) else { return }
    try await metadata.put(Self.epochKey(name), Array("\(epoch)".utf8))
  }

  /// Stops serving: clients are told, replicators stopped, everything that is known saved. The log is closed when it
  /// returns. May be called twice.
  /// - Parameter leave: gets what is stored, as soon as that is certain; nil if it is not known.
  package func close(_ leave: @Sendable (StoredLog?) -> Void = { _ in }) async {
    let (isSettled, isFirst) = await perform { ($0.isSettled, $0.beginClosing(.topicClosed)) }
    guard isFirst else { return }
    await closeQuorum()
    await replicators.stopAll(of: self)
    await perform { $0.markReplicatorCursors(isSettled: isSettled) }
    await drain()
    do {
      try await saveSnapshot()
    } catch {
      logger.debug("failed to save deduplication snapshot", metadata: ["reason": "\(error)"])
    }
    leave(await perform { $0.log.stored })
    await logger.attempt("close the topic log", level: .info) { try await log.close() }
  }

  /// Deletes the topic with everything stored. Throws ``BrokerError``.
  package func delete() async throws {
    _ = try await onLoop { topic in
      topic.lifecycle.isDeleted = true
      topic.beginClosing(.subscriptionDeleted)
      topic.quorum?.close()
    }
    await replicators.stopAll(of: self)
    await drain()
    do {
      try await log.delete()
    } catch {
      throw BrokerError(.persistence, "Topic \(name) could not be deleted: \(error)")
    }
    await logger.attempt("delete the topic epoch") { try await metadata?.delete(Self.epochKey(name)) }
  }

  /// Sends every client away and takes no new one. Returns false if that was done before.
  @discardableResult
  package func beginClosing(_ reason: ConsumerCloseReason) -> Bool {
    guard lifecycle.close() else { return false }
    maintenance.cancelTimer()
    if let listener { log.removeAppendListener(listener) }
    listener = nil
    onInactive = nil
    onUnusable = nil
    compaction?.stop()
    for producer in producers.values { disconnect(producer) }
    for subscription in subscriptions.values { subscription.close(reason) }
    subscriptions = [:]
    return true
  }

  /// Waits until what was sent to the log has come back, for a moment at most.
  private func drain() async {
    for _ in 0..<200 {
      let pending = await perform { $0.lifecycle.pendingAppends }
      if pending == 0 { return }
      await pauseUnlessCancelled(for: .milliseconds(10))
    }
  }

  /// Ends the topic for good: it takes no more messages. Returns the last position. Throws ``BrokerError``.
  package func terminate() async throws -> Position {
    try await onLoop { topic in
      try topic.requireOpen()
      topic.lifecycle.isReserved = true
      for producer in topic.producers.values { topic.disconnect(producer) }
    }
    let position: Position
    do {
      position = try await log.terminate()
    } catch {
      let failure = BrokerError(.persistence, "Topic \(name) could not be terminated: \(error)")
      try await onLoop { topic in
        topic.lifecycle.isReserved = false
        // Its log takes nothing any more until it is opened again.
        topic.onUnusable?(topic, failure)
      }
      throw failure
    }
    try await onLoop { topic in
      topic.lifecycle.isReserved = false
      topic.lifecycle.isTerminated = true
      for subscription in topic.subscriptions.values { subscription.topicTerminated() }
    }
    return position
  }
}
