import Catalog
import EventLoops
import PulsarWire
import TopicLog
import Transactions

/// The part of a topic that takes part in transactions. On the topic's loop.
package struct TopicTransactions: Sendable {
  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  /// Created on first use.
  var desk: TransactionDesk {
    if let desk: TransactionDesk = topic.transactionDesk { return desk }
    let desk: TransactionDesk = TransactionDesk()
    topic.transactionDesk = desk
    desk.enter(epoch, topic)
    return desk
  }

  private var epoch: Int { topic.fence?.home.epoch ?? 0 }

  /// Whether the log has had transactions.
  package var isUsed: Bool { topic.log.visibility != nil }

  /// Whether a transaction is undecided, or has an entry on its way to the log.
  package var hasUndecided: Bool { topic.transactionDesk.map { !$0.buffer.open.isEmpty || !$0.gate.isIdle } ?? false }

  /// Whether the topic must stay loaded.
  var hasWork: Bool { hasUndecided || topic.transactionDesk.map { $0.buffer.hasWork || !$0.orders.isEmpty } == true }

  /// A transaction that this region's clients have open here.
  var firstLocalUndecided: TransactionID? {
    guard let desk: TransactionDesk = topic.transactionDesk else { return nil }
    return desk.buffer.open.filter { $1.origin == nil || desk.gate.isResumed($0, in: epoch) }.keys.min()
  }

  /// The undecided transactions, by ID.
  package var parts: [TransactionPart] {
    topic.transactionDesk.map { PartReporter.parts($0.buffer.open.keys, of: topic) } ?? []
  }

  /// The latest failover epoch before which no accepted entry is still on its way to the log.
  package var enteredEpoch: Int {
    topic.state == .open && topic.transactionDesk?.hasEntered != false ? epoch : max(0, epoch - 1)
  }

  package var stats: TopicTransactionStats {
    guard let desk: TransactionDesk = topic.transactionDesk else { return TopicTransactionStats() }
    var stats: TopicTransactionStats = desk.counters
    stats.open = desk.buffer.open.map { id, part in
      TopicTransactionStats.Open(
        id: id, region: part.origin?.region ?? topic.localCluster, first: part.first.position,
        firstMessage: part.firstMessage?.position, messages: part.messages, sinceMs: part.first.storedAtMs,
        deadlineMs: part.begin?.deadlineMs)
    }.sorted { $0.first < $1.first }
    (stats.aborted, stats.heldBackSinceMs) = (desk.buffer.aborted.count, desk.buffer.heldBackSinceMs)
    return stats
  }

  /// Carries out a coordinator's order. The records of one turn of the loop share an append.
  package func perform(_ order: ParticipantOrder, completion: @escaping (ParticipantReply) -> Void) {
    topic.eventLoop.assertInEventLoop()
    topic.usage.noteUse()
    if case .mark = order { topic.producers.throttle?.storeEntries(of: order.id) }
    desk.orders.add(.order(order, completion), to: topic)
  }

  /// What has become of the messages of a transaction that has some in the log. It says nothing about void entries.
  /// - Parameter isAtomic: what the entry's broker metadata say. The topic does not keep the mode of ended transactions.
  package func replication(of id: TransactionID, isAtomic: Bool) -> TransactionDisposition {
    topic.transactionDesk?.buffer.disposition(of: id, isAtomic: isAtomic) ?? .committed(isAtomic: isAtomic)
  }

  /// Throws ``TransactionError`` or ``BrokerError`` unless the transaction may acknowledge messages of this topic.
  package func admit(intentOf id: TransactionID, role: String) throws -> TransactionRecord.Begin {
    try topic.requireOpen()
    return try admit(to: id, role: role, adding: 0, isMessage: false, nowMs: WallClock.nowMs())
  }

  func admit(to id: TransactionID, role: String, adding bytes: Int?, isMessage: Bool, nowMs: Int64) throws
    -> TransactionRecord.Begin
  {
    // A refusal must not cost the topic a desk.
    let desk: TransactionDesk = topic.transactionDesk ?? TransactionDesk()
    do {
      return try desk.gate.admit(
        to: id, role: role, adding: bytes, isMessage: isMessage, desk.buffer, standing(nowMs: nowMs))
    } catch {
      // That error has the cause.
      if isMessage { try TransactionResumption(topic).require(id) }
      throw error
    }
  }

  /// Follows the admission of a client's entry.
  /// - Parameter shared: where the client's credential is valid; nil unless another region has issued it.
  func requireReach(of id: TransactionID, within shared: Set<NamespaceName>?) throws {
    if let shared { try desk.gate.requireReach(of: id, within: shared) }
  }

  /// Stores an intent. `completion` is called once the synchronous quorum has it too, if there is one.
  package func append(
    _ intent: TransactionRecord.Intent, of id: TransactionID, role: String,
    completion: @escaping (Result<Position, any Error>) -> Void
  ) {
    topic.eventLoop.assertInEventLoop()
    desk.orders.add(.intent(intent, id, role: role, completion), to: topic)
  }

  func standing(nowMs: Int64) -> TransactionGate.Standing {
    var standing: TransactionGate.Standing = TransactionGate.Standing(
      epoch: max(epoch, topic.writer.logEpoch), isServing: topic.lease.isHeld, hasQuorum: topic.quorum != nil,
      isSynchronous: topic.quorum?.isSynchronous == true, nowMs: nowMs)
    // The log has entries of a failover that the topic has not heard of.
    if topic.writer.localEpoch != standing.epoch { standing.isServing = false }
    guard let fence: TopicFence = topic.fence else { return standing }
    standing.hasActiveRegion = fence.home.region != nil
    if fence.home.transition != nil || !fence.home.isActive(topic.localCluster) { standing.isServing = false }
    return standing
  }

  /// The topic has taken new policies.
  func policiesApplied() { topic.transactionDesk?.enter(epoch, topic) }

  /// An entry on its way would fail, and an atomic transaction of another region may have more messages to come.
  func requireTerminable() throws(BrokerError) {
    guard let desk: TransactionDesk = topic.transactionDesk,
      !desk.gate.isIdle || desk.buffer.open.values.contains(where: \.isAtomic)
    else { return }
    throw BrokerError(
      .preconditionFailed, "Topic \(topic.name) has open transactions: terminate it when they have ended")
  }
}
