import Catalog
import EventLoops
import Failover
import Ownership
import Statistics

/// Asking other brokers, and answering them.
extension Broker {
  private struct Reply<Value: Codable>: Codable {
    var value: Value?
    var error: BrokerError?
  }

  /// How long a topic keeps clients out for a broker that may have died meanwhile.
  private static let reservationTime = TimeAmount.seconds(60)

  package func ask<Value: Codable>(_ broker: BrokerSession, _ request: BrokerRequest) async throws -> Value {
    let reply = try await PolicyJSON.decode(
      Reply<Value>.self, from: peers?.send(request, to: broker) ?? [], what: "response from \(broker.broker)")
    guard let value = reply.value else {
      throw reply.error ?? BrokerError(.internalError, "Broker \(broker.broker) returned an empty response")
    }
    return value
  }

  /// The answer of the topic's owner; nil if that is this broker, or if only the topic's partitions have owners.
  func askOwner<Value: Codable>(of name: TopicName, _ order: BrokerRequest.Order) async throws -> Value? {
    guard let ownership, !ownership.owns(name) else { return nil }
    if !policies.isBeingDeleted(name) { _ = try await namespacePolicies(name.namespace) }
    if name.partition == nil, try await partitionedMetadata(of: name) != nil { return nil }
    while let owner = try await ownership.remoteOwner(of: name) {
      do {
        return try await ask(owner, .topic(name: name, order: order)) as Value
      } catch let error as BrokerError where error.kind == .notReady {
        switch order {
        // A new partition must get its subscriptions, and nobody would ask again.
        case .open, .subscribe: guard await ownership.outlasts(owner, of: name) else { throw error }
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
    for other in ownership?.others ?? [] { names += try await ask(other, .names(namespace: namespace)) as [TopicName] }
    return names
  }

  /// Carries out what another broker asks. A refusal is part of the answer, so that it keeps its kind.
  package func answer(_ request: BrokerRequest) async throws -> [UInt8] {
    func encode(_ value: some Codable) throws -> [UInt8] { try PolicyJSON.encode(Reply(value: value)) }
    do {
      return try encode(await carryOut(request))
    } catch {
      return try PolicyJSON.encode(Reply<Bool>(error: (error as? PolicyError).map(BrokerError.init) ?? .wrap(error)))
    }
  }

  private func carryOut(_ request: BrokerRequest) async throws -> any Codable {
    switch request {
    case .topic(let name, let order):
      try await ownership?.acquire(name)
      // The sender may have changed them a moment ago.
      if name.partition != nil { _ = try await policies.storedPartitions(of: name.partitionedTopic) }
      return try await carryOut(order, name)
    case .names(let namespace):
      _ = try await policies.read(.namespace(namespace), NamespacePolicies.self)
      return directory.names(in: namespace)
    case .stats: return await allTopicStats()
    case .replicationBacklogs: return await ownBacklogShares()
    case .failover(let namespace, let order): return try await order.carryOut(in: namespace, by: self)
    case .refill(let namespace): return try await refill.applyOrder(of: namespace)
    case .finish(let deletion):
      try await finish(deletion)
      return true
    case .finishGlobalDeletions(let name):
      try await finishDeletionsAsLeader(of: name)
      return true
    }
  }

  package func allTopicStats() async -> [TopicName: TopicStats] {
    await measureBacklogAges()
    return await idleTopicStats().merging(loadedTopicStats(.metrics)) { $1 }
  }

  private func carryOut(_ order: BrokerRequest.Order, _ name: TopicName) async throws -> any Codable {
    switch order {
    case .exists: return try await exists(name)
    case .terminate: return try await terminateTopic(name)
    case .stats(let options): return try await topicStats(name, options)
    case .internalStats: return try await topicInternalStats(name)
    case .subscriptions(let onlyDurable): return try await subscriptions(of: name, onlyDurable: onlyDurable)
    case .divergentEntries(let position): return try await failover.divergentEntries(of: name, after: position)
    case .refill(let action): return try await performRefill(RefillStep(name, action))
    case .open: try await open(name)
    case .unload: try await unloadTopic(name)
    case .trim: try await trimTopic(name)
    case .publish(let batch): return try await publish(batch, to: name)
    case .verifiedCopy: return try await self.copy(of: name)
    case .digests(let request): return try await digests(of: name, request)
    case .compact: try await compactTopic(name)
    case .compactionStatus: return try await compactionStatus(of: name)
    case .relayedReports(let region, let reports): return try await apply(reports, to: name, from: region)
    case .use(let region, let isRelease): return try await use(of: name, askedBy: region, isRelease: isRelease)
    case .readPosition(let position): return try await readPosition(at: position, of: name)
    case .sendingRegions: return try await sendingRegions(of: name)
    case .removeCopy: try await removeCopy(of: name)
    case .reserve, .reserveIgnoringReplication:
      if case .reserve = order { try await reserve(name) } else { try await reserve(name, ignoringReplication: true) }
      let topic = loadedTopic(name)
      topic?.eventLoop.scheduleTask(in: Self.reservationTime) { [weak topic] in topic?.lifecycle.isReserved = false }
    case .release: await release([name])
    case .remove:
      for deletion in [Deletion.partitionedTopic(name.partitionedTopic), .namespace(name.namespace)]
      where try await policies.isMarked(deletion) {
        try await removeTopic(name)
      }
    case .delete(let force): try await deleteTopic(name, force: force)
    case .subscribe(let subscription, let start, let isReplicated, let properties):
      try await createSubscription(
        subscription, on: name, at: start, isReplicated: isReplicated, properties: properties)
    case .unsubscribe(let subscription, let force): try await deleteSubscription(subscription, on: name, force: force)
    case .resetToTime(let subscription, let ms): try await resetCursor(subscription, on: name, toTimestampMs: ms)
    case .reset(let subscription, let position, let isExcluded):
      try await resetCursor(subscription, on: name, to: position, isExcluded: isExcluded)
    case .setReplicated(let subscription, let isOn): try await setReplicated(isOn, subscription: subscription, on: name)
    case .setProperties(let subscription, let properties):
      try await setProperties(properties, of: subscription, on: name)
    case .skipAll(let subscription): try await skipAll(of: subscription, on: name)
    case .expireByAge(let subscription, let seconds):
      try await expireMessages(olderThanSeconds: seconds, of: subscription, on: name)
    case .expire(let subscription, let position, let isExcluded):
      try await expireMessages(through: position, isExcluded: isExcluded, of: subscription, on: name)
    }
    return true
  }
}
