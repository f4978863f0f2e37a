import Broker
import Catalog
import Failover
import FoundationEssentials
import LinkWire

/// The body of a ``LinkReadiness``. The names are on the wire: keep them.
enum ReadinessCall: Codable, Sendable {
  /// The target judges the roles itself, so it need not list its superusers and tenant admins.
  struct Question: Codable, Sendable {
    let clients: [FailoverFacts.Client]
    let grants: AuthPolicies
    let regions: [String]
    let testsStorage: Bool
    /// The sender's public keys, without its CAs. Nil from 0.3.0.
    var credentials: IssuedCredentials?
    /// Apart from those, because 0.4.0 would compare them without its own.
    var authorities: [String]?
  }

  struct Answer: Codable, Sendable {
    let state: FailoverState
    var facts: FailoverFacts
    let quorum: ReplicationQuorum?
    let refill: RefillOrder?
    var refusedClients: [String] = []
    var missingGrants: [String] = []
    var refusedCredentials: [String]?
    /// Whether it knows `topics` and `examine`, which 0.4.0 must not be sent.
    var examinesTopics: Bool?
  }

  case inspect(question: Question)
  case schemas(after: TopicName?)
  /// So many clients are about to leave the sender.
  case expect(clients: ClientCount, epoch: Int)
  case topics(after: TopicName?)
  /// Only steps that read what a topic says about transactions.
  case examine(steps: [RefillStep])

  /// Nil if the region's release does not know the call.
  func send<Value: Decodable>(to region: String, about namespace: NamespaceName, from broker: Broker) async throws
    -> Value?
  {
    var request: LinkReadiness = LinkReadiness()
    (request.namespace, request.body) = (namespace.description, Data(try PolicyJSON.encode(self)))
    return try await broker.replication.routeIfSupported(request, to: region, in: namespace).map {
      try PolicyJSON.decode(Value.self, from: Array($0.body), what: "answer of \(region)")
    }
  }
}
