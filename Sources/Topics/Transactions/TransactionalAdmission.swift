import Access
import Bytes
import Catalog
import Failover
import PulsarWire
import TopicLog
import Transactions

/// The part of a topic's writer that admits the SENDs of transactions, and repeats of them. On the topic's loop.
struct TransactionalAdmission: Sendable {
  private let topic: Topic

  init(_ topic: Topic) { self.topic = topic }

  /// Describes the SEND in `entries`, or returns why it is refused.
  @inline(never)
  func admit(
    at index: Int, of run: PublishRun, from producer: TopicProducer, nowMs: Int64,
    into entries: inout TransactionalSends.Entries
  ) -> BrokerError? {
    let send: PublishRun.Send = run.sends[index]
    let result: Result<TransactionEntry, BrokerError>
    if case .stream(let origin, _) = producer.kind {
      var epoch: UInt32 = run.origin(of: send)?.publishEpoch ?? 0
      if topic.writer.logEpoch > 0, epoch == 0 { epoch = topic.writer.assumedEpoch(of: origin, from: producer) }
      result = admit(replicated: send, of: run, epoch: Int(epoch), nowMs: nowMs)
    } else {
      result = admit(send, of: run, from: producer, nowMs: nowMs)
    }
    switch result {
    case .success(let entry):
      entries[Int32(truncatingIfNeeded: index)] = entry
      return nil
    case .failure(let error): return error
    }
  }

  /// A client's duplicate may repeat a message that was aborted, or that may still be.
  @inline(never)
  func reconsider(
    _ verdict: inout PublishJudge.Verdict, on send: PublishRun.Send, of run: PublishRun, _ name: String,
    _ mark: inout PublishJudge.Mark
  ) {
    guard let desk: TransactionDesk = topic.transactionDesk else { return }
    switch desk.buffer.holes.verdict(
      on: send.sequence, of: name, in: run.transaction(of: send), mark: topic.writer.lastSequenceID(of: name))
    {
    case .duplicate: break
    case .refused(let reason):
      verdict = .refuse(
        BrokerError(.notAllowed, "Message \(send.sequence.first) of producer \(name) is refused: \(reason)"))
    case .fillsHole:
      verdict = topic.writer.refill(name, send.sequence, &desk.refills, &mark)
    }
  }

  /// Admits a client's message, or refuses that of a Pulsar replicator. The entry still lacks its epoch and its time.
  private func admit(_ send: PublishRun.Send, of run: PublishRun, from producer: TopicProducer, nowMs: Int64)
    -> Result<TransactionEntry, BrokerError>
  {
    guard producer.kind == .client, topic.configuration.transactionCoordinatorEnabled,
      let id: TransactionID = run.transaction(of: send)
    else { return .failure(.noTransactions) }
    do {
      let begin: TransactionRecord.Begin = try topic.transactions.admit(
        to: id, role: producer.spec.role, adding: topic.sharedPolicies.value.isDeduplicationEnabled ? 0 : nil,
        isMessage: true, nowMs: nowMs)
      try topic.transactions.requireReach(of: id, within: producer.spec.sharedNamespaces?.withLockedValue { $0 })
      guard !begin.isAtomic || !send.hasReplicateTo else {
        throw TransactionError(
          .notAllowed, "A message of a transaction cannot list its regions while the namespace has an active region")
      }
      return .success(TransactionEntry(id: id, content: .messages(send.messages), isAtomic: begin.isAtomic))
    } catch {
      return .failure(error as? BrokerError ?? BrokerError(.notAllowed, "\(error)"))
    }
  }

  /// Admits an entry that another region has written in `epoch`. The entry still lacks its origin and its time.
  private func admit(replicated send: PublishRun.Send, of run: PublishRun, epoch: Int, nowMs: Int64)
    -> Result<TransactionEntry, BrokerError>
  {
    guard topic.configuration.transactionCoordinatorEnabled, let id: TransactionID = run.transaction(of: send) else {
      return .failure(.noTransactions)
    }
    // No coordinator would ever decide it.
    guard id.coordinator < UInt64(TransactionLimits.coordinators), id.number >> 63 == 0 else {
      return .failure(BrokerError(.notAllowed, "Transaction \(id) has an invalid ID"))
    }
    // The cause of a failure makes no difference to the sender.
    guard let header = try? EntryHeader.parse(run.bytes.subslice(send.body)),
      let content = TransactionEntry.Content(header)
    else { return .failure(BrokerError(.notAllowed, "A record of transaction \(id) is damaged or of a later release")) }
    // This region judges the earlier epochs by what it had when it took over.
    var isVoid: Bool = topic.fence.map { $0.home.region == topic.localCluster && epoch < $0.home.epoch } ?? false
    if case .messages = content, topic.inboundRefill?.voidTransactions?.contains(id) == true { isVoid = true }
    if !isVoid {
      let desk: TransactionDesk = topic.transactions.desk
      desk.trim(topic, nowMs: nowMs)
      if case .record(.begin) = content, let reason = desk.gate.streamRefusal(opening: id, desk.buffer, nowMs: nowMs) {
        return .failure(.notReady(reason))
      }
    }
    return .success(TransactionEntry(id: id, content: content, isAtomic: true, isVoid: isVoid))
  }
}
