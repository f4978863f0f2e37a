import Catalog
import Failover
import Ownership

/// Passes each request of another broker's ``PeerClient`` to the part that carries it out.
package struct PeerResponder: Sendable {
  let broker: Broker

  /// Carries out what another broker asks. A refusal is part of the answer, so that it keeps its kind.
  package func answer(_ request: BrokerRequest) async throws -> [UInt8] {
    func encode(_ value: some Codable) throws -> [UInt8] { try PolicyJSON.encode(PeerClient.Reply(value: value)) }
    do {
      return try encode(await carryOut(request))
    } catch {
      return try PolicyJSON.encode(
        PeerClient.Reply<Bool>(error: (error as? PolicyError).map(BrokerError.init) ?? .wrap(error)))
    }
  }

  private func carryOut(_ request: BrokerRequest) async throws -> any Codable {
    switch request {
    case .topic(let name, let order):
      try await broker.ownership?.acquire(name)
      // The sender may have changed them a moment ago.
      if name.partition != nil { _ = try await broker.policies.storedPartitions(of: name.partitionedTopic) }
      return try await carryOut(order, name)
    case .names(let namespace):
      _ = try await broker.policies.read(.namespace(namespace), NamespacePolicies.self)
      return broker.directory.names(in: namespace)
    case .stats: return await broker.statistics.allTopicStats()
    case .backupBacklog(let namespace): return await BackupTopics(broker).backlogBytes(in: namespace)
    case .replicationBacklogs: return await broker.replication.ownBacklogShares()
    case .failover(let namespace, let order): return try await order.carryOut(in: namespace, by: broker)
    case .clients(let namespace, let ageMs):
      return await ClientArrivals(of: broker).ownClients(of: namespace, minimumAgeMs: ageMs)
    case .refill(let namespace): return try await broker.refill.applyOrder(of: namespace)
    case .elector(let request): return try await broker.elector.answer(request)
    case .refreshLease(let namespace):
      try await broker.leases.refresh(namespace)
      return true
    case .glance(let glance): return await glance.answer(by: broker)
    case .copies(let work): return await work.answer(by: broker)
    case .presence: return await BrokerPresence(of: broker)
    case .transactions(let call): return try await call.carryOut(by: broker)
    case .backup(let call): return try await broker.backups.answer(call)
    case .loan(let request): return try broker.leases.loans.lend(request)
    case .standbys(let question): return await StandbyInspector(broker: broker).answer(question)
    case .finish(let deletion):
      try await broker.deleter.finish(deletion)
      return true
    case .finishGlobalDeletions(let name):
      try await broker.globalDeleter.finishDeletionsAsLeader(of: name)
      return true
    }
  }

  private func carryOut(_ order: BrokerRequest.Order, _ name: TopicName) async throws -> any Codable {
    switch order {
    case .exists: return try await broker.catalog.exists(name)
    case .terminate: return try await broker.operations.terminateTopic(name)
    case .stats(let options): return try await broker.statistics.topicStats(name, options)
    case .sharedLastID:
      guard let last = try await SharedIDReports(broker).ownLastID(of: name) else {
        throw BrokerError.notReady("Topic \(name) is failing over: try again")
      }
      return last
    case .sharedInternalStats:
      if let stats = try await SharedIDReports(broker).internalStats(of: name) { return stats }
      return try await broker.statistics.topicInternalStats(name)
    case .internalStats: return try await broker.statistics.topicInternalStats(name)
    case .subscriptions(let onlyDurable):
      return try await broker.subscriptions.subscriptions(of: name, onlyDurable: onlyDurable)
    case .divergentEntries(let position): return try await broker.failover.divergentEntries(of: name, after: position)
    case .voidPage(let query): return try await broker.failover.voidPage(query)
    case .refill(let action): return try await broker.refillSteps.performRefill(RefillStep(name, action))
    case .open: try await broker.topics.open(name)
    case .unload: try await broker.operations.unloadTopic(name)
    case .trim: try await broker.operations.trimTopic(name)
    case .truncate: try await broker.operations.truncateTopic(name)
    case .publish(let batch): return try await broker.publisher.publish(batch, to: name)
    case .verifiedCopy: return try await broker.verification.copy(of: name)
    case .digests(let request): return try await broker.verification.digests(of: name, request)
    case .compact: try await broker.operations.compactTopic(name)
    case .compactionStatus: return try await broker.operations.compactionStatus(of: name)
    case .relayedReports(let region, let reports):
      return try await broker.linkReceiver.apply(reports, to: name, from: region)
    case .owedEntries(let destination): return try await broker.turns.owed(of: name, to: destination)
    case .use(let region, let isRelease):
      return try await broker.inactiveDeleter.use(of: name, askedBy: region, isRelease: isRelease)
    case .readPosition(let position): return try await broker.idResolver.readPosition(at: position, of: name)
    case .sendingRegions: return try await broker.globalDeleter.sendingRegions(of: name)
    case .removeLeaseMark: try await LeaseMarks(broker: broker).remove(from: name)
    case .awaitBackup: try await broker.deleter.awaitBackup(of: name)
    case .removeCopy: try await broker.globalDeleter.removeCopy(of: name)
    case .reserve: try await broker.deleter.reserveForPeer(name, ignoringReplication: false)
    case .reserveIgnoringReplication: try await broker.deleter.reserveForPeer(name, ignoringReplication: true)
    case .release: await broker.deleter.release([name])
    case .remove:
      for deletion in [Deletion.partitionedTopic(name.partitionedTopic), .namespace(name.namespace)]
      where try await broker.policies.isMarked(deletion) {
        try await broker.deleter.removeTopic(name)
      }
    case .delete(let force): try await broker.deleter.deleteTopic(name, force: force)
    case .subscribe(let subscription, let start, let isReplicated, let properties):
      try await broker.subscriptions.createSubscription(
        subscription, on: name, at: start, isReplicated: isReplicated, properties: properties)
    case .subscriptionSettings: return try await broker.subscriptions.settings(on: name)
    case .inherit(let all, let isNew): try await broker.subscriptions.inherit(all, on: name, isNew: isNew)
    case .unsubscribe(let subscription, let force):
      try await broker.subscriptions.deleteSubscription(subscription, on: name, force: force)
    case .resetToTime(let subscription, let ms):
      try await broker.subscriptions.resetCursor(subscription, on: name, toTimestampMs: ms)
    case .reset(let subscription, let position, let isExcluded):
      try await broker.subscriptions.resetCursor(subscription, on: name, to: position, isExcluded: isExcluded)
    case .setReplicated(let subscription, let isOn):
      try await broker.subscriptions.setReplicated(isOn, subscription: subscription, on: name)
    case .setProperties(let subscription, let properties):
      try await broker.subscriptions.setProperties(properties, of: subscription, on: name)
    case .skipAll(let subscription): try await broker.subscriptions.skipAll(of: subscription, on: name)
    case .expireByAge(let subscription, let seconds):
      try await broker.subscriptions.expireMessages(olderThanSeconds: seconds, of: subscription, on: name)
    case .expire(let subscription, let position, let isExcluded):
      try await broker.subscriptions.expireMessages(
        through: position, isExcluded: isExcluded, of: subscription, on: name)
    }
    return true
  }
}
