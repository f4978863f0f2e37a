/// The `code` in the body of an admin API error: `{"code": "topicNotFound", "reason": "…"}`.
///
/// Codes are stable, while the wording of `reason` can change. Apache Pulsar and earlier releases send no code.
public enum AdminErrorCode: String, CaseIterable, Codable, Sendable {
  case badRequest
  case unauthenticated
  case forbidden
  case notFound
  case routeNotFound
  case clusterNotFound
  case tenantNotFound
  case namespaceNotFound
  case topicNotFound
  case subscriptionNotFound
  case consumerNotFound
  case schemaNotFound
  case messageNotFound
  case ledgerNotFound
  case entryNotFound
  case notAllowed
  case methodNotAllowed
  case unsupported
  case notAcceptable
  case requestTimeout
  case conflict
  case notEmpty
  case producerBusy
  case producerFenced
  case consumerBusy
  case incompatibleSchema
  case preconditionFailed
  case invalidName
  case inUse
  case clusterInUse
  case topicTerminated
  case namespaceProtected
  case tooLarge
  case unprocessable
  case topicReplicated
  case invalidSchema
  case tooManyRequests
  case quotaExceeded
  case internalError
  case storageError
  case metadataError
  case notImplemented
  case badGateway
  case unavailable

  /// The HTTP status that is sent with the code.
  public var status: Int { row.status }

  /// One sentence for the reference manual.
  public var meaning: String { row.meaning }

  /// The general code of an HTTP status, for errors without a more specific one.
  public init(status: Int) {
    self = Self.allCases.first { $0.status == status } ?? (status < 500 ? .badRequest : .internalError)
  }

  /// The general code of each status is declared before the specific ones.
  private var row: (status: Int, meaning: String) {
    switch self {
    case .badRequest: (400, "The request is malformed, or a value in it is invalid.")
    case .unauthenticated: (401, "The request has no credentials, or the region does not accept them.")
    case .forbidden: (403, "The authenticated role lacks the permission for this operation.")
    case .notFound: (404, "The requested resource does not exist.")
    case .routeNotFound: (404, "The server has no route with this path.")
    case .clusterNotFound: (404, "The cluster does not exist.")
    case .tenantNotFound: (404, "The tenant does not exist.")
    case .namespaceNotFound: (404, "The namespace does not exist.")
    case .topicNotFound: (404, "The topic does not exist.")
    case .subscriptionNotFound: (404, "The subscription does not exist.")
    case .consumerNotFound: (404, "The consumer does not exist.")
    case .schemaNotFound: (404, "The topic has no schema, or the requested version does not exist.")
    case .messageNotFound: (404, "The topic has no message at the requested position.")
    case .ledgerNotFound: (404, "The ledger does not exist.")
    case .entryNotFound: (404, "The ledger exists but does not contain the requested entry.")
    case .notAllowed: (405, "The configuration or the topic type does not allow this operation.")
    case .methodNotAllowed: (405, "The route does not support this HTTP method.")
    case .unsupported: (405, "Meridian does not support this feature.")
    case .notAcceptable: (406, "A requested value, such as a partition count, is out of range.")
    case .requestTimeout: (408, "The request body did not arrive in time.")
    case .conflict: (409, "The resource already exists, or its state conflicts with the request.")
    case .notEmpty: (409, "The tenant or namespace cannot be deleted because it contains namespaces or topics.")
    case .producerBusy:
      (409, "Another producer is already using the requested producer name, or has exclusive access to the topic.")
    case .producerFenced: (409, "Another producer has taken over exclusive access.")
    case .consumerBusy: (409, "A connected consumer prevents this operation.")
    case .incompatibleSchema: (409, "The schema is incompatible with the earlier versions of the topic's schema.")
    case .preconditionFailed: (412, "A value is not permitted, or another step is required first.")
    case .invalidName: (412, "A tenant, namespace or topic name is invalid.")
    case .inUse:
      (
        412,
        """
        The topic or subscription cannot be deleted because it is in use by clients or, for a topic, by \
        subscriptions.
        """
      )
    case .clusterInUse: (412, "The cluster cannot be deleted because a tenant or namespace lists it.")
    case .topicTerminated: (412, "The topic is terminated and accepts no more messages.")
    case .namespaceProtected: (412, "The deletion or termination is refused because the namespace is protected.")
    case .tooLarge: (413, "The request body or the response would exceed a size limit.")
    case .unprocessable: (422, "The request is well formed but cannot be applied.")
    case .topicReplicated: (422, "The topic cannot be deleted because it is replicated to other regions.")
    case .invalidSchema: (422, "The schema definition is invalid.")
    case .tooManyRequests: (429, "A rate or concurrency limit was reached; retry later.")
    case .quotaExceeded: (429, "The backlog quota is exceeded.")
    case .internalError: (500, "The server failed unexpectedly; its log has the details.")
    case .storageError: (500, "Reading from or writing to the bookies failed.")
    case .metadataError: (500, "Reading from or writing to the metadata store failed.")
    case .notImplemented: (501, "This Pulsar or BookKeeper route is not implemented.")
    case .badGateway:
      (
        502,
        "The proxy received no response from a broker, or a broker none from a functions worker or a metrics target."
      )
    case .unavailable: (503, "The server or a service that it needs is temporarily unavailable; retry later.")
    }
  }
}
