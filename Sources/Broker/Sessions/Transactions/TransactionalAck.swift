import Catalog
import EventLoops
import PulsarWire
import Subscriptions
import TopicLog
import Topics
import Transactions

/// One ACK in a transaction, on its way from a session to its topic and back. It passes through the outbox, in order with
/// plain acknowledgements, and counts as a request of its connection until it is answered.
final class TransactionalAck: Sendable {
  private let session: ClientSession
  private let consumerID: UInt64
  private let requestID: UInt64?
  private let transaction: TransactionID
  private let role: String
  private let sharedNamespaces: Set<NamespaceName>?
  private let isCumulative: Bool
  private let ids: [Acknowledgement]

  private init(_ ack: AckCommand, ids: [Acknowledgement], on session: ClientSession) {
    (self.session, self.ids, consumerID, requestID) = (session, ids, ack.consumerID, ack.requestID)
    transaction = TransactionID(coordinator: ack.txnMostBits, number: ack.txnLeastBits)
    (role, isCumulative) = (session.identity.principal.transactionRole, ack.type == .cumulative)
    sharedNamespaces = session.identity.principal.guest?.namespaces
  }

  /// What it costs its topic, in IDs.
  var weight: Int { ids.count }

  /// On the session's loop.
  static func handle(_ ack: AckCommand, on session: ClientSession) {
    do {
      guard session.broker.transactions.isEnabled else { throw BrokerError.noTransactions }
      guard case .open(let loaded, let name, let consumer, let sink, let outbox) = session.consumers[ack.consumerID]
      else { throw BrokerError(.consumerNotFound, "The consumer is closed") }
      guard case .persistent(let topic) = loaded else { throw TransactionError.needsPersistence(loaded.name) }
      let request: TransactionalAck = TransactionalAck(ack, ids: try stored(ack, shownAs: sink.ids), on: session)
      session.requestBegan()
      outbox.append(.acknowledgeInTransaction(request, topic, subscription: name, consumer))
    } catch {
      TransactionalAck(ack, ids: [], on: session).respond(error)
    }
  }

  /// A plain ACK of an ID that this consumer was not shown is dropped or translated. Here that would commit the output of a
  /// message that is processed again.
  static func stored(_ ack: AckCommand, shownAs shown: ConsumerIDs) throws(TransactionError) -> [Acknowledgement] {
    guard ack.type == .cumulative ? ack.messageIDs.count == 1 : !ack.messageIDs.isEmpty else {
      throw TransactionError(.notAllowed, "An acknowledgement needs a message ID, and a cumulative one exactly one")
    }
    return try ack.messageIDs.map { id throws(TransactionError) in
      let position: Position = shown.acknowledged(id.position)
      guard position.ledgerID >= 0, shown.shown(position) == id.position else { throw foreign(id.position) }
      return Acknowledgement(position, ackSet: id.bits, batchSize: id.batchSize.map { Int($0) })
    }
  }

  private static func foreign(_ id: Position) -> TransactionError {
    TransactionError(
      .conflict,
      "Message \(id) was not delivered by this region since the last failover: abort the transaction, and call "
        + "redeliverUnacknowledgedMessages to discard the other prefetched messages"
    )
  }

  /// On the topic's loop.
  func perform(in topic: Topic, subscription name: String, by consumer: SubscriptionConsumer) {
    guard consumer.isAttached, let subscription = topic.subscriptions[name] else {
      return finish(BrokerError(.consumerNotFound, "The consumer is closed"), in: topic)
    }
    if let id = ids.first(where: { IDTranslation(topic).isForeign($0.position) }) {
      return finish(Self.foreign(id.position), in: topic)
    }
    topic.transactionAcknowledgements.acknowledge(
      ids, isCumulative: isCumulative, by: consumer, of: subscription, in: transaction, role: role,
      sharedNamespaces: sharedNamespaces
    ) { self.finish($0, in: topic) }
  }

  private func finish(_ error: (any Error)?, in topic: Topic) {
    session.eventLoop.execute { [self] in
      if error == nil, session.broker.leases.isInUse, session.leaseHold.keeps(self, in: .persistent(topic)) { return }
      release(error)
    }
  }

  /// Ends the request. On the session's loop.
  func release(_ error: (any Error)?) {
    if !session.isClosed, session.mayServe() { respond(error) }
    session.requestEnded()
  }

  private func respond(_ error: (any Error)?) {
    guard let requestID else {
      if error != nil { abortTransaction() }
      return
    }
    var response: ProtoCommandAckResponse = ProtoCommandAckResponse()
    (response.consumerID, response.requestID) = (consumerID, requestID)
    (response.txnidMostBits, response.txnidLeastBits) = (transaction.coordinator, transaction.number)
    if let fault: TransactionFault = error.map(TransactionFault.init) {
      (response.error, response.message) = (fault.code, fault.message)
    }
    session.send(ProtoBaseCommand(response))
  }

  /// A client that has asked for no response would commit without the acknowledgement.
  private func abortTransaction() {
    let transactions: RegionTransactions = session.broker.transactions
    guard transactions.isEnabled, transaction.coordinator < UInt64(TransactionLimits.coordinators) else { return }
    var caller: TransactionCaller = TransactionCaller(session.identity.principal, session.doorkeeper.settings)
    // A superuser's wrong ID must not end another role's transaction.
    caller.isSuperuser = false
    session.run(needing: .init(.probe)) { [transaction, caller] in
      try await transactions.handle(
        .end(transaction, commits: false), coordinator: Int(transaction.coordinator), by: caller)
    } then: { _, _ in
    }
  }
}
