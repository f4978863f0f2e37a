import Catalog
import Statistics

/// What all regions of a namespace answered at one moment.
package struct FailoverSurvey: Sendable {
  package var states: [String: FailoverState] = [:]
  /// The regions that did not answer, with the reasons. Apache Pulsar clusters are left out.
  package var unreachable: [String: String] = [:]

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
