import Catalog
import Election

/// Decides what another region's election messages may make this voter store. A value without I/O.
///
/// The elector itself listens only to the voters of a namespace. This type guards the namespaces without a vote.
struct ElectionAdmission: Sendable {
  /// What the local policies say about a namespace.
  struct Facts: Sendable {
    var vote: NamespaceVote?
    /// The regions that the namespace replicates to; empty if it does not exist here.
    var regions: [String] = []
    /// The regions that a residency rule excludes.
    var denied: Set<String> = []
    var home: NamespaceHome = NamespaceHome()
    var isRejoining: Bool = false
  }

  /// How many namespaces one region may offer to a witness before their other region has confirmed them.
  static let mostOffers: Int = 10_000

  private let local: String
  private let isWitness: Bool
  private var offers: [String: Set<String>] = [:]

  init(local: String, isWitness: Bool) { (self.local, self.isWitness) = (local, isWitness) }

  /// Whether the elector may see a mandate.
  /// - Parameter isJoined: whether a region has a cluster record here.
  mutating func admits(
    _ mandate: NamespaceMandate, of namespace: String, from sender: String, _ facts: Facts, isJoined: (String) -> Bool
  ) -> Bool {
    if let vote = facts.vote, !vote.isLost {
      return mandate.holder == vote.mandate.holder || !facts.denied.contains(mandate.holder)
    }
    if facts.isRejoining { return !facts.denied.contains(mandate.holder) }
    let regions: [String] = mandate.policy.regions
    guard isWitness, mandate.policy.witness == local, regions.contains(sender), regions.allSatisfy(isJoined) else {
      return false
    }
    if offers[sender, default: []].count < Self.mostOffers { offers[sender, default: []].insert(namespace) }
    return offers[sender]?.contains(namespace) == true
  }

  /// Whether a command relies on a drain that has ended. It may come from a former elector's broker that was paused, and
  /// the target would be elected at once, while this region serves.
  static func isOutdated(_ command: ElectionCommand<NamespaceHome>, _ facts: Facts) -> Bool {
    guard case .handOver(let target, true) = command, let vote = facts.vote, vote.mandate.needsLease else {
      return false
    }
    return facts.home.transition?.to != target || facts.home.transition?.handoverTerm != vote.mandate.version.term
  }

  mutating func enrolled(in namespace: String) {
    for sender in Array(offers.keys) { offers[sender]?.remove(namespace) }
  }

  /// What a region without a vote stores, so that it does not serve beside the holder; nil for no change.
  ///
  /// Only a region that shares the namespace is believed. It could move the namespace with a failover record as well.
  /// - Parameter isClaim: whether the mandate came with a renewal.
  func lostVote(after mandate: NamespaceMandate, from sender: String, isClaim: Bool, _ facts: Facts) -> NamespaceVote? {
    let parties: [String] = [local, sender, mandate.holder]
    guard parties.allSatisfy({ mandate.policy.regions.contains($0) && facts.regions.contains($0) }),
      !facts.denied.contains(mandate.holder)
    else { return nil }
    if let vote = facts.vote {
      let isNewer: Bool = !vote.mandate.isWellFormed || vote.mandate.version < mandate.version
      return vote.isLost && isNewer ? NamespaceVote(lost: mandate) : nil
    }
    // The holder is enabled last, so its claim never comes early. One that has missed a later failover is outdated.
    let isCurrent: Bool = mandate.takeover != nil || mandate.home >= facts.home
    return isClaim && mandate.holder == sender && mandate.needsLease && isCurrent ? NamespaceVote(lost: mandate) : nil
  }
}
