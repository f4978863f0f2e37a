import Catalog
import PulsarWire

extension BrokerError {
  /// It starts with Pulsar's sentence, which clients look for.
  package static let noTransactions: BrokerError = BrokerError(
    .notAllowed, "Transactions are not enabled. Set transactionCoordinatorEnabled=true on every broker")

  /// The code that a Pulsar client understands.
  public var serverError: ProtoServerError {
    switch kind {
    // A client retries everything it does not know to be final. The C++ client and those built on it do not know that of an
    // invalid name; a missing namespace will still be missing.
    case .badRequest, .preconditionFailed, .notAllowed, .conflict, .replicated, .invalidTopicName: .notAllowedError
    case .topicNotFound, .namespaceNotFound: .topicNotFound
    case .subscriptionNotFound: .subscriptionNotFound
    case .schemaNotFound: .topicNotFound
    case .messageNotFound: .metadataError
    case .producerBusy: .producerBusy
    case .producerFenced: .producerFenced
    case .consumerBusy: .consumerBusy
    case .consumerAssign: .consumerAssignError
    case .consumerNotFound: .consumerNotFound
    case .topicTerminated: .topicTerminatedError
    case .incompatibleSchema, .invalidSchema: .incompatibleSchema
    case .tooManyRequests: .tooManyRequests
    case .quotaExceeded: .producerBlockedQuotaExceededException
    case .quotaExceededHold: .producerBlockedQuotaExceededError
    case .checksum: .checksumError
    case .notReady: .serviceNotReady
    case .persistence: .persistenceError
    case .metadata: .metadataError
    case .unsupported: .notAllowedError
    case .unauthenticated: .authenticationError
    case .unauthorized: .authorizationError
    case .internalError: .unknownError
    }
  }
}
