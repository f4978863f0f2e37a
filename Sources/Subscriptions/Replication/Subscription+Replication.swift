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
