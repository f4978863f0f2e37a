import Catalog
import Election

/// The decisions of the failover that follows an election. A value without I/O.
package struct TakeoverPlan: Sendable {
  let winner: String
  let term: Term
  let policy: ElectionPolicy
  /// The record that the voters keep.
  let known: NamespaceHome
  private let takeover: NamespaceMandate.Takeover

  /// Nil if the holder has finished its takeover.
  package init?(_ mandate: NamespaceMandate) {
    guard let takeover = mandate.takeover else { return nil }
    (winner, policy, known, self.takeover) = (mandate.holder, mandate.policy, mandate.home, takeover)
    term = mandate.version.term
  }

  /// The region that served last.
  package var from: String { takeover.from }

  /// Whether an operator ordered the election although the winner may lack acknowledged messages.
  var isLossAccepted: Bool { takeover.cause == .operatorAcceptsLoss }

  /// Each winner that did not finish may have used an epoch.
  private var lastUsedEpoch: Int { known.epoch + Int(min(takeover.abandoned, Int64(NamespaceHome.epochsPerCycle))) }

  /// Whether the winner is known to have everything of the region that served last.
  private var isDrained: Bool { takeover.cause == .planned || from == winner }

  /// Whether `home` is the activation of an earlier attempt.
  package func isDone(in home: NamespaceHome) -> Bool { home.region == winner && home.epoch > lastUsedEpoch }

  /// The regions that are worth waiting for.
  /// - Parameter sources: those that are known to have stored the winner's term.
  package func contacts(sources: [String], silent: Set<String>) -> [String] {
    policy.regions.filter { region in
      guard region != winner, sources.contains(region) || !silent.contains(region) else { return false }
      guard region == from else { return true }
      // With a witness, a drained region has nothing more to give.
      if isDrained { return policy.witness == nil }
      return takeover.cause != .silence || sources.contains(region)
    }
  }

  /// Whether the region that served last should first send its backlog and its acknowledgements.
  package func drains(fenced: Set<String>) -> Bool { !isDrained && fenced.contains(from) }

  /// Whether a third region may still have messages for the winner from the time when it was active.
  var mayLackEarlierEpoch: Bool { !isDrained && policy.regions.count > 2 && known.previous ?? winner != winner }

  /// The survivor whose own backlog must arrive first. It may have been active before the region that served last, and a
  /// quorum of two let it acknowledge messages without the winner. A collection fetches only those of lost regions.
  /// - Parameter held: the regions whose messages the winner rejects.
  package func debtor(fenced: Set<String>, held: [String]) -> String? {
    guard mayLackEarlierEpoch, !policy.allowsLoss else { return nil }
    return policy.regions.first { $0 != winner && $0 != from && fenced.contains($0) && !held.contains($0) }
  }

  /// The regions whose messages the winner may lack.
  /// - Parameter fenced: the regions in which every broker has applied the winner's term.
  package func lost(fenced: Set<String>, hasDrained: Bool) -> Set<String> {
    Set(policy.regions.filter { $0 != winner && ($0 == from ? !isDrained && !hasDrained : !fenced.contains($0)) })
  }

  /// Whether an acknowledged message can be in another region and not in the winner.
  package func needsCollection(lost: Set<String>) -> Bool { policy.witness == nil && !lost.isEmpty }

  /// The change of series that a command has planned for this very handover.
  private func ownChange(in home: NamespaceHome) -> SharedMessageIDs.Change? {
    takeover.cause == .planned && takeover.abandoned == 0 && home.transition?.to == winner
      ? home.sharedIDs?.change : nil
  }

  /// The holder changes its series without an election, and an earlier winner may have started one.
  private func lastUsedEpoch(after home: NamespaceHome) -> Int {
    let used: Int = max(home.epoch, lastUsedEpoch)
    guard let claimed = home.sharedIDs?.claimedEpoch, ownChange(in: home) == nil else { return used }
    return max(used, claimed + lastUsedEpoch - known.epoch)
  }

  /// - Parameter states: those of the winner and of the regions that have applied its term.
  func outlook(after home: NamespaceHome, choice: MessageIDChoice?, _ states: [String: FailoverState])
    -> MessageIDOutlook
  {
    let outlook: MessageIDOutlook = SeriesRules(home, choice: choice).outlook(in: winner, states: states)
    guard let change = ownChange(in: home) else { return outlook }
    if change.isVerified, let series = change.series { return .starts(series, because: outlook.reason ?? .notChosen) }
    return .renumbered(
      change.obstacle ?? RenumberingReason(.unchecked, "the comparison of the regions was interrupted"))
  }

  /// Throws if the activation would need an epoch that message IDs have no room for.
  package func requireEpoch(after home: NamespaceHome, of namespace: NamespaceName) throws(FailoverError) {
    guard home.epochsLeft <= lastUsedEpoch(after: home) - home.epoch else { return }
    throw FailoverError(
      .refused,
      "namespace \(namespace) has used all of its failover epochs: run "
        + "`meridian failover reset-epochs \(namespace) --force`")
  }

  /// - Parameter home: the greatest record that the winner knows.
  package func activation(
    after home: NamespaceHome, lost: Set<String>, holds: Bool, at address: BrokerAddress, nowMs: Int64
  )
    -> NamespaceHome
  {
    // The target of an interrupted failover cannot have activated itself without an election.
    var base: NamespaceHome = home.cancelling()
    base.epoch = lastUsedEpoch(after: home)
    // Only an operator ends a hold.
    let behind: Set<String> = lost.union(home.heldRegions).subtracting([winner])
    var next: NamespaceHome = base.activating(winner, at: address, lost: behind, holds: holds, nowMs: nowMs)
    // Only the last of the claimed epochs can have been used.
    let skipped: Int = base.epoch - max(home.epoch, lastUsedEpoch)
    if skipped > 1 { next.sharedIDs?.skippedEpochs = skipped - 1 }
    return next
  }
}
