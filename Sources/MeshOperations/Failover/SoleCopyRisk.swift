import Catalog
import Election
import Failover
import MeshHealth

/// A lost region that may have continued alone, so that its replication quorum proves nothing. A value without I/O.
struct SoleCopyRisk: Sendable {
  private let lost: String
  private let target: String
  /// Whether a voter knows that the target is not eligible.
  private let isKnown: Bool

  /// The unreachable region that is or was last active, if the namespace has or had the option to continue alone.
  static func suspect(in survey: FailoverSurvey, target: String) -> String? {
    let home: NamespaceHome = survey.home
    let last: String? = home.region == target ? home.takeover?.regions.first { $0 == home.previous } : home.region
    guard let last, survey.unreachable[last] != nil, !home.isLosslessElection(from: last) else { return nil }
    let hasOption: Bool = survey.states.values.contains { $0.auto?.policy.continuesAlone == true }
    return (home.region == target ? hasOption : survey.mayHaveContinuedAlone()) ? last : nil
  }

  /// Nil if the voters vouch for the target.
  /// - Parameter overrules: whether the failover goes ahead without an election, which would ask the voters again.
  init?(lost: String, target: String, voters: AutoFailoverStatus?, overrules: Bool) {
    (self.lost, self.target) = (lost, target)
    guard let voters, let latest = voters.latest, latest.needsLease, latest.home.region != target else {
      isKnown = false
      return
    }
    isKnown = latest.activeRegion != target && !latest.eligibleStandbys.contains(target)
    // Continuing alone takes the consent of one other voter, and either may have given it.
    let areAllHeard: Bool = latest.policy.voters.allSatisfy { name in
      name == lost || voters.voters[name].map { $0.isVoteLost != true } == true
    }
    if !isKnown, areAllHeard, !overrules { return nil }
  }

  /// Why the voters would not elect the target, unless the operator accepts the loss.
  var refusal: String? {
    guard isKnown else { return nil }
    return "region \(target) cannot be elected: it may lack acknowledged messages; "
      + "to accept that, add --allow-loss to `failover run`"
  }

  func finding(in namespace: NamespaceName) -> Finding {
    Finding(
      .vote, .warning, of: .init(region: lost, to: target, namespace: "\(namespace)"),
      (isKnown ? "\(target) is not eligible: " : "")
        + "\(lost) may have continued alone, and may have the only copy of acknowledged messages",
      remedy: "Keep the data of \(lost). When it returns, list them: meridian failover divergence \(namespace)")
  }
}
