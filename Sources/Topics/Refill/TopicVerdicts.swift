import Access
import Catalog
import Compaction
import EventLoops
import Failover
import PulsarWire
import Statistics
import Subscriptions
import Telemetry
import TopicLog
import Transactions

/// A topic's part in finding and following the verdicts of a refill.
package struct TopicVerdicts: Sendable {
  private let topic: Topic

  package init(_ topic: Topic) { self.topic = topic }

  /// Reads one page, which is limited in time and size.
  package func examine(_ question: TransactionEvidence.Question, after start: Position) async throws
    -> TransactionEvidence
  {
    try await topic.inTask { topic in
      let regions: Set<String> = topic.sharedPolicies.value.plan.remoteClusters.union(
        topic.watermarks.keys.map(\.region))
      var scan: EvidenceScan = EvidenceScan(
        question, local: OriginKey(region: topic.localCluster, incarnation: topic.incarnation),
        lastUndrainedEpoch: topic.lastUndrainedEpoch, backlog: backlogToActiveRegion,
        peers: regions.subtracting([topic.localCluster]).count)
      var next: Position? = question != .standing && topic.transactions.isUsed ? start : nil
      let (end, deadline): (Position, NIODeadline) = (topic.log.lastConfirmed, .now() + .seconds(2))
      while let position = next, !scan.isFull, .now() < deadline {
        next = try await feed(&scan, after: position).flatMap { $0 < end ? $0 : nil }
      }
      try topic.requireOpen()
      var evidence: TransactionEvidence = scan.result
      (evidence.standing, evidence.next) = (evidenceStanding, next)
      return evidence
    }
  }

  /// Returns the last entry that it has read; nil at the end. Must run in a task on the loop.
  private func feed(_ scan: inout EvidenceScan, after position: Position) async throws -> Position? {
    topic.usage.noteUse()
    guard position < topic.log.lastConfirmed else { return nil }
    let page: HistoryReader.Page = try await HistoryReader(of: topic).page(
      from: position.moved(by: 1), maxBytes: 512 << 10)
    for entry in try page.parsed() {
      guard let broker = entry.broker, let id = broker.transaction, broker.isAtomic,
        let content = TransactionEntry.Content(entry.header)
      else { continue }
      try scan.add(TransactionEntry(content, of: id, broker), at: entry.stored.position, entry.disposition)
    }
    return page.entries.last?.position
  }

  private var backlogToActiveRegion: EvidenceScan.Backlog? {
    guard let active: String = topic.fence?.home.region,
      topic.sharedPolicies.value.plan.remoteClusters.contains(active),
      let cursor: TopicCursor = topic.log.cursors[Topic.replicatorCursorName(active)]
    else { return nil }
    // A cursor that was moved back to send history says nothing about the failover.
    let history: Position =
      topic.refillOrder?.region == active ? .latest : cursor.properties[.historyLedger, .historyEntry] ?? .earliest
    return EvidenceScan.Backlog(
      after: max(cursor.markDelete, history), gaps: ReplicationGaps(properties: cursor.properties, region: active))
  }

  private var evidenceStanding: TransactionEvidence.Standing {
    var standing: TransactionEvidence.Standing = TransactionEvidence.Standing()
    standing.hasTransactions = topic.transactions.isUsed
    standing.followsForcedFailover = topic.transactions.isUsed && topic.lastUndrainedEpoch > 0
    if topic.log.trimmedThrough > .earliest { standing.isTrimmed = true }
    if let active: String = topic.fence?.home.region,
      let cursor: TopicCursor = topic.log.cursors[Topic.replicatorCursorName(active)]
    {
      standing.unjudgedAtMs = cursor.properties[.unjudgedAtMs]
    }
    standing.hasSkips = topic.inboundGaps.values.contains { $0.records.contains { $0.reason == .skipped } }
    for (origin, last) in topic.watermarks where last > OriginPosition.none {
      let position: Position = Position(ledgerID: last.ledgerID, entryID: last.entryID)
      standing.watermarks.append(.init(region: origin.region, incarnation: origin.incarnation, position: position))
      guard topic.fence?.hasEntered == true, let cut = EpochEntry.cut(of: origin, in: topic.progressCursor.properties),
        cut > .earliest
      else { continue }
      standing.cuts.append(.init(region: origin.region, incarnation: origin.incarnation, position: cut))
    }
    return standing
  }

  // MARK: In the target

  /// Makes committed transactions void. Returns when that is durable.
  package func hide(_ void: TransactionRanges) async throws {
    let backupCursor: TopicCursor? = try await topic.onLoop { topic in
      try topic.requireOpen()
      topic.transactionDesk?.overrule(void.ids, topic)
      topic.logger.warning("a refill hid committed transactions that are void in the active region")
      topic.backup.update { $0.interrupt(.changedHistory) }
      return topic.backup.cursor
    }
    try await backupCursor?.flush()
    try await topic.snapshots.save()
  }

  package func keep(_ inputs: [TransactionEvidence.Input], reportedBy region: String) async throws {
    try await topic.inTask { topic in
      try topic.requireOpen()
      let incarnations: [UInt64] = inputs.compactMap { UInt64($0.last.incarnation) }
      guard incarnations.count == inputs.count else {
        throw BrokerError.badRequest("Invalid incarnation: expected a decimal number")
      }
      topic.transactionAcknowledgements.changeDoubts { doubts in
        for (input, incarnation) in zip(inputs, incarnations) {
          let origin: OriginKey = OriginKey(region: input.last.region, incarnation: incarnation)
          doubts.add(origin, after: input.after, through: input.last.position, reportedBy: region)
        }
      }
      try await topic.progressCursor.flush()
    }
  }
}
