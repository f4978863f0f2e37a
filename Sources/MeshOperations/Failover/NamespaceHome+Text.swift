import Catalog
import Statistics

extension NamespaceHome {
  package var statusText: String {
    func since(_ ms: Int64) -> String { ISO8601.string(ms: ms).map { " (since \($0))" } ?? "" }
    let active = region.map { "\($0) is active\(since(sinceMs))" } ?? "all regions are active"
    guard let transition else { return active }
    let step = transition.step == .draining ? "draining" : "moving subscriptions"
    return "\(active); a failover to \(transition.to) is in progress\(since(transition.sinceMs)): \(step)"
  }

  /// With voters, it may have been an election, and "forced" would suggest that an operator did it.
  package func takeoverLines(_ namespace: NamespaceName, hasVoters: Bool = false) -> [String] {
    guard let takeover else { return [] }
    let regions = takeover.regions.joined(separator: ", ")
    let isLossless: Bool = takeover.losslessIn != nil
    let kind: String = hasVoters || isLossless ? "did not wait for \(regions)" : "was forced"
    let fate: String =
      isLossless && takeover.isAfterRestart != true && takeover.lateMessages == .deliver
      ? "got no receipt, and are withdrawn where possible" : takeover.lateMessages.fate
    return [
      "The failover \(kind). Messages that it left in \(regions) \(fate).",
      "To list them: meridian failover divergence \(namespace)",
    ]
  }
}

extension NamespaceHome.LateMessages {
  package var fate: String {
    switch self {
    case .deliver: "are delivered late, once the link is up"
    case .hold: "are held back"
    case .discarded: "were discarded"
    }
  }
}
