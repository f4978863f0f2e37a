import Statistics
import EventLoops
import LinkWire
import PulsarWire
import Protobuf
import Telemetry
import TopicLog
import Topics
import Transport

/// What a replicator keeps with its cursor.
enum CursorProperty {
  static let stored = "meridian.stored"
  static let dropped = "meridian.dropped"
  static let incarnation = ReplicatorProperty.incarnation
  /// 0 until a Pulsar cluster is sent something. Older cursors do not have it.
  static let begun = "meridian.begun"
  /// Present from when the replicator becomes idle until the next stream is open. It is 2 with ``RemoteRecord/expectsCopy``.
  static let rested: String = "meridian.rested"

  static func remoteRecord(from properties: [String: Int64], region: String) -> RemoteRecord {
    RemoteRecord(
      incarnation: properties[incarnation].map { UInt64(bitPattern: $0) }, hasBegun: properties[begun] != 0,
      wasIdle: properties[rested] != nil, expectsCopy: properties[rested] == 2,
      gaps: ReplicationGaps(properties: properties, region: region))
  }

  static func read(_ name: String, from properties: [String: Int64]) -> Position? {
    guard let ledger = properties["\(name).ledger"], let entry = properties["\(name).entry"] else { return nil }
    return Position(ledgerID: ledger, entryID: entry)
  }

  static func write(_ position: Position?, as name: String, to properties: inout [String: Int64]) {
    properties["\(name).ledger"] = position?.ledgerID
    properties["\(name).entry"] = position?.entryID
  }
}

extension Replicator {
  /// Logs and saves a gap that the state machine has found.
  func record(_ from: Position, _ through: Position, _ reason: ReplicationGap.Reason) {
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
        let metadata = try? MessageMetadataView(header.metadata), !metadata.isReplicated,
        let named = metadata.replicateTo
      else { return [] }
      let plan = topic.policies.plan
      let known: [String] = named.filter { plan.remoteClusters.contains($0) || plan.relay?.contains($0) == true }
      return Set(known).subtracting([topic.localCluster]).sorted() + [topic.localCluster]
    }
  }

  func saveProperties() {
    var properties: [String: Int64] = [:]
    CursorProperty.write(state.lastStored, as: CursorProperty.stored, to: &properties)
    CursorProperty.write(state.dropped, as: CursorProperty.dropped, to: &properties)
    properties[CursorProperty.incarnation] = state.remote.incarnation.map { Int64(bitPattern: $0) }
    properties[CursorProperty.begun] = state.remote.hasBegun ? 1 : 0
    if state.remote.wasIdle { properties[CursorProperty.rested] = state.remote.expectsCopy ? 2 : 1 }
    drops.including(state.remote.gaps).write(into: &properties, region: link.remote)
    LateStart(properties: cursor.properties)?.write(into: &properties, cursor: state.acknowledged)
    chain.write(to: &properties, cursor: state.acknowledged, lastStored: state.lastStored)
    if cursor.properties != properties { cursor.properties = properties }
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
    guard upholds(audit.movingCursor(to: position)) else { return }
    saveProperties()
    cursor.acknowledgeCumulative(position)
    if isCanary { link.canaryReceipts.withLockedValue { $0 }?.yield() }
    cursor.readPosition = max(cursor.readPosition, position)
    if position >= topic.log.lastConfirmed {
      state.noteCaughtUp(head: topic.log.lastConfirmed, now: .now())
    }
  }
}
