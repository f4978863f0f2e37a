import Catalog
import Election
import LinkWire
import Transactions

extension CoordinatorWaits.Reach {
  init(of namespace: NamespaceName, at broker: Broker) {
    let local: String = broker.policies.localCluster
    let standing: NamespaceStanding = broker.resolver.transactionStanding(of: namespace)
    guard let active = standing.activeRegion, active != local else {
      let home: NamespaceHome = broker.resolver.home(of: namespace)
      let verdict: LeaseStanding.Verdict? = broker.leases.verdict(for: .consumer, of: namespace, home: home)
      if case .refuse? = verdict { self = .cutOff } else { self = .local }
      return
    }
    let mandate: NamespaceMandate? = broker.votes.vote(of: namespace).flatMap {
      $0.mandate.needsLease ? $0.mandate : nil
    }
    if let mandate, mandate.policy.voters.allSatisfy({ $0 == local || broker.leases.isSilent($0) }) {
      self = .cutOff
    } else if standing.isFrozen || (try? broker.replication.supports(.coordinator, active, in: namespace)) != nil {
      self = .remote
    } else if let mandate, mandate.holder == active, mandate.eligibleStandbys.isEmpty {
      self = .cutOff
    } else {
      self = .interrupted
    }
  }
}
