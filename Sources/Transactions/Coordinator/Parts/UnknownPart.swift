import Catalog

/// The rules for a local part whose transaction the coordinator's log has lost, as after a restore of old metadata.
enum UnknownPart {
  /// What another namespace of the transaction has already followed, or else the part's marker.
  static func outcome(of part: TransactionPart, by outcomes: OutcomeStore) -> TransactionOutcome? {
    if let marker = part.marker, marker.outcome != .committed { return marker.outcome }
    let others: [TransactionOutcome] = outcomes.namespaces(of: part.id).compactMap {
      outcomes[TransactionKey(part.id, in: $0)]
    }
    // Void proves nothing here: it is also the answer to a region that asks about an unknown ID.
    return others.first { $0 != .void } ?? part.marker?.outcome
  }

  /// What operators must learn of a part that is aborted for lack of an outcome: a topic that has applied the commit no
  /// longer reports it. Nil for a mere begin, which any crash can leave behind.
  static func loss(of part: TransactionPart, nowMs: Int64) -> VoidTransaction? {
    guard part.messages > 0 || part.hasIntents else { return nil }
    return VoidTransaction(
      id: part.id, namespace: part.topic.namespace, region: part.region, epoch: part.epoch, cause: .lost, atMs: nowMs,
      topics: [part.topic], topicCount: 1, messages: part.messages)
  }
}
