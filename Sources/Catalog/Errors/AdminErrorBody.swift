import AdminAPI
import Inputs
import MetadataStore

/// The body of an admin API error: Pulsar's `reason`, and a code.
package struct AdminErrorBody: Codable, Sendable {
  /// A string, because a later release can send a code that this one does not know.
  package var code: String?
  package var reason: String?

  /// The JSON for an error.
  /// - Parameter code: nil selects the general code of the status.
  package static func encoded(status: Int, reason: String, code: AdminErrorCode? = nil) -> [UInt8] {
    assert(code == nil || code?.status == status, "the table of error codes has another status for this code")
    let body = AdminErrorBody(code: (code ?? AdminErrorCode(status: status)).rawValue, reason: reason)
    return (try? PolicyJSON.encode(body)) ?? Array("{}".utf8)
  }
}

extension AdminErrorCode {
  /// The code of an error that the caller's input has caused; nil for any other error.
  package init?(mistake error: any Error) {
    if let refusal = error as? PolicyError, refusal.status < 500 {
      self = refusal.code
    } else if error is InputError {
      self = .badRequest
    } else if let failure = error as? MetadataError, case .invalidKey = failure {
      // Names that are each valid can be too long together.
      self = .invalidName
    } else {
      return nil
    }
  }
}

extension PolicyError {
  /// A refusal with a specific error code, which determines the status.
  package init(code: AdminErrorCode, _ reason: String) {
    self.init(Kind(rawValue: code.status) ?? .internalError, reason)
    specificCode = code
  }

  /// The error code of the admin API.
  package var code: AdminErrorCode { specificCode ?? AdminErrorCode(status: status) }
}

extension BrokerError {
  /// A topic or subscription that clients or subscriptions keep from being deleted.
  package static func inUse(_ message: String) -> BrokerError {
    var error = BrokerError(.preconditionFailed, message)
    error.specificCode = AdminErrorCode.inUse.rawValue
    return error
  }

  /// The error code of the admin API.
  package var code: AdminErrorCode {
    if let code = specificCode.flatMap(AdminErrorCode.init(rawValue:)) { return code }
    return switch kind {
    case .badRequest: .badRequest
    case .invalidTopicName: .invalidName
    case .topicNotFound: .topicNotFound
    case .namespaceNotFound: .namespaceNotFound
    case .subscriptionNotFound: .subscriptionNotFound
    case .schemaNotFound: .schemaNotFound
    case .messageNotFound: .messageNotFound
    case .consumerNotFound: .consumerNotFound
    case .conflict: .conflict
    case .preconditionFailed: .preconditionFailed
    case .notAllowed: .notAllowed
    case .replicated: .topicReplicated
    case .producerBusy: .producerBusy
    case .producerFenced: .producerFenced
    case .consumerBusy, .consumerAssign: .consumerBusy
    case .topicTerminated: .topicTerminated
    case .incompatibleSchema: .incompatibleSchema
    case .invalidSchema: .invalidSchema
    case .tooManyRequests: .tooManyRequests
    case .quotaExceeded, .quotaExceededHold: .quotaExceeded
    case .notReady: .unavailable
    case .checksum, .persistence: .storageError
    case .metadata: .metadataError
    case .unsupported: .unsupported
    case .unauthenticated: .unauthenticated
    case .unauthorized: .forbidden
    case .internalError: .internalError
    }
  }
}
