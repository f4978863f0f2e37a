import AdminAPI

/// Why the broker refused or failed: a kind that callers act on, and a sentence for people.
public struct BrokerError: Error, Codable, Hashable, Sendable, CustomStringConvertible {
  /// What went wrong, in the terms of the admin API and of the wire protocol.
  public enum Kind: String, Codable, Hashable, Sendable {
    /// The request itself makes no sense.
    case badRequest
    /// The topic's name is not a topic's name.
    case invalidTopicName
    /// The topic, namespace, subscription or schema does not exist.
    case topicNotFound, namespaceNotFound, subscriptionNotFound, schemaNotFound, messageNotFound
    /// It exists already, or somebody else changed it at the same time.
    case conflict
    /// Something else must be done before (for example: disconnect the consumers).
    case preconditionFailed
    /// Not possible on this kind of topic, or forbidden by a policy.
    case notAllowed
    /// Deletion is forbidden while the topic is replicated.
    case replicated
    case producerBusy, producerFenced, consumerBusy, consumerAssign, consumerNotFound
    case topicTerminated
    case incompatibleSchema
    /// The schema is none, whatever came before it.
    case invalidSchema
    case tooManyRequests
    /// Too much is stored that nobody has consumed; `quotaExceededHold` if producers are to wait.
    case quotaExceeded, quotaExceededHold
    case checksum
    /// The topic is being loaded, unloaded or moved: try again.
    case notReady
    /// Storage did not take or give the data.
    case persistence
    case metadata
    case unsupported
    case unauthenticated
    /// Who asks is not entitled to it.
    case unauthorized
    case internalError
  }

  /// What went wrong.
  public let kind: Kind
  /// One sentence: what, where, what to do.
  public let message: String
  /// Set if the admin API has a more specific error code than that of the kind. A string, because brokers of
  /// different releases exchange these errors.
  var specificCode: String?

  /// Makes an error of a kind and its sentence.
  public init(_ kind: Kind, _ message: String) {
    self.kind = kind
    self.message = message
  }

  /// The sentence.
  public var description: String { message }

  /// The HTTP status that the admin API answers with.
  public var status: Int { code.status }
}

extension BrokerError {
  /// The request itself makes no sense.
  public static func badRequest(_ message: String) -> BrokerError { BrokerError(.badRequest, message) }
  package static func invalidTopicName(_ message: String) -> BrokerError { BrokerError(.invalidTopicName, message) }

  package static func topicNotFound(_ topic: TopicName) -> BrokerError {
    BrokerError(.topicNotFound, "Topic \(topic) not found")
  }

  package static func namespaceNotFound(_ namespace: NamespaceName) -> BrokerError {
    BrokerError(.namespaceNotFound, "Namespace \(namespace) does not exist: create it first")
  }

  package static func subscriptionNotFound(_ name: String, _ topic: TopicName) -> BrokerError {
    BrokerError(.subscriptionNotFound, "Subscription \(name) not found for topic \(topic)")
  }

  package static func subscriptionExists(_ name: String, _ topic: TopicName) -> BrokerError {
    BrokerError(.conflict, "Subscription already exists for topic \(topic): \(name)")
  }

  package static func hasClients(_ count: Int) -> BrokerError {
    .inUse("Topic has \(count) connected producers/consumers")
  }

  package static func notReady(_ message: String) -> BrokerError { BrokerError(.notReady, message) }

  /// The same error if it is one, else one of kind `internalError` that carries its description.
  package static func wrap(_ error: any Error) -> BrokerError {
    if let known = error as? BrokerError { return known }
    var wrapped: BrokerError = BrokerError(.internalError, "\(error)")
    // The admin API must not report the caller's mistake as a failure of the broker.
    wrapped.specificCode = AdminErrorCode(mistake: error)?.rawValue
    return wrapped
  }

  /// Pulsar's clients expect a metadata error here, although the mistake is the producer's.
  package static func encryptionRequired(_ topic: TopicName) -> BrokerError {
    var error: BrokerError = BrokerError(.metadata, "Encryption is required in \(topic)")
    error.specificCode = AdminErrorCode.preconditionFailed.rawValue
    return error
  }
}
