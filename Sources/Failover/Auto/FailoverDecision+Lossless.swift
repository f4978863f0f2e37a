import Catalog
import Election

extension FailoverDecision {
  /// The activation to store. It tells the region that served last if an election has kept every acknowledged message.
  package func activation(under mandate: NamespaceMandate, incarnation: UInt64) -> NamespaceHome {
    guard isCollected == true, !mandate.policy.allowsLoss, let election = mandate.takeover, election.cause.isAutomatic,
      election.abandoned == 0, home.previous == election.from,
      home.takeover == NamespaceHome.Takeover(regions: [election.from], lateMessages: .deliver)
    else { return home }
    var marked: NamespaceHome = home
    marked.takeover?.losslessIn = "\(incarnation)"
    return marked
  }
}
