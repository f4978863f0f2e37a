import Compaction
import Access
import Catalog
import EventLoops
import Failover
import FoundationEssentials
import PulsarWire
import Statistics
import Subscriptions
import TopicLog

/// A topic's part in the steps of a refill.
extension Topic {
  /// The last entry of this region that a refill has returned, at its old position. No replicator sends such entries.
  package var restoredThrough: Position? {
    let last: OriginPosition = writer.origins.watermark(
      OriginKey(region: localCluster, incarnation: incarnation))
    return last > .none ? Position(ledgerID: last.ledgerID, entryID: last.entryID) : nil
  }

  /// Everything but the partitions and schemas, which the broker knows.
  package func describeForRefill() async throws -> RefillTopic {
    try await inTask { topic in
      var copy: RefillTopic = topic.refillFacts
      // It only adds a warning, and a copy that has lost this entry must be replaceable.
      if topic.log.totalEntries > 0, let first = try? await topic.read(from: .earliest, maxEntries: 1).first,
        let stamp = try EntryHeader.parse(first.payload).brokerEntryMetadata?.origin
      {
        let position: Position = Position(ledgerID: stamp.ledgerID, entryID: stamp.entryID)
        copy.oldest = .init(region: stamp.region, incarnation: stamp.incarnation, position: position)
      }
      if copy.table?.beganLate == true {
        // A copy with a damaged view keeps nothing, and can still be replaced.
        let oldestMs: Int64? = try? await topic.oldestKeptMs()
        copy.table?.oldestMs = oldestMs
      }
      for subscription in topic.subscriptions.durable.sorted(by: { $0.name < $1.name }) {
        // A standby that sends to no region has replicas too.
        let report: SubscriptionReport? = subscription.isReplicated ? try await subscription.replica?.snapshot() : nil
        var described = RefillTopic.Subscription(
          name: subscription.name, properties: subscription.properties,
          report: report.map { Data($0.encoded).base64EncodedString() })
        if subscription.isReplicationTurnedOff { described.isExempt = true }
        if subscription.replica?.hasTableConsumer == true { described.isTable = true }
        if subscription.replica?.hasPassedUnacknowledged == true { described.hasDiscarded = true }
        for other in topic.subscriptionSync.copies(of: subscription) ?? [] where other.wouldSkip == true {
          described.skippedIn = (described.skippedIn ?? []) + [other.region]
        }
        copy.subscriptions.append(described)
      }
      // A replaced copy stays compacted, even if no source is.
      if copy.table != nil, topic.inboundRefill?.topic != nil {
        copy.subscriptions.append(.init(name: CompactionCursor.name, properties: [:], report: nil))
      }
      try topic.requireOpen()
      return copy
    }
  }

  /// When the origin stored the first entry of the compacted view, or else of the log. Must run in a task on the loop.
  private func oldestKeptMs() async throws -> Int64? {
    var entries: LogEntries = try await history.readView(from: .earliest, maxEntries: 1)
    if entries.isEmpty, log.totalEntries > 0 { entries = try await read(from: .earliest, maxEntries: 1) }
    guard let first: LogEntry = entries.first else { return nil }
    let broker: BrokerEntryMetadataView? = try EntryHeader.parse(first.payload).brokerEntryMetadata
    let storedAtMs: Int64 = broker?.origin?.storedAtMs ?? 0
    return storedAtMs > 0 ? storedAtMs : broker?.brokerTimestampMs
  }

  private var refillFacts: RefillTopic {
    var copy: RefillTopic = RefillTopic()
    (copy.entries, copy.bytes) = (Int64(log.totalEntries), log.sizeInBytes(from: .earliest))
    (copy.start, copy.end) = (log.trimmedThrough > .earliest ? nil : log.firstPosition, log.lastConfirmed)
    if let cursor = compactor.current?.cursor {
      copy.table = RefillTopic.Table(beganLate: cursor.properties[.compactionBeganLate] != nil)
      let view: (entries: Int64, bytes: Int64) = history.viewBacklog(from: .earliest)
      (copy.entries, copy.bytes) = (copy.entries + view.entries, copy.bytes + view.bytes)
    }
    copy.first = log.firstPosition
    copy.gapEnds = inboundGaps.compactMapValues { $0.records.map(\.through).max() }
    for gaps in inboundGaps.values where gaps.records.contains(where: { $0.reason == .lost }) { copy.hasLoss = true }
    if transactions.isUsed {
      (copy.hasTransactions, copy.mayHaveVoidOutput) = (true, lastUndrainedEpoch > 0 ? true : nil)
    }
    if let home = fence?.home, home.series != nil, home.region == localCluster { copy.showsSharedIDs = true }
    copy.unsendableTo = runningReplicators.filter {
      ($0.value as? any DrainableReplicator)?.hasUnsendableMessages == true
    }.keys.min()
    copy.localMessages = writer.pushedCounters.localMessages
    copy.destinations = sharedPolicies.value.plan.remoteClusters.sorted()
    for (origin, last) in watermarks.sorted(by: { $0.key.description < $1.key.description }) {
      guard last > OriginPosition.none else { continue }
      let position: Position = Position(ledgerID: last.ledgerID, entryID: last.entryID)
      copy.watermarks.append(.init(region: origin.region, incarnation: origin.incarnation, position: position))
      if inboundGaps[origin.region]?.records.contains(where: { $0.reason == .deleted || $0.reason == .startsAtLatest })
        == true
      {
        copy.lateOrigins.append(origin.region)
      }
    }
    return copy
  }

  // MARK: In a source

  /// - Parameter end: the last local entry that the target needs; nil to ask only about the history of other origins.
  package func refillProgress(of id: Int64, through end: Position?) async throws -> RefillAnswer {
    try await inTask { topic in
      let order: RefillOrder = try topic.requireOrder(id)
      let rows: [RelayStats] = topic.relayStats.filter {
        $0.to == order.region && $0.state != .caughtUp && (end != nil || order.isHistory(of: $0.origin))
      }
      var answer: RefillAnswer = RefillAnswer(isDone: rows.isEmpty, problem: rows.first { !$0.reason.isEmpty }?.reason)
      answer.isBlocked = !rows.isEmpty && rows.allSatisfy { $0.state == .blocked }
      answer.remainingBytes = rows.map(\.backlogBytes).max() ?? 0
      guard let end, topic.sharedPolicies.value.plan.remoteClusters.contains(order.region) else { return answer }
      topic.addBacklog(to: order.region, through: end, &answer)
      guard answer.isDone else { return answer }
      if topic.runningReplicators[order.region]?.progress?.gaps.contains(where: { $0.reason == .skipped }) == true {
        answer.note = "some messages were skipped; `meridian topics stats` lists the gaps"
      }
      // The target may have dropped acknowledgements of messages that it did not expect to get.
      topic.subscriptionSync.streamOpened(to: order.region)
      do { try await topic.subscriptionSync.flush(to: order.region) } catch {
        try topic.requireOpen()
        answer.note = BrokerError.wrap(error).message
      }
      return answer
    }
  }

  private func addBacklog(to region: String, through end: Position, _ answer: inout RefillAnswer) {
    guard let replicator = runningReplicators[region], let drainable = replicator as? any DrainableReplicator else {
      return (answer.isDone, answer.problem) = (false, "replication to \(region) has not started")
    }
    replicator.wake()
    drainable.retryNow()
    let backlog: FailoverFacts.Backlog? = drainable.knowsDestination ? drainable.unconfirmedBacklog : nil
    if let backlog, backlog.messages == 0 || replicator.progress?.passed ?? .earliest >= end { return }
    (answer.isDone, answer.isBlocked, answer.problem) = (false, false, answer.problem ?? drainable.stallReason)
    answer.remainingBytes = max(answer.remainingBytes ?? 0, Int64(clamping: backlog?.bytes ?? 0))
  }

  // MARK: In the target

  /// Whether the living regions have everything that only this copy had.
  package func drainForRefill(_ id: Int64) async throws -> RefillAnswer {
    try await inTask { topic in
      let order: RefillOrder = try topic.requireOrder(id)
      guard order.holdsProducers else {
        throw BrokerError.badRequest("A copy can be replaced only while producers are held")
      }
      let regions: [String] = topic.sharedPolicies.value.plan.remoteClusters.subtracting(order.lostRegions).sorted()
      guard topic.localCounters.messages == 0 || regions.contains(where: order.sources.contains) else {
        throw BrokerError(.preconditionFailed, "The copy has local messages and is not replicated to any source")
      }
      var answer: RefillAnswer = RefillAnswer(
        isDone: topic.writer.pushedCounters.localMessages == topic.localCounters.messages)
      if let id = topic.transactions.firstLocalUndecided {
        (answer.isDone, answer.problem) = (false, "transaction \(id) is open")
      }
      for region in regions where topic.localCounters.messages > 0 {
        // A copy that has gone back in time opens no stream, and needs none if the region has all of it.
        let replicator = topic.runningReplicators[region] as? any DrainableReplicator
        if replicator?.isBehindDestination == true { continue }
        if replicator?.hasUnsendableMessages == true, order.abandonsUnsendable == true { continue }
        topic.addBacklog(to: region, through: .latest, &answer)
      }
      return answer
    }
  }

  /// Creates a subscription before the first message arrives. Returns what could not be restored.
  package func restore(_ subscription: RefillTopic.Subscription, from region: String) async throws -> String? {
    var note: String?
    if let text = subscription.report {
      let reply: SubscriptionReply = try await applySnapshot(text, from: region, adoptsStart: true)
      for (other, text) in (subscription.otherReports ?? [:]).sorted(by: { $0.key < $1.key }) {
        // A refusal means that this copy's state is outdated or not accepted here, as for its later reports.
        _ = try await applySnapshot(text, from: other, adoptsStart: false)
      }
      guard case .refused(let reason) = reply else { return nil }
      note = "the position of subscription \(subscription.name) was not restored: \(reason)"
    } else if subscription.name == CompactionCursor.name {
      try await compactor.retainLog()
    } else {
      _ = try await subscriptions.open(
        subscription.name, initial: .earliest, properties: subscription.properties,
        isExempt: subscription.isExempt == true)
    }
    return note
  }

  private func applySnapshot(_ text: String, from region: String, adoptsStart: Bool) async throws -> SubscriptionReply {
    guard let bytes = Data(base64Encoded: text) else { throw BrokerError.badRequest("Invalid subscription report") }
    let report: SubscriptionReport = try SubscriptionReport(decoding: bytes)
    let reply: SubscriptionReply = try await inTask { topic in
      if adoptsStart, case .progress(let progress) = report.content, topic.writer.pushedCounters.nextIndex == 0 {
        try topic.subscriptions[report.subscription]?.replica?.adoptStart(of: progress)
      }
      return try await topic.subscriptionSync.requireHost().inbox.receive(report, from: region, in: topic).get()
    }
    if case .busy = reply { throw BrokerError.notReady("Subscription \(report.subscription) is busy") }
    return reply
  }

  private func requireOrder(_ id: Int64) throws(BrokerError) -> RefillOrder {
    try requireOpen()
    guard let order = refillOrder, order.id == id else {
      throw .notReady("the topic does not have refill order \(id)")
    }
    usage.noteUse()
    return order
  }
}
