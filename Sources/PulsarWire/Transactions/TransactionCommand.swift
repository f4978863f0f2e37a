import Protobuf

/// A client's request to a transaction coordinator.
///
/// `ProtoBaseCommand` has one type for all of them, which keeps their own fields as unknown ones.
package enum TransactionCommand: Hashable, Sendable {
  /// A subscription in which a transaction acknowledges.
  package struct Subscription: Hashable, Sendable {
    package var topic: String
    package var name: String

    package init(topic: String, name: String) { (self.topic, self.name) = (topic, name) }
  }

  case connect(coordinator: UInt64)
  case open(coordinator: UInt64, timeoutMs: UInt64)
  case addTopics(TransactionID, [String])
  case addSubscriptions(TransactionID, [Subscription])
  case end(TransactionID, commits: Bool)

  /// The ID that a response repeats. Clients find the coordinator's handler by its high half, also in an error.
  package var id: TransactionID {
    switch self {
    case .connect(let coordinator), .open(let coordinator, _): TransactionID(coordinator: coordinator, number: 0)
    case .addTopics(let id, _), .addSubscriptions(let id, _), .end(let id, _): id
    }
  }

  /// The command and its request ID; nil for a command of another type.
  package static func decode(_ command: ProtoBaseCommand) throws(ProtobufError) -> (Self, requestID: UInt64)? {
    switch command.type {
    case .tcClientConnectRequest:
      let body: ProtoCommandTcClientConnectRequest = try convert(command.tcClientConnectRequest)
      return (.connect(coordinator: body.tcID), body.requestID)
    case .newTxn:
      let body: ProtoCommandNewTxn = try convert(command.newTxn)
      return (.open(coordinator: body.tcID, timeoutMs: body.timeoutMs), body.requestID)
    case .addPartitionToTxn:
      let body: ProtoCommandAddPartitionToTxn = try convert(command.addPartitionToTxn)
      let id: TransactionID = TransactionID(coordinator: body.txnidMostBits, number: body.txnidLeastBits)
      return (.addTopics(id, body.partitions), body.requestID)
    case .addSubscriptionToTxn:
      let body: ProtoCommandAddSubscriptionToTxn = try convert(command.addSubscriptionToTxn)
      let id: TransactionID = TransactionID(coordinator: body.txnidMostBits, number: body.txnidLeastBits)
      let subscriptions: [Subscription] = body.subscription.map { Subscription(topic: $0.topic, name: $0.subscription) }
      return (.addSubscriptions(id, subscriptions), body.requestID)
    case .endTxn:
      let body: ProtoCommandEndTxn = try convert(command.endTxn)
      // An absent or unknown action would read as a commit.
      guard body.hasTxnAction else { throw .missingField("CommandEndTxn.txn_action") }
      let id: TransactionID = TransactionID(coordinator: body.txnidMostBits, number: body.txnidLeastBits)
      return (.end(id, commits: body.txnAction == .commit), body.requestID)
    default: return nil
    }
  }

  package func request(id requestID: UInt64) throws(ProtobufError) -> ProtoBaseCommand {
    var command: ProtoBaseCommand = ProtoBaseCommand()
    switch self {
    case .connect(let coordinator):
      var body: ProtoCommandTcClientConnectRequest = ProtoCommandTcClientConnectRequest()
      (body.requestID, body.tcID) = (requestID, coordinator)
      (command.type, command.tcClientConnectRequest) = (.tcClientConnectRequest, try Self.convert(body))
    case .open(let coordinator, let timeoutMs):
      var body: ProtoCommandNewTxn = ProtoCommandNewTxn()
      (body.requestID, body.timeoutMs, body.tcID) = (requestID, timeoutMs, coordinator)
      (command.type, command.newTxn) = (.newTxn, try Self.convert(body))
    case .addTopics(let id, let topics):
      var body: ProtoCommandAddPartitionToTxn = ProtoCommandAddPartitionToTxn()
      (body.requestID, body.txnidLeastBits, body.txnidMostBits) = (requestID, id.number, id.coordinator)
      body.partitions = topics
      (command.type, command.addPartitionToTxn) = (.addPartitionToTxn, try Self.convert(body))
    case .addSubscriptions(let id, let subscriptions):
      var body: ProtoCommandAddSubscriptionToTxn = ProtoCommandAddSubscriptionToTxn()
      (body.requestID, body.txnidLeastBits, body.txnidMostBits) = (requestID, id.number, id.coordinator)
      body.subscription = subscriptions.map { subscription in
        ProtoSubscription.with { ($0.topic, $0.subscription) = (subscription.topic, subscription.name) }
      }
      (command.type, command.addSubscriptionToTxn) = (.addSubscriptionToTxn, try Self.convert(body))
    case .end(let id, let commits):
      var body: ProtoCommandEndTxn = ProtoCommandEndTxn()
      (body.requestID, body.txnidLeastBits, body.txnidMostBits) = (requestID, id.number, id.coordinator)
      body.txnAction = commits ? .commit : .abort
      (command.type, command.endTxn) = (.endTxn, try Self.convert(body))
    }
    return command
  }

  /// - Parameter id: in place of the request's, which has none for a new transaction.
  package func response(
    to requestID: UInt64, id: TransactionID? = nil, failure: (code: ProtoServerError, message: String)? = nil
  ) -> ProtoBaseCommand {
    var body: ProtoCommandTransactionResponse = ProtoCommandTransactionResponse()
    let id: TransactionID = id ?? self.id
    (body.requestID, body.txnidLeastBits, body.txnidMostBits) = (requestID, id.number, id.coordinator)
    if let failure { (body.error, body.message) = failure }
    var command: ProtoBaseCommand = ProtoBaseCommand()
    switch self {
    case .connect:
      var body: ProtoCommandTcClientConnectResponse = ProtoCommandTcClientConnectResponse()
      body.requestID = requestID
      if let failure { (body.error, body.message) = failure }
      return ProtoBaseCommand(body)
    case .open: (command.type, command.newTxnResponse) = (.newTxnResponse, body)
    case .addTopics: (command.type, command.addPartitionToTxnResponse) = (.addPartitionToTxnResponse, body)
    case .addSubscriptions: (command.type, command.addSubscriptionToTxnResponse) = (.addSubscriptionToTxnResponse, body)
    case .end: (command.type, command.endTxnResponse) = (.endTxnResponse, body)
    }
    return command
  }

  private static func convert<Result: Message>(_ message: some Message) throws(ProtobufError) -> Result {
    try Result(serializedBytes: message.serializedBytes())
  }
}

extension ProtoBaseCommand {
  /// The body of a coordinator's response to a request about a transaction; nil for any other command.
  package var transactionResponse: ProtoCommandTransactionResponse? {
    switch type {
    case .newTxnResponse: newTxnResponse
    case .addPartitionToTxnResponse: addPartitionToTxnResponse
    case .addSubscriptionToTxnResponse: addSubscriptionToTxnResponse
    case .endTxnResponse: endTxnResponse
    default: nil
    }
  }
}
