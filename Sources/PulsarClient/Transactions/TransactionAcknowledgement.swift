import EventLoops
import PulsarWire

/// What a transaction acknowledges on one partition in one request. Confined to that partition's loop.
final class TransactionAcknowledgement: @unchecked Sendable {
  private let consumer: PartitionConsumer
  private let ids: [MessageID]
  private let isCumulative: Bool
  private var isConfirmed: Bool = false

  init(_ ids: [MessageID], isCumulative: Bool, by consumer: PartitionConsumer) {
    (self.ids, self.isCumulative, self.consumer) = (ids, isCumulative, consumer)
  }

  /// Returns when the broker has stored it. From any thread.
  func send(in transaction: TransactionID) async throws {
    try await consumer.client.retrying("acknowledging on \(consumer.topic)", on: consumer.eventLoop) { _ in
      self.attempt(in: transaction)
    }
  }

  private func attempt(in transaction: TransactionID) -> EventLoopFuture<Void> {
    guard case .open(let connection) = consumer.state else {
      var error: PulsarClientError = .connection("the consumer on \(consumer.topic) is not connected")
      if case .closed = consumer.state { error = .closed }
      return consumer.eventLoop.makeFailedFuture(error)
    }
    // Earlier plain acknowledgements go first.
    consumer.drainInbox()
    consumer.sendAcknowledgements()
    let command: AckCommand = AckCommand(
      consumerID: consumer.id, type: isCumulative ? .cumulative : .individual,
      messageIDs: consumer.acks.transactionalIDs(ids, isCumulative: isCumulative), txnLeastBits: transaction.number,
      txnMostBits: transaction.coordinator)
    return connection.request(command, timeout: consumer.client.configuration.operationTimeout).flatMapThrowing {
      guard !$0.ackResponse.hasError else {
        throw PulsarClientError.broker($0.ackResponse.error, $0.ackResponse.message)
      }
      self.isConfirmed = true
    }
  }

  /// Tells the consumers how their transaction has ended. From any thread.
  static func settle(_ acknowledgements: [TransactionAcknowledgement], isCommitted: Bool) async {
    var (order, groups): ([UInt64], [UInt64: [TransactionAcknowledgement]]) = ([], [:])
    for acknowledgement in acknowledgements {
      if groups[acknowledgement.consumer.id] == nil { order.append(acknowledgement.consumer.id) }
      groups[acknowledgement.consumer.id, default: []].append(acknowledgement)
    }
    for group in order.compactMap({ groups[$0] }) {
      guard let consumer: PartitionConsumer = group.first?.consumer else { continue }
      guard !isCommitted else {
        consumer.eventLoop.execute { forget(group, of: consumer) }
        continue
      }
      // The caller must not receive a later message before the queue is dropped.
      await consumer.eventLoop.perform { redeliver(group, to: consumer) }
    }
  }

  private static func forget(_ group: [TransactionAcknowledgement], of consumer: PartitionConsumer) {
    for member in group { consumer.acks.committed(member.ids, isCumulative: member.isCumulative) }
    if !consumer.acks.isEmpty { consumer.sendAcknowledgements() }
  }

  /// In a shared subscription, the broker redelivers by itself what it has confirmed.
  private static func redeliver(
    _ group: [TransactionAcknowledgement], to consumer: PartitionConsumer
  ) {
    guard consumer.configuration.subscriptionType.redeliversSingleEntries else { return consumer.resubscribe() }
    let ids: [MessageID] = group.filter { !$0.isConfirmed }.flatMap(\.ids)
    guard !ids.isEmpty else { return }
    consumer.redeliver(Set(ids.flatMap(consumer.acks.entries)).sorted())
  }
}
