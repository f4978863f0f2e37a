import Catalog
import Failover
import PulsarWire
import Transactions

extension TransactionVerdicts {
  /// What the coordinators of the active region say about the namespace's last failover.
  init(_ views: [CoordinatorView], in namespace: NamespaceName, _ policies: NamespacePolicies) {
    self.init()
    let home: NamespaceHome = policies.home ?? NamespaceHome()
    let lastForced: Int = EpochTrail.beginning(of: home, policies.epochTrail).lastForcedEpoch
    for one in views.flatMap(\.void) where one.namespace == namespace && one.epoch < home.epoch {
      // Earlier failovers have voided the others.
      guard one.epoch >= lastForced && one.cause == .failover || one.atMs >= home.sinceMs else { continue }
      void["\(one.id)"] = Remains(
        topics: one.topics.map(\.description), topicCount: one.topicCount, messages: one.messages)
    }
    let adopted: [TransactionID] = views.flatMap(\.open).filter { $0.status != .delegated }.map(\.id)
    let undecided: [TransactionID] = views.flatMap(\.undecided).filter { $0.namespace == namespace }.map(\.id)
    open = Set(adopted + undecided).sorted().map(\.description)
    if views.contains(where: { max($0.void.count, $0.undecided.count) >= Self.limit }) { isPartial = true }
  }
}
