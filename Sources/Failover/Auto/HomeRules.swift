import Catalog
import Election

/// Keeps a region's failover record in line with the mandate of the voters. A value without I/O.
package struct HomeRules: Sendable {
  /// What the region's leader does next.
  package enum Step: Hashable, Sendable {
    /// Copies the record that the voters keep.
    case adopt(NamespaceHome)
    case store(NamespaceHome)
    /// Gives the record to the voters.
    case report(NamespaceHome)
    case handOver(to: String)
    /// While the voters only observe, follows a forced failover away from a lost region.
    case takeOver
  }

  private let namespace: NamespaceName
  private let local: String
  private let vote: NamespaceVote
  private var mandate: NamespaceMandate { vote.mandate }

  package init(of namespace: NamespaceName, in local: String, vote: NamespaceVote) {
    (self.namespace, self.local, self.vote) = (namespace, local, vote)
  }

  /// Whether the region holds the mandate, and is neither taking over nor handing over.
  package var isInOffice: Bool {
    mandate.holder == local && mandate.version.term == vote.promised && mandate.takeover == nil
      && mandate.successor == nil
  }

  /// Why a command or another region may not replace `present` with the greater record `next`; nil if it may.
  /// - Parameter asksVoters: whether the sender knows that a failover ends with an election.
  package func refusal(of next: NamespaceHome, over present: NamespaceHome, asksVoters: Bool) -> String? {
    guard !mandate.isDisabled else { return nil }
    guard next.region != nil || present.region == nil else { return Self.releaseRefusal(of: namespace) }
    guard mandate.needsLease else { return nil }
    // The elector may already have let the target stand, so clients must not come back.
    if mandate.holder == local, mandate.takeover == nil, present.region == local,
      let move = [present.transition, next.transition].compactMap({ $0 }).first(where: { $0.handoverTerm != nil })
    {
      return "region \(local) is handing namespace \(namespace) over to \(move.to): see `meridian failover status`"
    }
    // A winner may begin its takeover from the record of an earlier winner that never served.
    if asksVoters, mandate.takeover != nil, next.transition?.to == mandate.holder { return nil }
    let elected: String? = mandate.takeover == nil ? mandate.holder : mandate.home.region
    let begins: Bool = next.transition != nil && next.transition?.to != present.transition?.to
    guard next.region == present.region || next.region == elected, asksVoters || !begins else {
      return "namespace \(namespace) has automatic failover, so only its voters change the active region: run "
        + "`meridian failover run` of this release, or first `meridian failover auto disable \(namespace)`"
    }
    return nil
  }

  package static func releaseRefusal(of namespace: NamespaceName) -> String {
    "namespace \(namespace) has automatic failover, which needs one active region: first run "
      + "`meridian failover auto disable \(namespace)`"
  }

  /// - Parameters:
  ///   - rival: the greatest record of another region that was refused.
  ///   - hasLease: read after `home` and `rival`, so that neither can come from a later election.
  package func step(
    from home: NamespaceHome, rival: NamespaceHome? = nil, hasLease: Bool, silent: Set<String>, address: BrokerAddress,
    nowMs: Int64
  ) -> Step? {
    guard !mandate.isDisabled else { return nil }
    if mandate.home > home { return .adopt(mandate.home) }
    guard mandate.needsLease else { return observing(home, silent: silent) }
    guard isInOffice, hasLease else { return nil }
    let greatest: NamespaceHome = max(home, rival ?? home)
    if greatest.region != local, greatest.epochsLeft > 0, home.transition?.handoverTerm == nil {
      // Records are only replaced by greater ones, so the vote needs an epoch of its own to prevail.
      var next: NamespaceHome = greatest.activating(local, at: address, nowMs: nowMs)
      if home.region == local { next.address = home.address }
      if home.region == local, !home.heldRegions.isEmpty { next.takeover = home.takeover }
      return .store(next)
    }
    if let move = home.transition {
      if move.handoverTerm == mandate.version.term { return .handOver(to: move.to) }
      // The target has not won its election or is lost, and clients must not wait for an operator.
      if move.handoverTerm != nil || silent.contains(move.to) { return .store(home.cancelling()) }
    }
    return home.region == local && home > mandate.home ? .report(home) : nil
  }

  /// Commands move the namespace by themselves, and the mandate follows.
  private func observing(_ home: NamespaceHome, silent: Set<String>) -> Step? {
    guard let active = home.region, mandate.policy.regions.contains(active) else { return nil }
    guard mandate.holder == local else { return active == local && silent.contains(mandate.holder) ? .takeOver : nil }
    guard isInOffice else { return nil }
    if active != local, !silent.contains(active) { return .handOver(to: active) }
    return home > mandate.home ? .report(home) : nil
  }
}
