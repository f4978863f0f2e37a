import Catalog
import Ownership
import Topics

/// Sends requests to the other brokers of the region, where ``PeerResponder`` answers them. Thread-safe.
package final class PeerClient: Sendable {
  struct Reply<Value: Codable>: Codable {
    var value: Value?
    var error: BrokerError?
  }

  private let context: BrokerContext
  private let resolver: PolicyResolver
  private let transport: (any BrokerPeers)?

  init(context: BrokerContext, resolver: PolicyResolver, transport: (any BrokerPeers)?) {
    (self.context, self.resolver) = (context, resolver)
    self.transport = transport
  }

  package func ask<Value: Codable>(_ broker: BrokerSession, _ request: BrokerRequest) async throws -> Value {
    let response: [UInt8] = try await send(request, to: broker)
    return try Self.value(in: response, from: broker)
  }

  /// Throws if there is no response, which leaves open whether the request was carried out.
  private func send(_ request: BrokerRequest, to broker: BrokerSession) async throws -> [UInt8] {
    guard let transport, let ownership = context.ownership else { return [] }
    return try await ownership.call(broker) { try await transport.send(request, to: broker) }
  }

  private static func value<Value: Codable>(in response: [UInt8], from broker: BrokerSession) throws -> Value {
    let reply = try PolicyJSON.decode(Reply<Value>.self, from: response, what: "response from \(broker.broker)")
    guard let value = reply.value else {
      throw reply.error ?? BrokerError(.internalError, "Broker \(broker.broker) returned an empty response")
    }
    return value
  }

  /// The answer of the topic's owner; nil if that is this broker, or if only the topic's partitions have owners.
  func askOwner<Value: Codable>(of name: TopicName, _ order: BrokerRequest.Order) async throws -> Value? {
    guard let ownership = context.ownership, !ownership.owns(name) else { return nil }
    if !context.policies.isBeingDeleted(name) { _ = try await resolver.namespacePolicies(name.namespace) }
    if name.partition == nil, try await resolver.partitionedMetadata(of: name) != nil { return nil }
    while let owner = try await ownership.remoteOwner(of: name) {
      var isAnswered: Bool = false
      do {
        let response: [UInt8] = try await send(.topic(name: name, order: order), to: owner)
        isAnswered = true
        let value: Value = try Self.value(in: response, from: owner)
        return value
      } catch let error as BrokerError where error.kind == .notReady && !error.isUnknownOrder {
        guard isAnswered || order.isSafeToRepeat else {
          throw BrokerError.notReady("\(error.message) The request may have taken effect, so it was not repeated.")
        }
        switch order {
        // A new partition must get its subscriptions, and nobody would ask again.
        case .open, .subscribe, .inherit: guard await ownership.outlasts(owner, of: name) else { throw error }
        default: guard ownership.successor(of: name)?.id != owner.id else { throw error }
        }
      }
    }
    try await ownership.acquire(name)
    return nil
  }

  /// Returns whether another broker has carried the order out.
  func passOn(_ order: BrokerRequest.Order, for name: TopicName) async throws -> Bool {
    try await askOwner(of: name, order) ?? false
  }

  /// The topics of a namespace that other brokers have loaded. Afterwards each of them knows whether the namespace is being deleted.
  func loadedElsewhere(in namespace: NamespaceName) async throws -> [TopicName] {
    var names: [TopicName] = []
    for other in context.ownership?.others ?? [] {
      do {
        names += try await ask(other, .names(namespace: namespace)) as [TopicName]
      } catch {
        // A broker without a session serves no topics.
        guard context.ownership?.watch.map.has(other.id) == false else { throw error }
      }
    }
    return names
  }

  /// Nil for a broker that does not answer, or that runs an earlier release.
  func otherBacklogShares() async -> [BacklogLimitEnforcer.Shares?] {
    await withTaskGroup(of: BacklogLimitEnforcer.Shares?.self) { group in
      for other in context.ownership?.others ?? [] {
        group.addTask { try? await self.ask(other, .replicationBacklogs) as BacklogLimitEnforcer.Shares }
      }
      return await group.reduce(into: []) { $0.append($1) }
    }
  }
}

extension BrokerRequest.Order {
  /// Whether a topic's next owner may get the order although the previous one may have carried it out. A second publish
  /// would store duplicates, and a second skip, reset or deletion would also hit what has arrived since the first.
  var isSafeToRepeat: Bool {
    switch self {
    case .exists, .stats, .internalStats, .subscriptions, .subscriptionSettings, .compactionStatus, .sendingRegions,
      .owedEntries, .divergentEntries, .voidPage, .readPosition, .verifiedCopy, .sharedInternalStats, .sharedLastID,
      .digests:
      return true
    case .open, .unload, .terminate, .trim, .compact, .reserve, .reserveIgnoringReplication, .release, .remove, .use,
      .relayedReports, .subscribe, .inherit, .setReplicated, .setProperties, .truncate, .removeLeaseMark:
      return true
    default: return false
    }
  }
}

extension BrokerError {
  /// Whether a broker failed to decode a request, as one of an earlier release does during a rolling upgrade.
  var isUnknownOrder: Bool { message.contains(WireText.brokerRequest.rawValue) }
}
