import Catalog
import Election
import Failover
import FoundationEssentials
import LinkWire

/// The body of a ``LinkFailover``. The names are on the wire: keep them.
enum FailoverCall: Codable, Sendable {
  case state
  case mandate
  case fence(term: Term)
  case decide(decision: FailoverDecision)
  case settle(home: NamespaceHome)
  case prepare(address: BrokerAddress?)
  /// The target must be the sender. Release 0.3.0 cannot decode this call.
  case handOver(target: String, isDrained: Bool)
  case watermarks(topics: [TopicName])
  /// The only call that needs no voters, and may pass through relays. Release 0.3.0 cannot decode it.
  case series(call: SeriesCall)
  /// The steps of a collection, whose target is the sender.
  case collectionState
  case collect(order: RefillOrder)
  case topics(after: TopicName?)
  case progress(order: Int64, topics: [TopicName])
}

/// Another region of a namespace with automatic failover, reached over the link. It needs no admin credentials.
struct LinkedRegion: TakeoverSite, RefillSite {
  let region: String
  let replication: ReplicationAccess

  var refill: (any RefillSite)? { self }

  func state(of namespace: NamespaceName) async throws -> FailoverState { try await ask(.state, namespace) }

  /// Throws unless the namespace needs a lease, and this region is one of its voters.
  func mandate(of namespace: NamespaceName) async throws -> NamespaceMandate { try await ask(.mandate, namespace) }

  func fence(_ term: Term, in namespace: NamespaceName) async throws -> FailoverState {
    try await ask(.fence(term: term), namespace)
  }

  func decide(_ decision: FailoverDecision, of namespace: NamespaceName) async throws -> FailoverState {
    try await ask(.decide(decision: decision), namespace)
  }

  func settle(_ home: NamespaceHome, of namespace: NamespaceName) async throws -> FailoverState {
    try await ask(.settle(home: home), namespace)
  }

  func obey(_ order: AutoFailoverOrder, in namespace: NamespaceName) async throws -> AutoFailoverAnswer {
    switch (order.action, order.region) {
    case (.prepare, _): return try await ask(.prepare(address: order.address), namespace)
    case (.handOver, let target?):
      return try await ask(.handOver(target: target, isDrained: order.isDrained == true), namespace)
    default: throw Self.unsupported("Orders to a voter")
    }
  }

  func discardHeld(of namespace: NamespaceName) async throws -> FailoverState { throw Self.unsupported("Discards") }

  func savedWatermarks(of topics: [TopicName], in namespace: NamespaceName) async throws -> [SavedWatermarks] {
    try await ask(.watermarks(topics: topics), namespace)
  }

  func series(_ call: SeriesCall, in namespace: NamespaceName) async throws -> SeriesAnswer {
    try await ask(.series(call: call), namespace)
  }

  func refillState(of namespace: NamespaceName, to target: String) async throws -> RefillState {
    try await ask(.collectionState, namespace)
  }

  func store(_ order: RefillOrder, in namespace: NamespaceName) async throws -> RefillState {
    try await ask(.collect(order: order), namespace)
  }

  func removeOrder(_ id: Int64, in namespace: NamespaceName, restored incarnation: String?) async throws -> RefillState
  {
    throw Self.unsupported("Refills")
  }

  func refillTopics(in namespace: NamespaceName, after: TopicName?) async throws -> RefillListing {
    try await ask(.topics(after: after), namespace)
  }

  func perform(_ steps: [RefillStep], in namespace: NamespaceName) async throws -> [RefillAnswer] {
    guard case .progress(let order, nil)? = steps.first?.action, steps.allSatisfy({ $0.action == steps[0].action })
    else {
      throw Self.unsupported("Refills")
    }
    return try await ask(.progress(order: order, topics: steps.map(\.topic)), namespace)
  }

  private static func unsupported(_ what: String) -> BrokerError {
    BrokerError(.unsupported, "\(what) need the admin API, and cannot be sent over a link")
  }

  private func ask<Value: Decodable>(_ call: FailoverCall, _ namespace: NamespaceName) async throws -> Value {
    guard let messenger = replication.messenger else { throw BrokerError.notReady("This broker has no links") }
    var request: LinkFailover = LinkFailover()
    (request.namespace, request.body) = (namespace.description, Data(try PolicyJSON.encode(call)))
    let reply: LinkFailover
    if case .series = call {
      reply = try await messenger.route(request, to: region)
    } else {
      reply = try await messenger.request(request, to: region)
    }
    return try PolicyJSON.decode(Value.self, from: Array(reply.body), what: "answer of \(region)")
  }
}
