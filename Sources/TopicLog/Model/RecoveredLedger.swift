/// What a takeover has learned from the bookies about one of a topic's ledgers.
struct RecoveredLedger: Sendable {
  let ledgerID: Int64
  /// 0 if the ledger is empty or does not exist.
  let entries: Int64
  let size: Int64

  /// The ledgers that the previous owner may still write. Their recorded sizes cannot be trusted.
  static func suspects(in listed: [LedgerChain.Segment]) -> [Int64] {
    // The bookies may have deleted an offloaded ledger, which must not count as lost.
    listed.indices.filter {
      !listed[$0].location.isOffloaded && (listed[$0].closedAtMs == 0 || $0 >= listed.count - 2)
    }.map { listed[$0].ledgerID }
  }

  /// The listed ledgers with their true sizes.
  ///
  /// Throws if a suspect has no result: an open ledger is recorded as empty, and an empty ledger is deleted.
  static func apply(
    _ results: [RecoveredLedger], to listed: [LedgerChain.Segment], of topic: String, nowMs: Int64
  ) throws(TopicLogError) -> [LedgerChain.Segment] {
    let suspects: Set<Int64> = Set(suspects(in: listed))
    var ledgers: [LedgerChain.Segment] = listed
    for index in listed.indices where suspects.contains(listed[index].ledgerID) {
      guard let result: RecoveredLedger = results.first(where: { $0.ledgerID == listed[index].ledgerID }) else {
        throw .readFailed(topic: topic, reason: "ledger \(listed[index].ledgerID) has no recovery result")
      }
      ledgers[index].entries = result.entries
      ledgers[index].size = result.size
      if ledgers[index].closedAtMs == 0 { ledgers[index].closedAtMs = nowMs }
    }
    return ledgers
  }
}
