import Access
import EventLoops
import TopicLog

/// The subscription's side of its ``SubscriptionReplica``. On the loop.
extension Subscription {
  /// Whether a client or an operator has asked to replicate this very subscription.
  package var isFlaggedReplicated: Bool { cursor.properties[.replicated] == 1 }
  package var isReplicationTurnedOff: Bool { cursor.properties[.replicationOff] != nil }

  /// When a consumer of this region last acknowledged a message; 0 if none has since the topic was loaded.
  package var lastAcknowledgedMs: Int64 { counters.lastAckedMs }

  package func setReplicationFlag(_ isOn: Bool) {
    cursor.properties[.replicated] = isOn ? 1 : nil
    cursor.properties[.replicationOff] = isOn ? nil : 1
    replica?.reporter.resync()
  }

  /// Moves the cursor of a subscription that is not open yet, as a seek does. The reset reaches the other regions too.
  package static func reset(unopened cursor: TopicCursor, to position: Position, local: OriginKey, nowMs: Int64) {
    cursor.rewind(to: position)
    cursor.properties[.droppedChunksAtMs] = nil
    cursor.properties[.resetToken] = Chance.number(in: 1...(1 << 53) - 1)
    guard let saved: CursorReplication = cursor.replication,
      let old = try? ReplicaRecord(saved, markDelete: cursor.markDelete)
    else { return }
    let isEarliest: Bool = cursor.log.position(before: position) == nil
    cursor.replication =
      old.reset(to: cursor.markDelete, isEarliest: isEarliest, local: local, nowMs: nowMs).following(old).saved
  }

  /// Closes all consumers, and keeps a durable subscription.
  package func disconnectConsumers() {
    guard !consumers.isEmpty else { return }
    disconnectAll(.topicClosed)
    onLastConsumerLeft?(self)
  }

  /// Acknowledges consecutive entries, or part of one batch, for another region. Returns whether anything changed.
  func acknowledgeRemotely(_ range: ClosedRange<Position>, remaining: [Int64]?) -> Bool {
    let count = range.upperBound.entryID - range.lowerBound.entryID + 1
    let isNext = remaining == nil && cursor.acknowledgeNext(Int(count), from: range.lowerBound)
    if isNext, !usesShared { return true }
    var isChanged = isNext
    for offset in 0..<count {
      let position = range.lowerBound.advanced(by: offset)
      let before = cursor.remainingBatchBits(position)
      let outcome = cursor.acknowledge(position, batchAckSet: remaining)
      let after = cursor.remainingBatchBits(position)
      if outcome == .entryComplete || after != before { isChanged = true }
      guard usesShared else { continue }
      if let after {
        _ = shared.partlyAcknowledged(position, remaining: after.setBits)
      } else {
        shared.acknowledged(position)
      }
    }
    return isChanged
  }

  func resumeAfterRemoteAcknowledgements() {
    if cursor.markDelete >= readAhead.frontier, activeCompacted?.start == nil {
      readAhead.rewind(to: log.position(after: cursor.markDelete))
    }
    if !consumers.isEmpty { scheduleRound() }
  }
}
