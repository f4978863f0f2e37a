import Catalog
import PulsarWire
import Subscriptions
import Topics
import Transactions

/// A failed request of a transaction, as its client is told.
struct TransactionFault: Equatable, Sendable {
  let code: ProtoServerError
  /// Never empty, because Go recognizes an error by its text.
  let message: String

  init(_ error: any Error) {
    let text: String
    if let error = error as? TransactionError {
      text = error.message
      code =
        switch error.kind {
        case .coordinatorNotFound: .transactionCoordinatorNotFound
        case .invalidStatus: .invalidTxnStatus
        case .notFound: .transactionNotFound
        case .conflict: .transactionConflict
        case .notAllowed: .notAllowedError
        }
    } else {
      let error: BrokerError = (error as? SubscriptionError).map { BrokerError($0) } ?? BrokerError.wrap(error)
      (code, text) = (error.serverError, error.message)
    }
    message = text.isEmpty ? "The request failed: \(code)" : text
  }

  /// Whether the same request may succeed later.
  var isTemporary: Bool {
    switch code {
    case .transactionCoordinatorNotFound, .serviceNotReady, .persistenceError, .metadataError, .tooManyRequests,
      .unknownError:
      true
    default: false
    }
  }

  /// The code in a coordinator's response. Java repeats a request only after `TransactionCoordinatorNotFound`.
  var coordinatorCode: ProtoServerError { isTemporary ? .transactionCoordinatorNotFound : code }
}
