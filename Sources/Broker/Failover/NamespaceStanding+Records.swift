import Catalog
import Election
import Failover
import Transactions

extension NamespaceStanding {
  /// What the policies and the vote of the region `local` say.
  init(_ policies: NamespacePolicies?, vote: NamespaceVote?, in local: String) {
    let home: NamespaceHome = policies?.home ?? NamespaceHome()
    let (entry, lastForced): (EpochTrail.Entry, Int) = EpochTrail.beginning(of: home, policies?.epochTrail)
    self.init(
      epoch: home.epoch, activeRegion: home.region, isFrozen: home.transition != nil,
      entry: entry == .drained ? .drained : entry == .collected ? .collected : .forced,
      hasSynchronousQuorum: policies?.replicationQuorum?.maxLagMs == 0)
    (lastForcedEpoch, isTarget) = (lastForced, home.transition?.to == local)
    previousRegion = home.previous
    refusesOtherNamespaces = policies?.singleNamespaceTransactions == true
    if hasSynchronousQuorum || activeRegion != nil {
      peers = (policies?.replicationClusters ?? []).filter { $0 != local }.sorted()
    }
    guard let vote, vote.mandate.needsLease else { return }
    // A lost vote has promised every future term. No takeover counts its region as a survivor.
    if vote.promised > vote.mandate.version.term && !vote.isLost || vote.mandate.home.epoch > home.epoch {
      (isFrozen, isTarget) = (true, false)
    } else if TakeoverPlan(vote.mandate)?.isDone(in: home) == false {
      (isFrozen, isTarget) = (true, vote.mandate.holder == local)
    }
  }
}
