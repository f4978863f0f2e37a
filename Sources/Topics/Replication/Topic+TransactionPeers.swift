import Catalog
import PulsarWire
import TopicLog

/// A ``TopicReplicator`` that learns whether its region supports transactions. On the topic's loop.
package protocol TransactionCarrier: AnyObject {
  /// Nil while it is not known.
  var peerHasTransactions: Bool? { get }
  var peerResumesTransactions: Bool? { get }
}

/// What transactions and replication must know of each other. On the topic's loop, unless stated otherwise.
extension Topic {
  /// What goes out with the topic's watermarks, if this broker has transactions enabled. It is read after the entries are
  /// stored, so a failover that stops the topic later collects them. Thread-safe.
  package var vouch: Vouch { replicators.vouch }

  /// False only if the region is known not to support transactions.
  package func peerHasTransactions(_ region: String) -> Bool {
    (replicators.running[region] as? any TransactionCarrier)?.peerHasTransactions != false
  }

  /// Nil while it is not known.
  func peerResumesTransactions(_ region: String) -> Bool? {
    (replicators.running[region] as? any TransactionCarrier)?.peerResumesTransactions
  }

  /// Why the topic's replication cannot keep the promise of a new transaction, with the remedy; nil if it can.
  package func transactionRefusal(isAtomic: Bool) -> String? {
    let (plan, wanted): (ReplicationPlan, ReplicationQuorum?) = (policies.plan, policies.replicationQuorum)
    guard isAtomic else {
      guard wanted != nil else { return nil }
      return "Namespace \(name.namespace) has a replication quorum and no active region, so messages of a transaction "
        + "would be replicated only after its commit: choose an active region with `meridian failover`, or remove the quorum"
    }
    let needed: Int = wanted?.maxLagMs == 0 ? (wanted?.regions ?? 1) - 1 : 0
    guard needed > 0 || plan.relay != nil else { return nil }
    let lacking: [String] = plan.remoteClusters.filter { !peerHasTransactions($0) }.sorted()
    guard !lacking.isEmpty, plan.relay != nil || plan.remoteClusters.count - lacking.count < needed else { return nil }
    return
      "Namespace \(name.namespace) has \(plan.relay != nil ? "relays" : "a replication quorum"), but transactions are "
      + "not enabled in \(lacking.joined(separator: ", ")): upgrade and set transactionCoordinatorEnabled=true there"
  }

  /// Whether a transaction that this region has committed in that epoch may be void in the active region.
  package func mayBeVoidElsewhere(epoch: Int) -> Bool {
    epoch < lastUndrainedEpoch && sharedPolicies.value.common.home?.region != localCluster
  }

  /// The end of what a region that starts now gets as history: it precedes every entry of an undecided transaction.
  /// Nil if the log has had no transactions.
  package var transactionHistoryEnd: Position? {
    guard transactions.isUsed else { return nil }
    guard let first = transactions.stats.open.map(\.first).min() else { return log.lastConfirmed }
    return Position(ledgerID: first.ledgerID, entryID: first.entryID - 1)
  }
}
