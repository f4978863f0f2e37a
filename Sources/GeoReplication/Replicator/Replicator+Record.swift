import Statistics
import EventLoops
import LinkWire
import PulsarWire
import Protobuf
import Telemetry
import TopicLog
import Topics
import Transactions
import Transport

extension Replicator {
  /// Logs and saves a gap that the state machine has found.
  func record(_ from: Position, _ through: Position, _ reason: ReplicationGap.Reason) {
    // The other region marks itself if the topic returns. It may be about to be deleted here too.
    if reason != .deleted || state.stage.flow != nil { topic.marks.note(.gap, towards: link.remote) }
    logger.error(
      "replication gap: messages will never reach the remote region",
      metadata: ["why": "\(reason.rawValue)", "after": "\(from)", "through": "\(through)"])
    saveProperties()
    flushProperties()
  }

  /// Sends the gap records on the stream's connection, which leads to the broker that owns the topic.
  func reportGaps(_ epoch: UInt64) {
    guard let stream, stream.epoch == epoch else { return }
    var message = LinkGaps()
    message.topic = topic.name.description
    message.gaps = state.remote.gaps.records.map { record in
      var gap = LinkGap()
      (gap.fromLedgerID, gap.fromEntryID) = (record.fromLedgerId, record.fromEntryId)
      (gap.throughLedgerID, gap.throughEntryID) = (record.throughLedgerId, record.throughEntryId)
      gap.recordedAtMs = record.recordedAtMs
      if let reason = record.reason { gap.reason = reason.rawValue }
      if record.byBacklogLimit == true { gap.byBacklogLimit = true }
      return gap
    }
    stream.connection.request(message, timeout: configuration.requestTimeout).whenComplete { [weak self] result in
      guard let self, self.stream === stream else { return }
      switch result {
      case .success: perform(state.gapsReported(epoch: epoch))
      case .failure(let error):
        fail(epoch, "failed to report a replication gap to the remote region: \(ErrorText.describe(error))")
      }
    }
  }

  /// Notes a local entry that is only for other regions. A rebuilt origin is owed all of its own entries.
  func noteSkipped(_ entry: LogEntry, _ facts: ReplicatorState.EntryFacts) {
    chain.skip(facts, lastSent: state.lastSent) { [topic] in
      guard let header = try? EntryHeader.parse(entry.payload), header.brokerEntryMetadata?.origin == nil,
        let metadata = try? MessageMetadataView(header.metadata), !metadata.isReplicated
      else { return [] }
      if let broker = header.brokerEntryMetadata, let id = broker.transaction {
        // A relay must be able to explain a watermark that names the entry.
        if broker.isAtomic { return [MissingEntries.transactional] }
        if case .hidden = topic.transactions.replication(of: id, isAtomic: false) { return [] }
      }
      guard let named = metadata.replicateTo else { return [] }
      let plan = topic.policies.plan
      let known: [String] = named.filter { plan.remoteClusters.contains($0) || plan.relay?.contains($0) == true }
      return Set(known).subtracting([topic.localCluster]).sorted() + [topic.localCluster]
    }
  }

  func saveProperties() { write(into: &cursor.properties) }

  private func write(into properties: inout [String: Int64]) {
    var record: ReplicatorRecord = ReplicatorRecord(
      lastStored: state.lastStored, dropped: state.dropped, remote: state.remote)
    if awaitsRestoredCheck { (record.lastStored, record.remote.incarnation) = (nil, nil) }
    record.remote.gaps = drops.including(state.remote.gaps)
    record.write(into: &properties, region: link.remote, savedGaps: gapsInCursor)
    gapsInCursor = record.remote.gaps
    LateStart(properties: properties)?.write(into: &properties, cursor: state.acknowledged)
    let isInView: Bool = state.acknowledged < topic.log.trimmedThrough && (isSavedInView || unreadViewEnd != nil)
    if isInView || isSavedInView { properties[.sentViewLedger, .sentViewEntry] = isInView ? state.acknowledged : nil }
    if isInView != isSavedInView { topic.log.saveViewTransferSoon() }
    isSavedInView = isInView
    transactions?.sent.write(into: &properties)
    chain.write(to: &properties, cursor: state.acknowledged, lastStored: state.lastStored)
  }

  /// Makes the cursor durable at once.
  @discardableResult
  func flushProperties() -> EventLoopFuture<Void> {
    let saved = eventLoop.makeFutureWithTask { [cursor] in try await cursor.flush() }
    saved.whenFailure { [logger] error in
      logger.warning("failed to save the replication cursor", metadata: ["reason": "\(error)"])
    }
    return saved
  }

  func moveCursor(to position: Position) {
    if let violation = stream?.violation(movingCursorTo: position) ?? audit.movingCursor(to: position) {
      return stop(violating: violation)
    }
    cursor.editProperties { write(into: &$0) }
    cursor.acknowledgeCumulative(position)
    cursor.readPosition = max(cursor.readPosition, position)
    if position >= topic.log.lastConfirmed {
      state.noteCaughtUp(head: topic.log.lastConfirmed, now: .now())
    }
  }
}
