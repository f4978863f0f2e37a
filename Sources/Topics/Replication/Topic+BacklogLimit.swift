import Catalog

/// Keeps producers out while the namespace is at its replication backlog limit. On the topic's loop.
extension Topic {
  package var replicationBacklogLimit: ReplicationBacklogLimit? {
    sharedPolicies.value.applied[PolicyTable.shared.replicationBacklogLimit]
  }

  func requireReplicationCapacity() throws(BrokerError) {
    guard replicationBacklogLimit?.action == .hold, let enforcer = replicators.factory as? any BacklogLimitEnforcer
    else {
      return
    }
    for region in policies.plan.remoteClusters.sorted()
    where enforcer.holdsProducers(on: BacklogShare.Route(namespace: name.namespace, destination: region)) {
      throw BrokerError(
        .quotaExceededHold,
        "Cannot create producer on topic \(name): the namespace has reached its replication backlog limit for region \(region)"
      )
    }
  }

  /// Clients keep their pending messages, and reconnect until they are admitted.
  package func disconnectHeldProducers() {
    for producer in producers.values where producer.kind == .client { disconnect(producer) }
  }
}
