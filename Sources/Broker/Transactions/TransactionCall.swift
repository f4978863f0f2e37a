import Catalog
import PulsarWire
import Transactions

/// What brokers of a region ask each other about transactions. The names are on the wire: keep them.
package enum TransactionCall: Codable, Sendable {
  /// For the broker that runs the coordinator. It is never passed on again.
  case coordinator(number: Int, input: CoordinatorInput)
  /// For the owner of the topics.
  case orders(orders: [AddressedOrder])
  /// As ``DeliverySurvey/lastSkipMs(ofOwn:to:)``.
  case skips(topics: [TopicName], destination: String?)

  func carryOut(by broker: Broker) async throws -> any Codable {
    switch self {
    case .coordinator(let number, let input): return try await broker.transactions.submitHere(input, to: number)
    case .orders(let orders): return await broker.transactions.participants.answer(orders)
    case .skips(let topics, let destination):
      return try await DeliverySurvey(broker: broker).lastSkipMs(ofOwn: topics, to: destination)
    }
  }
}

/// What a coordinator is given. The names are on the wire: keep them.
package enum CoordinatorInput: Codable, Sendable {
  case request(request: CoordinatorRequest, caller: TransactionCaller)
  case abort(id: TransactionID)
  case question(question: RegionQuestion)
  case reports(parts: [TransactionPart])
  case view(limit: Int)
  case find(id: TransactionID)
}

/// The result of a ``CoordinatorInput``: the field that belongs to it, or a refusal.
struct CoordinatorOutput: Codable, Sendable {
  var id: TransactionID?
  var answer: RegionAnswer?
  var view: CoordinatorView?
  var open: CoordinatorView.Open?
  var outcome: TransactionOutcome?
  var refusal: TransactionError?

  func require<Value>(_ field: KeyPath<CoordinatorOutput, Value?>) throws -> Value {
    if let refusal { throw refusal }
    guard let value = self[keyPath: field] else {
      throw BrokerError(.internalError, "A transaction coordinator returned an empty response")
    }
    return value
  }
}
