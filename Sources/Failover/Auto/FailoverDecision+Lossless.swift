import Catalog
import Election

extension FailoverDecision {
  /// The activation to store. It tells the region that served last if an election has kept every acknowledged message.
  /// - Parameter heard: the voters that have answered for long enough since the winner's start to repair a restore.
  package func activation(under mandate: NamespaceMandate, incarnation: UInt64, heard: Set<String>) -> NamespaceHome {
    guard isCollected == true, !mandate.policy.allowsLoss, let election = mandate.takeover, election.cause.isAutomatic,
      election.abandoned == 0, home.previous == election.from,
      home.takeover == NamespaceHome.Takeover(regions: [election.from], lateMessages: .deliver)
    else { return home }
    var marked: NamespaceHome = home
    marked.takeover?.losslessIn = "\(incarnation)"
    if !heard.contains(election.from) { marked.takeover?.isAfterRestart = true }
    return marked
  }
}
