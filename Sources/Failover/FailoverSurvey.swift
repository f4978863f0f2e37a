import Catalog
import Election
import Statistics

/// What all regions of a namespace answered at one moment.
package struct FailoverSurvey: Sendable {
  package var states: [String: FailoverState] = [:]
  /// The regions that did not answer, with the reasons. Apache Pulsar clusters are left out.
  package var unreachable: [String: String] = [:]

  package init() {}

  /// The record that holds: the greatest one.
  package var home: NamespaceHome { states.values.map(\.home).max() ?? NamespaceHome() }

  /// Throws what stands in the way of a failover. Returns the target's state.
  @discardableResult
  package func check(to target: String, isForced: Bool) throws(FailoverError) -> FailoverState {
    let (home, state) = (home, try require(target))
    if home.region == target, !home.mayHaveEnded(in: Set(unreachable.keys)) { return state }
    guard home.epochsLeft > (home.mayHaveEnded(in: Set(unreachable.keys)) ? 1 : 0) else {
      throw FailoverError(
        .refused,
        "namespace \(state.namespace) has used all of its failover epochs: first run "
          + "`meridian failover reset-epochs \(state.namespace)\(unreachable.isEmpty ? "" : " --force")`")
    }
    guard states.count + unreachable.count > 1 || home.region != nil else {
      throw FailoverError(.refused, "namespace \(state.namespace) is not replicated with another Meridian region")
    }
    guard !isForced else { return state }
    for region in unreachable.keys.sorted() { try require(region) }
    try requireNoHold()
    for region in states.keys.sorted() where region != target && home.isActive(region) {
      if let pause = states[region]?.pauses?[target] {
        throw FailoverError(.refused, "the backlog cannot drain: \(pause.notice(in: region))")
      }
      guard states[region]?.destinations.contains(target) == false else { continue }
      // A region that only receives, such as the standby of one-way replication, has nothing to drain.
      if home.region == nil, states[region]?.destinations == [], state.destinations.contains(region) { continue }
      throw FailoverError(.refused, "region \(region) does not replicate \(state.namespace) to \(target)")
    }
    return state
  }

  @discardableResult
  func require(_ region: String) throws(FailoverError) -> FailoverState {
    if let state = states[region] { return state }
    guard let reason = unreachable[region] else {
      throw FailoverError(.refused, "\(region) is not a Meridian region of the namespace")
    }
    throw FailoverError(.unreachable, "region \(region) is unreachable: \(reason)")
  }

  /// Those of `regions` that received atomic transactions until the activation `next`, and do not judge them.
  func standbys(among regions: Set<String>, before next: NamespaceHome) -> [String] {
    guard let target = next.region, let previous = next.previous, states[target]?.hasTransactions == true else {
      return []
    }
    return regions.subtracting([target, previous]).sorted()
  }

  /// What the region with the latest mandate knows; nil without automatic failover.
  package var auto: AutoFailoverState? {
    let all: [AutoFailoverState] = states.sorted { $0.key < $1.key }.compactMap(\.value.auto)
    return all.max { ($0.term, $0.revision) < ($1.term, $1.revision) }.flatMap { $0.isDisabled ? nil : $0 }
  }

  /// The active region according to the voters; nil unless only they can change it.
  package var electedRegion: String? { auto.flatMap { $0.needsLease ? $0.activeRegion : nil } }

  /// Whether the active region may have given receipts without its replication quorum in this epoch.
  /// - Parameter isOverruled: whether the command has just turned elections off.
  package func mayHaveContinuedAlone(isOverruled: Bool = false) -> Bool {
    // A vote that is turned off stays until it is deleted, and says nothing about later epochs.
    states.values.compactMap(\.auto).contains {
      $0.policy.continuesAlone && ($0.needsLease || $0.isDisabled && (isOverruled || $0.home.epoch >= home.epoch))
    }
  }

  /// The region that the voters are moving the namespace to. Such a move cannot be cancelled.
  package var electedTarget: String? {
    guard let auto, auto.needsLease else { return nil }
    if let successor = auto.successor { return successor }
    if auto.takeover != nil { return auto.activeRegion }
    return home.transition.flatMap { $0.handoverTerm == auto.term ? $0.to : nil }
  }

  /// Throws if automatic failover keeps the namespace from being active in all regions.
  package func requireNoElections(of namespace: NamespaceName) throws(FailoverError) {
    if auto != nil { throw FailoverError(.refused, HomeRules.releaseRefusal(of: namespace)) }
  }

  /// A standby that missed the end of a series could continue it in the same epoch, with lower message IDs.
  package func requireStandbysOfSeries() throws(FailoverError) {
    guard home.series != nil, let region = unreachable.keys.filter({ $0 != home.region }).min() else { return }
    throw FailoverError(
      .refused,
      "region \(region) must learn that message IDs change: wait until it answers, or remove it from the namespace")
  }

  package func requireNoHold() throws(FailoverError) {
    guard let region = home.heldRegions.first else { return }
    throw FailoverError(.held, "messages of region \(region) are still held: deliver or discard them first")
  }
}

/// Why a failover did not start or did not finish.
package struct FailoverError: Error, Hashable, Sendable, CustomStringConvertible {
  package enum Kind: Sendable {
    /// The request does not fit the namespace.
    case refused
    /// A region that is needed does not answer.
    case unreachable
    /// The messages of an earlier forced failover are still held.
    case held
    /// A step did not finish in time. It stays in progress.
    case timedOut
    /// Another command has changed the record.
    case superseded
  }

  package let kind: Kind
  package let description: String

  package init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }
}
