import Catalog
import Election
import Failover

/// What a region reports about its vote on one namespace. It is smaller than ``AutoFailoverState``, because regions
/// exchange it every second, and it has ages instead of times, so that no two regions' clocks are compared.
package struct VoterReport: Codable, Sendable, Equatable {
  struct Decision: Codable, Sendable, Equatable {
    let atMs: Int64
    let ageSeconds: Double
    let kind: String
    let text: String
    let cause: ElectionCause?
  }

  struct Takeover: Codable, Sendable, Equatable {
    let from: String
    let ageSeconds: Double
    let problem: String?
  }

  private static let keptDecisions: Int = 3
  private static let handoverSeconds: Double = 30
  private static let overlapSeconds: Double = 3600
  private static let keptDecisionSeconds: Double = 86_400

  let namespace: String
  let voter: String
  let policy: ElectionPolicy
  let activeRegion: String
  let term: Term
  let revision: Int64
  let eligibleStandbys: [String]
  let silentVoters: [String]
  /// True if this is the active region, and its clients wait for a lease.
  package let lacksLease: Bool
  let dampedSeconds: Double
  let takeover: Takeover?
  let decisions: [Decision]
  /// Whether the region's leader broker answered. If not, only the stored vote is known.
  let isLive: Bool
  let isDisabled: Bool
  let isVoteLost: Bool?
  /// The regions whose late messages are held; nil for none.
  let heldRegions: [String]?
  /// Nil from 0.3.0, which reports no sickness, and stays damped however long an outage lasts.
  var knowsSickness: Bool? = true
  let sickVoters: [String]?
  let readiness: [StandbyFinding]?
  /// Nil unless a host fails or is unchecked.
  let publicAddress: AddressStatus?
  /// The regions that the active one has replaced without losing an acknowledged message.
  let replacedWithoutLoss: [String]?
  /// Whether it has done so after a restart, and without hearing them again.
  let isAfterRestart: Bool?
  /// The decision that two regions may have served, if it is recent.
  let overlap: String?
  /// The policies that `failover auto enable` would turn on; nil for none.
  package var missingPolicies: [AutoFailoverPolicy]?

  /// - Parameter isLossless: whether this region began the present epoch with every acknowledged message.
  package init(_ state: AutoFailoverState, isLive: Bool = true, isLossless: Bool = false, nowMs: Int64) {
    func age(_ atMs: Int64) -> Double { max(0, Double(nowMs) - Double(atMs)) / 1000 }
    (namespace, voter, policy, activeRegion) = (state.namespace, state.voter, state.policy, state.activeRegion)
    (term, revision, eligibleStandbys) = (state.term, state.revision, state.eligibleStandbys)
    // A region that has handed over serves no more, whether or not its successor wins.
    let isUnsucceeded: Bool =
      state.voter == state.activeRegion && state.needsLease && state.successor != nil
      && !state.decisions.contains { $0.kind == "handingOver" && age($0.atMs) < Self.handoverSeconds }
    (silentVoters, lacksLease) = (state.silentVoters, isLive && (state.lacksLease || isUnsucceeded))
    (self.isLive, isDisabled, dampedSeconds) = (isLive, state.isDisabled, Double(state.dampedForMs / 1000))
    isVoteLost = state.isVoteLost
    (sickVoters, readiness) = (state.sickVoters, state.readiness)
    publicAddress = state.publicAddress.flatMap { $0.failing.isEmpty && $0.unchecked.isEmpty ? nil : $0 }
    replacedWithoutLoss = isLossless && state.takeover == nil ? state.home.takeover?.regions : nil
    isAfterRestart = state.home.takeover?.isAfterRestart
    overlap = state.decisions.last { $0.kind == "overlapped" && age($0.atMs) < Self.overlapSeconds }?.text
    heldRegions = state.home.heldRegions.isEmpty ? nil : state.home.heldRegions
    takeover = state.takeover.map { Takeover(from: $0.from, ageSeconds: age($0.sinceMs ?? nowMs), problem: $0.problem) }
    decisions = state.decisions.suffix(Self.keptDecisions)
      .map { Decision(atMs: $0.atMs, ageSeconds: age($0.atMs), kind: $0.kind, text: $0.text, cause: $0.cause) }
      .filter { $0.ageSeconds < Self.keptDecisionSeconds }
  }

  /// A lower bound of the JSON's size. The constants stand for keys and punctuation.
  var leastSize: Int {
    decisions.reduce(220 + namespace.utf8.count) { $0 + 45 + $1.kind.utf8.count + $1.text.utf8.count }
  }

  /// Whether the alert `AutoFailoverNotReady` counts it.
  package var hasProblem: Bool { isVoteLost == true || VoterChecks([self]).findings.contains { $0.severity > .notice } }

  /// Decides which reports are kept when not all of them fit.
  var urgency: Int {
    if isDisabled { return 0 }
    if lacksLease || takeover != nil || hasProblem { return 4 }
    if !isLive || !silentVoters.isEmpty || eligibleStandbys.isEmpty || dampedSeconds > 0 || heldRegions != nil {
      return 3
    }
    return decisions.contains { $0.kind == "observed" || $0.kind == "withheld" } ? 2 : 1
  }
}

extension AutoFailoverState {
  /// Whether this is the active region, and it should have a lease but has none.
  package var lacksLease: Bool {
    voter == activeRegion && needsLease && leaseLeftMs <= 0 && takeover == nil && successor == nil
  }
}
